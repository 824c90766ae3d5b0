import { type Disk, type DiskError, diskErrorOf } from "../base/disk.ts";
import { joinPath, partialName } from "./file_names.ts";
import { removeQuietly } from "./small_files.ts";

type Done = (error: DiskError | null) => void;

/** A new text under its temporary name. */
interface Staged {
  readonly text: string;
  isDurable: boolean;
  /** Set while {@link StagedFile.replace} waits for the fsync. */
  onFsynced?: Done;
}

/**
 * A small file that is replaced as a whole, without blocking. After a crash it has the old text or the new
 * one.
 *
 * That takes two fsyncs in a row: the new text under a temporary name, and the directory after the rename.
 * A caller that can guess the text stages it early. If the guess was right, it waits for the second one only.
 */
export class StagedFile {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #path: string;
  readonly #stagedPath: string;
  #staged: Staged | null = null;

  constructor(disk: Disk, directory: string, name: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#path = joinPath(directory, name);
    this.#stagedPath = joinPath(directory, partialName(name));
  }

  /** Prepares for {@link replace} with this text. An error is ignored, since that call tries again. */
  stage(text: string): void {
    if (this.#staged?.onFsynced === undefined) diskErrorOf(() => this.#stage(text));
  }

  /**
   * One call at a time.
   *
   * @param done Is called later, unless this call throws or {@link drop} comes before the rename.
   * @throws {DiskError}
   */
  replace(text: string, done: Done): void {
    const staged = this.#stage(text);
    if (staged.isDurable) return this.#rename(done);
    staged.onFsynced = (error) => {
      error ??= diskErrorOf(() => this.#rename(done));
      if (error !== null) done(error);
    };
  }

  /** Removes what is staged. */
  drop(): void {
    if (this.#staged === null) return;
    this.#staged = null;
    removeQuietly(this.#disk, this.#stagedPath);
  }

  #stage(text: string): Staged {
    if (this.#staged?.text === text && this.#disk.exists(this.#stagedPath)) return this.#staged;
    this.drop();
    const staged: Staged = this.#staged = { text, isDurable: false };
    try {
      using file = this.#disk.open(this.#stagedPath, "create");
      file.writeAt(new TextEncoder().encode(text), 0);
      file.fsyncLater((error) => {
        if (staged !== this.#staged) return;
        if (error === null) staged.isDurable = true;
        else this.drop();
        staged.onFsynced?.(error);
      });
    } catch (error) {
      this.drop();
      throw error;
    }
    return staged;
  }

  #rename(done: Done): void {
    this.#staged = null;
    this.#disk.rename(this.#stagedPath, this.#path);
    this.#disk.fsyncDirectoryLater(this.#directory, done);
  }
}
