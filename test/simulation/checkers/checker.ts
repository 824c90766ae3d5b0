import type { LogFields } from "../../../src/base/log.ts";
import type { TraceEvent } from "../../../src/base/trace.ts";
import type { Endpoint } from "../machine/sim_connection.ts";
import type { Operation } from "../clients/operation.ts";
import type { Notification } from "../clients/sim_session.ts";

/** An event of a client's session. */
export type ClientEvent =
  | {
    readonly kind: "connected" | "disconnected";
    readonly client: string;
    readonly session: bigint;
    readonly server: number;
    /** The server says that it is read-only. */
    readonly isReadOnly: boolean;
  }
  /** The local session of a read-only server continues as another session. */
  | { readonly kind: "renewed"; readonly before: bigint; readonly session: bigint }
  /** The client has a sign that its session lives. `sentMs`: when the server sent that, in virtual time. */
  | {
    readonly kind: "assured";
    readonly session: bigint;
    readonly sentMs: number;
    readonly timeoutMs: number;
    readonly serverEnd: Endpoint;
  }
  | { readonly kind: "invoked" | "replied" | "lost"; readonly operation: Operation }
  | { readonly kind: "notified"; readonly session: bigint; readonly notification: Notification }
  | {
    readonly kind: "ended";
    readonly session: bigint;
    readonly how: "told expired" | "gave up" | "closed" | "abandoned";
  }
  | {
    readonly kind: "broken";
    readonly session: bigint;
    readonly reason: string;
    /** The request whose reply was due, if the server has answered a later read instead. */
    readonly skipped?: Operation;
  };

/** How a server's process ended. */
export type EndOfProcess = "killed" | "power cut" | "stopped";

/** Reports a broken property. */
export type Fail = (message: string) => void;

/** Checks one property of a simulation. Gets every event, in order. */
export interface Checker {
  /** Name of the property, for failures. */
  readonly property: string;
  onStarted?(server: number): void;
  onEnded?(server: number, how: EndOfProcess): void;
  /** The server's disk was replaced by an empty one, while it was off. */
  onWiped?(server: number): void;
  /** Its disk has lost or changed some of what it had. */
  onDamaged?(server: number): void;
  /** Follows one of these two, if no file is left. */
  onEmptied?(server: number): void;
  /** A znode or the digest has changed in its memory, without a txn. */
  onMemoryChanged?(server: number): void;
  /** It has found such a change, and ends. */
  onHalted?(server: number, error: Error): void;
  /** Another program has deleted a file of the running server. */
  onFileDeleted?(server: number, path: string): void;
  onLog?(server: number, message: string, fields: LogFields): void;
  onTrace?(server: number, event: TraceEvent): void;
  onClient?(event: ClientEvent): void;
  /** All faults are healed and everything is quiet. */
  onQuiet?(): void;
  /**
   * All clients have ended. From now on the history has only the present state, and nothing of how it came
   * about.
   */
  onForgotten?(): void;
}

/** Server ids are smaller. */
const nodesPerProcess = 100;

/** @returns A worker's number for checkers. Most of them treat it as one more server. */
export function workerNode(server: number, index: number): number {
  return server + nodesPerProcess * index;
}

/** @returns True if the number is a worker's. */
export function isWorker(node: number): boolean {
  return node >= nodesPerProcess;
}

/** @returns The server that a worker, or a main process, belongs to. */
export function serverOf(node: number): number {
  return node % nodesPerProcess;
}

/** @returns `0x500000007`. */
export function zxidText(zxid: number): string {
  return `0x${zxid.toString(16)}`;
}
