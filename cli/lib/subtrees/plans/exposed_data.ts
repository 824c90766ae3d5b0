/**
 * Finds data that everybody will be able to read, although the source or the target suggests a secret.
 * ZooKeeper checks only the ACL of the znode itself, and a new znode does not inherit that of its parent.
 */
import type { Acl } from "../../../../mod.ts";
import { parentPath } from "../../../../src/protocol/path.ts";
import { type CliError, failure } from "../../kit/errors.ts";
import { isProtected } from "../acls.ts";
import type { Change, SourceZnode } from "./plan.ts";
import { formatShortList } from "./plan_text.ts";
import { forEachPipelined, walkRequestsMax } from "../subtree.ts";

/** Why everybody can read the data of a znode, and the remedy. */
export const exposures = {
  keptAcl: "they keep their open ACL; protect them with setAcl",
  belowProtected: 'the source gives them no "acl", and ACLs are not inherited; add one, ' +
    "or use --no-acls, which gives them their parent's ACL",
  noAcl:
    'the source gives them no "acl", and ACLs are not inherited; add one, or protect the parent and use --no-acls',
  openedAcl: 'the source gives them no "acl", so --acls gives them an open ACL',
} as const;

export type Exposure = keyof typeof exposures;

/** Finds the exposures that an import refuses unless a flag says what to do with ACLs. */
export function findExposureRefusal(
  exposed: ReadonlyMap<string, Exposure>,
  changes: readonly Change[],
): CliError | undefined {
  // `--acls` could open other znodes, unless each has the source's ACL, as after an interruption.
  const orFlag = changes.some(({ action }) => action === "keepAcl") ? "" : ", or add -f --acls";
  const asOpen = `give them "acl": ["world:anyone:cdrwa"] in the JSON${orFlag}`;
  for (const [kind, advice] of [["keptAcl", "add --no-acls"], ["belowProtected", asOpen]] as const) {
    const paths = [...exposed.keys()].filter((path) => exposed.get(path) === kind);
    if (paths.length === 0) continue;
    return failure(
      `Nothing was written: everybody could read the data of these znodes, since ${exposures[kind]}: ` +
        `${formatShortList(paths)}\nIf that data is no secret, ${advice}`,
      { path: paths[0] },
    );
  }
}

/**
 * @param readAcl Gives the ACL of a znode that exists; undefined if this client may not read it.
 * @returns The exposed znodes by path.
 */
export async function findExposedZnodes(
  sources: readonly SourceZnode[],
  changes: readonly Change[],
  readAcl: (path: string) => Promise<readonly Acl[] | undefined>,
  signal: AbortSignal,
): Promise<Map<string, Exposure>> {
  const exposed = new Map<string, Exposure>();
  /** The ACLs that the plan writes. */
  const newAcls = new Map<string, readonly Acl[]>();
  /** Maps each new znode that gets the open ACL by default to its nearest ancestor that does not. */
  const guards = new Map<string, string>();
  /** Maps each new znode to its nearest ancestor that exists. */
  const bases = new Map<string, string>();
  const withData: string[] = [];
  for (const change of changes) {
    if (change.action !== "create" && change.action !== "setAcl") continue;
    const { path, znode: { acl, data, hasDefaultAcl } } = change;
    newAcls.set(path, acl);
    if (change.action === "create") bases.set(path, bases.get(parentPath(path)) ?? parentPath(path));
    if (!hasDefaultAcl || isProtected(acl)) continue;
    if (change.action === "setAcl") {
      if (isProtected(change.oldAcl) && data?.length) exposed.set(path, "openedAcl");
    } else if (path !== "/") {
      guards.set(path, guards.get(parentPath(path)) ?? parentPath(path));
      if (data?.length) withData.push(path);
    }
  }
  const kept = changes.filter((change) =>
    change.action === "setData" && isProtected(change.znode.acl) && change.znode.data?.length &&
    !newAcls.has(change.path)
  ).map(({ path }) => path);
  const closed = new Set<string>();
  const asked = new Set([...kept, ...withData.flatMap((path) => [guards.get(path)!, bases.get(path)!])]);
  await forEachPipelined([...asked], walkRequestsMax, signal, async (path) => {
    const acl = newAcls.get(path) ?? await readAcl(path);
    if (acl === undefined || isProtected(acl)) closed.add(path);
  });
  for (const path of kept) if (!closed.has(path)) exposed.set(path, "keptAcl");
  // A parent also counts as protected if the source protects it, and the target keeps an open ACL.
  const closedInSource = new Set(
    sources.filter(({ znode }) => isProtected(znode.acl)).map(({ path }) => path),
  );
  for (const path of withData) {
    const guard = guards.get(path)!;
    if (!closed.has(guard) && !closedInSource.has(guard)) continue;
    exposed.set(path, closed.has(bases.get(path)!) ? "belowProtected" : "noAcl");
  }
  return exposed;
}
