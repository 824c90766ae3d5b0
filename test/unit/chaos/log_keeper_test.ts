import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { logName, snapshotName } from "../../../src/storage/file_names.ts";
import { LogKeeper, type LogPlace } from "../../chaos/log_keeper.ts";
import { logFile } from "../../kit/storage/log_files.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";

/** The data directories of some servers, and what a {@link LogKeeper} makes of them. */
class Servers implements Disposable {
  readonly #dir = makeTempDir();
  readonly #places: LogPlace[];
  readonly keeper: LogKeeper;

  constructor(count: number) {
    this.#places = Array.from({ length: count }, (_, index) => ({
      server: index + 1,
      logs: join(this.#dir, `${index + 1}`, "version-2"),
      kept: join(this.#dir, `${index + 1}`, "kept"),
    }));
    this.keeper = new LogKeeper(this.#places);
    for (let server = 1; server <= count; server++) this.snapshot(server, 0);
  }

  /** A new log with these txns, or the old one with more of them. */
  log(server: number, ...zxids: number[]): void {
    writeFileSync(join(this.#logs(server), logName(zxids[0])), logFile(zxids));
  }

  /** Deletes all that the server has, and leaves a snapshot, as one from the leader does. */
  snapshot(server: number, zxid: number): void {
    rmSync(this.#logs(server), { recursive: true, force: true });
    this.snapshotBeside(server, zxid);
  }

  /** Adds a snapshot, and keeps what is there, as Apache does. */
  snapshotBeside(server: number, zxid: number): void {
    mkdirSync(this.#logs(server), { recursive: true });
    writeFileSync(join(this.#logs(server), snapshotName(zxid)), "");
  }

  path(server: number, zxid: number): string {
    return join(this.#logs(server), logName(zxid));
  }

  kept(server: number): string[] {
    return readdirSync(this.#places[server - 1].kept);
  }

  take(): number[] {
    return this.keeper.take().agreed.map(({ zxid }) => zxid);
  }

  [Symbol.dispose](): void {
  }

  #logs(server: number): string {
    return this.#places[server - 1].logs;
  }
}

const [a1, a2, a3, b1, b2, c1] = [[1, 1], [1, 2], [1, 3], [2, 1], [2, 2], [3, 1]]
  .map(([epoch, counter]) => makeZxid(epoch, counter));

test("Txns are found after every server has replaced its logs by a snapshot of the leader's", () => {
  using servers = new Servers(2);
  servers.log(1, a1);
  servers.log(2, a1);
  servers.keeper.look();
  servers.log(1, a1, a2); // Written after the log was seen.
  servers.snapshot(2, a2);
  servers.log(2, b1);
  servers.keeper.look();
  servers.log(2, b1, b2);
  servers.snapshot(1, b2);
  servers.log(1, c1);
  expect(servers.take()).toEqual([a1, a2, b1, b2, c1]);
});

test("A leader's snapshot fills the gap in the log of a server that keeps its logs", () => {
  using servers = new Servers(2);
  servers.log(1, a1, a2, c1);
  servers.snapshotBeside(1, b2);
  servers.log(2, a1, b1, b2);
  expect(servers.take()).toEqual([a1, b1, b2, c1]);
});

test("Txns that a server alone had when the leader sent it a snapshot are not agreed", () => {
  using servers = new Servers(2);
  servers.log(1, a1, a2, a3);
  servers.keeper.look();
  servers.snapshot(1, a2);
  servers.log(1, b1);
  expect(servers.take()).toEqual([a1, a2, b1]);
});

test("A log that a server makes again under the same name is another one", () => {
  using servers = new Servers(1);
  servers.log(1, a1);
  servers.log(1, a2);
  servers.keeper.look();
  // In between it has another name, so that both files exist and have inodes of their own.
  renameSync(servers.path(1, a2), `${servers.path(1, a2)}.old`);
  truncateSync(`${servers.path(1, a2)}.old`, 16);
  servers.log(1, a2, a3);
  expect(servers.take()).toEqual([a1, a2, a3]);
});

test("Only the log that is still written stays after its txns were taken", () => {
  using servers = new Servers(1);
  servers.log(1, a1);
  servers.log(1, a2);
  expect(servers.take()).toEqual([a1, a2]);
  expect(servers.kept(1)).toEqual([`2-${logName(a2)}`]);
  servers.log(1, a2, a3);
  servers.log(1, b1);
  expect(servers.take()).toEqual([a3, b1]);
});

test("A txn that was in no log is missed", () => {
  using servers = new Servers(1);
  servers.log(1, a1);
  servers.keeper.look();
  servers.snapshot(1, a2);
  servers.log(1, a3);
  expect(() => servers.take()).toThrow("txn 0x100000002 is in no server's log");
});
