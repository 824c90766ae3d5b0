import { describe, expect, test } from "bun:test";
import { catchDiskError } from "../../../src/base/disk.ts";
import { seededRandom } from "../../../src/base/random.ts";
import type { EnsembleConfig } from "../../../src/config/server_config.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import type { Membership } from "../../../src/quorum/membership.ts";
import { formatMembership } from "../../../src/quorum/membership.ts";
import { parseMembershipText } from "../../../src/quorum/membership_text.ts";
import { MembershipTracker } from "../../../src/replication/membership_tracker.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { load } from "../../kit/config/load_config.ts";
import { RecordedLogger } from "../../kit/storage/log_files.ts";
import { create, entryOf } from "../../kit/storage/txns.ts";
import { runNow } from "../../../src/storage/disk_work.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

const zooCfg = "/conf/zoo.cfg";
const lines = (ids: readonly number[], role = "participant") =>
  ids.map((id) => `server.${id}=h${id}:2888:3888:${role};2181`);

/** A membership of these voters, and perhaps an observer. */
function membership(
  version: number,
  voters: readonly number[],
  observers: readonly number[] = [],
): Membership {
  const text = [...lines(voters), ...lines(observers, "observer"), `version=${version.toString(16)}`];
  return parseMembershipText(text.join("\n"));
}

const text = ["dataDir=/data", "clientPort=2181", "initLimit=5", "syncLimit=2", ...lines([1, 2, 3])].join(
  "\n",
);

/** A disk with the zoo.cfg of three servers whose membership may be changed, or may not. */
function diskWith(isChangeable = true): MemoryDisk {
  const disk = new MemoryDisk();
  disk.put(zooCfg, new TextEncoder().encode(`${text}\nreconfigEnabled=${isChangeable}\n`));
  return disk;
}

/** What server 1 begins with, by what is on the disk. */
function configOn(disk: MemoryDisk): EnsembleConfig {
  const files = Object.fromEntries(
    [...disk.files()].map(([path, bytes]) => [path, new TextDecoder().decode(bytes)]),
  );
  const cfg = files[zooCfg];
  return load({
    cfg,
    files: { ...files, "zoo.cfg.dynamic.next": files[`${zooCfg}.dynamic.next`] },
    serverId: 1,
  })
    .config.ensemble!;
}

const logger = new RecordedLogger();

/** Its writes end at once. */
function trackerOn(disk: MemoryDisk, onRefused = () => {}): MembershipTracker {
  return new MembershipTracker({
    self: 1,
    config: configOn(disk),
    zooCfg,
    writeAtStart: (work) => runNow(disk, work),
    logger,
    onRefused,
    write: (work, _holdsLog, done) => done(catchDiskError(() => runNow(disk, work))),
  });
}

/** Versions of the committed and of the last-seen membership. */
const versions = ({ committed, lastSeen }: MembershipTracker) => [committed.version, lastSeen.version];

const v1 = makeZxid(1, 0);
const v2 = makeZxid(2, 5);
const v3 = makeZxid(3, 1);

