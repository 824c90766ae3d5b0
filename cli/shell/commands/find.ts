import { NoAuthError, NoNodeError, type Stat, type ZooKeeper } from "../../../mod.ts";
import { defineCommand, type FlagTable, type FlagValues } from "../shell_command.ts";
import { showText, utf8Text } from "../../lib/kit/text/show.ts";
import { forEachPipelined } from "../../lib/subtrees/subtree.ts";
import { walk, walkRequestsMax } from "../../lib/subtrees/walk.ts";

const flags = {
  name: {
    short: "n",
    value: "pattern",
    about: "Its name fits this pattern: * stands for any text, ? for one character",
  },
  data: { short: "d", value: "text", about: "Its data contains this text" },
  ephemeral: { short: "e", about: "It is ephemeral" },
} as const satisfies FlagTable;

/** Not in Apache's shell. */
export const findCommand = defineCommand({
  name: "find",
  family: "znodes",
  usage: "[-n pattern] [-d text] [-e] path",
  about: "List the znodes of a subtree that fit all conditions",
  flags,
  operands: [{ name: "path", kind: "path", here: true }],
  examples: ["find /app -n '*.json'", "find / -e", "find /config -d 10.0.0.7"],
  async run(call, shell) {
    const path = call.text(0);
    const { client } = shell;
    const forbidden: string[] = [];
    const onForbidden = (each: string) => forbidden.push(each);
    const fitsName = nameFilter(call.flags.name);
    const fitting: string[] = [];
    for await (const batch of walk(client, path, { signal: shell.signal, onForbidden })) {
      fitting.push(...batch.map((znode) => znode.path).filter(fitsName));
    }
    const found = call.flags.data === undefined && !call.flags.ephemeral
      ? fitting
      : await filterByContent(client, fitting, call.flags, shell.signal, onForbidden);
    found.sort();
    return {
      text: found.length === 0 ? null : found.map(showText).join("\n"),
      json: () => ({ path, paths: found }),
      ...(forbidden.length === 0
        ? {}
        : { incomplete: `No permission to read ${[...new Set(forbidden)].map(showText).join(", ")}` }),
    };
  },
});

function nameFilter(pattern: string | undefined): (path: string) => boolean {
  if (pattern === undefined) return () => true;
  const source = pattern.replace(
    /[\\^$.*+?()[\]{}|]/g,
    (char) => char === "*" ? ".*" : char === "?" ? "." : `\\${char}`,
  );
  const whole = new RegExp(`^${source}$`, "su");
  return (path) => whole.test(path.slice(path.lastIndexOf("/") + 1));
}

async function filterByContent(
  client: ZooKeeper,
  paths: readonly string[],
  { data, ephemeral }: FlagValues<typeof flags>,
  signal: AbortSignal,
  onForbidden: (path: string) => void,
): Promise<string[]> {
  const found: string[] = [];
  await forEachPipelined(paths, walkRequestsMax, signal, async (path) => {
    let stat: Stat | null;
    let isFitting = true;
    if (data === undefined) {
      stat = await client.exists(path);
    } else {
      const content = await client.getData(path).catch((error) => {
        if (error instanceof NoAuthError) onForbidden(path);
        else if (!(error instanceof NoNodeError)) throw error;
        return null;
      });
      stat = content?.stat ?? null;
      isFitting = (utf8Text(content?.data ?? new Uint8Array()) ?? "").includes(data);
    }
    if (stat !== null && isFitting && (!ephemeral || stat.ephemeralOwner !== 0n)) found.push(path);
  });
  return found;
}
