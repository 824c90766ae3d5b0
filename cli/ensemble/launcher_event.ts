import type { ElectionStatus } from "../../src/admin/status_view.ts";
import type { Layout } from "../lib/local_ensemble/layout.ts";
import type { LocalServerView } from "../lib/local_ensemble/control_protocol.ts";

export type LauncherEvent =
  /** The launcher is about to start the servers. */
  | { readonly event: "ensemble"; readonly layout: Layout; readonly dataDir: string }
  /** The state of a server has changed. */
  | { readonly event: "server"; readonly server: LocalServerView }
  | { readonly event: "election"; readonly epoch: number } & ElectionStatus
  /** Emitted once, when the ensemble is ready for clients. */
  | {
    readonly event: "ready";
    readonly connectionString: string;
    /** Id of the leader, or of the only server. */
    readonly leader: number;
    readonly dataDir: string;
    /** Time since the launcher's process began. */
    readonly startMs: number;
  }
  /** An informational message for the user. */
  | { readonly event: "notice"; readonly message: string }
  /** All servers are about to stop. `reason` is the name of a signal, or a command. */
  | { readonly event: "stopping"; readonly reason: string }
  | { readonly event: "stopped" };

/** Presents the launcher's events and the servers' states to the user. */
export interface Display {
  reportEvent(event: LauncherEvent): void;
  /** Receives the current state of all servers. Called whenever it changes. */
  show?(servers: readonly LocalServerView[]): void;
}
