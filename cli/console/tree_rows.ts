/** Reads the part of the tree that a page shows. */
import { NoAuthError, NoNodeError, ZkError, type ZooKeeper } from "../../mod.ts";
import { nodeName, parentPath } from "../../src/protocol/path.ts";
import type { ChildLists } from "./child_lists.ts";
import type { RowInfo, RowsReply, RowsRequest, TreeRow } from "./messages.ts";
import {
  countLinesBelow,
  findLineNumber,
  findSortedIndex,
  type Line,
  listVisibleLines,
  type OpenZnode,
} from "./visible_rows.ts";
import { readKind } from "./znode_details.ts";

/** @throws {ZkError} If the root cannot be read. */
export async function readRows(
  client: ZooKeeper,
  lists: ChildLists,
  { open, from, count, find, marked = [] }: RowsRequest,
): Promise<RowsReply> {
  const names = new Map([["/", await lists.listChildren("/")]]);
  await Promise.all(open.map(async (path) => {
    try {
      names.set(path, await lists.listChildren(path));
    } catch (error) {
      // A znode that is deleted or unreadable is shown without children.
      if (!(error instanceof ZkError)) throw error;
    }
  }));
  // No `await` from here until `listVisibleLines` has returned: events may change the lists meanwhile.
  const root = linkExpandedZnodes(names);
  const found = find === undefined ? null : findLineNumber(root, find);
  const first = found === null ? from : Math.max(0, found - Math.floor(count / 2));
  const total = 1 + countLinesBelow(root);
  const lines = listVisibleLines(root, first, count);
  const [rows, stats] = await Promise.all([
    Promise.all(lines.map((line) => readRow(client, line))),
    // A znode that may not be read keeps its mark.
    Promise.all(marked.map((path) => client.exists(path).catch(() => {}))),
  ]);
  return { total, from: first, found, rows, missing: marked.filter((_, at) => stats[at] === null) };
}

/** Links the expanded znodes to their parents. A znode whose parent is collapsed is left out. */
function linkExpandedZnodes(names: ReadonlyMap<string, readonly string[]>): OpenZnode {
  const below = Map.groupBy(names.keys().filter((path) => path !== "/"), parentPath);
  const link = (path: string): OpenZnode => {
    const own = names.get(path) ?? [];
    const open = (below.get(path) ?? []).flatMap((child): [number, OpenZnode][] => {
      const name = nodeName(child);
      const place = findSortedIndex(own, name);
      return own[place] === name ? [[place, link(child)]] : [];
    });
    return { names: own, open: open.sort(([one], [other]) => one - other) };
  };
  return link("/");
}

async function readRow(client: ZooKeeper, line: Line): Promise<TreeRow> {
  return { ...line, info: await readRowInfo(client, line.path) };
}

/** This session may not read the znode. */
const hidden: RowInfo = { children: 0, dataBytes: 0, kind: "lasting", isHidden: true };

async function readRowInfo(client: ZooKeeper, path: string): Promise<RowInfo | null> {
  try {
    const stat = await client.exists(path);
    if (stat === null) return null;
    return {
      children: stat.numChildren,
      dataBytes: stat.dataLength,
      kind: (await readKind(client, path, stat)).kind,
      isHidden: false,
    };
  } catch (error) {
    if (error instanceof NoNodeError) return null;
    if (error instanceof NoAuthError) return hidden;
    throw error;
  }
}
