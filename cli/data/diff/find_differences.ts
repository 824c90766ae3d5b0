/** Finds the differences between two operands. For an export, they match what a dry-run import reports. */
import type { Acl } from "../../../src/protocol/acl.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { isDigested } from "../../../src/tree/digest.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { CliError, wrongUsage } from "../../lib/kit/errors.ts";
import { isReservedPath } from "../../lib/kit/reserved_paths.ts";
import { requireValidPath } from "../../lib/kit/znode_path.ts";
import { isAuthEntry, isProtected, isSameAcl } from "../../lib/subtrees/acls.ts";
import { isHidden, isSameData } from "../../lib/subtrees/subtree.ts";
import { compareTrees, type Difference } from "./compare_trees.ts";
import { buildTreeFromExport, isEnsemble, loadSide, readExport, type Side } from "./load_side.ts";
import { type StatField, statFields } from "./stored_stat.ts";
import type { DiffFlags } from "./command.ts";

export interface FoundDifference extends Difference {
  /** True if the znode is on both sides and its data differs. */
  readonly hasOtherData: boolean;
  readonly hasOtherAcl: boolean;
  /** The fields of the stat that differ; empty unless stats are compared. */
  readonly otherFields: readonly StatField[];
  /** True if the znode is not world-readable on at least one side. */
  readonly isProtected: boolean;
}

/** @returns The differences, parents before children. @throws {CliError} If a side cannot be loaded. */
export async function findDifferences(
  beforeText: string,
  afterText: string,
  givenPath: string | undefined,
  flags: DiffFlags,
): Promise<Iterable<FoundDifference>> {
  const { path: root, exports, sides } = await loadSides([beforeText, afterText], givenPath, flags);
  // From a running ensemble, /zookeeper is read and exported only if the path names it.
  const skipsOwn = root === "/" && (exports.length > 0 || isEnsemble(beforeText) || isEnsemble(afterText));
  const hasDirectory = exports.some((each) => each.path === null);
  const logins = sides[0].logins ?? sides[1].logins ?? null;
  const hidesKinds = sides.some((side) => side.hidesKinds);
  return compareTrees(sides[0].tree, sides[1].tree, root, flags.stats).flatMap((found): FoundDifference[] => {
    const { path, before, after } = found;
    if (skipsOwn && isReservedPath(path) && !(flags.stats && isInDigest(path))) return [];
    if (hasDirectory && isHidden(path.slice(root === "/" ? 0 : root.length))) return [];
    const isPair = before !== null && after !== null;
    if (exports.length > 0 && !isPair && (before ?? after)!.isEphemeral) return [];
    const hasOtherData = isPair && !isSameData(before.data, after.data, hasDirectory);
    const hasOtherAcl = isPair && !hasDirectory && !isSameAcl(before.acl, after.acl, logins);
    const otherFields = listOtherFields(found, hidesKinds);
    const isSame = isPair && !hasOtherData && !hasOtherAcl && before.isEphemeral === after.isEphemeral;
    if (isSame && otherFields.length === 0) return [];
    // An imported file would get the ACL of its nearest existing ancestor.
    const acls = hasDirectory
      ? sides.map(({ tree }) => findNearestAcl(tree, path))
      : [before?.acl, after?.acl];
    return [{
      path,
      before: before && hasDirectory ? { ...before, acl: [] } : before,
      after: after && hasDirectory ? { ...after, acl: [] } : after,
      hasOtherData,
      hasOtherAcl,
      otherFields,
      isProtected: acls.some((acl = []) => isProtected(acl)),
    }];
  });
}

/** Each server writes the znodes below /zookeeper by itself, so the digest leaves them out. */
function isInDigest(path: string): boolean {
  const bytes = Buffer.from(path);
  return isDigested(bytes, 0, bytes.length);
}

function listOtherFields({ path, before, after }: Difference, hidesKinds: boolean): StatField[] {
  if (!before?.stat || !after?.stat || !isInDigest(path)) return [];
  const isOwnerKnown = !hidesKinds || before.isEphemeral || after.isEphemeral;
  return statFields.filter((name) =>
    before.stat![name] !== after.stat![name] && (name !== "ephemeralOwner" || isOwnerKnown)
  );
}

async function loadSides(texts: readonly string[], givenPath: string | undefined, flags: DiffFlags) {
  try {
    const read = [await readExport(texts[0]), await readExport(texts[1])];
    const exports = read.filter((each) => each !== null);
    if (flags.stats && exports.length > 0) {
      const file = texts[read.indexOf(exports[0])];
      throw wrongUsage(`${file} is an export, which has no stats: leave out --stats, or name a backup`);
    }
    const known = givenPath ?? exports.find((each) => each.path !== null)?.path;
    if (known === undefined && exports.length > 0) {
      const directory = texts[read.indexOf(exports[0])];
      throw wrongUsage(
        `${directory} contains no server data. If it is an export, add the path of its subtree, such as /app`,
      );
    }
    const path = requireValidPath(known ?? "/");
    const withLogins = exports.some(({ znodes }) => znodes.some(({ acl }) => acl.some(isAuthEntry)));
    const load = async (at: number): Promise<Side> =>
      read[at] === null
        ? await loadSide(texts[at], texts[1 - at], path, flags, withLogins)
        : { tree: buildTreeFromExport(read[at], path) };
    return { path, exports, sides: [await load(0), await load(1)] };
  } catch (error) {
    // Exit code 1 is reserved for "there are differences".
    throw error instanceof CliError ? wrongUsage(error.message) : error;
  }
}

/** @returns The ACL of a znode, or of the nearest one above it that exists. */
function findNearestAcl(tree: DataTree, path: string): readonly Acl[] {
  const ref = tree.store.findPath(path);
  return ref === noZnode ? findNearestAcl(tree, parentPath(path)) : tree.acls.get(tree.store.aclKeyOf(ref));
}
