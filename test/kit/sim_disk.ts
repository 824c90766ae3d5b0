import { assert } from "../../src/base/assert.ts";
import type { Disk, DiskError, DiskFile, OpenMode } from "../../src/base/disk.ts";
import type { MemoryDisk } from "./memory_disk.ts";
import type { Chance } from "./chance.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimProcess } from "./sim_process.ts";

/** How long a simulated disk takes, in ms. */
export interface DiskTimes {
  /** Mean duration of an fsync. */
  syncMs: number;
  /** Chance that one takes up to a hundred times as long. */
  slowChance: number;
  /** Duration of the next fsync, if it hangs. */
  nextSyncMs?: number;
  /**
   * Each fsync takes `byMs` longer, but not beyond the virtual time `untilMs`. With Infinity it hangs until
   * then.
   */
  slowed?: { readonly byMs: number; readonly untilMs: number };
}

/** What a {@link SimDisk} is made of. */
export interface SimDiskParts {
  readonly disk: MemoryDisk;
  readonly process: SimProcess;
  readonly scheduler: Scheduler;
  readonly chance: Chance;
  readonly times: DiskTimes;
  /** Called before each call. It may end the process, and the call is then not carried out. */
  beforeCall(): void;
  /** True while the process has an open port. */
  isListening(): boolean;
}

/**
 * A machine's disk as one process sees it. Calls take virtual time. Asynchronous calls end later, unless the
 * process has ended before.
 */
export class SimDisk implements Disk {
  readonly #parts: SimDiskParts;

  constructor(parts: SimDiskParts) {
    this.#parts = parts;
    parts.disk.onLater = (run) => parts.scheduler.at(parts.process.nowMs + this.#syncMs(), run);
  }

  list(directory: string): string[] {
    return this.#enter().list(directory);
  }

  exists(path: string): boolean {
    return this.#enter().exists(path);
  }

  makeDirectory(path: string): void {
    this.#enter().makeDirectory(path);
  }

  open(path: string, mode: OpenMode): DiskFile {
    const file = this.#enter().open(path, mode);
    const enter = () => {
      this.#enter();
      return file;
    };
    const { process } = this.#parts;
    return {
      path,
      size: () => enter().size(),
      readAt: (target, position) => enter().readAt(target, position),
      writeAt: (source, position) => enter().writeAt(source, position),
      truncate: (bytes) => enter().truncate(bytes),
      fsync: () => {
        enter();
        this.#block(path);
        file.fsync();
      },
      fsyncLater: (done) => enter().fsyncLater((error) => process.take("io", () => done(error))),
      writeLater: (source, position, done) =>
        enter().writeLater(source, position, (error) => process.take("io", () => done(error))),
      close: () => file.close(),
      [Symbol.dispose]: () => file.close(),
    };
  }

  sizeOf(path: string): number {
    return this.#enter().sizeOf(path);
  }

  rename(from: string, to: string): void {
    this.#enter().rename(from, to);
  }

  remove(path: string): void {
    this.#enter().remove(path);
  }

  removeDirectory(path: string): void {
    this.#enter().removeDirectory(path);
  }

  fsyncDirectory(path: string): void {
    this.#enter();
    this.#block(path);
    this.#parts.disk.fsyncDirectory(path);
  }

  fsyncDirectoryLater(path: string, done: (error: DiskError | null) => void): void {
    this.#enter().fsyncDirectoryLater(path, (error) => this.#parts.process.take("io", () => done(error)));
  }

  /** An fsync that blocks would keep beats and four-letter words waiting, and nobody would time it. */
  #block(path: string): void {
    const { process, isListening } = this.#parts;
    assert(!isListening(), `no fsync blocks a server whose ports are open: ${path}`);
    process.block(this.#syncMs());
  }

  #enter(): MemoryDisk {
    const { disk, process, beforeCall } = this.#parts;
    process.checkAlive();
    beforeCall();
    process.checkAlive();
    return disk;
  }

  #syncMs(): number {
    const { chance, times, process } = this.#parts;
    const hangMs = times.nextSyncMs;
    times.nextSyncMs = undefined;
    if (hangMs !== undefined) return hangMs;
    const ms = times.syncMs * chance.between(0.2, 1.8);
    const { byMs, untilMs } = times.slowed ?? { byMs: 0, untilMs: 0 };
    const delayMs = Math.max(Math.min(byMs, untilMs - process.nowMs), 0);
    return delayMs + (chance.happens(times.slowChance) ? ms * chance.between(10, 100) : ms);
  }
}
