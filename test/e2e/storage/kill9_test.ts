/**
 * kill -9 under load: every acknowledged write exists after the restart, in many rounds on the same
 * directory.
 */
import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { readSystemFile } from "../../../src/io/process/system_file.ts";
import { type RunningServer, startServer } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { createFlags } from "../../wire/codes.ts";
import { type ConnectFields } from "../../wire/frames.ts";
import { WireSession } from "../../wire/session.ts";
import { isQuickRun } from "../../kit/runner/quick_run.ts";

const rounds = isQuickRun ? 2 : 5;
const writers = 6;
const inFlight = 32;
/** Acknowledged writes after which a round is killed, with more in flight. */
const acknowledgedPerRound = isQuickRun ? 900 : 3000;
/** It is so small that logs roll and snapshots are taken during each round. */
const snapCount = String(acknowledgedPerRound * 2 / 3);

/** Acknowledged writes of one client. */
interface Promised {
  ticket: ConnectFields;
  ephemeral: string;
  /** Path → data of the sequence nodes. */
  created: Map<string, string>;
  deleted: Set<string>;
  counter: string;
  /** Version of the counter, whose data is the version. */
  version: number;
  zxidMax: bigint;
}

/** Writes until the server dies. */
async function write(server: RunningServer, name: string, onAcknowledged: () => void): Promise<Promised> {
  const session = await WireSession.open(server, { timeoutMs: 60_000 });
  const promised: Promised = {
    ticket: session.ticket,
    ephemeral: `/ephemeral-${name}`,
    created: new Map(),
    deleted: new Set(),
    counter: `/counter-${name}`,
    version: 0,
    zxidMax: 0n,
  };
  const first = await Promise.all([
    session.create(promised.ephemeral, { flags: createFlags.ephemeral }),
    session.create(promised.counter, { data: "0" }),
  ]);
  expect(first.map((answer) => answer.name)).toEqual(["OK", "OK"]);

  let sent = 0;
  let version = 0;
  const lane = async (): Promise<void> => {
    for (;;) {
      const n = sent++;
      if (n % 8 === 7) {
        const mine = ++version;
        const answer = await session.setData(promised.counter, String(mine));
        if (answer.lost) return;
        promised.version = Math.max(promised.version, answer.body.stat.version);
        promised.zxidMax = answer.zxid;
      } else if (n % 8 === 5 && promised.created.size > 100) {
        const [path] = promised.created.keys();
        const data = promised.created.get(path)!;
        // Until the reply it may exist or not, so it is in neither list.
        promised.created.delete(path);
        const answer = await session.delete(path);
        if (answer.lost) return;
        if (answer.name === "OK") promised.deleted.add(path);
        else promised.created.set(path, data);
      } else {
        const data = `${name} ${n}`;
        const answer = await session.create("/load/n-", { data, flags: createFlags.sequential });
        if (answer.lost) return;
        expect(promised.created.has(answer.body.path)).toBe(false);
        promised.created.set(answer.body.path, data);
        promised.zxidMax = answer.zxid;
      }
      onAcknowledged();
    }
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
  return promised;
}

/** Reads in batches, so that no time limit depends on the amount of data. */
async function readAll(session: WireSession, paths: string[]): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for (let at = 0; at < paths.length; at += 500) {
    const batch = paths.slice(at, at + 500);
    const answers = await Promise.all(batch.map((path) => session.getData(path)));
    answers.forEach((answer, i) => {
      if (answer.name === "OK") found.set(batch[i], answer.body.text);
    });
  }
  return found;
}

