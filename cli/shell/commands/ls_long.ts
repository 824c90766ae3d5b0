/** Formats the output of `ls -l`. */
import { NoAuthError, type Stat, type ZooKeeper } from "../../../mod.ts";
import { childPath } from "../../../src/protocol/path.ts";
import { formatDuration } from "../../lib/kit/text/quantities.ts";
import type { ChildList } from "../../lib/subtrees/child_list.ts";
import { kindOf } from "../../lib/subtrees/znode_kind.ts";
import type { Shell } from "../session/shell_command.ts";
import { statToJson } from "../output/stat_text.ts";
import { formatName } from "./list_text.ts";

/** Number of children that are read concurrently. */
const batchSize = 1_000;

interface Entry {
  readonly name: string;
  /** Null if the znode is not readable, or was deleted meanwhile. */
  readonly stat: Stat | null;
  /** Null if the server does not report the kind. */
  readonly kind: string | null;
  readonly ttlMs?: number;
}

/** @param isJson True to yield the key `entries` of a JSON object that the caller has opened. */
export async function* formatLongList(
  parent: string,
  children: ChildList,
  isJson: boolean,
  { client, screen }: Shell,
): AsyncGenerator<string> {
  if (isJson) yield ',"entries":[';
  else if (screen !== null && children.length > 0) {
    yield `${screen.paint("dim", formatRow(["kind", "size", "version", "children", "age", "name"]))}\n`;
  }
  for (let from = 0; from < children.length; from += batchSize) {
    const length = Math.min(batchSize, children.length - from);
    const entries = await Promise.all(
      Array.from({ length }, (_, at) => readEntry(client, parent, children, from + at)),
    );
    yield isJson
      ? (from === 0 ? "" : ",") + entries.map(entryToJson).join(",")
      : entries.map((entry) => `${formatRow(formatCells(entry, screen !== null))}\n`).join("");
  }
  if (isJson) yield "]";
}

async function readEntry(
  client: ZooKeeper,
  parent: string,
  children: ChildList,
  place: number,
): Promise<Entry> {
  const name = children.nameAt(place);
  const path = childPath(parent, name);
  const stat = children.statAt(place) ?? await client.exists(path).catch((error: unknown) => {
    if (error instanceof NoAuthError) return null;
    throw error;
  });
  if (stat === null) return { name, stat, kind: null };
  const kind = stat.ephemeralOwner === 0n ? await kindOf(client, path) : "ephemeral";
  return typeof kind === "string" || kind === null
    ? { name, stat, kind }
    : { name, stat, kind: "ttl", ...kind };
}

function entryToJson({ stat, ...rest }: Entry): string {
  return JSON.stringify({ ...rest, stat: stat && statToJson(stat) });
}

function formatCells({ name, stat, kind }: Entry, isShown: boolean): string[] {
  const shown = isShown ? formatName(name) : name;
  if (stat === null) return ["?", "?", "?", "?", "?", shown];
  const numbers = [stat.dataLength, stat.version, stat.numChildren].map(String);
  return [kind ?? "persistent", ...numbers, formatAge(stat), shown];
}

/** @returns The time since the last change, such as `5min`; `-` for a znode without an mtime. */
function formatAge({ mtime }: Stat): string {
  return mtime === 0 ? "-" : formatDuration(Date.now() - mtime).split(" ", 2).join("");
}

function formatRow([kind, size, version, children, age, name]: readonly string[]): string {
  return [kind.padEnd(10), size.padStart(7), version.padStart(7), children.padStart(8), age.padStart(5), name]
    .join("  ");
}
