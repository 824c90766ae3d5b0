import type { TraceEvent } from "../../src/base/trace.ts";
import { votersOf, weightOf } from "../../src/quorum/membership.ts";
import { int32At } from "../../src/jute/int_at.ts";
import { txnZxidOf } from "../../src/protocol/txn.ts";
import { parseZxidFromName } from "../../src/storage/file_names.ts";
import {
  findWriteStart,
  logEntryContentOffset,
  logEntryEnd,
  logHeaderBytes,
} from "../../src/storage/log/txn_log_format.ts";
import type { Chance } from "../kit/memory/chance.ts";
import type { SimServer } from "./machine/sim_server.ts";
import type { SimEnsemble } from "./sim_ensemble.ts";

const dataDirectory = "/data/version-2";
/** Bytes of one damage, at most: a sector. */
const sectorBytes = 512;

/** What a disk does to a file. */
const fileKinds = ["flips bits", "has zeros", "has an old sector", "loses a file"] as const;
const kinds = [...fileKinds, "loses all files"] as const;

/** A server that was damaged, until it has shown what it makes of it. */
interface Damaged {
  readonly what: string;
  /** The newest txn on its disk before. */
  readonly durable: number;
}

/**
 * Damages the disks of servers, on one, two or all but one. It knows which copies are whole, and never
 * damages the last one that has all committed txns: then nothing may be lost, and all checkers hold as ever.
 *
 * One voter keeps the files that name the newest epoch. Without them no server could know of that epoch, and
 * its zxids would be used again.
 *
 * The last write to the last log stays whole. Damage there looks like a write that a power cut interrupted,
 * and no server can tell.
 */
export class DiskDamage {
  readonly #ensemble: SimEnsemble;
  readonly #chance: Chance;
  /** The newest txn on each disk. */
  readonly #durable = new Map<number, number>();
  /** The zxid of each TRUNC that a server has received, and has not reported as done. */
  readonly #truncations = new Map<number, number>();
  /**
   * Servers that have not served since they were damaged, and the newest txn that each had before, fsynced or
   * not.
   */
  readonly #doubtful = new Map<number, number>();
  /** The current epoch in each server's files, and the newest epoch that was established. */
  readonly #epochs = new Map<number, number>();
  #newestEpoch = 0;
  readonly #unseen = new Map<number, Damaged>();

