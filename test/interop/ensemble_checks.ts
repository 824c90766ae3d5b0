/**
 * Checks for any ensemble of Zoon's and Apache's servers: equal trees, sessions and watches that move between
 * members, expiry by the leader, reads after a sync, and the ways in which a learner is synchronized.
 */
import { expect } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { until, untilMaxMs } from "../kit/wait.ts";
import { createFlags, opcode, watchMode } from "../wire/codes.ts";
import { unlessLost } from "../wire/connection.ts";
import { bodies, type ConnectFields } from "../wire/frames.ts";
import { answersAfterReturn } from "../wire/own_answers.ts";
import { WireSession } from "../wire/session.ts";
import type { Ensemble, Member } from "../kit/processes/ensemble.ts";
import { dumpTree, type TreeDump } from "./tree_dump.ts";
import { runWorkload } from "./tree_workload.ts";

let names = 0;
/** @returns A path that no earlier check has used. */
function freshPath(word: string): string {
  return `/${word}-${++names}`;
}

/**
 * Waits until the session's server has applied all acknowledged writes. It sends a write that fails, because
 * an Apache leader answers a sync of its own client without waiting (ProposalRequestProcessor.java).
 */
export async function catchUp(session: WireSession): Promise<void> {
  expect((await session.delete("/never-created")).name).toBe("NONODE");
}

/**
 * Tries to resume a session, as a client does: a server that lags closes the connection without an answer,
 * and Apache's server may close it before its refusal is sent.
 */
function tryResume(member: Member, ticket: ConnectFields): Promise<WireSession> {
  return until("an answer about the session", () => unlessLost(WireSession.tryOpen(member, ticket)));
}

export async function canResume(member: Member, ticket: ConnectFields): Promise<boolean> {
  const session = await tryResume(member, ticket);
  await session.vanish();
  return session.answer.timeoutMs > 0;
}

/**
 * Runs a check with the shortest session timeout that this machine can keep: twice `tickTime`, or a multiple.
 * The simulator checks that no session expires early.
 *
 * @param check Returns false if a session ended while it was still needed.
 */
export async function withShortSessions(check: (timeoutMs: number) => Promise<boolean>): Promise<void> {
  for (const timeoutMs of [1000, 2000, 4000, 8000, 16_000]) if (await check(timeoutMs)) return;
  throw new Error("Sessions end while their clients are active, even with a timeout of 16 s");
}

/** @returns A session that pings, and owns a new ephemeral znode; undefined if the session ended first. */
export async function openOwner(
  member: Member,
  path: string,
  timeoutMs: number,
): Promise<WireSession | undefined> {
  const { host, port } = member;
  const session = await unlessLost(WireSession.open({ host, port, pingEveryMs: 200 }, { timeoutMs }));
  if (session === undefined) return undefined;
  expect(session.answer.timeoutMs).toBe(timeoutMs);
  const { name } = await session.create(path, { flags: createFlags.ephemeral });
  expect(["OK", "CLOSED", "SESSIONEXPIRED"]).toContain(name);
  if (name === "OK") return session;
  await session.vanish();
}

/** The tree of each running member after a sync. */
export async function dumpsOf(ensemble: Ensemble): Promise<Map<number, TreeDump>> {
  const dumps = new Map<number, TreeDump>();
  for (const member of ensemble.running) {
    const session = await WireSession.open(member);
    expect((await session.sync("/")).body.path).toBe("/");
    await session.close();
    const dump = await dumpTree(member);
    // Each server writes this one itself, at its own time.
    delete dump["/zookeeper/config"]?.stat.mtime;
    // Apache 3.4 lacks it, unless it has got a snapshot from a newer leader.
    if (ensemble.members.some(({ flavor }) => flavor.startsWith("apache-3.4"))) {
      delete dump["/zookeeper"];
      delete dump["/zookeeper/config"];
    }
    dumps.set(member.id, dump);
  }
  return dumps;
}

/** Where the trees of members differ from the first one's, in words. */
export function differences(dumps: Map<number, TreeDump>): string[] {
  const [[firstId, first], ...others] = dumps;
  return others.flatMap(([id, tree]) =>
    [...new Set([...Object.keys(first), ...Object.keys(tree)])]
      .filter((path) => !Bun.deepEquals(first[path], tree[path]))
      .map((path) =>
        `${path} is ${JSON.stringify(first[path])} at ${firstId} and ${JSON.stringify(tree[path])} at ${id}`
      )
  );
}

/**
 * Demands equal trees, and no txn whose digest a member found wrong.
 *
 * `digests: false` leaves the latter out: an Apache learner counts a mismatch when it gets a snapshot that
 * was taken while others wrote.
 *
 * @returns The tree.
 */
