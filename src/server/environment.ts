import type { AdminServiceOptions } from "../admin/http/admin_service.ts";
import type { ProcessStatus, ServerMode } from "../admin/status_view.ts";
import type { Clock } from "../base/clock.ts";
import type { Disk } from "../base/disk.ts";
import type { Hasher } from "../base/hash.ts";
import type { Logger } from "../base/log.ts";
import type { MemoryBudget } from "../base/memory_budget.ts";
import type { CertificateTimes, Network } from "../base/network.ts";
import type { Random } from "../base/random.ts";
import type { Trace } from "../base/trace.ts";
import type { Database } from "../storage/database.ts";
import type { KerberosSection } from "../config/jaas.ts";
import type { KerberosConfig } from "../config/server_config.ts";
import type { OwnerRules } from "../protocol/create_mode.ts";
import type { GssContext } from "../protocol/sasl/gssapi.ts";
import type { ClientAddress } from "../quorum/membership.ts";
import type { PeerTickets } from "../replication/peer_logins.ts";
import type { ClientHub } from "../serving/client_hub.ts";
import type { HubWorkers } from "../serving/role.ts";
import type { SessionIdShare } from "../session/session_ids.ts";
import type { LockHolder } from "../storage/data_lock.ts";
import type { Compression } from "../storage/file_names.ts";
import type { SnapshotPacker } from "../storage/snapshots/snapshot_file.ts";
import type { DataTree } from "../tree/data_tree.ts";
import type { ZnodeStore } from "../tree/znode_store.ts";

/** What the rest of a server needs from its worker processes. */
export interface ServerWorkers extends HubWorkers {
  /**
   * Lets them listen for clients, too.
   *
   * @param client The ordinary port; undefined if there is only one with TLS.
   * @throws {ListenError} They could not connect to this process.
   */
  serveAt(client: ClientAddress | undefined): Promise<void>;
}

/** Connects a server with its worker processes. */
export interface WorkerSupport {
  /** The session ids that the main process may issue. Each worker has its own share. */
  readonly sessionIds: SessionIdShare;
  connect(server: {
    readonly hub: Pick<
      ClientHub,
      "apacheFieldBytesMax" | "budget" | "clients" | "fieldBytesMax" | "turn" | "words"
    >;
    readonly tree: DataTree;
    readonly database: Pick<Database, "committedLog" | "openCatchUpLog">;
    readonly clock: Clock;
    readonly logger: Logger;
    readonly tickMs: number;
  }): ServerWorkers;
}

/** A server's clock, disk, network and other external dependencies: real or simulated. */
export interface ServerEnvironment {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly network: Network;
  /**
   * Makes the network to other servers. Absent if that is the same as {@link network}.
   *
   * @param memberHosts The hosts of all members at present.
   */
  readonly peerNetwork?: (memberHosts: () => readonly string[]) => Network;
  /** When this server's certificates expire. Absent without TLS. */
  readonly certificates?: CertificateTimes;
  readonly hasher: Hasher;
  /**
   * Opens the server's key for logins by Kerberos. Absent if they are not supported.
   *
   * @returns A function that begins a login.
   * @throws {GssError} If the system's library or the key is missing.
   */
  readonly kerberos?: (server: Pick<KerberosConfig, "principal" | "keyTab">) => () => GssContext;
  /** Makes the tickets for logins to other servers. Absent if Kerberos is not supported. */
  readonly kerberosTickets?: (own: KerberosSection) => PeerTickets;
  readonly random: Random;
  readonly logger: Logger;
  readonly process: ProcessStatus;
  /** Bytes of memory for each process of this server; absent if that is not known. */
  readonly memoryBytes?: number;
  /** Makes the runtime collect garbage before the process runs out of memory. */
  readonly limitGarbage?: (budget: MemoryBudget) => void;
  /** Replaces the memory budget, so that tests can reach the limits with little data. */
  readonly changeBudget?: (budget: MemoryBudget) => MemoryBudget;
  readonly lockHolder: LockHolder;
  /** Undefined without `--workers`. */
  readonly workers?: WorkerSupport;
  /** Aborts a start that waits, such as for DNS. `startServer` then throws the signal's reason. */
  readonly stopAsked?: AbortSignal;
  /** Called when the server takes a role, and with null when it leaves one. */
  readonly onRole?: (mode: ServerMode | null) => void;
  /** Gets an event for each step of the server, for tests. */
  readonly trace?: Trace;
  /** Gets the tree that serves clients, for tests. */
  readonly onTree?: (tree: DataTree) => void;
  /** Ends the process at once, so that it writes and sends nothing more. Default: throws the error. */
  readonly halt?: (error: Error) => never;
  absolutePath(path: string): string;
  makeStore(rules: OwnerRules): ZnodeStore;
  /** @returns The compressor for snapshots; null for none. */
  packerFor(compression: Compression): SnapshotPacker | null;
}

/** The environment of a running server. Files are accessed only through the database, which never blocks. */
export type ServingEnvironment = Omit<ServerEnvironment, "disk">;

export interface RunningServer {
  /** Address of the client port; undefined without one. */
  readonly address: string | undefined;
  readonly port: number | undefined;
  /** The parts of this server that the HTTP admin commands use. */
  readonly admin: AdminServiceOptions;
  /** Resolves when the server serves clients for the first time, with its role. */
  readonly serving: Promise<ServerMode>;
  /** Resolves if the server fails and the process must end. Never rejects. */
  readonly failed: Promise<Error>;
  /** True while the snapshot of the start is being written. {@link stop} aborts it. */
  readonly isWritingStartSnapshot: boolean;
  /** Disconnects all clients, fsyncs the log, and closes ports and files. */
  stop(): Promise<void>;
  /** Checks the invariants of consensus, sessions and leases. Only tests call it, between two events. */
  checkInvariants(): void;
}
