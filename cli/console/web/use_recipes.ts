import { useEffect, useState } from "preact/hooks";
import type { RecipesReply } from "../messages.ts";
import { get } from "./api.ts";
import { readWhileVisible } from "./while_visible.ts";

/**
 * Looks through the tree for locks, services and recent changes, again and again while the page is visible.
 *
 * @param refreshMs Least time between two looks.
 * @param delayMs Time until the first one.
 */
export function useRecipes(
  refreshMs: number,
  delayMs = 0,
): { readonly reply: RecipesReply | null; readonly problem: string | null } {
  const [reply, setReply] = useState<RecipesReply | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  useEffect(() => {
    const own = new AbortController();
    const read = async () => {
      let startMs = 0;
      const scan = (signal: AbortSignal) => {
        startMs = performance.now();
        return get<RecipesReply>("recipes", { from: "/" }, signal);
      };
      try {
        setReply(await readWhileVisible(scan, own.signal));
        setProblem(null);
      } catch (error) {
        if (!own.signal.aborted) setProblem((error as Error).message);
      }
      // Wait at least ten times as long as the scan took, so that a large tree does not keep the servers
      // busy.
      const nextMs = Math.max(refreshMs, 10 * (performance.now() - startMs));
      if (!own.signal.aborted) timer = setTimeout(read, nextMs);
    };
    let timer = setTimeout(read, delayMs);
    return () => {
      own.abort();
      clearTimeout(timer);
    };
  }, []);
  return { reply, problem };
}
