import { useEffect, useState } from "preact/hooks";
import type { RecipesReply } from "../messages.ts";
import { get } from "./api.ts";
import { readWhileVisible } from "./while_visible.ts";

/** The most work that a scan takes, per znode. Any time beyond it was spent waiting for a server. */
const workPerZnodeMs = 0.1;
/** A reply counts as current for this long after the next scan was due at the earliest. */
const graceMs = 3_000;
const ageTickMs = 1_000;

/**
 * Looks through the tree for locks, services and recent changes, again and again while the page is visible.
 *
 * @param returns Incremented at each reconnect, which starts a new scan.
 * @param refreshMs Least time between two scans.
 * @param delayMs Time until the first one.
 * @returns `staleMs` is the age of the reply; null while it is current.
 */
export function useRecipes(returns: number, refreshMs: number, delayMs = 0): {
  readonly reply: RecipesReply | null;
  readonly problem: string | null;
  readonly staleMs: number | null;
} {
  const [last, setLast] = useState<{ readonly reply: RecipesReply; readonly atMs: number } | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const [, setTicks] = useState(0);
  useEffect(() => {
    const own = new AbortController();
    const read = async () => {
      let [startMs, workMs] = [0, 0];
      const scan = (signal: AbortSignal) => {
        startMs = Date.now();
        return get<RecipesReply>("recipes", { from: "/" }, signal);
      };
      try {
        const reply = await readWhileVisible(scan, own.signal);
        workMs = Math.min(Date.now() - startMs, reply.znodes * workPerZnodeMs);
        setLast({ reply, atMs: startMs });
        setProblem(null);
      } catch (error) {
        if (!own.signal.aborted) setProblem((error as Error).message);
      }
      // Pause ten times as long as the servers worked, so that a large tree does not keep them busy.
      if (!own.signal.aborted) timer = setTimeout(read, Math.max(refreshMs, 10 * workMs));
    };
    let timer = setTimeout(read, delayMs);
    const ticker = setInterval(() => setTicks((count) => count + 1), ageTickMs);
    return () => {
      own.abort();
      clearTimeout(timer);
      clearInterval(ticker);
    };
  }, [returns]);
  const ageMs = last === null ? 0 : Date.now() - last.atMs;
  return { reply: last?.reply ?? null, problem, staleMs: ageMs > refreshMs + graceMs ? ageMs : null };
}
