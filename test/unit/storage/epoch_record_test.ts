import { expect, test } from "bun:test";
import { DiskError } from "../../../src/base/disk.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { runNow } from "../../../src/storage/disk_work.ts";
import type { LogStep } from "../../../src/storage/log/server_log.ts";
import { type EpochName, readEpoch, writeEpoch } from "../../../src/storage/recovery/epoch_files.ts";
import { EpochRecord } from "../../../src/storage/recovery/epoch_record.ts";
import { dirs } from "../../kit/storage/log_files.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { show, zxid } from "../../kit/replication/zab.ts";

/** A server in epoch 3, whose `currentEpoch` names txn 3.5. The test plays its log. */
class Server {
  readonly disk = new MemoryDisk();
  readonly record = new EpochRecord({ disk: this.disk, dirs, logger: silentLogger, trace: undefined });
  readonly steps: LogStep[] = [];

  constructor(isAcceptedKnown: boolean) {
    this.disk.makeDirectory(dirs.snapshots);
    runNow(this.disk, writeEpoch(dirs.snapshots, "currentEpoch", 3, zxid("3.5")));
    if (isAcceptedKnown) runNow(this.disk, writeEpoch(dirs.snapshots, "acceptedEpoch", 3));
    this.record.open({ acceptedEpoch: 3, currentEpoch: 3, isAcceptedKnown }, zxid("3.5"));
  }

  describe(): string {
    const { acceptedState, planned } = this.record;
    const accepted = readEpoch(this.disk, dirs.snapshots, "acceptedEpoch");
    const current = readEpoch(this.disk, dirs.snapshots, "currentEpoch");
    return `${acceptedState} ${planned.acceptedEpoch} ${planned.currentEpoch}; ` +
      `files ${accepted.epoch ?? "none"} ${current.epoch} ${show(current.loggedZxid)}`;
  }
}

type Event = (server: Server) => void;

const plan = (name: EpochName, epoch: number): Event => ({ record, steps }) =>
  steps.push(record.planEpochWrite(name, epoch, () => name === "currentEpoch" ? zxid("3.7") : 0, () => {}));
const accept = (epoch: number) => plan("acceptedEpoch", epoch);
const begin = (epoch: number) => plan("currentEpoch", epoch);
const recall = (epoch: number): Event => ({ record }) => record.recordPeerAccepted(epoch);
const write: Event = ({ disk, steps }) => {
  const step = steps.shift()!;
  step.run!(step.onEnd);
  disk.settle();
};
const fail: Event = ({ steps }) => {
  for (const step of steps.splice(0)) step.onEnd(new DiskError("EIO", dirs.snapshots, "writing"));
};
const cut = (last: string, isOtherHistory = false): Event => ({ disk, record }) => {
  record.beginRemoval();
  runNow(disk, record.forgetTxnsAfter(zxid(last), isOtherHistory));
};
const stop: Event = ({ disk, record }) => runNow(disk, record.recordLogEnd(zxid("3.9")));

// The result has the state, the accepted and the current epoch; then those of the files, and the named txn.
// deno-fmt-ignore
const table: [title: string, state: "saved" | "lost", events: Event[], result: string][] = [
  ["a planned epoch counts at once", "saved", [accept(4), begin(4)], "saved 4 4; files 3 3 3.5"],
  ["the accepted one is written first", "saved", [accept(4), begin(4), write], "saved 4 4; files 4 3 3.5"],
  ["then the current one", "saved", [accept(4), begin(4), write, write], "saved 4 4; files 4 4 3.7"],
  ["a failure takes back both", "saved", [accept(4), begin(4), fail], "saved 3 3; files 3 3 3.5"],
  ["but not what is written", "saved", [accept(4), begin(4), write, fail], "saved 4 3; files 4 3 3.5"],

  ["an empty server recalls an epoch", "saved", [recall(5)], "recalled 5 3; files 3 3 3.5"],
  ["not one that it has", "saved", [recall(3)], "saved 3 3; files 3 3 3.5"],
  ["it writes it", "saved", [recall(5), accept(5), write], "saved 5 3; files 5 3 3.5"],
  ["a recalled epoch is still a guess", "lost", [recall(5)], "lost 5 3; files none 3 3.5"],
  ["a guess never falls", "lost", [recall(5), recall(4)], "lost 5 3; files none 3 3.5"],
  ["a write ends the guess", "lost", [accept(4), write], "saved 4 3; files 4 3 3.5"],
  ["a failed one does not", "lost", [recall(5), accept(6), fail], "lost 5 3; files none 3 3.5"],
  ["a recall overtakes a plan", "lost", [accept(4), recall(5)], "lost 5 3; files none 3 3.5"],
  ["and outlasts its write", "lost", [accept(4), begin(4), recall(5), write, write], "recalled 5 4; files 4 4 3.7"],

  ["a stop notes the end of the log", "saved", [stop], "saved 3 3; files 3 3 3.9"],
  ["with a recalled epoch", "saved", [recall(5), stop], "recalled 5 3; files 5 3 3.9"],
  ["not with a guess", "lost", [stop], "lost 3 3; files none 3 3.5"],
  ["a txn that stays is still named", "saved", [cut("3.5")], "saved 3 3; files 3 3 3.5"],
  ["one that is removed is not", "saved", [cut("3.4")], "saved 3 3; files 3 3 0.0"],
  ["another history takes back the epoch", "saved", [cut("2.9", true)], "saved 3 2; files 3 2 0.0"],
  ["no end is noted after a cut", "saved", [cut("3.4"), stop], "saved 3 3; files 3 3 0.0"],
  ["until an epoch has begun", "saved", [cut("3.4"), begin(3), write, stop], "saved 3 3; files 3 3 3.9"],
];

test.each(table)("%s", (_title, state, events, result) => {
  const server = new Server(state === "saved");
  for (const event of events) event(server);
  expect(server.describe()).toBe(result);
});

test.each<[string, Event[]]>([
  ["begin an epoch that it has not accepted", [begin(4)]],
  ["begin an epoch whose acceptance has failed", [accept(4), fail, begin(4)]],
  ["write a current epoch before the recalled one", [recall(4), begin(4), write]],
  ["accept an older epoch", [accept(5), accept(4)]],
])("it is a bug to %s", (_title, events) => {
  const server = new Server(true);
  expect(() => events.forEach((event) => event(server))).toThrow("the accepted epoch only grows");
});
