import {
  type Acl,
  type CreateOptions,
  type DataInput,
  type NoAuthError,
  openAcl,
  type Stat,
  type Transaction,
  type TransactionResult,
  type ZooKeeper,
} from "../../../../mod.ts";
import { isAuthEntry } from "../acls.ts";
import { readLogins } from "../logins.ts";
import { nextSequenceNumber } from "../sequence_counters.ts";
import { addSizes, noSize, type Size, WriteSizes } from "./write_sizes.ts";

/** The state of an existing znode, as far as a plan knows it. */
export interface TargetZnode {
  /** The data; absent if it was not read. */
  readonly data?: Uint8Array | null;
  /** The version; -1 if this session may not read the znode. */
  readonly version: number;
  readonly czxid: number;
  readonly mzxid: number;
  readonly isEphemeral: boolean;
  readonly children: number;
  /** The sequence number that the znode's next sequential child will get. */
  readonly sequence: number;
  /** The ACL; absent if it was not read. */
  readonly acl?: readonly Acl[];
  /** The server's error, if this session may not read the znode. */
  readonly refusal?: NoAuthError;
}

export function toTargetZnode(stat: Stat, data?: Uint8Array | null): TargetZnode {
  const { version, czxid, mzxid, ephemeralOwner, numChildren: children } = stat;
  return {
    data,
    version,
    czxid,
    mzxid,
    isEphemeral: ephemeralOwner !== 0n,
    children,
    sequence: nextSequenceNumber(stat),
  };
}

export const newZnode: TargetZnode = {
  version: 0,
  czxid: 0,
  mzxid: 0,
  isEphemeral: false,
  children: 0,
  sequence: 0,
};

interface Operation {
  readonly op: "check" | "create" | "setData" | "delete";
  readonly path: string;
  readonly data?: DataInput;
  /** The options of a create, always including an ACL. Absent for other operations. */
  readonly options?: CreateOptions;
}

/** A transaction that records its operations, so that a plan added to it can take them into account. */
export class PendingWrites implements Transaction {
  readonly #client: ZooKeeper;
  readonly #multi: Transaction;
  readonly #operations: Operation[] = [];
  readonly #writes = new Map<string, Operation[]>();

  constructor(client: ZooKeeper) {
    this.#client = client;
    this.#multi = client.multi();
  }

  get size(): number {
    return this.#multi.size;
  }

  get writtenPaths(): Iterable<string> {
    return this.#writes.keys();
  }

  check(path: string, version: number): this {
    this.#multi.check(path, version);
    return this.#remember({ op: "check", path });
  }

  create(path: string, data: DataInput = null, options: CreateOptions = {}): this {
    this.#multi.create(path, data, options);
    return this.#remember({ op: "create", path, data, options: { ...options, acl: options.acl ?? openAcl } });
  }

  setData(path: string, data: DataInput, version?: number): this {
    this.#multi.setData(path, data, version);
    return this.#remember({ op: "setData", path, data });
  }

  delete(path: string, version?: number): this {
    this.#multi.delete(path, version);
    return this.#remember({ op: "delete", path });
  }

  commit(): Promise<TransactionResult[]> {
    return this.#multi.commit();
  }

  /** @returns The size of the operations so far. @throws {ZkError} */
  async measure(): Promise<Size> {
    const hasAuthEntries = this.#operations.some(({ options }) => options?.acl?.some(isAuthEntry));
    const sizes = new WriteSizes(this.#client, hasAuthEntries ? await readLogins(this.#client) : []);
    return this.#operations.map(({ path, data, options }) => sizes.measure(path, data, options))
      .reduce(addSizes, noSize);
  }

  /** @returns A znode as it will be after the operations so far; null if it will be missing. */
  applyTo(path: string, found: TargetZnode | null): TargetZnode | null {
    return (this.#writes.get(path) ?? []).reduce((znode, write): TargetZnode | null => {
      if (write.op === "delete") return null;
      const data = typeof write.data === "string" ? Buffer.from(write.data) : write.data;
      if (write.op === "create") {
        return { ...newZnode, data, isEphemeral: write.options?.mode === "ephemeral" };
      }
      return znode && { ...znode, data, version: znode.version < 0 ? -1 : znode.version + 1 };
    }, found);
  }

  /** @returns The ACL of a znode that this transaction creates. */
  findAcl(path: string): readonly Acl[] | undefined {
    return this.#writes.get(path)?.findLast(({ op }) => op === "create")?.options?.acl;
  }

  /** @returns The paths below `root` that this transaction creates, parents first. */
  listCreated(root: string): string[] {
    const prefix = root === "/" ? root : `${root}/`;
    return [...this.#writes.keys()].filter((path) => path.startsWith(prefix) && this.findAcl(path)).sort();
  }

  #remember(operation: Operation): this {
    this.#operations.push(operation);
    // Only the server knows the name of a sequential znode.
    if (operation.op !== "check" && !operation.options?.sequential) {
      this.#writes.getOrInsert(operation.path, []).push(operation);
    }
    return this;
  }
}
