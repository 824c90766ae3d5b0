/** Types for an edit that the user has begun, and for the write request that it produces. */
import type { Preview, WriteRequest, Written } from "../../messages.ts";

type Bytes = Uint8Array<ArrayBuffer>;

export type Change =
  | { readonly op: "set"; readonly path: string }
  | { readonly op: "setAcl"; readonly path: string }
  | { readonly op: "create"; readonly parent: string }
  | { readonly op: "copy" | "move"; readonly path: string }
  /** Deletes these znodes and their subtrees. */
  | { readonly op: "deleteAll"; readonly paths: readonly string[] }
  /** Restores an old version. */
  | {
    readonly op: "putBack";
    readonly path: string;
    readonly data: Bytes | null;
  }
  /** Restores a deleted znode and its subtree. */
  | { readonly op: "undelete"; readonly path: string };

/** The znode's current state. It may have changed since the form was opened. */
export interface Present {
  readonly czxid: string;
  readonly data: Bytes;
  readonly version: number;
  readonly acl: readonly string[];
  readonly aclVersion: number;
}

export interface FormProps<Op extends Change["op"]> {
  readonly change: Extract<Change, { op: Op }>;
  /** The znode's current state; null if it does not exist, or if the change affects several znodes. */
  readonly now: Present | null;
  readonly onDone: () => void;
  readonly onWritten: (written: Written) => void;
  /** Called when the servers refuse the change: the form's data may be stale. */
  readonly onRefused: () => void;
}

export interface ReadyChange {
  readonly request: WriteRequest;
  /** Label of the button. */
  readonly verb: string | ((preview: Preview) => string);
  readonly isDangerous?: boolean;
  /** The znode to show afterwards; null keeps the current selection. */
  readonly then: string | null;
}
