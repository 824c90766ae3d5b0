import type { Acl } from "../../../src/protocol/acl.ts";
import { dataExcerpt } from "../../lib/kit/text/data_excerpt.ts";
import { CliError, ExitCode, wrongUsage } from "../../lib/kit/errors.ts";
import { isServersOwn } from "../../lib/kit/explain_refusal.ts";
import { LineOutput } from "../../lib/kit/output.ts";
import { checkedPath } from "../../lib/kit/znode_path.ts";
import { permsText } from "../../lib/kit/text/acl_text.ts";
import { showText, toBase64 } from "../../lib/kit/text/show.ts";
import { compareTrees, type Difference, type ZnodeState } from "./compare_trees.ts";
import { isHidden } from "../../lib/subtrees/subtree.ts";
import { isEnsemble, loadSide, placeExport, readExport, type SideFlags } from "./load_side.ts";

export interface DiffFlags extends SideFlags {
  readonly json?: true;
}

const noBytes = new Uint8Array(0);

/** @returns The exit code. @throws {CliError} If a side cannot be loaded. */
export async function runDiff(
  before: string,
  after: string,
  givenPath: string | undefined,
  flags: DiffFlags,
): Promise<ExitCode> {
  const { path, exports, trees } = await loadSides([before, after], givenPath, flags);
  const output = new LineOutput();
  // Of a running ensemble, /zookeeper is read and exported only if the path names it.
  const skipsOwn = path === "/" && (exports.length > 0 || isEnsemble(before) || isEnsemble(after));
  const hasDirectory = exports.some((each) => each.path === null);
  let count = 0;
  for (const found of compareTrees(trees[0], trees[1], path)) {
    if (skipsOwn && isServersOwn(found.path)) continue;
    if (exports.length > 0 && isLoneEphemeral(found)) continue;
    if (hasDirectory && isHidden(found.path.slice(path === "/" ? 0 : path.length))) continue;
    const difference = hasDirectory ? dropAcls(found) : found;
    if (difference === null) continue;
    output.print(flags.json ? `${JSON.stringify(jsonOf(difference))}\n` : `${lineOf(difference)}\n`);
    count++;
  }
  output.end();
  return count === 0 ? ExitCode.done : ExitCode.failed;
}

async function loadSides(sides: readonly string[], givenPath: string | undefined, flags: DiffFlags) {
  try {
    const read = [await readExport(sides[0]), await readExport(sides[1])];
    const exports = read.filter((each) => each !== null);
    const known = givenPath ?? exports.find((each) => each.path !== null)?.path;
    if (known === undefined && exports.length > 0) {
      const directory = sides[read.indexOf(exports[0])];
      throw wrongUsage(
        `${directory} has no data of a server. If it is an export, add the path of its subtree, such as /app`,
      );
    }
    const path = checkedPath(known ?? "/");
    const load = (at: number) =>
      read[at] === null ? loadSide(sides[at], path, flags) : placeExport(read[at], path);
    return { path, exports, trees: [await load(0), await load(1)] };
  } catch (error) {
    // 1 means that there are differences.
    throw error instanceof CliError ? wrongUsage(error.message) : error;
  }
}

function isLoneEphemeral({ before, after }: Difference): boolean {
  return (before === null || after === null) && (before ?? after)!.isEphemeral;
}

/** @returns Null if only the ACLs differ. */
function dropAcls({ path, before, after }: Difference): Difference | null {
  const difference = {
    path,
    before: before && { ...before, acl: [] },
    after: after && { ...after, acl: [] },
  };
  return before !== null && after !== null && detailOf(difference.before, difference.after) === ""
    ? null
    : difference;
}

function kindOf({ before, after }: Difference): "created" | "changed" | "deleted" {
  return before === null ? "created" : after === null ? "deleted" : "changed";
}

function lineOf(difference: Difference): string {
  const { path, before, after } = difference;
  return `${kindOf(difference)}  ${showText(path)}${detailOf(before, after)}`;
}

function detailOf(before: ZnodeState | null, after: ZnodeState | null): string {
  if (before === null || after === null) {
    const { data, isEphemeral } = (before ?? after)!;
    return `${isEphemeral ? "  (ephemeral)" : ""}${data?.length ? `  ${dataExcerpt(data)}` : ""}`;
  }
  const parts: string[] = [];
  if (toBase64(before.data ?? noBytes) !== toBase64(after.data ?? noBytes)) {
    parts.push(`${valueOf(before.data)} -> ${valueOf(after.data)}`);
  }
  const [oldAcl, acl] = [aclText(before.acl), aclText(after.acl)];
  if (oldAcl !== acl) parts.push(`${oldAcl} -> ${acl}`);
  if (before.isEphemeral !== after.isEphemeral) {
    parts.push(after.isEphemeral ? "(now ephemeral)" : "(not ephemeral any more)");
  }
  return parts.map((part) => `  ${part}`).join("");
}

function valueOf(data: Uint8Array | null): string {
  return data === null || data.length === 0 ? "(empty)" : dataExcerpt(data);
}

function aclText(acl: readonly Acl[]): string {
  return acl.map(({ scheme, id, perms }) => showText(`${scheme}:${id}:${permsText(perms)}`)).join(",");
}

function jsonOf(difference: Difference) {
  const { path, before, after } = difference;
  return { change: kindOf(difference), path, before: stateJson(before), after: stateJson(after) };
}

function stateJson(state: ZnodeState | null) {
  return state === null ? null : {
    data: state.data === null ? null : toBase64(state.data),
    acl: state.acl,
    ephemeral: state.isEphemeral,
  };
}
