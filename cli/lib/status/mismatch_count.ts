/**
 * Finds out whether the digest mismatch of an Apache member has ended. Apache has only a count, which a
 * healthy follower raises while it catches up. The mismatch has ended if that count stands still during a
 * write.
 *
 * A higher zxid does not prove a write: a failed write has a zxid, but no digest to compare
 * (PrepRequestProcessor.pRequestHelper, DataTree.compareDigest).
 */
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { sendFourLetterWord } from "../connect/four_letter_word.ts";
import { type CountTrend, examineServer, readStatus, type ServerEvidence } from "./server_evidence.ts";

const pollMs = 200;

/** True if the server has counted mismatches, and does not tell whether they last. */
export function hasOnlyCount({ figures = new Map() }: ServerEvidence): boolean {
  return !figures.has("digest_differs") && Number(figures.get("digest_mismatches_count")) > 0;
}

/** Asks each member that has only a count again, until a write decides or `timeoutMs` is over. */
export async function watchMismatchCounts(
  addresses: readonly ServerAddress[],
  servers: readonly ServerEvidence[],
  timeoutMs: number,
): Promise<readonly ServerEvidence[]> {
  if (!servers.some(isWatched)) return servers;
  const endMs = performance.now() + timeoutMs;
  const trends = await Promise.all(servers.map(async (server, at) => {
    while (isWatched(server)) {
      server = addCountTrend(server, await readStatus(addresses[at], timeoutMs));
      const { step, hasGrown } = server.countTrend ?? {};
      if (hasGrown || step === "ended" || (step !== "written" && performance.now() >= endMs)) break;
      await Bun.sleep(pollMs);
    }
    return server.countTrend;
  }));
  return await Promise.all(servers.map(async (server, at) => {
    if (!server.isServing) return server;
    // The write that left the leader's count unchanged may have caused a follower's first mismatch.
    const { digests = server.digests, figures = server.figures } = await examineServer(
      addresses[at],
      timeoutMs,
      isWatched(server) ? ["hash"] : ["mntr", "hash"],
      sendFourLetterWord,
    );
    return { ...server, digests, figures, countTrend: trends[at] };
  }));
}

/** @returns A server's newest replies, with what they show together with its previous ones. */
export function addCountTrend(before: ServerEvidence, now: ServerEvidence): ServerEvidence {
  if (!isWatched(before) || !isWatched(now)) return now;
  const growth = (names: RegExp) => sumFigures(now, names) - sumFigures(before, names);
  const mismatches = growth(/^digest_mismatches_count$/);
  // The second name is that of the metrics provider for Prometheus.
  const writes = growth(/^cnt_.*_write_per_namespace$|^write_per_namespace_count/);
  if (mismatches !== 0 || writes < 0) {
    return { ...now, countTrend: { step: "changed", hasGrown: mismatches > 0 } };
  }
  const { step = "changed", hasGrown = false } = before.countTrend ?? {};
  const next: Record<CountTrend["step"], CountTrend["step"]> = {
    changed: "still",
    still: writes > 0 ? "written" : "still",
    written: "ended",
    ended: "ended",
  };
  return { ...now, countTrend: { step: next[step], hasGrown } };
}

/** A standalone server never catches up, and its writes are compared with no other tree. */
function isWatched(server: ServerEvidence): boolean {
  return hasOnlyCount(server) && server.report !== undefined && server.report.mode !== "standalone";
}

function sumFigures({ figures = new Map() }: ServerEvidence, names: RegExp): number {
  return [...figures].reduce((sum, [name, value]) => names.test(name) ? sum + Number(value) : sum, 0);
}
