import type { WatchListener } from "../../../mod.ts";
import { childPath } from "../../../src/protocol/path.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { pause } from "../../lib/kit/pause.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { ChildList } from "../../lib/subtrees/child_list.ts";
import {
  childrenWithStatsMax,
  collectForbidden,
  type Visited,
  walk,
  type WalkOptions,
} from "../../lib/subtrees/walk.ts";
import { defineCommand, type Shell } from "../session/shell_command.ts";
import { formatStat, statToJson } from "../output/stat_text.ts";
import { formatColumns, joinInChunks } from "./list_text.ts";
import { formatLongList } from "./ls_long.ts";
import { defineOldWatchOperand, makeWatchListener } from "./old_watch.ts";
import { groupDigits } from "../../lib/kit/text/quantities.ts";

/** @see Apache's LsCommand */
export const lsCommand = defineCommand({
  name: "ls",
  family: "znodes",
  usage: "[-s] [-w] [-R] path",
  about: "List a znode's children",
  flags: {
    stat: { short: "s", about: "Print its Stat too" },
    watch: { short: "w", about: "Report the next change of its children, or its deletion" },
    recursive: { short: "R", about: "List the whole subtree, one path per line" },
    lines: { short: "1", about: "One name per line" },
    long: {
      short: "l",
      about: "Also show kind, size in bytes, version, children, and time since last change",
    },
  },
  operands: [{ name: "path", kind: "path", here: true }, defineOldWatchOperand("ls")],
  details: "Names are printed in columns on a terminal, and as [a, b] in a pipe. " +
    "On Apache's servers, -l shows containers and TTL znodes as persistent: they do not report these kinds.",
  examples: ["ls /", "ls -l /a", "ls -s -w /a", "ls -R /a"],
  overrides: { recursive: ["stat"], json: ["lines"] },
  check({ flags }) {
    if (flags.long && flags.recursive) {
      throw wrongUsage("-l cannot be combined with -R; du shows the sizes in a subtree");
    }
  },
  async run(call, shell) {
    const path = call.text(0);
    const { flags, json } = call;
    const watch = makeWatchListener(call, shell);
    if (flags.recursive) return await listRecursively(path, watch, json, shell);
    const withStats = flags.long &&
      ((await shell.client.exists(path))?.numChildren ?? 0) <= childrenWithStatsMax;
    const children = await ChildList.read(shell.client, path, { watch, withStats });
    if (json) {
      const start = `{"path":${JSON.stringify(path)},"children":[`;
      await shell.printAll(joinInChunks(start, children.names(), ",", "]", JSON.stringify));
      if (flags.long) await shell.printAll(formatLongList(path, children, true, shell));
      await shell.printAll([`,"stat":${JSON.stringify(statToJson(children.stat))}}\n`]);
      return null;
    }
    if (flags.long) await shell.printAll(formatLongList(path, children, false, shell));
    else if (flags.lines) {
      await shell.printAll(joinInChunks("", children.names(), "", "", (name) => `${name}\n`));
    } else if (shell.screen !== null) await shell.printAll(formatColumns(children, shell.screen.columns));
    else await shell.printAll(joinInChunks("[", children.names(), ", ", "]\n"));
    if (flags.stat) await shell.printAll([`${formatStat(children.stat)}\n`]);
    return null;
  },
});

/** @returns The message about znodes whose children could not be listed; undefined if there are none. */
export function describeForbiddenPaths(paths: readonly string[]): string | undefined {
  if (paths.length === 0) return undefined;
  const shown = paths.map(showText);
  return `Insufficient permission : ${shown[0]}\nNo permission to list the children of ${shown.join(", ")}`;
}

/**
 * Lists a subtree in the order of `ls -R`: the root, then for each znode its children, then the subtree of
 * the first child, and so on.
 *
 * @param show Formats a path.
 * @see Apache's ZKUtil.visitSubTreeDFS
 */
export async function* formatSubtreeListing(
  { client }: Shell,
  root: string,
  options: WalkOptions,
  show: (path: string) => string = (path) => `${path}\n`,
): AsyncGenerator<string> {
  // Apache's shell also sets a data watch on the root.
  if (options.watch !== undefined) await client.getData(root, { watch: options.watch });
  for await (const batch of walk(client, root, options)) {
    yield* joinInChunks("", walkDescendantPaths(batch), "", "", show);
  }
}

function* walkDescendantPaths(batch: readonly Visited[]): Generator<string> {
  for (const { path, depth, children } of batch) {
    if (depth === 0) yield path;
    for (const name of children?.names() ?? []) yield childPath(path, name);
  }
}

async function listRecursively(
  root: string,
  watch: WatchListener | undefined,
  isJson: boolean,
  shell: Shell,
) {
  const progress = shell.progress();
  const forbidden: string[] = [];
  const options: WalkOptions = {
    signal: shell.signal,
    watch,
    onFound: (found) => progress.update(() => `${groupDigits(found)} znodes found`),
    onError: collectForbidden(forbidden),
  };
  if (isJson) {
    // The count is printed before the paths, so the paths are buffered, compressed, until the end.
    let count = 0;
    const packed: Uint8Array<ArrayBuffer>[] = [];
    const show = (path: string) => `${count++ === 0 ? "" : ","}${JSON.stringify(path)}`;
    for await (const piece of formatSubtreeListing(shell, root, options, show)) {
      if (piece === "") continue;
      packed.push(Bun.deflateSync(piece, { level: 1 }).slice());
      await pause();
    }
    await shell.printAll([`{"path":${JSON.stringify(root)},"count":${count},"paths":[`]);
    await shell.printAll(packed.values().map((bytes) => Bun.inflateSync(bytes)));
    await shell.printAll([
      `]${forbidden.length === 0 ? "" : `,"forbidden":${JSON.stringify(forbidden)}`}}\n`,
    ]);
  } else {
    await shell.printAll(formatSubtreeListing(shell, root, options));
  }
  return { text: null, incomplete: describeForbiddenPaths(forbidden) };
}
