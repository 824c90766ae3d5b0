import type { ServerMode } from "../admin/status_view.ts";
import type { Access } from "../auth/access.ts";
import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/log.ts";
import type { MemoryBudget } from "../base/memory_budget.ts";
import type { Trace } from "../base/trace.ts";
import type { ServerConfig } from "../config/server_config.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";
import type { SessionIds } from "../session/session_ids.ts";
import type { DataTree } from "../tree/data_tree.ts";
import type { WatchManager } from "../watch/watch_manager.ts";
import type { Zxid } from "../protocol/zxid.ts";

/** The dependencies of a `ClientHub` and its helpers. */
export interface ClientHubOptions {
  readonly config: ServerConfig;
  readonly budget: MemoryBudget;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tree: DataTree;
  readonly watches: WatchManager;
  readonly sessionIds: SessionIds;
  readonly access: Access;
  readonly metrics: ServerMetrics;
  readonly trace?: Trace;
  /** @returns True if the process has no file descriptors for further connections. */
  isNetworkFull(): boolean;
  /** Writes and fsyncs the buffered txns. Called at the end of an event-loop turn. */
  flushLog(): void;
  /** The server has taken a role, or has left it (null). */
  readonly onRole?: (mode: ServerMode | null) => void;
  /** The process must stop: its state can no longer be trusted. */
  onFatal(error: Error): void;
  /** A client is refused, because the server has no role. Gets the newest zxid that the client has seen. */
  onClientRefused?(seenZxid: Zxid): void;
}
