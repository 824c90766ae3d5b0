/**
 * Finds out whether this server is sick: its disk is slow, its process has stood still, or it was elected and
 * could not be reached.
 *
 * A sick server says so in its log and in `mntr`. As a member it is no candidate while the others can do
 * without it (consensus/eligibility.ts), and it hands its leadership over (hand_over.ts).
 */
import { sicknessRemedy } from "../../admin/sickness_text.ts";
import type { SicknessStatus } from "../../admin/status_view.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { Database } from "../../storage/database.ts";
import type { FsyncTimer } from "../../storage/fsync_timer.ts";
import { CommitTimer } from "./commit_timer.ts";
import type { ServerEnvironment } from "../environment.ts";
import type { PeriodicTask } from "./periodic_tasks.ts";

type Cause = SicknessStatus["cause"];

export interface SicknessParts {
  readonly world: Pick<ServerEnvironment, "clock" | "logger" | "process" | "absolutePath">;
  readonly fsyncs: FsyncTimer;
  readonly database: Pick<Database, "isTreeAhead" | "log" | "tree">;
  readonly silentLeaderMs: number;
}

export class Sickness {
  /** Called after each check. */
  onChecked: () => void = () => {};
  readonly #parts: SicknessParts;
  readonly #past = new Map<Cause, { readonly reason: string; readonly atMs: number }>();
  readonly #commits = new CommitTimer();
  #cpuMs = 0;
  #logged: Cause | undefined;

  constructor(parts: SicknessParts) {
    this.#parts = parts;
  }

  /** Undefined while this server is healthy. Of several causes, the gravest. */
  get status(): SicknessStatus | undefined {
    const { fsyncs: { slow }, database, world } = this.#parts;
    // If all disks are slow, one of them is still the last to have each txn.
    const isBehind = database.isTreeAhead && !this.#commits.isSlow;
    if (slow !== undefined) {
      const time = slow.hasEnded ? `took ${seconds(slow.ms)}` : `has taken ${seconds(slow.ms)} so far`;
      return { cause: "disk", reason: `an fsync in ${world.absolutePath(slow.directory)} ${time}`, isBehind };
    }
    const cause = (["port", "standstill"] as const).find((each) => this.#past.has(each));
    return cause && { cause, reason: this.#past.get(cause)!.reason, isBehind: false };
  }

  /** When the process last stood still, monotonic ms; -Infinity if that no longer counts. */
  get standstillMs(): number {
    return this.#past.get("standstill")?.atMs ?? -Infinity;
  }

  /** @returns The tasks that time the disk and the process, from now on. */
  tasks(): PeriodicTask[] {
    this.#cpuMs = this.#parts.world.process.cpuSeconds() * 1000;
    return [
      { everyMs: timeouts.health.checkMs, run: (nowMs, lateMs) => this.#check(nowMs, lateMs) },
      { everyMs: 1000, run: () => this.#parts.fsyncs.probe() },
    ];
  }

  /** This server was elected, and too few followers came. @param address Of its quorum port. */
  onUnreached(address: string): void {
    const reason = `it was elected, and too few followers reached its quorum port ${address}`;
    this.#past.set("port", { reason, atMs: this.#parts.world.clock.monotonicMs() });
    this.#logChange();
  }

  /** A quorum follows this server. */
  onReached(): void {
    this.#past.delete("port");
  }

  #check(nowMs: number, lateMs: number): void {
    const { fsyncs, database: { log, tree }, world, silentLeaderMs } = this.#parts;
    fsyncs.onTime(timeouts.health.checkMs);
    this.#commits.onTime(timeouts.health.checkMs, log.lastZxid, tree.lastProcessedZxid);
    const cpuMs = world.process.cpuSeconds() * 1000;
    // Long work is no sickness: any other server would need as long for it.
    if (lateMs - (cpuMs - this.#cpuMs) >= Math.max(timeouts.silentLeaderMs, silentLeaderMs)) {
      this.#past.set("standstill", { reason: `the process stood still for ${seconds(lateMs)}`, atMs: nowMs });
    }
    this.#cpuMs = cpuMs;
    for (const [cause, { atMs }] of this.#past) {
      if (nowMs - atMs > timeouts.health.reportedMs) this.#past.delete(cause);
    }
    this.#logChange();
    this.onChecked();
  }

  #logChange(): void {
    const { status } = this;
    if (status?.cause === this.#logged) return;
    this.#logged = status?.cause;
    const { logger } = this.#parts.world;
    if (status === undefined) logger.info("This server is healthy again");
    else logger.warn("This server is sick", { reason: status.reason, remedy: sicknessRemedy(status) });
  }
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
