import { assert } from "../../../src/base/assert.ts";
import type { CallDone, Disk, DiskFile, FileCall, OpenMode, Volume } from "../../../src/base/disk.ts";
import type { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimProcess } from "./sim_process.ts";
import { hasFsync, pathOf, runCallBlocking, writeThenFsync } from "../../../src/base/file_calls.ts";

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
  /**
   * Calls for paths that begin with `below` hang until the virtual time `untilMs`: all changes, as under
   * `fsfreeze`, or all calls, as on a block device that hangs.
   */
  hung?: { readonly calls: "changes" | "all"; readonly untilMs: number; readonly below?: string };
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
    parts.disk.defers = "all";
    parts.disk.onLater = (run, call) => parts.scheduler.at(parts.process.nowMs + this.#msOf(call), run);
  }

  start(call: FileCall, done: CallDone): void {
    const { process } = this.#parts;
    if (call.op === "writeAndFsync") return writeThenFsync(this, call, done);
    this.#enter().start(call, (error, result) => process.take("io", () => done(error, result)));
  }

  list(path: string): string[] {
    return this.#block({ op: "list", path }) as string[];
  }

  exists(path: string): boolean {
    return this.#block({ op: "exists", path }) as boolean;
  }

  makeDirectory(path: string): void {
    this.#block({ op: "makeDirectory", path });
  }

  open(path: string, mode: OpenMode): DiskFile {
    const file = this.#block({ op: "open", path, mode }) as DiskFile;
    return {
      path,
      size: () => this.#block({ op: "size", file }) as number,
      readAt: (target, position) => this.#block({ op: "read", file, target, position }) as number,
      writeAt: (source, position) => this.#block({ op: "write", file, chunks: [source], position }),
      truncate: (bytes) => this.#block({ op: "truncate", file, bytes }),
      fsync: () => this.#block({ op: "fsync", file }),
      close: () => file.close(),
      [Symbol.dispose]: () => file.close(),
    };
  }

  sizeOf(path: string): number {
    return this.#block({ op: "sizeOf", path }) as number;
  }

  spaceOf(path: string): number {
    return this.#block({ op: "spaceOf", path }) as number;
  }

  volumeOf(path: string): Volume {
    return this.#block({ op: "volumeOf", path }) as Volume;
  }

  rename(path: string, to: string): void {
    this.#block({ op: "rename", path, to });
  }

  copyMode(path: string, to: string): void {
    this.#block({ op: "copyMode", path, to });
  }

  remove(path: string): void {
    this.#block({ op: "remove", path });
  }

  removeDirectory(path: string): void {
    this.#block({ op: "removeDirectory", path });
  }

  fsyncDirectory(path: string): void {
    this.#block({ op: "fsyncDirectory", path });
  }

  /** Makes a call on the event loop. Heartbeats and four-letter words wait for it, and nobody times it. */
  #block(call: FileCall): unknown {
    const { process, isListening } = this.#parts;
    const disk = this.#enter();
    assert(
      isRead(call) || !isListening(),
      `no ${call.op} blocks a server whose ports are open: ${pathOf(call)}`,
    );
    const ms = hasFsync(call) ? this.#msOf(call) : this.#hangMs(call);
    if (ms > 0) process.block(ms);
    return runCallBlocking(disk, call);
  }

  #enter(): MemoryDisk {
    const { disk, process, beforeCall } = this.#parts;
    process.checkAlive();
    beforeCall();
    process.checkAlive();
    return disk;
  }

  /** Most calls are far quicker than an fsync, but any of them may take as long. */
  #msOf(call: FileCall | undefined): number {
    const { chance, times } = this.#parts;
    if (call === undefined) return this.#syncMs();
    if (hasFsync(call)) return this.#hangMs(call) + this.#syncMs();
    const msMax = chance.happens(times.slowChance) ? 10 * times.syncMs : Math.min(0.05, times.syncMs);
    return this.#hangMs(call) + chance.between(0, msMax);
  }

  #hangMs(call: FileCall): number {
    const { times: { hung }, process } = this.#parts;
    if (hung === undefined || (hung.calls === "changes" && isRead(call))) return 0;
    return pathOf(call).startsWith(hung.below ?? "") ? Math.max(0, hung.untilMs - process.nowMs) : 0;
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

function isRead(call: FileCall): boolean {
  return call.op === "open"
    ? call.mode === "read"
    : ["list", "exists", "sizeOf", "spaceOf", "volumeOf", "size", "read"].includes(call.op);
}
