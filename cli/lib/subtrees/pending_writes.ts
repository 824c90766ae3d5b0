import {
  type Acl,
  type CreateOptions,
  type DataInput,
  type NoAuthError,
  openAcl,
  type Transaction,
  type TransactionResult,
  type ZooKeeper,
} from "../../../mod.ts";
import { limits } from "../../../src/base/limits.ts";

/** What a plan knows of a znode that exists. */
export interface TargetZnode {
  /** Absent if it was not read. */
  readonly data?: Uint8Array | null;
  /** -1 if the znode may not be read. */
  readonly version: number;
  readonly isEphemeral: boolean;
  readonly children?: number;
  /** Present if the znode may not be read. */
  readonly refusal?: NoAuthError;
}

/** Bytes for the operations of one request: the default `jute.maxbuffer`, less a margin for headers. */
export const multiBytesMax = limits.frameBytesMax - 256;

/** @returns The bytes that an operation takes in a request. Only a create has an ACL. */
export function measureOperation(
  { chroot }: ZooKeeper,
  path: string,
  data?: DataInput,
  { acl, ttlMs }: CreateOptions = {},
): number {
  // The header, the length of the path, and a version or flags.
  let bytes = 17 + Buffer.byteLength(chroot + path);
  if (data !== undefined) {
    bytes += 4 + (typeof data === "string" ? Buffer.byteLength(data) : data?.length ?? 0);
  }
  if (acl !== undefined) bytes += aclSizes.getOrInsertComputed(acl, measureAcl);
  return bytes + (ttlMs === undefined ? 0 : 8);
}

const aclSizes = new WeakMap<readonly Acl[], number>();

function measureAcl(acl: readonly Acl[]): number {
  return acl.reduce((sum, { scheme, id }) => sum + 12 + Buffer.byteLength(`${scheme}${id}`), 4);
}

type Write =
  | {
    readonly op: "create";
    readonly path: string;
    readonly data: DataInput;
    readonly options: CreateOptions;
  }
  | { readonly op: "setData"; readonly path: string; readonly data: DataInput }
  | { readonly op: "delete"; readonly path: string };

/** A transaction that remembers its operations, so that a plan which joins it can allow for them. */
export class PendingWrites implements Transaction {
  /** Bytes of the operations so far. */
  bytes = 0;
  readonly #client: ZooKeeper;
  readonly #multi: Transaction;
  readonly #writes = new Map<string, Write[]>();

  constructor(client: ZooKeeper) {
    this.#client = client;
    this.#multi = client.multi();
  }

  get size(): number {
    return this.#multi.size;
  }

  check(path: string, version: number): this {
    this.#multi.check(path, version);
    this.bytes += measureOperation(this.#client, path);
    return this;
  }

  create(path: string, data: DataInput = null, options: CreateOptions = {}): this {
    this.#multi.create(path, data, options);
    this.bytes += measureOperation(this.#client, path, data, { ...options, acl: options.acl ?? openAcl });
    // Only the server knows the name of a sequential znode.
    return options.sequential ? this : this.#remember({ op: "create", path, data, options });
  }

  setData(path: string, data: DataInput, version?: number): this {
    this.#multi.setData(path, data, version);
    this.bytes += measureOperation(this.#client, path, data);
    return this.#remember({ op: "setData", path, data });
  }

  delete(path: string, version?: number): this {
    this.#multi.delete(path, version);
    this.bytes += measureOperation(this.#client, path);
    return this.#remember({ op: "delete", path });
  }

  commit(): Promise<TransactionResult[]> {
    return this.#multi.commit();
  }

  /** @returns A znode as it will be after the operations so far; null if it will be missing. */
  applyTo(path: string, found: TargetZnode | null): TargetZnode | null {
    return (this.#writes.get(path) ?? []).reduce((znode, write): TargetZnode | null => {
      if (write.op === "delete") return null;
      const data = typeof write.data === "string" ? Buffer.from(write.data) : write.data;
      if (write.op === "create") return { data, version: 0, isEphemeral: write.options.mode === "ephemeral" };
      return znode && { ...znode, data, version: znode.version < 0 ? -1 : znode.version + 1 };
    }, found);
  }

  /** @returns The ACL of a znode that this transaction creates. */
  findAcl(path: string): readonly Acl[] | undefined {
    const create = this.#writes.get(path)?.findLast((write) => write.op === "create");
    return create && (create.options.acl ?? openAcl);
  }

  /** @returns The paths below `root` that this transaction creates, parents first. */
  listCreated(root: string): string[] {
    const prefix = root === "/" ? root : `${root}/`;
    return [...this.#writes.keys()].filter((path) => path.startsWith(prefix) && this.findAcl(path)).sort();
  }

  #remember(write: Write): this {
    this.#writes.getOrInsert(write.path, []).push(write);
    return this;
  }
}
