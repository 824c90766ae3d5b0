import {
  type CallDone,
  catchDiskError,
  type Disk,
  DiskError,
  type DiskErrorCode,
  type DiskFile,
  type FileCall,
  type FileHandle,
  type OpenMode,
  type Volume,
} from "../../../src/base/disk.ts";
import { type Random, randomBelow, seededRandom } from "../../../src/base/random.ts";
import {
  hasFsync,
  pathOf,
  runAndPassResult,
  runCallBlocking,
  writeThenFsync,
} from "../../../src/base/file_calls.ts";

/** The next call of a {@link MemoryDisk}. */
export interface DiskCall {
  /** Number of earlier calls. */
  readonly index: number;
  readonly operation:
    | "list"
    | "makeDirectory"
    | "open"
    | "sizeOf"
    | "volumeOf"
    | "rename"
    | "remove"
    | "removeDirectory"
    | "fsyncDirectory"
    | "size"
    | "read"
    | "write"
    | "truncate"
    | "fsync";
  readonly path: string;
}

/**
 * Which changes a crash loses, of those that were not synced.
 *
 * - `order`: the last writes, perhaps a part of one before them, and the last changes of names, as if the
 *   disk did everything in order.
 * - `sectors`: any sectors of 512 bytes of any write, and any changes of names, since a disk may write in any
 *   order.
 */
export type CrashLoss = "order" | "sectors";

const blockBytes = 4096;
const sectorBytes = 512;

type Change =
  | { readonly id: number; readonly kind: "write"; readonly position: number; readonly bytes: Uint8Array }
  | { readonly id: number; readonly kind: "truncate"; readonly bytes: number };

/** A file's bytes. */
class Content {
  #bytes = new Uint8Array(64);
  length = 0;

  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.length);
  }

  write(position: number, bytes: Uint8Array): void {
    this.truncate(Math.max(this.length, position + bytes.length));
    this.#bytes.set(bytes, position);
  }

  truncate(length: number): void {
    if (length > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(length, this.#bytes.length * 2));
      larger.set(this.bytes);
      this.#bytes = larger;
    } else if (length < this.length) {
      this.#bytes.fill(0, length, this.length);
    }
    this.length = length;
  }

  take(change: Change): void {
    if (change.kind === "write") this.write(change.position, change.bytes);
    else this.truncate(change.bytes);
  }

  copy(): Content {
    const copy = new Content();
    copy.write(0, this.bytes);
    return copy;
  }
}

class FileNode {
  /** The content that reads see, and the content that survives every crash. */
  visible = new Content();
  durable = new Content();
  /** Done since the last sync, in order. */
  unsynced: Change[] = [];
  /** Blocks with data. Others are holes and take no space. */
  blocks = new Set<number>();
}

type Entries = Map<string, FileNode | DirectoryNode>;

class DirectoryNode {
  visible: Entries = new Map();
  durable: Entries = new Map();
  unsynced: ((entries: Entries) => void)[] = [];

  change(step: (entries: Entries) => void): void {
    step(this.visible);
    this.unsynced.push(step);
  }
}

interface Later {
  run(): void;
  /** The machine stopped before it was done. */
  onCrash(): void;
}

/**
 * A disk for tests that guarantees no more than a real one. A crash may lose everything that was not synced,
 * separately for each file and directory. Calls fail when a test wants it, and the space is limited.
 * An fsync by `start` ends when the test says so: see {@link defers}.
 */
export class MemoryDisk implements Disk {
  /**
   * Called before each call. If it returns an error code, the call fails. A failed write has written a part.
   */
  fault: ((call: DiskCall) => DiskErrorCode | null) | null = null;
  /** Called with the work of each deferred call. After a crash the work does nothing. */
  onLater: ((run: () => void, call?: FileCall) => void) | null = null;
  /** Which calls of {@link start} are deferred. The others have ended when it returns. */
  defers: "fsyncs" | "all" = "fsyncs";
  /** Space in bytes. A file takes one block of 4096 bytes, and one more for each block with data. */
  capacityBytes = Infinity;
  /** The size that {@link volumeOf} reports. Only {@link capacityBytes} makes a write fail. */
  volumeBytes = Infinity;
  /** Directories that cannot be changed. */
  readonly readOnly = new Set<string>();
  /** Calls so far. */
  calls = 0;
  /** Files open now. */
  openFiles = 0;

  readonly #random: Random;
  #root = new DirectoryNode();
  readonly #later: Later[] = [];
  readonly #nodes = new WeakMap<FileHandle, () => FileNode>();
  #usedBytes = 0;
  #changeId = 0;
  /** Number of crashes. Files that were opened before one cannot be used any more. */
  #boot = 0;

