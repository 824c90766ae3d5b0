/**
 * Reports in the log and in `mntr` that this server is sick: its disk is slow, its process was paused, or it
 * was elected and could not be reached. `member/lifecycle.ts` decides what a member does about it.
 */
import { logTexts } from "../../admin/log_texts.ts";
import { getSicknessRemedy } from "../../admin/sickness_text.ts";
import type { SicknessStatus } from "../../admin/status_view.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { Database } from "../../storage/database.ts";
import type { FsyncTimer, SlowCall } from "../../storage/fsync_timer.ts";
import { CommitTimer } from "./commit_timer.ts";
import type { ServerEnvironment } from "../environment.ts";
import type { Pause } from "./pause_detector.ts";
import type { PeriodicTask } from "./periodic_tasks.ts";

type Cause = SicknessStatus["cause"];

export interface SicknessOptions {
  readonly world: Pick<ServerEnvironment, "clock" | "logger" | "absolutePath">;
  readonly fsyncs: FsyncTimer;
  readonly database: Pick<Database, "isTreeAhead" | "log" | "tree">;
  readonly silentLeaderMs: number;
}

export class Sickness {
  readonly #options: SicknessOptions;
  readonly #past = new Map<Cause, { readonly reason: string; readonly atMs: number }>();
  readonly #commits = new CommitTimer();
  #logged: Cause | undefined;
  #wasSlow = false;

  constructor(options: SicknessOptions) {
    this.#options = options;
  }

  /** The current sickness, the most serious if there are several; undefined while this server is healthy. */
  get status(): SicknessStatus | undefined {
    const { fsyncs, database } = this.#options;
    // A slow fsync of another file delays txns only if the log waits for it, as for a new epoch file.
    const slow = database.log.hasSteps ? fsyncs.slow : fsyncs.slowLog;
    // Slow commits mean that all disks are slow. This server then does not count as behind.
    const isBehind = database.isTreeAhead && !this.#commits.isSlow;
    if (slow !== undefined) return { cause: "disk", reason: this.#describeSlowCall(slow), isBehind };
    const cause = (["port", "standstill"] as const).find((each) => this.#past.has(each));
    return cause && { cause, reason: this.#past.get(cause)!.reason, isBehind: false };
  }

  onPause({ ms, idleMs }: Pause): void {
    const { silentLeaderMs, world: { clock } } = this.#options;
    // A long computation is not sickness: any other server would need as long for it.
    if (idleMs < Math.max(timeouts.silentLeaderMs, silentLeaderMs)) return;
    const reason = `the process ${logTexts.sickBecause.standstill} for ${formatSeconds(ms)}`;
    this.#past.set("standstill", { reason, atMs: clock.monotonicMs() });
  }

  /** @returns The periodic tasks that measure the disk's latency. */
  tasks(): PeriodicTask[] {
    return [
      { everyMs: timeouts.health.checkMs, run: (nowMs) => this.#check(nowMs) },
      { everyMs: timeouts.health.slowDiskMs, run: () => this.#options.fsyncs.probe() },
    ];
  }

  /**
   * This server was elected, but too few followers connected. @param address The address of its quorum port.
   */
  onPortUnreachable(address: string): void {
    const reason = `it was elected, and too few followers reached ${logTexts.sickBecause.port} ${address}`;
    this.#past.set("port", { reason, atMs: this.#options.world.clock.monotonicMs() });
    this.#logChange();
  }

  /** This server's quorum port is reachable again. */
  onQuorumPortReached(): void {
    this.#past.delete("port");
  }

  #check(nowMs: number): void {
    const { fsyncs, database: { log, tree } } = this.#options;
    fsyncs.addElapsedTime(timeouts.health.checkMs);
    this.#commits.onTimeElapsed(timeouts.health.checkMs, log.lastZxid, tree.lastProcessedZxid);
    for (const [cause, { atMs }] of this.#past) {
      if (nowMs - atMs > timeouts.health.reportedMs) this.#past.delete(cause);
    }
    this.#logChange();
    this.#warnOfSlowNonLogFile();
  }

  #describeSlowCall({ directory, ms, hasEnded }: SlowCall): string {
    const time = hasEnded ? `took ${formatSeconds(ms)}` : `has taken ${formatSeconds(ms)} so far`;
    return `a write or ${logTexts.sickBecause.disk} ${this.#options.world.absolutePath(directory)} ${time}`;
  }

  #warnOfSlowNonLogFile(): void {
    const { fsyncs: { slow }, world: { logger } } = this.#options;
    if (slow !== undefined && !this.#wasSlow && this.#logged !== "disk") {
      logger.warn(
        "Writing a snapshot or another file is slow. This does not delay clients, but may delay a leader change",
        {
          reason: this.#describeSlowCall(slow),
          remedy: "look for a failing or overloaded device (dmesg, iostat -x 1)",
        },
      );
    }
    this.#wasSlow = slow !== undefined;
  }

  #logChange(): void {
    const { status } = this;
    if (status?.cause === this.#logged) return;
    this.#logged = status?.cause;
    const { logger } = this.#options.world;
    if (status === undefined) logger.info("This server is healthy again");
    else logger.warn(logTexts.sick, { reason: status.reason, remedy: getSicknessRemedy(status) });
  }
}

function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
