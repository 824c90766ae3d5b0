/**
 * The table of txn types. Reading, writing, checking, `zoon txn-log` and `zoon history` follow from it;
 * tree/txn_applier.ts says what a txn does to the tree.
 */
import type { Acl } from "./acl.ts";
import { OpCode } from "./op_code.ts";

export interface FieldValues {
  readonly int: number;
  readonly long: number;
  readonly bool: boolean;
  /** Path of a znode. An invalid path makes the txn malformed. */
  readonly path: string;
  /** Path of a znode that must exist. An invalid path is refused as a missing znode. */
  readonly anyPath: string;
  readonly data: Uint8Array | null;
  readonly acl: readonly Acl[];
  /** A trailing int field that older versions did not write; -1 if it is absent. */
  readonly newerInt: number;
  /** Paths of the session's ephemerals; null if the txn has no list. */
  readonly closedPaths: readonly (string | null)[] | null;
  readonly parts: readonly TxnBody[];
}

export type FieldKind = keyof FieldValues;

export interface TxnType {
  /** The fields, in the order in which they are encoded. */
  readonly fields: readonly (readonly [name: string, kind: FieldKind])[];
  /** How the txn changes the znode in its field `path`. */
  readonly change?: "create" | "delete" | "setData" | "setACL";
  /** True if a multi may contain a txn of this type. Apache allows the same types. */
  readonly isPart?: true;
}

const create = {
  // parentCVersion: the parent's counter of creations after the txn. Versions before 3.4 left it out
  // (CreateTxnV0): it grows by one.
  fields: [
    ["path", "path"],
    ["data", "data"],
    ["acl", "acl"],
    ["ephemeral", "bool"],
    ["parentCVersion", "newerInt"],
  ],
  change: "create",
  isPart: true,
} as const;
const remove = { fields: [["path", "path"]], change: "delete", isPart: true } as const;
/** In this txn, `version` is the znode's version after the change. */
const setData = {
  fields: [["path", "anyPath"], ["data", "data"], ["version", "int"]],
  change: "setData",
} as const;

/*
 * A client gets one result for each part of a multi that it sent. Requests of ClickHouse Keeper
 * (keeper_requests.ts) have no txn types of their own, and one may need several parts of the txn, or none. So
 * a multi txn can have two kinds of parts that no client can ask for. Apache's servers apply them as well;
 * only the server of the client has to know what they say about its reply:
 *
 *   deleteContainer   deletes a descendant of a znode that is deleted by a later part: no result
 *   check             changes nothing, whatever it names. With {@link createdVersion}: the result of a create
 *
 * Apache 3.4 does not know deleteContainer, so it is written only where the reply has results.
 */

/**
 * The version in a `check` that stands for a create, because the znode was there already. No other `check`
 * has it.
 */
export const createdVersion = -1;

const txnTypes = {
  [OpCode.createSession]: { fields: [["timeoutMs", "int"]] },
  [OpCode.closeSession]: { fields: [["paths", "closedPaths"]] },
  [OpCode.error]: { fields: [["code", "int"]], isPart: true },
  [OpCode.create]: create,
  [OpCode.create2]: create,
  [OpCode.createContainer]: {
    fields: [["path", "path"], ["data", "data"], ["acl", "acl"], ["parentCVersion", "int"]],
    change: "create",
    isPart: true,
  },
  [OpCode.createTTL]: {
    fields: [
      ["path", "path"],
      ["data", "data"],
      ["acl", "acl"],
      ["parentCVersion", "int"],
      ["ttlMs", "long"],
    ],
    change: "create",
    isPart: true,
  },
  [OpCode.delete]: remove,
  [OpCode.deleteContainer]: remove,
  [OpCode.setData]: { ...setData, isPart: true },
  [OpCode.reconfig]: setData,
  // In this txn, `aversion` is the znode's ACL version after the change.
  [OpCode.setACL]: { fields: [["path", "anyPath"], ["acl", "acl"], ["aversion", "int"]], change: "setACL" },
  [OpCode.check]: { fields: [["path", "anyPath"], ["version", "int"]], isPart: true },
  [OpCode.multi]: { fields: [["txns", "parts"]] },
} as const satisfies Readonly<Record<number, TxnType>>;

type TxnTypes = typeof txnTypes;

/**
 * The body of a txn, decoded: its type, one of {@link OpCode}, and its fields. The server itself applies txns
 * from their bytes.
 */
export type TxnBody = {
  readonly [T in keyof TxnTypes]:
    & { readonly type: T }
    & { readonly [F in TxnTypes[T]["fields"][number] as F[0]]: FieldValues[F[1]] };
}[keyof TxnTypes];

const byCode: ReadonlyMap<number, TxnType> = new Map(
  Object.entries(txnTypes).map(([code, type]) => [Number(code), type]),
);

export function lookUpTxnType(type: number): TxnType | undefined {
  return byCode.get(type);
}
