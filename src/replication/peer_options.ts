import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/log.ts";
import type { Trace } from "../base/trace.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";
import type { Preparation } from "../pipeline/preparation.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { ClientHub } from "../serving/client_hub.ts";
import type { Database } from "../storage/database.ts";

/** The parts of the server that both the leader role and the learner role use. */
export interface RoleOptions {
  readonly hub: Pick<
    ClientHub,
    | "apacheFieldBytesMax"
    | "budget"
    | "clients"
    | "fieldBytesMax"
    | "held"
    | "mustStopApplying"
    | "onBacklog"
    | "tree"
    | "turn"
    | "watches"
    | "workers"
  >;
  readonly metrics: ServerMetrics;
  readonly logger: Logger;
  readonly trace?: Trace;
}

/** The parts that both a leader and a learner need to talk to their peers. */
export interface PeerOptions extends RoleOptions {
  readonly self: ServerId;
  readonly database: Database;
  readonly clock: Clock;
  /** Version of the committed membership. */
  readonly configVersion: Zxid;
  readonly tickMs: number;
  readonly initLimitTicks: number;
  readonly syncLimitTicks: number;
  /**
   * Creates a `Preparation`. An established leader uses one to turn requests into txns. A learner uses one to
   * translate the writes that its leader does not support (`TranslatedWrites`).
   */
  makePreparation(lastZxid: Zxid): Preparation;
}
