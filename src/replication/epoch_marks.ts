import { crc32 } from "../base/crc32.ts";
import { type Disk, DiskError } from "../base/disk.ts";
import type { EpochMark } from "../protocol/notification.ts";
import { txnHeaderBytes } from "../protocol/txn.ts";
import { counterOf, epochOf, type Zxid } from "../protocol/zxid.ts";
import { epochMarksName } from "../storage/file_names.ts";

/** Marks that a server keeps and sends: the oldest ones and the newest ones. */
const oldestMax = 8;
const newestMax = 24;

/**
 * Recognizes data of another ensemble.
 *
 * An epoch has one leader, so its first txn is the same on all members. Each member keeps a checksum of that txn's header, which has the time
 * and the session, and sends the list with its votes. Two servers with different marks for an epoch have data of different ensembles.
 * Without a common epoch nothing is known, as for Apache's servers. Data from those or from an earlier release gets marks of the epochs
 * that its log begins after the newest snapshot.
 *
 * The file is written without an fsync, and may be lost: then fewer epochs can be compared.
 */
export class EpochMarks {
  readonly #disk: Disk;
  readonly #path: string;
  /** In ascending order of the epochs. */
  #marks: readonly EpochMark[];

  /** @param directory The version-2 directory of the snapshots. */
  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#path = `${directory}/${epochMarksName}`;
    this.#marks = this.#read();
  }

  get all(): readonly EpochMark[] {
    return this.#marks;
  }

  /** The log has a txn whose entry begins at `bytes[start]`. Epoch 0 is from before the server was in an ensemble. */
  onTxn(zxid: Zxid, bytes: Uint8Array, start: number): void {
    if (counterOf(zxid) !== 1 || epochOf(zxid) === 0) return;
    this.add([{ epoch: epochOf(zxid), mark: checksum(bytes.subarray(start, start + txnHeaderBytes)) }]);
  }

  add(marks: readonly EpochMark[]): void {
    const known = new Set(this.#marks.map(({ epoch }) => epoch));
    const added = marks.filter(({ epoch }) => !known.has(epoch));
    if (added.length === 0) return;
    const sorted = [...this.#marks, ...added].sort((one, other) => one.epoch - other.epoch);
    this.#marks = sorted.length <= oldestMax + newestMax
      ? sorted
      : [...sorted.slice(0, oldestMax), ...sorted.slice(-newestMax)];
    this.#write();
  }

  /** The marks are of data that is here no more. */
  clear(): void {
    if (this.#marks.length === 0) return;
    this.#marks = [];
    this.#write();
  }

  /** @returns An epoch in which another server had another leader; null if none is known. */
  contradiction(others: readonly EpochMark[]): number | null {
    const own = new Map(this.#marks.map(({ epoch, mark }) => [epoch, mark]));
    return others.find(({ epoch, mark }) => own.has(epoch) && own.get(epoch) !== mark)?.epoch ?? null;
  }

  #read(): EpochMark[] {
    try {
      if (!this.#disk.exists(this.#path)) return [];
      const file = this.#disk.open(this.#path, "read");
      try {
        const bytes = new Uint8Array(file.size());
        const lines = new TextDecoder().decode(bytes.subarray(0, file.readAt(bytes, 0))).split("\n");
        // The last line is the checksum of the others.
        const text = lines.slice(0, -1).join("\n");
        if (lines.at(-1) !== String(checksum(new TextEncoder().encode(text)))) return [];
        return lines.slice(0, -1).filter((line) => line !== "").map((line) => {
          const [epoch, mark] = line.split(" ").map(Number);
          return { epoch, mark };
        });
      } finally {
        file.close();
      }
    } catch (error) {
      if (error instanceof DiskError) return [];
      throw error;
    }
  }

  #write(): void {
    const text = this.#marks.map(({ epoch, mark }) => `${epoch} ${mark}`).join("\n");
    const bytes = new TextEncoder().encode(`${text}\n${checksum(new TextEncoder().encode(text))}`);
    try {
      // The first write after an election waits for this, and to empty the file first would wait for the disk.
      const file = this.#disk.open(this.#path, this.#disk.exists(this.#path) ? "write" : "create");
      try {
        file.writeAt(bytes, 0);
        file.truncate(bytes.length);
      } finally {
        file.close();
      }
    } catch (error) {
      // The next epoch tries again.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}

function checksum(bytes: Uint8Array): number {
  return crc32(new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength), 0, bytes.length, 0);
}
