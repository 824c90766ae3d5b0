import { useState } from "preact/hooks";
import { get } from "./api.ts";

/**
 * The state of a GET request that is sent each time `ask` is called. A failure keeps the last reply.
 *
 * @param onReply Called with each new reply, before it is rendered.
 */
export function useReply<T>(route: string, query: Record<string, string>, onReply?: (reply: T) => void) {
  const [reply, setReply] = useState<T | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const [isBusy, setIsBusy] = useState(false);
  const ask = async () => {
    setIsBusy(true);
    try {
      const next = await get<T>(route, query);
      setReply(next);
      onReply?.(next);
      setProblem(null);
    } catch (error) {
      setProblem((error as Error).message);
    }
    setIsBusy(false);
  };
  return { reply, problem, isBusy, ask };
}
