/** Searches names and data. */
import { ZkError, type ZooKeeper } from "../../mod.ts";
import type { SearchLine } from "./messages.ts";
import { childPath } from "../../src/protocol/path.ts";
import { WalkTime, walkWithinLimits } from "./search_limits.ts";

const visitsMax = 200_000;
const timeMaxMs = 15_000;
const foundMax = 500;
const progressEveryMs = 100;
/** Maximum number of data reads in flight. Each may return a megabyte. */
const readsInFlight = 32;
const excerptCharacters = 120;

export interface SearchRequest {
  readonly text: string;
  readonly from: string;
  readonly inData: boolean;
}

/** Searches case-insensitively, and sends one line per match. The last line has kind `end`. */
export async function search(
  client: ZooKeeper,
  { text, from, inData }: SearchRequest,
  signal: AbortSignal,
  send: (line: SearchLine) => void,
): Promise<void> {
  const wanted = text.toLowerCase();
  using time = new WalkTime(timeMaxMs, signal);
  let found = 0;
  let seen = 0;
  let nextProgressMs = 0;
  const tell = (path: string, where: "name" | "data", excerpt: string) => {
    if (found === foundMax) return time.abort(`the search stopped after ${foundMax} matches`);
    found++;
    send({ kind: "found", path, in: where, excerpt });
  };
  const unread = new Set<string>();
  const end = await walkWithinLimits(client, from, visitsMax, time.signal, async (znodes) => {
    const paths: string[] = [];
    for (const { path: parent, depth, children } of znodes) {
      if (depth === 0) paths.push(parent);
      for (const name of children?.names() ?? []) {
        const path = childPath(parent, name);
        paths.push(path);
        if (name.toLowerCase().includes(wanted) || path === text) tell(path, "name", name);
      }
    }
    for (let at = 0; inData && at < paths.length && !time.signal.aborted; at += readsInFlight) {
      await Promise.all(
        paths.slice(at, at + readsInFlight).map(async (path) => {
          const data = await readText(client, path);
          if (data === null) unread.add(path);
          const excerpt = data === null ? null : findExcerpt(data, wanted);
          if (excerpt !== null) tell(path, "data", excerpt);
        }),
      );
    }
    seen += paths.length;
    if (performance.now() < nextProgressMs) return;
    nextProgressMs = performance.now() + progressEveryMs;
    send({ kind: "progress", znodes: seen });
  }, unread);
  send({ kind: "end", ...end });
}

/** @returns The znode's data as text; null if it may not be read. */
async function readText(client: ZooKeeper, path: string): Promise<string | null> {
  try {
    return (await client.getData(path)).text;
  } catch (error) {
    if (error instanceof ZkError) return error.name === "NoNodeError" ? "" : null;
    throw error;
  }
}

/** @returns The text around the first match; null if there is none. */
function findExcerpt(text: string, wanted: string): string | null {
  const at = text.toLowerCase().indexOf(wanted);
  if (at < 0) return null;
  const start = Math.max(0, at - 30);
  const end = start + excerptCharacters;
  return (start > 0 ? "…" : "") + text.slice(start, end) + (end < text.length ? "…" : "");
}