  constructor(seed = 1) {
    this.#random = seededRandom(seed);
  }

  /** Deferred calls that are not done yet. */
  get laterCount(): number {
    return this.#later.length;
  }

  /** Bytes in use. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Puts other work into the queue of those calls: the next step of a snapshot. */
  readonly schedule = (run: () => void): void => this.#startLater({ run, onCrash() {} });

  /** Carries out the deferred call at `index` in the queue. */
  runLater(index = 0): void {
    const [later] = this.#later.splice(index, 1);
    if (later === undefined) throw new Error("no call is pending");
    later.run();
  }

  /** Ends all pending calls, and those that follow from them. */
  settle(): void {
    while (this.#later.length > 0) this.runLater();
  }

  /**
   * The machine stops and starts again. `random` decides which of the unsynced changes are lost.
   */
  crash(random: Random, loss: CrashLoss = "order"): void {
    for (const later of this.#later.splice(0)) later.onCrash();
    this.#boot++;
    this.openFiles = 0;
    this.#usedBytes = 0;
    const seen = new Set<FileNode>();
    const visit = (directory: DirectoryNode) => {
      const kept = chance(random, 4) ? 0 : randomBelow(random, directory.unsynced.length + 1);
      const steps = loss === "order"
        ? directory.unsynced.slice(0, kept)
        : directory.unsynced.filter(() => !chance(random, 3));
      for (const step of steps) step(directory.durable);
      directory.unsynced = [];
      directory.visible = new Map(directory.durable);
      for (const node of directory.durable.values()) {
        if (node instanceof DirectoryNode) visit(node);
        else if (!seen.has(node)) {
          seen.add(node);
          this.#crashFile(node, random, loss);
        }
      }
    };
    visit(this.#root);
  }

  /** Replaces the disk by an empty one. */
  wipe(): void {
    this.crash(seededRandom(0));
    this.#root = new DirectoryNode();
    this.#usedBytes = 0;
  }

  /** The worst crash: only fsynced data is left. */
  loseUnsynced(): void {
    const forget = (directory: DirectoryNode) => {
      directory.unsynced = [];
      for (const node of directory.durable.values()) {
        if (node instanceof DirectoryNode) forget(node);
        else node.unsynced = [];
      }
    };
    this.#later.length = 0;
    forget(this.#root);
    this.crash(seededRandom(0));
  }

  /**
   * The process stops while the machine keeps running: the files stay as they are, without being durable, and
   * some of the pending calls are carried out.
   */
  kill(random: Random): void {
    for (const later of this.#later.splice(0)) if (chance(random, 2)) later.onCrash();
    this.#boot++;
    this.openFiles = 0;
  }

  /** @returns Every file and its bytes, by path. */
  files(): Map<string, Uint8Array> {
    const files = new Map<string, Uint8Array>();
    const visit = (path: string, directory: DirectoryNode) => {
      for (const [name, node] of directory.visible) {
        if (node instanceof DirectoryNode) visit(`${path}/${name}`, node);
        else files.set(`${path}/${name}`, node.visible.bytes.slice());
      }
    };
    visit("", this.#root);
    return files;
  }

  /** @returns The bytes of a file. */
  bytesOf(path: string): Uint8Array {
    return this.#fileAt(path, "reading").visible.bytes.slice();
  }

  /** Puts a durable file there, with its directories, as if it had always been there. */
  put(path: string, bytes: Uint8Array): void {
    let directory = this.#root;
    const names = namesOf(path);
    const last = names.pop()!;
    for (const name of names) {
      let next = directory.visible.get(name);
      if (next === undefined) {
        next = new DirectoryNode();
        directory.visible.set(name, next);
        directory.durable.set(name, next);
      }
      directory = next as DirectoryNode;
    }
    const file = new FileNode();
    file.visible.write(0, bytes);
    file.durable.write(0, bytes);
    this.#forget(directory.visible.get(last));
    directory.visible.set(last, file);
    directory.durable.set(last, file);
    for (let block = 0; block * blockBytes < bytes.length; block++) file.blocks.add(block);
    this.#usedBytes += (file.blocks.size + 1) * blockBytes;
  }

  /** Removes a file, durably, as if it had never been there. */
  lose(path: string): void {
    const [directory, name] = this.#parentOf(path, "losing");
    this.#forget(directory.visible.get(name));
    directory.visible.delete(name);
    directory.durable.delete(name);
  }

  /**
   * Removes a file as another program does: no fault applies, and open handles keep working.
   * @returns A function that puts the file back durably, unless another file has its name by then.
   */
  unlink(path: string): () => void {
    const node = this.#fileAt(path, "unlinking");
    const [directory, name] = this.#parentOf(path, "unlinking");
    this.#forget(node);
    let isBack = false;
    directory.change((entries) => isBack || entries.delete(name));
    return () => {
      if (directory.visible.has(name)) return;
      isBack = true;
      directory.visible.set(name, node);
      directory.durable.set(name, node);
      this.#usedBytes += (node.blocks.size + 1) * blockBytes;
    };
  }

  list(directory: string): string[] {
    this.#begin("list", directory, "listing");
    return [...this.#directoryAt(directory, "listing").visible.keys()];
  }

  exists(path: string): boolean {
    return this.#find(path) !== undefined;
  }

  makeDirectory(path: string): void {
    this.#begin("makeDirectory", path, "creating directory");
    let directory = this.#root;
    let at = "";
    for (const name of namesOf(path)) {
      at += `/${name}`;
      let next = directory.visible.get(name);
      if (next instanceof FileNode) {
        throw new DiskError(at === path ? "EEXIST" : "ENOTDIR", path, "creating directory");
      }
      if (next === undefined) {
        this.#mayChange(at, "creating directory");
        const made = next = new DirectoryNode();
        directory.change((entries) => entries.set(name, made));
      }
      directory = next;
    }
  }

  open(path: string, mode: OpenMode): DiskFile {
    this.#begin("open", path, "opening");
    const [directory, name] = this.#parentOf(path, "opening");
    let node = directory.visible.get(name);
    if (node instanceof DirectoryNode) throw new DiskError("EISDIR", path, "opening");
    if (mode !== "read") this.#mayChange(path, "opening");
    if (node === undefined) {
      if (mode === "read" || mode === "write") throw new DiskError("ENOENT", path, "opening");
      this.#useRoom(path, "opening");
      const made = node = new FileNode();
      directory.change((entries) => entries.set(name, made));
    } else if (mode === "exclusive") {
      throw new DiskError("EEXIST", path, "opening");
    } else if (mode === "create" || mode === "private") {
      this.#truncate(node, 0);
    }
    this.openFiles++;
    return this.#handle(path, node);
  }

  /** This disk has no permissions. */
  copyMode(): void {}

  sizeOf(path: string): number {
    this.#begin("sizeOf", path, "reading the size of");
    return this.#fileAt(path, "reading the size of").visible.length;
  }

  spaceOf(path: string): number {
    this.#begin("sizeOf", path, "reading the size of");
    return (1 + this.#fileAt(path, "reading the size of").blocks.size) * blockBytes;
  }

  volumeOf(path: string): Volume {
    this.#begin("volumeOf", path, "reading the size of the volume of");
    return { bytes: this.volumeBytes, freeBytes: Math.max(0, this.volumeBytes - this.#usedBytes) };
  }

  rename(from: string, to: string): void {
    this.#begin("rename", from, "renaming");
    this.#mayChange(from, "renaming");
    const [directory, name] = this.#parentOf(from, "renaming");
    const [target, newName] = this.#parentOf(to, "renaming");
    const node = directory.visible.get(name);
    if (node === undefined) throw new DiskError("ENOENT", from, "renaming");
    this.#forget(target.visible.get(newName));
    if (directory === target) {
      directory.change((entries) => {
        entries.delete(name);
        entries.set(newName, node);
      });
    } else {
      // Each directory has a sync of its own, so a crash may leave both names or none.
      directory.change((entries) => entries.delete(name));
      target.change((entries) => entries.set(newName, node));
    }
  }

  remove(path: string): void {
    this.#begin("remove", path, "removing");
    this.#mayChange(path, "removing");
    const [directory, name] = this.#parentOf(path, "removing");
    const node = directory.visible.get(name);
    if (node === undefined) throw new DiskError("ENOENT", path, "removing");
    if (node instanceof DirectoryNode) throw new DiskError("EISDIR", path, "removing");
    this.#forget(node);
    directory.change((entries) => entries.delete(name));
  }

  removeDirectory(path: string): void {
    this.#begin("removeDirectory", path, "removing");
    this.#mayChange(path, "removing");
    if (this.#directoryAt(path, "removing").visible.size > 0) throw new DiskError("EIO", path, "removing");
    const [directory, name] = this.#parentOf(path, "removing");
    directory.change((entries) => entries.delete(name));
  }

  fsyncDirectory(path: string): void {
    this.#begin("fsyncDirectory", path, "fsync of");
    const directory = this.#directoryAt(path, "fsync of");
    for (const step of directory.unsynced) step(directory.durable);
    directory.unsynced = [];
  }

  start(call: FileCall, done: CallDone): void {
    if (call.op === "writeAndFsync") return writeThenFsync(this, call, done);
    if (this.defers === "fsyncs" && !hasFsync(call)) {
      return runAndPassResult(() => runCallBlocking(this, call), done);
    }
    const make = this.#deferred(call);
    // Even a call that nobody will hear of may have taken effect. Only an fsync proves nothing then.
    const onCrash = () => hasFsync(call) || chance(this.#random, 2) || catchDiskError(make);
    this.#startLater({ run: () => runAndPassResult(make, done), onCrash }, call);
  }

  /** @returns What makes the call later. An fsync covers only the changes up to now. */
  #deferred(call: FileCall): () => unknown {
    const path = pathOf(call);
    if (call.op === "fsync") {
      const [node, code, upTo] = [
        this.#nodes.get(call.file)!(),
        this.#faultOf("fsync", path),
        this.#changeId,
      ];
      return () => this.#fsync(path, node, code, upTo);
    }
    if (call.op === "fsyncDirectory") {
      const code = this.#faultOf("fsyncDirectory", path);
      const found = this.#find(path);
      const covered = new Set(found instanceof DirectoryNode ? found.unsynced : []);
      return () => {
        if (code !== null) throw new DiskError(code, path, "fsync of");
        const directory = this.#directoryAt(path, "fsync of");
        for (const step of directory.unsynced) if (covered.has(step)) step(directory.durable);
        directory.unsynced = directory.unsynced.filter((step) => !covered.has(step));
      };
    }
    if (call.op !== "write") return () => runCallBlocking(this, call);
    const sumOf = () => call.chunks.map((chunk) => Bun.hash(chunk)).join();
    const before = sumOf();
    return () => {
      if (sumOf() !== before) throw new Error(`bytes for ${path} changed while they were being written`);
      runCallBlocking(this, call);
    };
  }

  #handle(path: string, node: FileNode): DiskFile {
    const boot = this.#boot;
    let closed = false;
    const use = () => {
      if (closed) throw new Error(`${path} is used after it was closed`);
      if (boot !== this.#boot) throw new Error(`${path} is used after a crash`);
      return node;
    };
    const file: DiskFile = {
      path,
      size: () => {
        use();
        this.#begin("size", path, "reading the size of");
        return node.visible.length;
      },
      readAt: (target, position) => {
        use();
        this.#begin("read", path, "reading");
        const part = node.visible.bytes.subarray(position, position + target.length);
        target.set(part);
        return part.length;
      },
      writeAt: (source, position) => {
        use();
        const error = this.#faultOf("write", path);
        this.#write(path, node, source, position, error);
      },
      truncate: (bytes) => {
        use();
        this.#begin("truncate", path, "truncating");
        this.#truncate(node, bytes);
      },
      fsync: () => {
        use();
        this.#fsync(path, node, this.#faultOf("fsync", path), this.#changeId);
      },
      close: () => {
        if (!closed && boot === this.#boot) this.openFiles--;
        closed = true;
      },
      [Symbol.dispose]() {
        this.close();
      },
    };
    this.#nodes.set(file, use);
    return file;
  }

  #startLater(later: Later, call?: FileCall): void {
    this.#later.push(later);
    this.onLater?.(() => {
      const index = this.#later.indexOf(later);
      if (index >= 0) this.runLater(index);
    }, call);
  }

  #faultOf(operation: DiskCall["operation"], path: string): DiskErrorCode | null {
    const index = this.calls++;
    return this.fault?.({ index, operation, path }) ?? null;
  }

  #begin(operation: DiskCall["operation"], path: string, what: string): void {
    const code = this.#faultOf(operation, path);
    if (code !== null) throw new DiskError(code, path, what);
  }

  #write(
    path: string,
    node: FileNode,
    source: Uint8Array,
    position: number,
    code: DiskErrorCode | null,
  ): void {
    const whole = source.length;
    let fits = code === null ? whole : randomBelow(this.#random, whole + 1);
    for (let block = Math.floor(position / blockBytes); block * blockBytes < position + fits; block++) {
      if (node.blocks.has(block)) continue;
      if (this.#usedBytes + blockBytes > this.capacityBytes) {
        fits = Math.max(0, block * blockBytes - position);
        break;
      }
      this.#usedBytes += blockBytes;
      node.blocks.add(block);
    }
    if (fits > 0) this.#put(node, source.subarray(0, fits), position);
    if (code !== null) throw new DiskError(code, path, "writing");
    if (fits < whole) throw new DiskError("ENOSPC", path, "writing");
  }

  #put(node: FileNode, source: Uint8Array, position: number): void {
    const bytes = source.slice();
    node.visible.write(position, bytes);
    node.unsynced.push({ id: ++this.#changeId, kind: "write", position, bytes });
  }

  #truncate(node: FileNode, bytes: number): void {
    node.visible.truncate(bytes);
    node.unsynced.push({ id: ++this.#changeId, kind: "truncate", bytes });
    for (const block of node.blocks) {
      if (block * blockBytes < bytes) continue;
      node.blocks.delete(block);
      this.#usedBytes -= blockBytes;
    }
  }

  /**
   * After a failed sync each unsynced write may be durable or lost for good, even if a later sync succeeds. A
   * truncation is metadata, which the file system keeps: the next successful sync makes it durable.
   */
  #fsync(path: string, node: FileNode, code: DiskErrorCode | null, upTo: number): void {
    const covered = node.unsynced.filter((change) => change.id <= upTo);
    const later = node.unsynced.filter((change) => change.id > upTo);
    const isKept = (change: Change) => code !== null && change.kind === "truncate";
    node.unsynced = [...covered.filter(isKept), ...later];
    for (const change of covered) {
      if (code === null || (!isKept(change) && chance(this.#random, 2))) node.durable.take(change);
    }
    if (code !== null) throw new DiskError(code, path, "fsync of");
  }

  #crashFile(node: FileNode, random: Random, loss: CrashLoss): void {
    const changes = node.unsynced;
    node.unsynced = [];
    if (loss === "order") {
      const kept = chance(random, 4) ? changes.length : randomBelow(random, changes.length + 1);
      for (const change of changes.slice(0, kept)) node.durable.take(change);
      const torn = changes[kept];
      if (torn?.kind === "write") {
        const length = randomBelow(random, torn.bytes.length);
        if (length > 0) node.durable.write(torn.position, torn.bytes.subarray(0, length));
      }
    } else {
      const lostOf8 = randomBelow(random, 9);
      for (const change of changes) {
        if (change.kind === "truncate") {
          if (randomBelow(random, 8) >= lostOf8) node.durable.truncate(change.bytes);
          continue;
        }
        for (let at = 0; at < change.bytes.length;) {
          const next = Math.min(
            change.bytes.length,
            at + sectorBytes - ((change.position + at) % sectorBytes),
          );
          if (randomBelow(random, 8) >= lostOf8) {
            node.durable.write(change.position + at, change.bytes.subarray(at, next));
          }
          at = next;
        }
      }
    }
    node.visible = node.durable.copy();
    node.blocks.clear();
    for (let block = 0; block * blockBytes < node.durable.length; block++) node.blocks.add(block);
    this.#usedBytes += (node.blocks.size + 1) * blockBytes;
  }

  #useRoom(path: string, what: string): void {
    if (this.#usedBytes + blockBytes > this.capacityBytes) throw new DiskError("ENOSPC", path, what);
    this.#usedBytes += blockBytes;
  }

  /** A file was deleted: frees its space. */
  #forget(node: FileNode | DirectoryNode | undefined): void {
    if (node instanceof FileNode) this.#usedBytes -= (node.blocks.size + 1) * blockBytes;
  }

  #mayChange(path: string, what: string): void {
    for (const directory of this.readOnly) {
      if (path.startsWith(`${directory}/`)) throw new DiskError("EROFS", path, what);
    }
  }

  #find(path: string): FileNode | DirectoryNode | undefined {
    let node: FileNode | DirectoryNode | undefined = this.#root;
    for (const name of namesOf(path)) {
      if (!(node instanceof DirectoryNode)) return undefined;
      node = node.visible.get(name);
    }
    return node;
  }

  #fileAt(path: string, what: string): FileNode {
    const node = this.#find(path);
    if (node === undefined) throw new DiskError("ENOENT", path, what);
    if (node instanceof DirectoryNode) throw new DiskError("EISDIR", path, what);
    return node;
  }

  #directoryAt(path: string, what: string): DirectoryNode {
    const node = this.#find(path);
    if (node === undefined) throw new DiskError("ENOENT", path, what);
    if (node instanceof FileNode) throw new DiskError("ENOTDIR", path, what);
    return node;
  }

  #parentOf(path: string, what: string): [DirectoryNode, string] {
    const names = namesOf(path);
    const name = names.pop();
    if (name === undefined) throw new DiskError("EISDIR", path, what);
    return [this.#directoryAt(`/${names.join("/")}`, what), name];
  }
}

function namesOf(path: string): string[] {
  return path.split("/").filter((name) => name !== "" && name !== ".");
}

function chance(random: Random, outOf: number): boolean {
  return randomBelow(random, outOf) === 0;
}
