import { nodeName, parentPath } from "../../../src/protocol/path.ts";
import { makeIntegerParser } from "../call/operands.ts";
import { defineCommand } from "../session/shell_command.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { describeForbiddenPaths } from "./ls.ts";
import { listSubtree } from "../../lib/subtrees/subtree.ts";
import { collectForbidden } from "../../lib/subtrees/walk.ts";
import { formatCount } from "../../lib/kit/text/quantities.ts";

/** Not in Apache's shell. */
export const treeCommand = defineCommand({
  name: "tree",
  family: "znodes",
  usage: "[-L depth] path",
  about: "Draw a subtree",
  flags: {
    depth: {
      short: "L",
      value: "depth",
      read: makeIntegerParser("-L"),
      about: "Levels below the znode (default: all)",
    },
  },
  operands: [{ name: "path", kind: "path", optional: true, here: true }],
  examples: ["tree /app", "tree -L 2 /"],
  async run(call, shell) {
    const path = call.text(0) || "/";
    const { depth } = call.flags;
    const { client } = shell;
    const forbidden: string[] = [];
    const paths = await listSubtree(client, path, {
      signal: shell.signal,
      depth,
      onError: collectForbidden(forbidden),
    });
    const below = Map.groupBy(paths.slice(1), parentPath);
    const lines = [showText(path)];
    drawBranches(path, "", below, lines);
    lines.push("", formatCount(paths.length, "znode"));
    return {
      text: lines.join("\n"),
      json: () => ({
        path,
        count: paths.length,
        paths: paths.toSorted((one, other) => getPathDepth(one) - getPathDepth(other)),
      }),
      incomplete: describeForbiddenPaths(forbidden),
    };
  },
});

function getPathDepth(path: string): number {
  return path === "/" ? 0 : path.split("/").length;
}

function drawBranches(
  path: string,
  indent: string,
  below: ReadonlyMap<string, string[]>,
  lines: string[],
): void {
  const children = below.get(path)?.sort() ?? [];
  for (const [at, child] of children.entries()) {
    const isLast = at === children.length - 1;
    lines.push(`${indent}${isLast ? "└── " : "├── "}${showText(nodeName(child))}`);
    drawBranches(child, `${indent}${isLast ? "    " : "│   "}`, below, lines);
  }
}
