import type { AsyncDisk } from "../base/disk.ts";
import { attempt, DiskQueue, type DiskWork, fileCall } from "./disk_work.ts";
import { discardFile } from "./small_files.ts";

/**
 * A file that is written and fsynced under a temporary name before it is needed. Then only its rename is left
 * to wait for. Epoch files and txn logs begin this way.
 */
export class StagedFile<Content> {
  readonly #queue: DiskQueue;
  readonly #path: string;
  readonly #creating: (path: string, content: Content) => DiskWork;
  /** The content that the file should have; null for no file. `#staged` is the content that is durable. */
  #wanted: Content | null = null;
  #staged: Content | null = null;

  /** @param creating Creates the file at `path`, and makes its content durable. */
  constructor(disk: AsyncDisk, path: string, creating: (path: string, content: Content) => DiskWork) {
    this.#queue = new DiskQueue(disk);
    this.#path = path;
    this.#creating = creating;
  }

  /**
   * Prepares for {@link renameTo} with this content. An error is ignored, since that call tries again.
   * @param content Null removes what is staged.
   */
  stage(content: Content | null): void {
    if (content === this.#wanted) return;
    this.#wanted = content;
    this.#queue.add(this.#stageIfWanted(content));
  }

  /** Like {@link stage}, but waits until the file is written. @throws {DiskError} */
  stageAndWait(content: Content): DiskWork {
    this.#wanted = content;
    return this.#queue.addAndWait(this.#stage(content));
  }

  /**
   * Stages `content` if necessary, and renames the file to `to`. The rename is not durable yet.
   *
   * @throws {DiskError}
   */
  renameTo(to: string, content: Content): DiskWork {
    this.#wanted = content;
    return this.#queue.addAndWait(this.#renameTo(to, content));
  }

  /** Waits until the last {@link stage} has succeeded or failed. */
  drainInSteps(): DiskWork {
    return this.#queue.drainInSteps();
  }

  /** Removes the staged file, and waits for the removal. */
  *closeInSteps(): DiskWork {
    this.stage(null);
    yield* this.drainInSteps();
  }

  *#renameTo(to: string, content: Content): DiskWork {
    const path = this.#path;
    // An operator may have removed the staged file.
    if (this.#staged !== null && !(yield* fileCall({ op: "exists", path }))) this.#staged = null;
    yield* this.#stage(content);
    yield { op: "rename", path, to };
    this.#staged = null;
    if (this.#wanted === content) this.#wanted = null;
  }

  *#stageIfWanted(content: Content | null): DiskWork {
    if (content === this.#wanted) yield* this.#stage(content);
  }

  *#stage(content: Content | null): DiskWork {
    if (content === this.#staged) return;
    this.#staged = null;
    const error = content === null ? null : yield* attempt(this.#creating(this.#path, content));
    if (content === null || error !== null) yield* discardFile(this.#path);
    if (error !== null) throw error;
    this.#staged = content;
  }
}