/** The log's thread starts after a number of batches, and then sleeps and wakes once for each batch. */
async function writeUntilLogThreadWorks(server: RunningServer): Promise<void> {
  const tasks = `/proc/${server.pid}/task`;
  const countSleeps = () => {
    for (const task of readdirSync(tasks)) {
      const found = /^Name:\tWorker$[^]*^voluntary_ctxt_switches:\t(\d+)/m
        .exec(readSystemFile(`${tasks}/${task}/status`));
      if (found !== null) return Number(found[1]);
    }
    return NaN;
  };
  const session = await WireSession.open(server, { timeoutMs: 60_000 });
  await until("the log's thread to take the writes", async () => {
    const before = countSleeps();
    for (let batch = 0; batch < 50; batch++) expect((await session.setData("/load", "")).name).toBe("OK");
    return countSleeps() - before >= 50;
  });
  await session.close();
}

function sequenceOf(path: string): number {
  return Number(path.slice(-10));
}

test(
  "no acknowledged write is lost and no deleted znode returns, over several kills under load",
  async () => {
    const dataDir = makeTempPath();
    const kept = new Map<string, string>();
    const gone = new Set<string>();
    let sequenceMax = -1;
    let zxidMax = 0n;
    let total = 0;

    const start = () =>
      startServer({ cfg: null, dataDir, flags: ["--snap-count", snapCount, "--log-level", "warn"] });
    let server = await start();
    const prepare = await WireSession.open(server);
    expect((await prepare.create("/load")).name).toBe("OK");
    await prepare.close();

    for (let round = 0; round < rounds; round++) {
      // A new server writes its log in the runtime's pool. Only Linux has the thread.
      if (round % 2 === 1 && process.platform === "linux") await writeUntilLogThreadWorks(server);
      let acknowledged = 0;
      const enough = Promise.withResolvers<void>();
      const writing = Array.from({ length: writers }, (_, i) =>
        write(server, `${round}-${i}`, () => {
          if (++acknowledged === acknowledgedPerRound) enough.resolve();
        }));
      await Promise.race([enough.promise, ...writing]);
      expect(await server.stop("SIGKILL")).toMatchObject({ code: 137 });
      const promised = await Promise.all(writing);
      expect(acknowledged).toBeGreaterThanOrEqual(acknowledgedPerRound);
      total += acknowledged;

      server = await start();
      const reader = await WireSession.open(server, { timeoutMs: 60_000 });
      for (const one of promised) {
        for (const [path, data] of one.created) {
          // No sequence number is used twice, not even after a restart.
          expect(kept.has(path) || gone.has(path)).toBe(false);
          kept.set(path, data);
          sequenceMax = Math.max(sequenceMax, sequenceOf(path));
        }
        for (const path of one.deleted) gone.add(path);
        zxidMax = one.zxidMax > zxidMax ? one.zxidMax : zxidMax;

        const counter = await reader.getData(one.counter);
        expect(counter.body.stat.version).toBeGreaterThanOrEqual(one.version);
        expect(counter.body.text).toBe(String(counter.body.stat.version));

        const again = await WireSession.open(server, one.ticket);
        expect(again.id).toBe(one.ticket.sessionId!);
        expect((await again.exists(one.ephemeral)).body.stat.ephemeralOwner).toBe(again.id);
        await again.close();
        expect((await reader.exists(one.ephemeral)).name).toBe("NONODE");
      }

      const children = (await reader.getChildren("/load")).body.children.map((name) => `/load/${name}`);
      const there = await readAll(reader, children);
      expect([...kept].filter(([path, data]) => there.get(path) !== data)).toEqual([]);
      expect(children.filter((path) => gone.has(path))).toEqual([]);
      // A write in flight may have been applied: from now on it must stay. A delete may have been applied,
      // too.
      for (const [path, data] of there) kept.set(path, data);
      for (const path of [...kept.keys()]) if (!there.has(path)) kept.delete(path);

      const next = await reader.create("/load/n-", { data: "next", flags: createFlags.sequential });
      expect(sequenceOf(next.body.path)).toBeGreaterThan(sequenceMax);
      expect(next.zxid).toBeGreaterThan(zxidMax);
      kept.set(next.body.path, "next");
      await reader.close();
    }
    console.log(`${total} acknowledged writes over ${rounds} kills, ${kept.size} znodes left`);
    expect(await server.stop()).toMatchObject({ code: 0 });
  },
);
