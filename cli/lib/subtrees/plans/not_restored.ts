/** An undelete has succeeded only if all is back. This finds what is not, and the command that brings it. */
import { NoAuthError, type ZooKeeper } from "../../../../mod.ts";
import { type Zxid, zxidToHex } from "../../../../src/protocol/zxid.ts";
import { formatCount } from "../../kit/text/quantities.ts";
import { quoteForShell } from "../../kit/text/shell_word.ts";
import { isOpenAndEmpty } from "../../server_data/look_back/blank_znodes.ts";
import { listAncestorPaths } from "../nested_paths.ts";
import type { Removal } from "../removals.ts";
import { forEachPipelined, walkRequestsMax } from "../subtree.ts";
import { kindOf } from "../znode_kind.ts";
import type { RestorePlan } from "./restore_subtree.ts";
import { formatShortList } from "./plan_text.ts";

const namedMax = 10;

/** The call of `zoon undelete` that a plan belongs to. Its paths are without the client's chroot. */
export interface UndeleteCall {
  readonly path: string;
  readonly to?: string;
  /** The state that `--at` has chosen. */
  readonly zxid?: Zxid;
  /** Further words of the command, which name the data and the servers. */
  readonly words: readonly string[];
}

export interface NotRestored {
  /** What could not be compared, and what may not last. That fails nothing. */
  readonly warnings: readonly string[];
  /** Sentences that name the znodes that are not back, each with a command that copies them. */
  readonly problems: readonly { readonly sentence: string; readonly command: string }[];
}

/** @param superseded As in `LoadedZnodes`. @throws {ZkError} */
export async function findNotRestored(
  client: ZooKeeper,
  { changes, sources }: RestorePlan,
  superseded: readonly Removal[],
  call: UndeleteCall,
): Promise<NotRestored> {
  const listKept = (...reasons: string[]) =>
    changes.filter((change) => change.action === "keep" && reasons.includes(change.reason ?? ""))
      .map(({ path }) => path);
  const [taken, unreadable] = [listKept("differs", "ephemeral"), listKept("unreadable")];
  const existing = new Set(changes.filter(({ action }) => action !== "create").map(({ path }) => path))
    .difference(new Set([...taken, ...unreadable]));
  const lasting = sources.filter(({ znode }) => znode.kind !== "container");
  const remade = await findContainers(
    client,
    lasting.map(({ path }) => path).filter((path) => existing.has(path)),
  );
  const containers = lasting.filter(({ path, znode }) => remade.has(path) && !isOpenAndEmpty(znode))
    .map(({ path }) => path);
  // A container stays as long as a znode below it does.
  const held = new Set(lasting.flatMap(({ path }) => remade.has(path) ? [] : listAncestorPaths(path)));
  const missing = [...taken, ...containers.filter((path) => !held.has(path))].sort();
  const warnings = [
    unreadable.length > 0 &&
    `${formatCount(unreadable.length, "znode exists", "znodes exist")} but could not be compared, ` +
      `for lack of the permission to read: ${formatShortList(unreadable)}`,
    containers.length > 0 &&
    "These znodes were made again as containers, so the server deletes them with their data and ACL " +
      `once they are empty: ${formatShortList(containers)}`,
  ].filter((warning) => warning !== false);
  const losses = [
    {
      paths: missing,
      zxid: call.zxid,
      text: "These znodes exist in another state, so the old data or ACL is not back",
    },
    {
      paths: [...new Set(superseded.map(({ path }) => path.slice(client.chroot.length) || "/"))],
      zxid: superseded.reduce((first, { zxid }) => Math.min(first, zxid), Infinity) - 1,
      text: "These znodes were made again during the deletion, so their earlier data or ACL is not back",
    },
  ].filter(({ paths }) => paths.length > 0);
  const freePaths = await findFreePaths(client, call.to ?? call.path, losses.length);
  const problems = losses.map(({ paths, zxid, text }, at) => ({
    sentence: `${text}: ${formatShortList(paths, namedMax)}`,
    command: formatCall({ ...call, to: freePaths[at], zxid }),
  }));
  return { warnings, problems };
}

/** Curator makes missing parents as containers, and no request changes the kind of a znode. */
async function findContainers(client: ZooKeeper, paths: readonly string[]): Promise<Set<string>> {
  const containers = new Set<string>();
  await forEachPipelined(paths, walkRequestsMax, new AbortController().signal, async (path) => {
    if (await kindOf(client, path).catch(ifForbidden) === "container") containers.add(path);
  });
  return containers;
}

/** @returns Paths beside `path` that have no znode. */
async function findFreePaths(client: ZooKeeper, path: string, count: number): Promise<string[]> {
  const free: string[] = [];
  for (let number = 1; free.length < count; number++) {
    const candidate = `${path === "/" ? "/root" : path}-old${number === 1 ? "" : number}`;
    if (await client.exists(candidate).catch(ifForbidden) === null) free.push(candidate);
  }
  return free;
}

function ifForbidden(error: unknown): void {
  if (!(error instanceof NoAuthError)) throw error;
}

function formatCall({ path, to, zxid, words }: UndeleteCall & { readonly to: string }): string {
  const at = zxid === undefined ? [] : ["--at", `0x${zxidToHex(zxid)}`];
  return ["zoon", "undelete", path, "--to", to, ...at, ...words].map((word) => quoteForShell(word)).join(" ");
}