  constructor(ensemble: SimEnsemble, chance: Chance) {
    this.#ensemble = ensemble;
    this.#chance = chance;
    ensemble.listeners.push({ onTrace: (server, event) => this.#onTrace(server.id, event) });
  }

  /**
   * Stops one or more servers and damages their disks, if a whole copy is left.
   * @returns What it did; null for nothing.
   */
  strike(): string | null {
    const { servers } = this.#ensemble;
    const count = this.#chance.happens(0.5) ? 1 : this.#chance.whole(1, servers.length - 1);
    // A second damage could remove what shows the first one.
    const victims = this.#chance.shuffled(servers).slice(0, count).filter(({ id }) => !this.#unseen.has(id));
    if (victims.length === 0 || !this.#isWholeWithout(victims)) return null;
    return victims.map((server) => {
      const what = this.#damage(server, this.#isEpochKnownWithout(server) ? kinds : fileKinds);
      return `disk of server ${server.id} ${what}`;
    }).join(", ");
  }

  /** Stops a server and empties its disk, if a whole copy is left. @returns False if it did not. */
  empty(server: SimServer): boolean {
    const isSafe = !this.#unseen.has(server.id) && this.#isWholeWithout([server]) &&
      this.#isEpochKnownWithout(server);
    if (isSafe) this.#damage(server, ["loses all files"]);
    return isSafe;
  }

  /**
   * @returns True if a damaged server had txns after `zxid`. It cannot know that none of them was committed.
   */
  hasLostAfter(zxid: number): boolean {
    return this.#doubtful.values().some((durable) => durable > zxid);
  }

  /**
   * Stops all servers and damages each disk `times` times, so that no whole copy may be left. Each server can
   * notice it.
   */
  strikeAll(times: number): void {
    for (const server of this.#ensemble.servers) {
      for (let time = 0; time < times; time++) this.#damage(server, fileKinds);
    }
  }

  #isWholeWithout(victims: readonly SimServer[]): boolean {
    const { history, membership } = this.#ensemble;
    // A voter without weight never leads, so its copy helps nobody.
    return votersOf(membership).some(({ id }) =>
      weightOf(membership, id) > 0 && victims.every((victim) => victim.id !== id) &&
      !this.#doubtful.has(id) &&
      (this.#durable.get(id) ?? 0) >= history.lastZxid
    );
  }

  #isEpochKnownWithout(victim: SimServer): boolean {
    return votersOf(this.#ensemble.membership).some(({ id }) =>
      id !== victim.id && (this.#epochs.get(id) ?? 0) >= this.#newestEpoch
    );
  }

  #damage(server: SimServer, possible: readonly (typeof kinds)[number][]): string {
    const { disk, id } = server;
    server.cutPower("everything");
    const { files, lastLog, written } = dataFilesOf(server);
    const kind = files.length === 0 ? "loses all files" : this.#chance.pick(possible);
    this.#settleTruncation(id, Math.max(written, ...files.map((path) => zxidOfFile(path, "snapshot"))));
    let what: string = kind;
    this.#ensemble.damage(server, () => {
      if (kind === "loses all files") disk.wipe();
      else what = this.#damageFile(server, kind, this.#chance.pick(files), lastLog);
    });
    if (kind === "loses all files") this.#onEmptied(id);
    const durable = this.#durable.get(id) ?? 0;
    this.#doubtful.set(id, Math.max(durable, written, this.#doubtful.get(id) ?? 0));
    this.#unseen.set(id, { what, durable });
    return what;
  }