export async function expectSameTrees(
  ensemble: Ensemble,
  what: { digests: boolean } = { digests: true },
): Promise<TreeDump> {
  const dumps = [...await dumpsOf(ensemble)];
  const [[, tree]] = dumps;
  for (const [, other] of dumps.slice(1)) expect(other).toEqual(tree);
  for (const member of what.digests ? ensemble.running : []) {
    expect([member.label, await member.metric("digest_mismatches_count")]).toEqual([member.label, "0"]);
    expect(member.log()).not.toContain("Digests are not matching");
  }
  return tree;
}

/** Runs the workload of all kinds of txns through one member. */
export async function expectWorkload(member: Member): Promise<void> {
  await runWorkload(member, freshPath(`workload-${member.id}`).slice(1));
}

/**
 * A session with ephemerals moves from member to member. Its old connection can no longer write. When it is
 * closed, its ephemerals are deleted on every member.
 */
export async function expectSessionMoves(members: Member[]): Promise<void> {
  const root = freshPath("moves");
  const [first, ...others] = [...members, members[0]];
  let session = await WireSession.open(first);
  const { id } = session;
  expect((await session.create(root)).name).toBe("OK");
  const made = [`${root}/first`];
  expect((await session.create(made[0], { flags: createFlags.ephemeral })).name).toBe("OK");
  for (const [step, member] of others.entries()) {
    const left = session;
    session = await WireSession.open(member, left.ticket);
    expect(session.id).toBe(id);
    await catchUp(session);
    for (const path of made) expect((await session.exists(path)).body.stat.ephemeralOwner).toBe(id);
    const path = `${root}/${step}-at-${member.id}`;
    expect((await session.create(path, { flags: createFlags.ephemeral })).name).toBe("OK");
    made.push(path);
    // A number of its own: Apache finds the client of a commit by session and xid, and both connections count
    // from 1.
    const late = bodies.setData(root, "from where it was", -1);
    const answer = await left.request(opcode.setData, "stat", late, 1000 + step);
    expect(["SESSIONMOVED", "CLOSED"]).toContain(answer.name);
    await left.vanish();
    expect((await session.setData(root, "from where it is")).name).toBe("OK");
  }
  expect(await canResume(others[0], { ...session.ticket, password: new Uint8Array(16) })).toBe(false);
  expect((await session.getEphemerals(root)).body.paths.sort()).toEqual(made.sort());
  expect((await session.closeSession()).name).toBe("OK");
  await session.vanish();
  for (const member of members) {
    const look = await WireSession.open(member);
    await look.sync(root);
    expect((await look.getChildren(root)).body.children).toEqual([]);
    await look.close();
    expect(await canResume(member, session.ticket)).toBe(false);
  }
}

/**
 * A session moves to this member from another one with a write in flight, and its client starts its xids at 1
 * again. Each request must get its own reply. Apache's server returns the reply to the write in flight, so
 * only Zoon's members are checked.
 */
export async function expectOwnAnswers(ensemble: Ensemble, id: number): Promise<void> {
  const round = ensemble.members.map((from) => [from, ensemble.member(id)] as const);
  const places = Array.from({ length: 20 }, () => round).flat();
  let answered = 0;
  // A server may also close the new connection, which shows nothing.
  await until("enough replies", async () => {
    const { BADVERSION: refused = 0, CLOSED: _, ...wrong } = await answersAfterReturn(
      places,
      freshPath("own"),
    );
    expect(wrong).toEqual({});
    answered += refused;
    return answered > places.length / 2;
  }, 3 * untilMaxMs);
}

/** Watches that are set on one member fire for writes on another, and move with their session to a third. */
export async function expectWatchesMove(members: Member[]): Promise<void> {
  const [home, elsewhere] = members;
  const next = members[2] ?? elsewhere;
  const root = freshPath("watched");
  const writer = await WireSession.open(elsewhere);
  for (const path of [root, `${root}/data`, `${root}/gone`, `${root}/parent`]) {
    expect((await writer.create(path)).name).toBe("OK");
  }

  const watcher = await WireSession.open(home);
  await watcher.sync(root);
  await watcher.getData(`${root}/data`, true);
  await watcher.exists(`${root}/new`, true);
  await watcher.getChildren(`${root}/parent`, true);
  await writer.setData(`${root}/data`, "1");
  await writer.create(`${root}/new`);
  await writer.create(`${root}/parent/child`);
  expect(await watcher.waitEvents(3)).toEqual([
    `data ${root}/data`,
    `created ${root}/new`,
    `children ${root}/parent`,
  ]);

  const seen = await watcher.getData(`${root}/data`, true);
  await watcher.exists(`${root}/newer`, true);
  await watcher.getData(`${root}/gone`, true);
  await watcher.addWatch(`${root}/parent`, watchMode.recursive);
  await watcher.vanish();
  await writer.setData(`${root}/data`, "while away");
  await writer.delete(`${root}/gone`);

  const again = await tryResume(next, { ...watcher.ticket, lastZxidSeen: seen.zxid });
  expect(again.id).toBe(watcher.id);
  await again.sync(root);
  await again.setWatches2({
    relativeZxid: seen.zxid,
    data: [`${root}/data`, `${root}/gone`],
    exist: [`${root}/newer`],
    recursive: [`${root}/parent`],
  });
  expect((await again.waitEvents(2)).sort()).toEqual([`data ${root}/data`, `deleted ${root}/gone`]);
  await writer.create(`${root}/newer`);
  await writer.setData(`${root}/parent/child`, "2");
  expect(await again.waitEvents(2)).toEqual([`created ${root}/newer`, `data ${root}/parent/child`]);
  await again.close();
  await writer.close();
}

