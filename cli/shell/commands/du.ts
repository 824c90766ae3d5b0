import { formatBytes, groupDigits } from "../../lib/kit/text/quantities.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { formatTableLines } from "../../lib/kit/text/table.ts";
import { collectForbidden, walk } from "../../lib/subtrees/walk.ts";
import { makeIntegerParser } from "../call/operands.ts";
import type { Screen } from "../output/screen.ts";
import { defineCommand } from "../session/shell_command.ts";
import { describeForbiddenPaths } from "./ls.ts";

/** Number of subtrees shown on a terminal without `-n`. */
const shownByDefault = 20;

/** The size of a subtree, including its root. */
type Size = { readonly path: string; bytes: number; znodes: number };

/** Not in Apache's shell. */
export const duCommand = defineCommand({
  name: "du",
  family: "znodes",
  usage: "[-L depth] [-n count] [-z] path",
  about: "Show the data size and znode count of subtrees",
  flags: {
    depth: {
      short: "L",
      value: "depth",
      read: makeIntegerParser("-L", 0),
      about: "Levels to show (default: 1)",
    },
    top: {
      short: "n",
      value: "count",
      read: makeIntegerParser("-n", 0),
      about:
        `Show only this many of the largest subtrees (default: ${shownByDefault} on a terminal, else all)`,
    },
    "by-znodes": { short: "z", about: "Sort by znode count instead of size" },
  },
  operands: [{ name: "path", kind: "path", optional: true, here: true }],
  details:
    "Each line has the data size, znode count and path: first the total, then each subtree, largest first. " +
    "In a pipe the numbers are exact, with tabs between them.",
  examples: ["du /", "du -L 2 -n 10 /app", "du -z /"],
  async run(call, shell) {
    const root = call.text(0) || "/";
    const { depth: shownDepth = 1, top = shell.screen === null || call.json ? Infinity : shownByDefault } =
      call.flags;
    const progress = shell.progress();
    const forbidden: string[] = [];
    let sizes: Size[] = [];
    /** Running totals of the subtrees that contain the current znode, indexed by depth. */
    const above: Size[] = [];
    const batches = walk(shell.client, root, {
      signal: shell.signal,
      readsData: true,
      onFound: (count) => progress.update(() => `${groupDigits(count)} znodes found`),
      onError: collectForbidden(forbidden),
    });
    const [first, second] = call.flags["by-znodes"]
      ? ["znodes", "bytes"] as const
      : ["bytes", "znodes"] as const;
    // The sort is stable, so the total stays first.
    const sort = () => sizes.sort((one, other) => other[first] - one[first] || other[second] - one[second]);
    let count = 0;
    for await (const batch of batches) {
      // Save memory: drop the fully counted subtrees that are too small to be shown.
      if (sizes.length > 2 * top + 10_000) {
        sizes = sort().filter((size, at) => at <= top || above.includes(size));
      }
      for (const { path, depth, stat } of batch) {
        if (depth <= shownDepth) {
          above.length = depth;
          above.push({ path, bytes: 0, znodes: 0 });
          sizes.push(above[depth]);
          count++;
        }
        for (const size of above) {
          size.bytes += stat?.dataLength ?? 0;
          size.znodes++;
        }
      }
    }
    const shown = sort().slice(0, top + 1);
    return {
      text: shell.screen === null
        ? shown.map(({ bytes, znodes, path }) => `${bytes}\t${znodes}\t${path}`).join("\n")
        : formatSizeTable(shown, count - shown.length, shell.screen),
      json: () => ({ ...shown[0], parts: shown.slice(1) }),
      incomplete: describeForbiddenPaths(forbidden),
    };
  },
});

function formatSizeTable(sizes: readonly Size[], hidden: number, { paint }: Screen): string {
  const columns = [
    { title: "data", right: true },
    { title: "znodes", right: true },
    { title: "path" },
  ] as const;
  const rows = sizes.map((
    { bytes, znodes, path },
  ) => [formatBytes(bytes), groupDigits(znodes), showText(path)]);
  const more = hidden === 0 ? [] : [paint("dim", `and ${groupDigits(hidden)} more; use -n to show them`)];
  return [...formatTableLines(columns, rows, { paint }), ...more].join("\n");
}
