import { expect, test } from "bun:test";
import { silentLogger } from "../../../src/base/log.ts";
import { type DiskWork, runLater, runNow } from "../../../src/storage/disk_work.ts";
import { readHistoryFiles, writeHistory } from "../../../src/storage/recovery/history_file.ts";
import { HistoryRecord } from "../../../src/storage/recovery/history_record.ts";
import { readSmallFiles } from "../../../src/storage/recovery/inspect.ts";
import { judgeHistory } from "../../../src/storage/recovery/verdict.ts";
import { emptyDisk } from "../../kit/storage/databases.ts";
import { load } from "../../kit/config/load_config.ts";
import { dirs } from "../../kit/storage/log_files.ts";
import { ManualClock } from "../../kit/memory/manual_clock.ts";
import { show, zxid } from "../../kit/replication/zab.ts";

const { config } = load({ cfg: "dataDir=/data\nclientPort=2181" });

/** A server whose two files of the history say that txn 1.1 is committed. Its disk waits for the test. */
class Server {
  readonly disk = emptyDisk();
  readonly clock = new ManualClock();
  committed = 0;
  isEpochPlanned = false;
  readonly record = new HistoryRecord(
    { disk: this.disk, clock: this.clock, dirs, config, logger: silentLogger },
    { findCommittedZxid: () => this.committed, isEpochPlanned: () => this.isEpochPlanned },
  );

  constructor(missing: readonly string[]) {
    const history = [{ epoch: 1, fingerprint: 7, follows: 0 }];
    runNow(this.disk, writeHistory(dirs.snapshots, { history, committed: zxid("1.1"), isStopped: false }));
    for (const name of missing) this.disk.remove(`${dirs.snapshots}/${name}`);
    const small = readSmallFiles(this.disk, dirs);
    this.record.open(small.hasFiles ? "whole" : "empty", judgeHistory(small, zxid("1.9")), small);
    this.disk.defers = "all";
  }

  begin(work: DiskWork): void {
    runLater(this.disk, work, (error) => expect(error).toBeNull());
  }

  describe(): string {
    const { files, pace } = this.record.state;
    this.disk.fault = null;
    const named = readHistoryFiles(this.disk, dirs.snapshots).map(({ content }) =>
      typeof content === "string" ? content : show(content.committed)
    );
    return `${files}, ${pace}; ${named.join(" ")}`;
  }
}

type Event = (server: Server) => void;

const commit = (txn: string): Event => (server) => server.committed = zxid(txn);
const fsync: Event = ({ record }) => record.onProgress();
const disk: Event = ({ disk }) => disk.settle();
const timer: Event = ({ clock }) => expect([clock.fireNext(Infinity), clock.uncaught]).toEqual([true, []]);
const serve: Event = ({ record }) => record.onServing();
const repair: Event = (server) => server.begin(server.record.repair());
const close: Event = ({ record }) => record.close();
const stop: Event = (server) => server.begin(server.record.recordShutdown(zxid("1.9")));
const planEpoch = (isPlanned: boolean): Event => (server) => server.isEpochPlanned = isPlanned;
const fillDisk = (isFull: boolean): Event => ({ disk }) => disk.fault = () => isFull ? "ENOSPC" : null;
const cut = (last: string): Event => (server) => {
  server.committed = 0;
  server.begin(server.record.forgetTxnsAfter(zxid(last)));
};

const written = [commit("1.2"), fsync, disk];
const failed = [fillDisk(true), ...written, fillDisk(false)];
const allVisible = ["epochHistory", "currentEpoch", "acceptedEpoch"];

// The result has the two states, and the committed txn in `.zoon.epochs` and in its copy.
// deno-fmt-ignore
const table: [title: string, missing: string[], events: Event[], result: string][] = [
  ["whole files need no repair", [], [repair], "ready, idle; 1.1 1.1"],
  ["a copy is missing", ["epochHistory"], [], "outdated, idle; 1.1 missing"],
  ["it is written again", ["epochHistory"], [repair, disk], "ready, idle; 1.1 1.1"],
  ["rm * has left a hidden file", allVisible, [], "left over, idle; 1.1 missing"],
  ["it is removed", allVisible, [repair, disk], "ready, idle; missing missing"],

  ["a commit is written at the next fsync", [], written, "ready, paused; 1.2 1.1"],
  ["the next one waits", [], [...written, commit("1.3"), fsync, disk], "ready, paused; 1.2 1.1"],
  ["for the timer", [], [...written, commit("1.3"), fsync, timer, disk], "ready, paused; 1.3 1.1"],
  ["without news the timer ends", [], [...written, timer], "ready, idle; 1.2 1.1"],
  ["an fsync may come before its commit", [], [fsync], "ready, watching; 1.1 1.1"],
  ["the timer finds that commit", [], [fsync, commit("1.2"), timer, disk], "ready, paused; 1.2 1.1"],
  ["the first clients do not wait", [], [serve, ...written], "ready, paused; 1.1 1.1"],
  ["a planned epoch goes first", [], [planEpoch(true), ...written], "ready, paused; 1.1 1.1"],
  ["the history follows", [], [planEpoch(true), ...written, planEpoch(false), timer, disk], "ready, paused; 1.2 1.1"],

  ["a write fails", [], failed, "failed, paused; 1.1 1.1"],
  ["the timer does not try again", [], [...failed, timer, disk], "failed, idle; 1.1 1.1"],
  ["the next txn does", [], [...failed, timer, fsync, disk], "ready, paused; 1.2 1.1"],

  ["a cut takes back a commit", [], [...written, cut("1.1")], "rewriting, paused; 1.2 1.1"],
  ["in both files", [], [...written, cut("1.1"), disk], "ready, paused; 0.0 0.0"],
  ["a write in flight ends first", [], [commit("1.2"), fsync, cut("1.1"), disk], "ready, paused; 0.0 0.0"],
  ["no write overtakes a cut", [], [...written, commit("1.3"), timer, cut("1.1"), timer, disk], "ready, paused; 0.0 0.0"],
  ["a cut after the commit changes nothing", [], [...written, cut("1.2"), disk], "ready, paused; 1.2 1.1"],

  ["nothing is written after the close", [], [fsync, close, ...written], "ready, closed; 1.1 1.1"],
  ["except by the stop", [], [...written, close, stop, disk], "ready, closed; 1.2 1.2"],
];

test.each(table)("%s", (_title, missing, events, result) => {
  const server = new Server(missing);
  for (const event of events) event(server);
  expect(server.describe()).toBe(result);
});
