import { NoNodeError, type ZooKeeper } from "../../../mod.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { formatCount } from "../../lib/kit/text/quantities.ts";
import { escapeData, showText, tryDecodeUtf8 } from "../../lib/kit/text/show.ts";
import { listOldZnodes } from "../../lib/subtrees/old_znodes.ts";
import { forEachPipelined, listSubtree } from "../../lib/subtrees/subtree.ts";
import { collectForbidden, walkRequestsMax } from "../../lib/subtrees/walk.ts";
import type { FlagTable, FlagValues } from "../call/command_syntax.ts";
import { encodeDataForJson } from "../call/operands.ts";
import { defineCommand } from "../session/shell_command.ts";

const flags = {
  name: {
    short: "n",
    value: "pattern",
    about: "Only znodes whose name matches this pattern: * stands for any text, ? for one character",
  },
  data: { short: "d", value: "text", kind: "data", about: "Only znodes whose data contains this text" },
  ephemeral: { short: "e", about: "Only ephemeral znodes" },
  "older-than": {
    value: "time",
    about: "Only znodes in whose subtree nothing was created, set or deleted since this time, such as 7d",
  },
  "with-data": { about: "Print each path with its data" },
} as const satisfies FlagTable;

/** Words of Unix's `find` that pass for `-d` or `-n` with a value. */
const unixWords =
  /^-(?:daystart|delete|depth|newer(?:[aBcm][aBcmt])?|no(?:group|ignore_readdir_race|leaf|t|user|warn))$/;

/** Not in Apache's shell. */
export const findCommand = defineCommand({
  name: "find",
  family: "znodes",
  usage: "[-n pattern] [-d text] [-e] [--older-than time] [--with-data] path",
  about: "List the znodes of a subtree that match all conditions",
  flags,
  operands: [{ name: "path", kind: "path", here: true }],
  details:
    "For --older-than, a znode is not old if its subtree has an ephemeral znode, or one that this session may not read. " +
    "A delete has no time in the Stat. If no later write in the searched subtree proves it old, the znode is only counted, on stderr. " +
    "With -e it lists the old ephemeral znodes. " +
    "-d names hits in data that is not UTF-8 on stderr, and with --json in the field binaryPaths. " +
    "--with-data prints a line for each znode: its path, a tab, and its data with escapes such as \\n. " +
    "With --json, the znodes field has one object per znode, with path, data and encoding.",
  examples: [
    "find /app -n '*.json'",
    "find / -e",
    "find /config -d 10.0.0.7",
    "find /config --with-data",
    "find /jobs -n 'job-*' --older-than 7d",
  ],
  check({ flags: { name, data } }, _typed, words) {
    const word = words.find(({ bare }) => unixWords.test(bare) && [`-n${name}`, `-d${data}`].includes(bare))
      ?.bare;
    if (word === undefined) return;
    throw wrongUsage(
      `find was not run: it has no ${word}. Unlike Unix's find, it only lists znodes: see help find. ` +
        `If you mean ${word.slice(0, 2)} ${word.slice(2)}, write the blank`,
    );
  },
  async dryRun({ flags: { "older-than": time }, pending }) {
    if (time !== undefined && !pending.some((word) => word.endsWith(time))) await readLimit(time, () => {});
  },
  async run(call, shell) {
    const path = call.text(0);
    const { client } = shell;
    const forbidden: string[] = [];
    const onError = collectForbidden(forbidden);
    const { name, data, ephemeral, "older-than": time } = call.flags;
    const options = { signal: shell.signal, onError };
    const { paths: candidates, doubtful } = time === undefined
      ? { paths: await listSubtree(client, path, options), doubtful: new Set() }
      : await listOldZnodes(client, path, await readLimit(time, (line) => shell.warn(line)), {
        ...options,
        listsEphemerals: ephemeral,
      });
    const fitting = candidates.filter(makeNameFilter(name));
    const withData = call.flags["with-data"];
    const { found, binary } = await filterByContent(client, fitting, call.flags, shell.signal, onError);
    const { paths = [], binaryPaths = [], undated = [] } = Object.groupBy(
      [...found.keys()].sort(),
      (each) => doubtful.has(each) ? "undated" : binary.has(each) ? "binaryPaths" : "paths",
    );
    for (const each of binaryPaths) shell.warn(`${showText(each)} matches, but its data is not UTF-8`);
    if (undated.length > 0) {
      shell.warn(
        `Not listed: ${formatCount(undated.length, "znode")} whose age cannot be told. ` +
          "ZooKeeper does not store when a child was deleted",
      );
    }
    const formatLine = (each: string) =>
      withData ? `${showText(each)}\t${escapeData(found.get(each) ?? new Uint8Array())}` : showText(each);
    const toJson = (each: string) => ({ path: each, ...encodeDataForJson(found.get(each) ?? null) });
    return {
      text: paths.length === 0 || call.json ? null : paths.map(formatLine).join("\n"),
      json: () => ({
        path,
        paths,
        ...(data === undefined ? {} : { binaryPaths }),
        ...(withData ? { znodes: paths.map(toJson) } : {}),
      }),
      ...(forbidden.length === 0
        ? {}
        : { incomplete: `No permission to read ${[...new Set(forbidden)].map(showText).join(", ")}` }),
    };
  },
});

/** Reads a time as `zoon purge` does, since the result feeds deletes. @returns Milliseconds since 1970. */
async function readLimit(time: string, warn: (line: string) => void): Promise<number> {
  // Imported lazily, because it would slow down the start of every command.
  const { readTime } = await import("../../lib/kit/text/times.ts");
  return await readTime(time, "delete", Date.now(), warn);
}

function makeNameFilter(pattern: string | undefined): (path: string) => boolean {
  if (pattern === undefined) return () => true;
  const source = pattern.replace(
    /[\\^$.*+?()[\]{}|]/g,
    (char) => char === "*" ? ".*" : char === "?" ? "." : `\\${char}`,
  );
  const whole = new RegExp(`^${source}$`, "su");
  return (path) => whole.test(path.slice(path.lastIndexOf("/") + 1));
}

/**
 * @returns The matching paths, with their data if `--with-data` is set. `binary` has those in which `-d` has
 *   matched data that is not UTF-8: a script that edits them as text would spoil them.
 */
async function filterByContent(
  client: ZooKeeper,
  paths: readonly string[],
  { data: text, ephemeral, "with-data": withData }: FlagValues<typeof flags>,
  signal: AbortSignal,
  onError: (error: unknown, path: string) => void,
): Promise<{ found: Map<string, Uint8Array | null>; binary: Set<string> }> {
  const binary = new Set<string>();
  const needsData = text !== undefined || withData;
  if (!needsData && !ephemeral) return { found: new Map(paths.map((path) => [path, null])), binary };
  const found = new Map<string, Uint8Array | null>();
  await forEachPipelined(paths, walkRequestsMax, signal, async (path) => {
    try {
      const { data, stat } = needsData
        ? await client.getData(path)
        : { data: null, stat: await client.exists(path) };
      if (stat === null || (ephemeral && stat.ephemeralOwner === 0n)) return;
      if (text !== undefined) {
        const bytes = Buffer.from(data ?? []);
        if (!bytes.includes(text)) return;
        if (tryDecodeUtf8(bytes) === null) binary.add(path);
      }
      found.set(path, withData ? data : null);
    } catch (error) {
      if (!(error instanceof NoNodeError)) onError(error, path);
    }
  });
  return { found, binary };
}