/**
 * The leader expires silent sessions on every member, with their ephemerals. A session that only pings stays
 * alive, even if its pings go to a follower.
 */
export function expectExpiry(members: Member[]): Promise<void> {
  return withShortSessions(async (timeoutMs) => {
    const root = freshPath("expiry");
    const judge = await WireSession.open(members[0]);
    await judge.create(root);
    const openOwners = (name: string) =>
      Promise.all(members.map((member) => openOwner(member, `${root}/${name}-${member.id}`, timeoutMs)));
    const countOwners = async (name: string) => {
      await catchUp(judge);
      return (await judge.getChildren(root)).body.children.filter((child) => child.startsWith(name)).length;
    };
    const [silent, pinging] = await Promise.all([openOwners("silent"), openOwners("pinging")]);
    for (const session of silent) await session?.vanish();
    await Bun.sleep(2 * timeoutMs);
    await until("silent sessions to expire", async () => await countOwners("silent") === 0);
    for (const member of members) {
      for (const session of silent) if (session) expect(await canResume(member, session.ticket)).toBe(false);
    }
    const survivors = await countOwners("pinging");
    for (const session of pinging) await session?.close();
    await until("all owners to have ended", async () => await countOwners("") === 0);
    await judge.close();
    return !silent.includes(undefined) && survivors === members.length;
  });
}

/** A read after a sync on one member sees what another member acknowledged before. */
export async function expectSyncedReads(ensemble: Ensemble): Promise<void> {
  const { members } = ensemble;
  const path = freshPath("synced");
  const sessions = await Promise.all(members.map((member) => WireSession.open(member)));
  await sessions[0].create(path);
  // An Apache leader does not promise that: see catchUp().
  const leader = await ensemble.settled();
  const readers = sessions.filter((_, index) => members[index] !== leader || leader.flavor === "zoon");
  for (let round = 0; round < 10; round++) {
    for (const [i, writer] of sessions.entries()) {
      const data = `${round} by ${i}`;
      expect((await writer.setData(path, data)).name).toBe("OK");
      for (const reader of readers) {
        expect((await reader.sync(path)).body.path).toBe(path);
        const read = (await reader.getData(path)).body;
        expect(Buffer.from(read.data ?? []).toString()).toBe(data);
      }
    }
  }
  for (const session of sessions) await session.close();
}

/**
 * Pipelined requests, syncs among them, are carried out in order: each read sees the writes before it and
 * none after it.
 */
export async function expectPipelinedOrder(members: Member[]): Promise<void> {
  await Promise.all(members.map(async (member) => {
    const session = await WireSession.open(member);
    const path = freshPath("pipelined");
    const answers = [session.create(path), session.exists(`${path}-none`)];
    const reads = [];
    for (let i = 0; i < 100; i++) {
      answers.push(session.setData(path, String(i), i));
      reads.push(session.getData(path));
      if (i % 10 === 0) answers.push(session.setData(path, "refused", 5000));
      if (i % 4 === 0) answers.push(session.sync(path));
    }
    expect((await Promise.all(answers)).map((answer) => answer.name).filter((name) => name === "OK"))
      .toHaveLength(126);
    const read = (await Promise.all(reads)).map((answer) => answer.body);
    expect(read.map((body) => Buffer.from(body.data ?? []).toString())).toEqual(
      read.map((_, i) => String(i)),
    );
    const zxids = session.history.map((one) => one.zxid);
    expect(zxids).toEqual([...zxids].sort((a, b) => a < b ? -1 : a > b ? 1 : 0));
    await session.close();
  }));
}

/** How the leader synchronized a learner. */
export type SyncKind = "DIFF" | "TRUNC" | "SNAP";

const learnerWords: Record<SyncKind, RegExp> = {
  DIFF: /Getting a diff from the leader/,
  TRUNC: /Truncating log to get in sync with the leader/,
  SNAP: /Getting a snapshot from leader/,
};

