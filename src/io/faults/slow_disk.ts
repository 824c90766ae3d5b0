/**
 * Makes a disk's fsyncs slow, for `zoon ensemble slow` and `zoon/testing`. Other servers never load this
 * file.
 *
 * Each fsync is carried out, and then takes the delay on top. One that blocks the event loop blocks it for
 * the delay, too. Reads and writes stay fast, as they do with a real disk: they go to the operating system's
 * cache.
 */
import type { CallDone, Disk, DiskFile } from "../../base/disk.ts";
import { hasFsync } from "../../base/file_calls.ts";

export class FsyncDelay {
  #delayMs = 0;
  /** Asynchronous fsyncs that have ended and are not reported yet, oldest first. */
  readonly #held: { readonly endedMs: number; report(): void }[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** Sets the delay. It also applies to asynchronous fsyncs in flight, so 0 ends a hang immediately. */
  set(delayMs: number): void {
    this.#delayMs = delayMs;
    this.#reportDue();
  }

  /** @returns A wrapper around the disk that adds this delay. */
  wrapDiskWithDelay(disk: Disk): Disk {
    return {
      ...disk,
      open: (path, mode) => this.#wrapFile(disk.open(path, mode)),
      fsyncDirectory: (path) => this.#fsyncAndSleep(() => disk.fsyncDirectory(path)),
      start: (call, done) => disk.start(call, hasFsync(call) ? this.#delayCallback(done) : done),
    };
  }

  #wrapFile(file: DiskFile): DiskFile {
    const fsync = file.fsync.bind(file);
    file.fsync = () => this.#fsyncAndSleep(fsync);
    return file;
  }

  #fsyncAndSleep(fsync: () => void): void {
    fsync();
    if (this.#delayMs > 0) Bun.sleepSync(this.#delayMs);
  }

  #delayCallback(done: CallDone): CallDone {
    return (error) => {
      this.#held.push({ endedMs: performance.now(), report: () => done(error) });
      this.#reportDue();
    };
  }

  #reportDue(): void {
    const leftMs = () => this.#held[0].endedMs + this.#delayMs - performance.now();
    while (this.#held.length > 0 && leftMs() <= 0) this.#held.shift()!.report();
    clearTimeout(this.#timer);
    if (this.#held.length > 0) this.#timer = setTimeout(() => this.#reportDue(), Math.ceil(leftMs()));
  }
}