describe("a membership tracker", () => {
  test("advertises the address that other servers list for this server, if its own line has a wildcard", () => {
    const disk = diskWith();
    disk.put(
      zooCfg,
      new TextEncoder().encode(`${text}\nreconfigEnabled=true\n`.replace("=h1:", "=0.0.0.0:")),
    );
    logger.lines.length = 0;
    const tracker = trackerOn(disk);
    expect(logger.lines).toEqual([
      "warn This server lists itself by an address that no other server can connect to",
    ]);
    expect(tracker.own!.addresses[0].host).toBe("0.0.0.0");
    tracker.read(formatMembership(membership(0, [2, 3])), 2);
    expect(tracker.own!.addresses[0].host).toBe("0.0.0.0");
    tracker.read(formatMembership(membership(0, [1, 2, 3])), 2);
    expect(formatMembership(tracker.committed)).toBe(formatMembership(membership(0, [1, 2, 3])));
    expect([tracker.isChanging, tracker.listensOnAllAddresses]).toEqual([false, true]);
  });

  test("needs both quorums from a proposal to its commit, and only the new quorum afterwards", () => {
    const tracker = trackerOn(diskWith());
    expect([tracker.isChanging, versions(tracker)]).toEqual([false, [0, 0]]);
    tracker.propose(membership(v2, [1, 4, 5]));
    expect([tracker.isChanging, versions(tracker)]).toEqual([true, [0, v2]]);
    expect(tracker.quorums.map(({ voters }) => voters)).toEqual([[1, 2, 3], [1, 4, 5]]);
    expect(tracker.toElectionMembership().quorums).toHaveLength(2);
    expect([tracker.find(2)?.id, tracker.find(4)?.id, tracker.find(9)]).toEqual([2, 4, undefined]);
    expect(tracker.commit(tracker.lastSeen)).toBe(true);
    expect([tracker.isChanging, versions(tracker)]).toEqual([false, [v2, v2]]);
    expect(tracker.quorums.map(({ voters }) => voters)).toEqual([[1, 4, 5]]);
    expect(tracker.find(2)).toBeUndefined();
  });

  test("ignores a membership with an older or the same version", () => {
    const tracker = trackerOn(diskWith());
    tracker.commit(membership(v2, [1, 2, 3, 4]));
    for (const version of [0, v1, v2]) {
      tracker.propose(membership(version, [7, 8, 9]));
      expect(tracker.commit(membership(version, [7, 8, 9]))).toBe(false);
      if (version < v2) tracker.adopt(membership(version, [7, 8, 9]));
    }
    expect([versions(tracker), tracker.quorums.length]).toEqual([[v2, v2], 1]);
    tracker.propose(membership(v3, [1, 2]));
    tracker.propose(membership(v2 + 1, [7, 8, 9]));
    expect(versions(tracker)).toEqual([v2, v3]);
  });

  test("keeps a newer proposal when an older one is committed", () => {
    const tracker = trackerOn(diskWith());
    tracker.propose(membership(v3, [1, 2]));
    expect(tracker.commit(membership(v2, [1, 2, 4]))).toBe(true);
    expect(versions(tracker)).toEqual([v2, v3]);
  });

  test("forgets a proposal that its leader does not know", () => {
    const disk = diskWith();
    const tracker = trackerOn(disk);
    tracker.commit(membership(v1, [1, 2, 3]));
    tracker.propose(membership(v3, [1, 4, 5]));
    expect(configOn(disk).lastSeen?.version).toBe(v3);
    // The leader's own was committed here before.
    tracker.adopt(membership(v1, [1, 2, 3]));
    expect([versions(tracker), tracker.isChanging, tracker.quorums.length]).toEqual([[v1, v1], false, 1]);
    expect(configOn(disk).lastSeen).toBeUndefined();
    // The leader knows another one that is not committed yet.
    tracker.propose(membership(v3, [1, 4, 5]));
    tracker.adopt(membership(v2, [1, 2, 6]));
    expect([versions(tracker), tracker.quorums.map(({ voters }) => voters)]).toEqual([
      [v1, v2],
      [[1, 2, 3], [1, 2, 6]],
    ]);
    expect(configOn(disk).lastSeen?.version).toBe(v2);
    tracker.adopt(membership(v3 + 1, [1]));
    expect(versions(tracker)).toEqual([v1, v3 + 1]);
  });

  test("adopts a newer membership from the data as the last seen one, since the files may be behind", () => {
    const disk = diskWith();
    const tracker = trackerOn(disk);
    tracker.commit(membership(v1, [1, 2, 3]));
    tracker.remember(membership(v2, [2, 3]), false);
    expect([versions(tracker), tracker.visibleMembership(false).version]).toEqual([[v1, v2], v1]);
    expect(configOn(disk).lastSeen?.version).toBe(v2);
    tracker.remember(membership(v1, [1, 2, 3]), false);
    expect(versions(tracker)).toEqual([v1, v2]);
  });

  test("prefers an operator's list to the data's membership, until a peer sends one older than the data's", () => {
    const disk = diskWith();
    const tracker = trackerOn(disk);
    tracker.remember(membership(v2, [2, 3]), true);
    expect([versions(tracker), tracker.visibleMembership(false).version, tracker.quorums.length]).toEqual([
      [0, 0],
      v2,
      1,
    ]);
    expect(tracker.commit(membership(v1, [1, 2, 3]))).toBe(true);
    expect([versions(tracker), tracker.visibleMembership(false).version]).toEqual([[v1, v2], v1]);
    expect(tracker.quorums.map(({ voters }) => voters)).toEqual([[1, 2, 3], [2, 3]]);
    disk.loseUnsynced();
    expect(versions(trackerOn(disk))).toEqual([v1, v2]);
  });

  test("forgets the data's membership when a peer sends one at least as new, or a leader sends its own", () => {
    for (const newer of [v2, v3]) {
      const told = trackerOn(diskWith());
      told.remember(membership(v2, [2, 3]), true);
      told.commit(membership(newer, [1, 2, 4]));
      expect([versions(told), told.visibleMembership(false).version]).toEqual([[newer, newer], newer]);
    }
    const led = trackerOn(diskWith());
    led.remember(membership(v2, [2, 3]), true);
    led.adopt(membership(v1, [1, 2, 3]));
    led.commit(membership(v1, [1, 2, 3]));
    expect([versions(led), led.visibleMembership(false).version]).toEqual([[v1, v1], v1]);
  });

  test("keeps the data's membership in effect even if it cannot be written to disk", () => {
    const disk = diskWith();
    const tracker = trackerOn(disk);
    tracker.remember(membership(v2, [2, 3]), true);
    disk.fault = () => "ENOSPC";
    tracker.commit(membership(v1, [1, 2, 3]));
    expect(versions(tracker)).toEqual([v1, v2]);
  });

  test("shows an unwritable proposal in the tree while not serving, until it is written or resolved", () => {
    const disk = diskWith();
    let refusals = 0;
    const tracker = trackerOn(disk, () => refusals++);
    tracker.commit(membership(v1, [1, 2, 3]));
    disk.fault = () => "ENOSPC";
    tracker.propose(membership(v2, [1, 4, 5]));
    expect([versions(tracker), tracker.visibleMembership(false).version]).toEqual([[v1, v2], v2]);
    expect(tracker.visibleMembership(true).version).toBe(v1);
    tracker.propose(membership(v3, [1, 4]));
    expect(tracker.visibleMembership(false).version).toBe(v3);
    disk.fault = null;
    // Whoever is told of it again may not ack it before.
    tracker.propose(membership(v3, [1, 4]));
    expect([versions(tracker), tracker.visibleMembership(false).version]).toEqual([[v1, v3], v1]);
    expect(versions(trackerOn(disk))).toEqual([v1, v3]);
    disk.fault = () => "ENOSPC";
    tracker.adopt(membership(v2, [1, 4, 5]));
    expect(tracker.visibleMembership(false).version).toBe(v2);
    tracker.commit(membership(v2, [1, 4, 5]));
    expect([versions(tracker), tracker.visibleMembership(false).version]).toEqual([[v2, v2], v2]);
    // Three proposals must not be acked. A commit needs no file.
    expect(refusals).toBe(3);
  });

  test("lets only voters of the committed membership lead", () => {
    const tracker = trackerOn(diskWith());
    const leading = () => [1, 2, 4].map((id) => tracker.mayLead(id));
    tracker.propose(membership(v1, [2, 3, 4], [1]));
    expect(leading()).toEqual([true, true, false]);
    tracker.commit(tracker.lastSeen);
    expect(leading()).toEqual([false, true, true]);
  });

  test("derives from the committed membership whether this server votes or observes", () => {
    const tracker = trackerOn(diskWith());
    expect(tracker.toElectionMembership()).toMatchObject({ self: 1, selfVotes: true, selfObserves: false });
    expect(tracker.toElectionMembership().weightOf(1)).toBe(1);
    tracker.propose(membership(v1, [2, 3], [1]));
    expect(tracker.own?.observer).toBe(false);
    tracker.commit(tracker.lastSeen);
    expect(tracker.own?.observer).toBe(true);
    expect(tracker.toElectionMembership()).toMatchObject({ selfVotes: false, selfObserves: true });
    expect(tracker.toElectionMembership().configText).toBe(formatMembership(membership(v1, [2, 3], [1])));
    tracker.commit(membership(v2, [2, 3]));
    expect(tracker.own).toBeUndefined();
    expect(tracker.toElectionMembership()).toMatchObject({ selfVotes: false, selfObserves: false });
  });

  test("keeps this server's addresses while it is no member", () => {
    const tracker = trackerOn(diskWith());
    tracker.commit(membership(v1, [2, 3]));
    expect(tracker.own).toBeUndefined();
    expect(tracker.find(1)?.addresses[0].host).toBe("h1");
    const moved = parseMembershipText(
      `${lines([2, 3]).join("\n")}\nserver.1=elsewhere:1:2\nversion=200000000`,
    );
    tracker.commit(moved);
    tracker.commit(membership(v3, [2, 3]));
    expect(tracker.find(1)?.addresses[0].host).toBe("elsewhere");
  });

  test("changes nothing, and no file, without reconfigEnabled", () => {
    const disk = diskWith(false);
    const tracker = trackerOn(disk);
    const before = [...disk.files().keys()];
    tracker.backUp();
    tracker.propose(membership(v1, [1, 4, 5]));
    tracker.adopt(membership(v1, [1, 4, 5]));
    expect(tracker.commit(membership(v1, [1, 4, 5]))).toBe(false);
    expect([tracker.isChangeable, versions(tracker), [...disk.files().keys()]]).toEqual([
      false,
      [0, 0],
      before,
    ]);
  });

  test("keeps changes in memory where there is no zoo.cfg", () => {
    const disk = diskWith();
    const tracker = new MembershipTracker({
      self: 1,
      config: configOn(disk),
      zooCfg: undefined,
      writeAtStart: (work) => runNow(disk, work),
      logger,
      write: () => expect.unreachable(),
      onRefused() {},
    });
    const calls = disk.calls;
    tracker.backUp();
    tracker.propose(membership(v1, [1, 4, 5]));
    tracker.commit(tracker.lastSeen);
    expect([versions(tracker), disk.calls]).toEqual([[v1, v1], calls]);
  });
});

