import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { epochOf } from "../../src/protocol/zxid.ts";
import { runProcessSync } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import type { SpecifiedEvent } from "./specified_events.ts";

/** What the replay needs; see tools.ts. */
export interface ReplayTools {
  /** Path of tla2tools.jar. */
  readonly tlc: string;
  /** Directory with Apache's modules. */
  readonly modules: string;
}

/** Names that mean nothing but themselves in Apache's modules. */
const modelValues = [
  ...["NullPoint", "NONE", "NOTIFICATION", "LOOKING", "FOLLOWING", "LEADING"],
  ...["ELECTION", "DISCOVERY", "SYNCHRONIZATION", "BROADCAST", "ONLINE", "OFFLINE"],
  ...[
    "FOLLOWERINFO",
    "LEADERINFO",
    "ACKEPOCH",
    "NEWLEADER",
    "ACKLD",
    "UPTODATE",
    "PROPOSAL",
    "ACK",
    "COMMIT",
  ],
  ...["DIFF", "TRUNC", "SNAP"],
];

/**
 * Replays runs of an ensemble in Apache's specification.
 *
 * @returns For each run how many of its events were steps that the specification allows. All of them: the run
 *   is accepted.
 * @throws {Error} If TLC cannot evaluate the specification.
 */
export function replay(
  runs: readonly (readonly SpecifiedEvent[])[],
  voters: number,
  tools: ReplayTools,
): number[] {
  const directory = makeTempDir();
  try {
    copyFileSync(join(import.meta.dir, "Replay.tla"), join(directory, "Replay.tla"));
    copyFileSync(join(tools.modules, "FastLeaderElection.tla"), join(directory, "FastLeaderElection.tla"));
    writeFileSync(
      join(directory, "ZkV3_7_0.tla"),
      corrected(readFileSync(join(tools.modules, "ZkV3_7_0.tla"), "utf8")),
    );
    writeFileSync(join(directory, "Events.tla"), eventsModule(runs));
    writeFileSync(join(directory, "Replay.cfg"), configuration(voters));
    // TLC recurses deeply, and Java's frames are larger until it has compiled a method.
    const flags = [
      "-XX:+UseSerialGC",
      "-Xmx1g",
      "-Xss64m",
      "-cp",
      tools.tlc,
      "tlc2.TLC",
      "-deadlock",
      "-workers",
      "1",
    ];
    const { code, out, err } = runProcessSync(["java", ...flags, "Replay.tla"], { cwd: directory });
    const done = runs.map(() => 0);
    for (const [, run, event] of out.matchAll(/<<"DONE", (\d+), (\d+)>>/g)) {
      done[Number(run) - 1] = Math.max(done[Number(run) - 1], Number(event));
    }

    if (code !== 0) {
      const problem = out.slice(out.indexOf("Error:")).split("Error: The behavior up to this point")[0];
      throw new Error(`TLC ended with code ${code}: ${problem}${err}`);
    }
    return done;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/**
 * Mends three slips:
 *
 * - `LastCommitted` lacks an index.
 * - In `LeaderProcessRequest` the leader waits for followers that are up to date. No leader does.
 * - In `LeaderProcessACK` no ack may pass over a txn. After TRUNC a follower does not ack what was committed
 *   before.
 */
function corrected(source: string): string {
  return source.replace(/history\[(lastIndex|lastInitialIndex)\]/g, "history[i][$1]")
    .replace("IN IsQuorum(inBroadcast)", "IN TRUE")
    .replace("ackIndex + 1 = index", "ackIndex < index");
}

function eventsModule(runs: readonly (readonly SpecifiedEvent[])[]): string {
  const epochMax = Math.max(1, ...runs.flat().map(({ zxid }) => epochOf(Math.max(0, zxid)) + 1));
  const text = runs.map((events) => `<<\n${events.map(eventText).join(",\n")}\n>>`).join(",\n");
  return `---- MODULE Events ----\nEXTENDS Integers, Sequences\nEpochMax == ${epochMax}\nRuns == <<\n${text}\n>>\n====\n`;
}

function eventText({ is, server, peer, zxid }: SpecifiedEvent): string {
  const [epoch, counter] = zxid < 0 ? [-1, 0] : [epochOf(zxid), zxid % 2 ** 32];
  return `[is |-> "${is}", i |-> ${server}, j |-> ${peer}, zxid |-> <<${epoch}, ${counter}>>]`;
}

function configuration(voters: number): string {
  const servers = Array.from({ length: voters }, (_, index) => index + 1).join(", ");
  return [
    "SPECIFICATION ReplaySpec",
    `CONSTANT Server = {${servers}}`,
    "CONSTANT Parameters <- NoParameters",
    "CONSTANT MAXEPOCH <- EpochMax",
    ...modelValues.map((name) => `CONSTANT ${name} = ${name}`),
    "",
  ].join("\n");
}
