import { NoNodeError, type ZooKeeper } from "../../../mod.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { encodeDataForJson } from "../operands.ts";
import { defineCommand, type FlagTable, type FlagValues } from "../shell_command.ts";
import { escapeData, showText, tryDecodeUtf8 } from "../../lib/kit/text/show.ts";
import { forEachPipelined } from "../../lib/subtrees/subtree.ts";
import { collectForbidden, walk, walkRequestsMax } from "../../lib/subtrees/walk.ts";

const flags = {
  name: {
    short: "n",
    value: "pattern",
    about: "Only znodes whose name matches this pattern: * stands for any text, ? for one character",
  },
  data: { short: "d", value: "text", kind: "data", about: "Only znodes whose data contains this text" },
  ephemeral: { short: "e", about: "Only ephemeral znodes" },
  "with-data": { about: "Print each path with its data" },
} as const satisfies FlagTable;

/** Words of Unix's `find` that pass for `-d` or `-n` with a value. */
const unixWords =
  /^-(?:daystart|delete|depth|newer(?:[aBcm][aBcmt])?|no(?:group|ignore_readdir_race|leaf|t|user|warn))$/;

/** Not in Apache's shell. */
export const findCommand = defineCommand({
  name: "find",
  family: "znodes",
  usage: "[-n pattern] [-d text] [-e] [--with-data] path",
  about: "List the znodes of a subtree that match all conditions",
  flags,
  operands: [{ name: "path", kind: "path", here: true }],
  details:
    "--with-data prints a line for each znode: its path, a tab, and its data with escapes such as \\n. " +
    "With --json, the znodes field has one object per znode, with path, data and encoding.",
  examples: ["find /app -n '*.json'", "find / -e", "find /config -d 10.0.0.7", "find /config --with-data"],
  check({ flags: { name, data } }, _typed, words) {
    const word = words.find(({ bare }) => unixWords.test(bare) && [`-n${name}`, `-d${data}`].includes(bare))
      ?.bare;
    if (word === undefined) return;
    throw wrongUsage(
      `find was not run: it has no ${word}. Unlike Unix's find, it only lists znodes: see help find. ` +
        `If you mean ${word.slice(0, 2)} ${word.slice(2)}, write the blank`,
    );
  },
  async run(call, shell) {
    const path = call.text(0);
    const { client } = shell;
    const forbidden: string[] = [];
    const onError = collectForbidden(forbidden);
    const fitsName = makeNameFilter(call.flags.name);
    const fitting: string[] = [];
    for await (const batch of walk(client, path, { signal: shell.signal, onError })) {
      fitting.push(...batch.map((znode) => znode.path).filter(fitsName));
    }
    const withData = call.flags["with-data"];
    const found = await filterByContent(client, fitting, call.flags, shell.signal, onError);
    const paths = [...found.keys()].sort();
    const formatLine = (each: string) =>
      withData ? `${showText(each)}\t${escapeData(found.get(each) ?? new Uint8Array())}` : showText(each);
    const toJson = (each: string) => ({ path: each, ...encodeDataForJson(found.get(each) ?? null) });
    return {
      text: paths.length === 0 || call.json ? null : paths.map(formatLine).join("\n"),
      json: () => ({ path, paths, ...(withData ? { znodes: paths.map(toJson) } : {}) }),
      ...(forbidden.length === 0
        ? {}
        : { incomplete: `No permission to read ${[...new Set(forbidden)].map(showText).join(", ")}` }),
    };
  },
});

function makeNameFilter(pattern: string | undefined): (path: string) => boolean {
  if (pattern === undefined) return () => true;
  const source = pattern.replace(
    /[\\^$.*+?()[\]{}|]/g,
    (char) => char === "*" ? ".*" : char === "?" ? "." : `\\${char}`,
  );
  const whole = new RegExp(`^${source}$`, "su");
  return (path) => whole.test(path.slice(path.lastIndexOf("/") + 1));
}

/** @returns The matching paths, with their data if `--with-data` is set. */
async function filterByContent(
  client: ZooKeeper,
  paths: readonly string[],
  { data: text, ephemeral, "with-data": withData }: FlagValues<typeof flags>,
  signal: AbortSignal,
  onError: (error: unknown, path: string) => void,
): Promise<Map<string, Uint8Array | null>> {
  const needsData = text !== undefined || withData;
  if (!needsData && !ephemeral) return new Map(paths.map((path) => [path, null]));
  const found = new Map<string, Uint8Array | null>();
  await forEachPipelined(paths, walkRequestsMax, signal, async (path) => {
    try {
      const { data, stat } = needsData
        ? await client.getData(path)
        : { data: null, stat: await client.exists(path) };
      if (stat === null || (ephemeral && stat.ephemeralOwner === 0n)) return;
      if (text !== undefined && !(tryDecodeUtf8(data ?? new Uint8Array()) ?? "").includes(text)) return;
      found.set(path, withData ? data : null);
    } catch (error) {
      if (!(error instanceof NoNodeError)) onError(error, path);
    }
  });
  return found;
}