describe("what the next start knows", () => {
  test("is every proposed or committed membership that the tracker was given", () => {
    const disk = diskWith();
    const first = trackerOn(disk);
    // The first leader's epoch gives the membership of the zoo.cfg a version, and a file of its own.
    first.commit(membership(v1, [1, 2, 3]));
    first.propose(membership(v2, [1, 4, 5]));
    disk.loseUnsynced();
    const again = trackerOn(disk);
    expect([versions(again), again.quorums.map(({ voters }) => voters)]).toEqual([
      [v1, v2],
      [[1, 2, 3], [1, 4, 5]],
    ]);
    again.commit(again.lastSeen);
    disk.loseUnsynced();
    const third = trackerOn(disk);
    expect([versions(third), third.quorums.map(({ voters }) => voters)]).toEqual([[v2, v2], [[1, 4, 5]]]);
    third.propose(membership(v3, [1, 2]));
    third.adopt(membership(v2, [1, 4, 5]));
    disk.loseUnsynced();
    expect(versions(trackerOn(disk))).toEqual([v2, v2]);
  });

  slowTest("is the state before or after, whichever call is the last before a crash", () => {
    /** What happens, and the versions that may be known when the machine stops meanwhile. */
    const changes: readonly [(tracker: MembershipTracker) => void, readonly string[]][] = [
      [(tracker) => tracker.propose(membership(v3, [1, 4])), [`${v1},${v2}`, `${v1},${v3}`]],
      [(tracker) => tracker.commit(tracker.lastSeen), [`${v1},${v2}`, `${v2},${v2}`]],
      [(tracker) => tracker.commit(membership(v1 + 1, [1, 2, 3])), [`${v1},${v2}`, `${v1 + 1},${v2}`]],
      [(tracker) => tracker.adopt(tracker.committed), [`${v1},${v2}`, `${v1},${v1}`]],
    ];
    for (const [change, allowed] of changes) {
      for (let good = 0, isDone = false; !isDone; good++) {
        for (const loss of ["order", "sectors"] as const) {
          const disk = diskWith();
          const tracker = trackerOn(disk);
          tracker.commit(membership(v1, [1, 2, 3, 4]));
          tracker.propose(membership(v2, [1, 2, 4]));
          const before = disk.calls;
          disk.fault = ({ index }) => index >= before + good ? "EIO" : null;
          change(tracker);
          isDone = disk.calls <= before + good;
          disk.fault = null;
          // Until the machine stops, the server goes by what it was told.
          expect(`${versions(tracker)}`).toBe(allowed[1]);
          disk.crash(seededRandom(good), loss);
          expect(isDone ? allowed.slice(1) : allowed).toContain(`${versions(trackerOn(disk))}`);
        }
      }
    }
  });
});