  /**
   * A power cut may have interrupted a TRUNC, or the server may have refused it. The files show which.
   *
   * @param stored The newest txn in them.
   */
  #settleTruncation(id: number, stored: number): void {
    const ordered = this.#truncations.get(id);
    if (ordered === undefined) return;
    this.#truncations.delete(id);
    this.#durable.set(id, Math.min(Math.max(ordered, stored), this.#durable.get(id) ?? 0));
  }

  /**
   * A quorum of empty servers would begin a new ensemble after 5 s. The guide names the setting that forbids
   * it.
   */
  #onEmptied(id: number): void {
    const ensemble = this.#ensemble;
    this.#epochs.delete(id);
    if (
      !ensemble.isQuorum(
        new Set(ensemble.servers.map((server) => server.id).filter((each) => !this.#epochs.get(each))),
      )
    ) return;
    ensemble.tune = (_id, config) => ({ ...config, storage: { ...config.storage, createDatabase: false } });
  }

  #damageFile({ disk }: SimServer, kind: string, path: string, lastLog: string | undefined): string {
    if (kind === "loses a file" && path !== lastLog) {
      disk.lose(path);
      return `${kind}: ${path}`;
    }
    const bytes = disk.bytesOf(path);
    const used = usedBytes(bytes);
    const end = path === lastLog ? Math.min(Math.floor(used / 2), lastWriteOf(bytes).start) : used;
    // Several whole entries must follow.
    if (end <= logHeaderBytes || (path === lastLog && end < sectorBytes)) return "stays whole";
    const at = this.#chance.whole(0, end - 1);
    const length = Math.min(end - at, this.#chance.whole(1, sectorBytes));
    const text = kind === "loses a file" ? "has zeros" : kind;
    if (kind === "flips bits") bytes[at] ^= 1 << this.#chance.whole(0, 7);
    else if (kind === "has an old sector") bytes.copyWithin(at, 0, length);
    else bytes.fill(0, at, at + length);
    disk.put(path, bytes);
    return `${text}: ${path} at ${at}`;
  }

  #onTrace(server: number, event: TraceEvent): void {
    switch (event.kind) {
      case "durable":
        this.#durable.set(server, Math.max(event.zxid, this.#durable.get(server) ?? 0));
        return;
      case "receive":
        if (event.packet === "TRUNC") this.#truncations.set(server, event.zxid);
        return;
      case "truncate":
        this.#truncations.delete(server);
        this.#durable.set(server, Math.min(event.zxid, this.#durable.get(server) ?? 0));
        return;
      case "currentEpoch":
        this.#epochs.set(server, event.epoch);
        return;
      case "established":
      case "upToDate":
        this.#newestEpoch = Math.max(this.#newestEpoch, event.epoch);
        this.#doubtful.delete(server);
        this.#truncations.delete(server);
        return;
      case "load":
        // At the end of a role no files are read, and the tree may be ahead of the log.
        if (event.from !== "disk" || event.sessions === undefined) return;
        // A disk that fails to read at the start is damaged, too, for all that the server knows.
        if (event.zxid < 0 && !this.#doubtful.has(server)) {
          const { written } = dataFilesOf(this.#ensemble.server(server));
          this.#doubtful.set(server, Math.max(written, this.#durable.get(server) ?? 0));
        }
        this.#durable.set(server, Math.max(0, event.zxid));
        return;
      case "state":
        this.#onStarted(server, this.#durable.get(server) ?? 0);
    }
  }

  /**
   * A damaged server must notice that txns are missing, before it takes part. An empty disk has nothing to
   * notice.
   */
  #onStarted(server: number, zxid: number): void {
    const damaged = this.#unseen.get(server);
    this.#unseen.delete(server);
    if (damaged === undefined || zxid <= 0) return;
    // The zxid with which an epoch begins is no txn.
    if (this.#ensemble.history.lastUpTo(damaged.durable) <= zxid) return;
    this.#ensemble.report(
      "DamageIsNoticed",
      `server ${server} loads 0x${zxid.toString(16)} of 0x${
        damaged.durable.toString(16)
      } as if it were all: its disk ${damaged.what}`,
    );
  }
}

/** @returns The files of a server, the last log that has a txn, and the last txn in that log. */
function dataFilesOf({ disk }: SimServer) {
  const files = [...disk.files().keys()].filter((path) => path.startsWith(`${dataDirectory}/`)).sort();
  // Epoch 16 follows epoch 15, but as text "10" comes before "f". A log without a txn may follow the last
  // one with txns.
  const lastLog = files.filter((path) =>
    zxidOfFile(path, "log") >= 0 && usedBytes(disk.bytesOf(path)) > logHeaderBytes
  )
    .sort((one, other) => zxidOfFile(one, "log") - zxidOfFile(other, "log")).at(-1);
  const written = lastLog === undefined ? 0 : lastWriteOf(disk.bytesOf(lastLog)).zxid;
  return { files, lastLog, written };
}

/** @returns The zxid in the name of a file of that kind; -1 for other files. */
function zxidOfFile(path: string, kind: "log" | "snapshot"): number {
  return parseZxidFromName(path.slice(dataDirectory.length + 1), kind) ?? -1;
}

/**
 * @returns Where the last write to a txn log began, and the zxid of its last txn; zeros if the log is
 *   damaged.
 */
function lastWriteOf(bytes: Uint8Array): { start: number; zxid: number } {
  let start = 0;
  let zxid = 0;
  const used = usedBytes(bytes);
  for (let at: number = logHeaderBytes; at < used;) {
    const end = at + logEntryContentOffset + int32At(bytes, at + 8);
    if (end < at || bytes[end] !== logEntryEnd) return { start: 0, zxid: 0 };
    start = findWriteStart(bytes, end, at);
    zxid = txnZxidOf(bytes, at + logEntryContentOffset);
    at = end + 1;
  }
  return { start, zxid };
}

/** @returns The length without the zeros at the end. */
function usedBytes(bytes: Uint8Array): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}
