/** Autocompletion of znode paths. */
import { ZkError } from "../../mod.ts";
import { CliError } from "../lib/kit/errors.ts";
import { checkPath } from "../lib/kit/path_check.ts";
import type { ChildLists } from "./child_lists.ts";
import { findSortedIndex } from "./visible_rows.ts";
import { childPath } from "../../src/protocol/path.ts";

const shownMax = 20;

/** @returns Paths that start with `text`; none if `text` is not a path, or its parent cannot be read. */
export async function listPathsWithPrefix(
  lists: Pick<ChildLists, "listChildren">,
  text: string,
): Promise<string[]> {
  const slash = text.lastIndexOf("/");
  if (slash < 0) return [];
  const start = text.slice(slash + 1);
  try {
    const parent = checkPath(text.slice(0, slash) || "/");
    const names = await lists.listChildren(parent);
    const first = findSortedIndex(names, start);
    return names.slice(first, first + shownMax).filter((name) => name.startsWith(start))
      .map((name) => childPath(parent, name));
  } catch (error) {
    if (error instanceof ZkError || error instanceof CliError) return [];
    throw error;
  }
}