const leaderWords: Record<SyncKind, RegExp> = {
  DIFF: /Sending DIFF\b/,
  TRUNC: /Sending TRUNC\b/,
  SNAP: /Sending snapshot last zxid of peer/,
};

/**
 * How `learner` was last synchronized, by the log of the one that is Apache's server. Undefined if neither
 * is.
 */
export function lastSync(learner: Member, leader: Member): SyncKind | undefined {
  const told = [
    learner.flavor === "zoon" ? undefined : lastWord(learner.log(), learnerWords),
    leader.flavor === "zoon" ? undefined : lastWord(leader.log(), leaderWords),
  ].filter((kind) => kind !== undefined);
  if (told.length === 2) expect(told[0]).toBe(told[1]);
  return told[0];
}

function lastWord(log: string, words: Record<SyncKind, RegExp>): SyncKind {
  const last = (kind: SyncKind) => [...log.matchAll(new RegExp(words[kind].source, "g"))].at(-1)?.index ?? -1;
  const [latest] = (Object.keys(words) as SyncKind[]).sort((a, b) => last(b) - last(a));
  if (last(latest) < 0) throw new Error(`No word of a synchronization in the log:\n${log.slice(-2000)}`);
  return latest;
}

/** Starts a member that was down. It must be synchronized in this way. */
export async function expectJoin(ensemble: Ensemble, id: number, kind: SyncKind): Promise<void> {
  const learner = ensemble.member(id);
  const leader = await ensemble.start(id);
  expect(leader.id).not.toBe(id);
  const seen = lastSync(learner, leader);
  expect([learner.label, leader.label, seen ?? kind]).toEqual([learner.label, leader.label, kind]);
}

/** Waits until all running members have applied the same zxid. */
export async function caughtUp(ensemble: Ensemble): Promise<void> {
  await until("all members to have caught up", async () => {
    const zxids = await Promise.all(
      ensemble.running.map(async (member) => /^Zxid: (\w+)$/m.exec(await member.word("srvr"))?.[1]),
    );
    return zxids[0] !== undefined && zxids.every((zxid) => zxid === zxids[0]) ? true : undefined;
  });
}

/**
 * Cuts the leader off so that it logs writes that no other member gets, then kills all members.
 *
 * @returns The paths that it tried to create. They must never appear.
 */
export async function leaveUncommitted(ensemble: Ensemble): Promise<string[]> {
  const leader = await ensemble.settled();
  const session = await WireSession.open(leader);
  const others = ensemble.running.filter((member) => member !== leader);
  const paths = Array.from({ length: 5 }, () => freshPath("never"));
  // A follower may apply a txn before it logs it. The next election would then go by who had logged it.
  const last = freshPath("last");
  expect((await session.create(last)).name).toBe("OK");
  await until(
    "all members to log the last txn",
    () => others.every((one) => hasLogged(one, last)) || undefined,
  );
  for (const member of others) await freeze(member);
  const answers = Promise.all(paths.map((path) => session.create(path)));
  await until(
    `member ${leader.label} to log what it proposed`,
    () => hasLogged(leader, paths[4]) || undefined,
  );
  await leader.kill();
  for (const answer of await answers) expect(answer.name).toBe("CLOSED");
  for (const member of others) await member.kill();
  return paths;
}

/** Pauses a member, and waits until none of its threads runs. */
async function freeze(member: Member): Promise<void> {
  member.pause();
  // Only Linux shows whether the threads have stopped.
  if (process.platform !== "linux") return await Bun.sleep(100);
  const tasks = `/proc/${member.pid}/task`;
  await until(`member ${member.label} to stand still`, () => {
    try {
      const states = readdirSync(tasks).map((task) => readFileSync(join(tasks, task, "stat"), "utf8"));
      return states.every((line) => /^\d+ \(.*\) [TtZX] /s.test(line)) || undefined;
    } catch {
      return undefined; // A thread ended while it was looked at.
    }
  });
}

/** True if a text stands in a member's txn logs. */
function hasLogged({ versionDir }: Member, text: string): boolean {
  return readdirSync(versionDir).filter((name) => name.startsWith("log."))
    .some((name) => readFileSync(join(versionDir, name)).includes(text));
}

/** Writes some, so that a member that is down falls behind. */
export async function writeSome(member: Member, count: number, bytes = 20): Promise<void> {
  const session = await WireSession.open(member);
  const root = freshPath("some");
  expect((await session.create(root)).name).toBe("OK");
  const data = new Uint8Array(bytes).fill(0x2e);
  for (let done = 0; done < count; done += 100) {
    const answers = await Promise.all(
      Array.from(
        { length: Math.min(100, count - done) },
        (_, i) => session.create(`${root}/${done + i}`, { data }),
      ),
    );
    for (const answer of answers) expect(answer.name).toBe("OK");
  }
  await session.close();
}