describe("a txn", () => {
  const entry = (body: Parameters<typeof entryOf>[0]) => {
    const bytes = entryOf(body, { zxid: v2 });
    const moved = new Uint8Array(bytes.length + 9);
    moved.set(bytes, 4);
    return { zxid: v2, bytes: moved, start: 4, end: 4 + bytes.length };
  };
  const reconfig = (data: string | null) =>
    entry({
      type: OpCode.reconfig,
      path: "/zookeeper/config",
      data: data === null ? null : new TextEncoder().encode(data),
      version: -1,
    });

  test("yields a membership only if it is a reconfiguration", () => {
    const tracker = trackerOn(diskWith());
    const proposed = membership(v2, [1, 2, 7]);
    expect(tracker.readProposedMembership(reconfig(formatMembership(proposed)), 2)).toEqual(proposed);
    expect(tracker.readProposedMembership(reconfig(null), 2)).toBeNull();
    expect(tracker.readProposedMembership(entry(create("/zookeeper/config")), 2)).toBeNull();
  });

  test("with an invalid membership text is logged, and yields no membership", () => {
    const tracker = trackerOn(diskWith());
    logger.lines.length = 0;
    expect(tracker.readProposedMembership(reconfig("server.1=nonsense\nversion=1"), 2)).toBeNull();
    expect(tracker.read("", 3)).toBeNull();
    expect(logger.lines).toEqual([
      "warn A server sent an invalid configuration",
      "warn A server sent an invalid configuration",
    ]);
  });
});
