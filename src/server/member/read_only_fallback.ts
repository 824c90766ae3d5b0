import type { Timer } from "../../base/clock.ts";
import { timeouts } from "../../base/timeouts.ts";
import { ReadOnlyRole } from "../../serving/read_only_role.ts";
import type { ServerCore } from "../server_core.ts";

/**
 * Serves reads if the server finds no leader for a while, for example in a network partition
 * (`readonlymode.enabled`).
 */
export class ReadOnlyFallback {
  readonly #core: ServerCore;
  #timer: Timer | null = null;

  constructor(core: ServerCore) {
    this.#core = core;
  }

  /** Starts the timer for read-only mode when an election begins. */
  onLooking(): void {
    const { config: { readOnlyMode, tickMs }, world: { clock } } = this.#core;
    this.cancel();
    if (readOnlyMode) {
      this.#timer = clock.setTimer(Math.max(timeouts.readOnlyAfterMs, tickMs), () => this.#serve());
    }
  }

  #serve(): void {
    const { hub, tree, database, world } = this.#core;
    // Serve only intact data. An empty data directory does not qualify, since its data may have been lost.
    if (database.summary.state !== "whole") return;
    hub.startServing(new ReadOnlyRole(hub));
    world.trace?.({ kind: "readOnly", zxid: tree.lastProcessedZxid });
    world.logger.info("Now read-only: there is still no leader");
  }

  /** A leader was found. Disconnects the clients, as the leader does not know their sessions. */
  end(): void {
    this.cancel();
    if (this.#core.hub.isReadOnly) {
      this.#core.hub.becomeIdle();
    }
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
