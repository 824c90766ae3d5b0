/** Compares a source with what the servers have at its target. The result is a plan. */
import { type Acl, ErrorCode, NoAuthError, NoNodeError, type ZooKeeper } from "../../../../mod.ts";
import { withChroot } from "../../../../src/client/connection_string.ts";
import { findIdProblem } from "../../../../src/protocol/acl.ts";
import { createZkError, ifMissing } from "../../../../src/client/errors.ts";
import { parentPath } from "../../../../src/protocol/path.ts";
import { type CliError, failure, wrongUsage } from "../../kit/errors.ts";
import { isReservedPath } from "../../kit/reserved_paths.ts";
import { hasHiddenHash, isOpenAcl } from "../../kit/text/acl_text.ts";
import { showText } from "../../kit/text/show.ts";
import { fetchAcl, findLockout, findViolatedIdSyntax, isAuthEntry, isSameAcl } from "../acls.ts";
import { type Exposure, exposures, findExposedZnodes, findExposureRefusal } from "./exposed_data.ts";
import { planFill } from "./fill_blank.ts";
import { hasOwnEntries, LimitedParents, withoutOwnEntries } from "./limited_parents.ts";
import { copyParentAcl, readParentAcl } from "../inherited_acl.ts";
import type { Logins } from "../logins.ts";
import { newZnode, type PendingWrites, type TargetZnode, toTargetZnode } from "./pending_writes.ts";
import {
  type Change,
  completePlan,
  findWrittenAcl,
  placeAtTarget,
  type Plan,
  refuseAcl,
  type SourceZnode,
  toCreateChange,
} from "./plan.ts";
import { formatShortList } from "./plan_text.ts";
import { createReadBatches, type ReadBatches } from "../read_batches.ts";
import { planCounters } from "../sequence_counters.ts";
import {
  forEachPipelined,
  isHidden,
  isSameData,
  listSubtree,
  walkRequestsMax,
  type ZnodeContent,
} from "../subtree.ts";
import { collectForbidden } from "../walk.ts";

export interface PlanOptions {
  /**
   * What happens to a znode of the source that exists at the target:
   *
   * - `refuse`: there is no plan.
   * - `keep`: nothing.
   * - `fill`: if it is open and has never had data, it gets the data and the ACL of the source.
   * - `update`: it gets the data of the source, if that differs.
   * - `rewrite`: it gets the data of the source in any case.
   * - `replace`: as `update`, but ephemeral znodes stay, and a write to an unchanged znode is no conflict.
   */
  readonly existing: "refuse" | "keep" | "fill" | "update" | "rewrite" | "replace";
  /**
   * What happens to the ACL of a znode that exists:
   *
   * - `replace`: it gets that of the source.
   * - `compare`: it stays, and a difference is drift.
   * - `keep`: it stays.
   * - `inherit`: it stays, and a new znode gets the ACL of its parent, unless the source has one for it.
   */
  readonly acls: "replace" | "compare" | "keep" | "inherit";
  /** True to delete znodes that are not in the source, except ephemerals and their ancestors. */
  readonly deleteOthers?: boolean;
  /**
   * The source is a directory. It has no hidden names, so such znodes stay. As with Solr's `upconfig`,
   * missing parents of the target are created.
   */
  readonly isDirectory?: boolean;
  /** The path that the source was exported or saved from. A directory has none. */
  readonly sourcePath?: string;
  /** True to refuse an ACL that grants access to nobody. A copy from a server only gets a warning. */
  readonly refusesLockout?: boolean;
  /** True to read the data and ACLs of the znodes that the plan replaces or deletes, for display. */
  readonly isShown?: boolean;
  /** Paths that an earlier plan of this command has completed. One that is missing now stays deleted. */
  readonly written?: ReadonlySet<string>;
  /** Earlier operations of the transaction that the plan will join. */
  readonly pending?: PendingWrites;
  readonly signal: AbortSignal;
  /** Called with the number of znodes compared so far. */
  readonly onCompared?: (count: number) => void;
}

/**
 * Reads the target and compares it with the source. It writes nothing.
 *
 * @param znodes Parents before their children.
 * @throws {ZkError} If a read was refused, or the target cannot be created. @throws {CliError}
 */
export function planChanges(
  client: ZooKeeper,
  target: string,
  znodes: readonly ZnodeContent[],
  options: PlanOptions,
): Promise<Plan> {
  return new Planner(client, target, options).plan(znodes);
}

class Planner {
  readonly #client: ZooKeeper;
  readonly #target: string;
  readonly #options: PlanOptions;
  readonly #parents: LimitedParents;
  /** False if the plan may write to ephemeral znodes and below `/zookeeper`, as `set` may. */
  readonly #sparesForeign: boolean;
  readonly #comparesAcls: boolean;
  /** The parents of the source that exist at the target. */
  readonly #foundParents = new Map<string, TargetZnode>();
  /** Parents in the source that have no children at the target. Nothing below them has to be read. */
  readonly #childless = new Set<string>();
  /** Znodes whose ACL this session may not see in full. */
  readonly #hiddenAcls: string[] = [];
  /** Target znodes that this session may not read. An interrupted run may already have written them. */
  readonly #closed = new Map<string, NoAuthError>();
  readonly #readAcls: (readonly Acl[])[] = [];
  #batches: ReadBatches | null = null;
  #users: Logins = null;
  /** Number of children according to the target's Stats, minus the children that were compared. */
  #unmatchedChildren = 0;
  #compared = 0;

  constructor(client: ZooKeeper, target: string, options: PlanOptions) {
    this.#client = client;
    this.#target = target;
    this.#options = options;
    this.#parents = new LimitedParents(client);
    this.#sparesForeign = options.deleteOthers === true ||
      ["keep", "fill", "replace"].includes(options.existing);
    this.#comparesAcls = options.acls === "replace" || options.acls === "compare";
  }

  async plan(znodes: readonly ZnodeContent[]): Promise<Plan> {
    const { deleteOthers, acls, signal } = this.#options;
    const sources = placeAtTarget(this.#target, znodes).filter(({ path }) => !this.#isSpared(path));
    this.#batches = createReadBatches(this.#client, sources.length);
    // Read the users before any other read is in flight.
    if (znodes.some(({ acl }) => acl.some(isAuthEntry))) this.#users = await this.#parents.readUsers();
    let changes = this.#leaveOutWritten(await this.#listChanges(sources));
    if (deleteOthers) this.#refuseEmptySource(znodes, changes);
    let refusal = this.#findLossAtRoot(sources, changes) ?? this.#findChildOfEphemeral(changes) ??
      this.#findLockout(changes);
    if (acls === "inherit") changes = await this.#inheritAcls(changes);
    const { warnings, ...counters } = planCounters(sources, changes, this.#foundParents);
    const exposed = await findExposedZnodes(sources, changes, (path) => this.#peekAcl(path), signal);
    if (acls === "compare") refusal ??= findExposureRefusal(exposed, changes);
    return await completePlan(this.#client, {
      changes,
      ...counters,
      exposed,
      warnings: [...this.#listWarnings(changes, exposed, refusal !== undefined), ...warnings],
      refusal,
    }, this.#parents);
  }

  async #listChanges(sources: readonly SourceZnode[]): Promise<Change[]> {
    const { existing, deleteOthers, signal } = this.#options;
    const target = this.#target;
    // A server that lags behind could show data that another client has replaced.
    if (this.#client.state !== "connectedReadOnly") await this.#client.sync(target);
    if (await this.#read(target, false) === null) {
      return [...await this.#listMissingParents(), ...sources].map(toCreateChange);
    }
    if (existing === "refuse") throw createZkError(ErrorCode.nodeExists, { op: "create", path: target });
    const compared = new Array<Change[]>(sources.length);
    await forEachPipelined([...sources.keys()], 2 * walkRequestsMax, signal, async (at) => {
      const { path } = sources[at];
      compared[at] = await this.#compare(sources[at]).catch((error: unknown) => {
        if (!(error instanceof NoAuthError) || this.#options.acls !== "replace") throw error;
        this.#closed.set(path, error);
        return [{ action: "keep", path }];
      });
      this.#options.onCompared?.(++this.#compared);
    });
    await this.#refuseUnreadableZnodes();
    const hasOthers = this.#options.pending !== undefined || this.#unmatchedChildren !== 0;
    return compared.flat().concat(deleteOthers && hasOthers ? await this.#planDeletes(sources) : []);
  }

  /** A consumer would get a queue's item twice. A parent is created again if another create needs it. */
  #leaveOutWritten(changes: Change[]): Change[] {
    const { written } = this.#options;
    if (written === undefined) return changes;
    const needed = new Set<string>();
    return changes.toReversed().filter(({ action, path }) => {
      if (action !== "create") return true;
      if (written.has(path) && !needed.has(path)) return false;
      needed.add(parentPath(path));
      return true;
    }).reverse();
  }

  /**
   * An interrupted run could read all znodes with this login, so it has completed those that are closed now.
   * They must not keep this run from repairing the others.
   *
   * @throws {NoAuthError} If there is no sign of an interrupted run.
   */
  async #refuseUnreadableZnodes(): Promise<void> {
    const [refusal] = this.#closed.values();
    if (refusal !== undefined && !await this.#parents.isAdmittedOnlyByOwnEntries(this.#readAcls)) {
      throw refusal;
    }
  }

  /** An empty source is usually a wrong directory, or a volume that was not mounted. */
  #refuseEmptySource([root, ...below]: readonly ZnodeContent[], changes: readonly Change[]): void {
    const { isDirectory } = this.#options;
    // A znode with null data counts as empty only if the source is a directory.
    if (below.some(({ data }) => !isDirectory || data !== null)) return;
    // Accept a source without children as long as applying it loses no data.
    const losses = root.data?.length ? ["delete"] : ["delete", "setData", "create"];
    if (!changes.some(({ action }) => losses.includes(action))) return;
    const lacks = isDirectory ? "no file that could be a child znode" : "no znode below its root";
    throw wrongUsage(
      `The source is empty: it has ${lacks}, so --delete refuses it. Nothing was written; ` +
        `deleteall deletes all of ${showText(this.#target)}`,
    );
  }

  /** The target `/` is often `/$UNSET`. The top-level znodes that the source lacks belong to others then. */
  #findLossAtRoot(sources: readonly SourceZnode[], changes: readonly Change[]): CliError | undefined {
    const { deleteOthers, isDirectory, sourcePath = "/" } = this.#options;
    if (!deleteOthers || withChroot(this.#client.chroot, this.#target) !== "/") return undefined;
    const listPaths = (kind: Change["action"]) =>
      changes.filter(({ action }) => action === kind).map(({ path }) => path);
    const wanted = new Set(sources.map(({ path }) => path));
    const created = new Set(listPaths("create"));
    const kept = [...wanted].filter((path) => /^\/[^/]+$/.test(path) && !created.has(path));
    // A top-level znode above an ephemeral one stays, but loses the rest of its subtree.
    const lost = [
      ...new Set(listPaths("delete").map((path) => path.split("/", 2).join("/"))).difference(wanted),
    ].sort();
    if (lost.length === 0 || (isDirectory ? kept.length >= lost.length : sourcePath === "/")) {
      return undefined;
    }
    const source = isDirectory ? "lacks most top-level znodes" : `is a copy of ${showText(sourcePath)}`;
    return wrongUsage(
      `The target is /, and the source ${source}, so --delete refuses to delete ${formatShortList(lost)}. ` +
        "Nothing was written; check the target path. If / is right, remove those znodes with deleteall first",
    );
  }

  #findChildOfEphemeral(changes: readonly Change[]): CliError | undefined {
    const { path } =
      changes.find(({ action, path }) =>
        action === "create" && this.#foundParents.get(parentPath(path))?.isEphemeral
      ) ?? {};
    return path === undefined ? undefined : failure(
      `${showText(path)} cannot be created, as its parent is ephemeral. Nothing was written`,
      { code: "NOCHILDRENFOREPHEMERALS", path },
    );
  }

  #findLockout(changes: readonly Change[]): CliError | undefined {
    for (const change of this.#options.refusesLockout ? changes : []) {
      const problem = findLockout(
        findWrittenAcl(change),
        change.action === "setAcl" ? change.oldAcl : undefined,
      );
      if (problem !== undefined) return refuseAcl(change, problem);
    }
  }

  #listWarnings(
    changes: readonly Change[],
    exposed: ReadonlyMap<string, Exposure>,
    isRefused: boolean,
  ): string[] {
    const byExposure = Map.groupBy(isRefused ? [] : exposed.keys(), (path) => exposed.get(path)!);
    const listKept = (kind: string) =>
      changes.filter((change) => (change.action === "keep" ? change.reason : change.action) === kind)
        .map(({ path }) => path);
    return Object.entries({
      "Not written, as they are ephemeral": listKept("ephemeral"),
      "Not deleted, as ephemeral or hidden znodes are below them": listKept("above"),
      "These znodes keep an ACL that differs from the source; --acls applies it (open if it has none), --no-acls ignores it":
        listKept("keepAcl"),
      "ACLs not compared in full, as that needs the admin permission": this.#hiddenAcls.sort(),
      "Not compared, as this login may not read them; the interrupted run already wrote them": [
        ...this.#closed.keys(),
      ].sort(),
      'These ACLs have an entry that lets nobody in. A digest needs the hash that "zoon shell digest" prints':
        changes.filter((change) => !isRefused && findWrittenAcl(change).some(isUnmatchableDigest)).map((
          { path },
        ) => path),
      ...Object.fromEntries([...byExposure].map(([kind, paths]) => [
        `Everybody can read the data of these znodes, since ${exposures[kind]}`,
        paths,
      ])),
    }).filter(([, paths]) => paths.length > 0).map(([text, paths]) => `${text}: ${formatShortList(paths)}`);
  }

  #isSpared(path: string): boolean {
    return this.#sparesForeign && isReservedPath(withChroot(this.#client.chroot, path));
  }

  #isHidden(path: string): boolean {
    return this.#options.isDirectory === true &&
      isHidden(path.slice(this.#target === "/" ? 0 : this.#target.length));
  }

  /** @returns The missing parents, topmost first. @throws {NoNodeError} If the plan may not create them. */
  async #listMissingParents(): Promise<SourceZnode[]> {
    const missing: SourceZnode[] = [];
    for (let path = this.#target; path !== "/";) {
      path = parentPath(path);
      if (await this.#read(path, false) !== null) break;
      if (!this.#options.isDirectory || path === "/") {
        throw createZkError(ErrorCode.noNode, { op: "create", path: this.#target });
      }
      missing.unshift({ path, znode: { relativePath: "", data: null, acl: [] }, isParent: true });
    }
    return missing;
  }

  async #compare(source: SourceZnode): Promise<Change[]> {
    const { path, znode, isParent } = source;
    const { existing, acls, deleteOthers, isShown, pending } = this.#options;
    const old = this.#childless.has(parentPath(path)) ? null : await this.#read(path, existing !== "keep");
    if (isParent && old !== null) this.#foundParents.set(path, old);
    const isChildless = old === null || (old.children === 0 && old.refusal === undefined);
    if (isParent && pending === undefined && isChildless) this.#childless.add(path);
    if (old === null) return [toCreateChange(source)];
    if (existing === "fill") {
      if (old.refusal !== undefined) return [{ action: "keep", path, reason: "unreadable" }];
      const acl = await this.#readAcl(path);
      return acl === undefined ? [toCreateChange(source)] : planFill(source, old, acl);
    }
    this.#unmatchedChildren += old.refusal === undefined
      ? old.children - Number(path !== this.#target)
      : Infinity;
    if (old.isEphemeral && this.#sparesForeign) {
      return [{ action: "keep", path, reason: existing === "keep" ? undefined : "ephemeral" }];
    }
    if (old.refusal !== undefined && existing !== "keep") {
      // An interrupted run wrote this znode, with an ACL that locks this client out.
      if (await this.#parents.hasUnfinishedAncestor(path)) return [{ action: "keep", path }];
      // An import may overwrite a znode that it cannot read: it needs only the permission to write.
      if (this.#sparesForeign) throw old.refusal;
    }
    const change = this.#compareData(source, old);
    const hasNewData = change.action === "setData";
    const comparesAcl = this.#comparesAcls ||
      (znode.acl.length > 0 && LimitedParents.needsExtraAclEntries(source));
    const found = comparesAcl || (hasNewData && isShown) ? await this.#readAcl(path) : undefined;
    const changes = [hasNewData && isShown ? { ...change, old: { ...old, acl: found?.oldAcl } } : change];
    if (found === undefined || !comparesAcl) return changes;
    const { oldAcl } = found;
    if (acls === "replace") this.#readAcls.push(oldAcl);
    // Always remove the ACL entries that an interrupted run has left, whatever the flags say.
    const isUnfinished = hasOwnEntries(oldAcl) &&
      isSameAcl(znode.acl, withoutOwnEntries(oldAcl), this.#users);
    if (!isUnfinished && !this.#hasDifferentAcl(source, oldAcl)) return changes;
    const action = isUnfinished || acls === "replace" ? "setAcl" : "keepAcl";
    const hasChildren = isParent || (deleteOthers === true && old.children > 0);
    const aclChange: Change = {
      action,
      path,
      znode,
      isParent: hasChildren,
      hasNewData,
      isUnfinished,
      ...found,
    };
    return action === "setAcl" && !hasNewData ? [aclChange] : [...changes, aclChange];
  }

  #compareData({ path, znode }: SourceZnode, old: TargetZnode): Change {
    const { existing, deleteOthers, isDirectory } = this.#options;
    // If a source directory has no data file, the znode keeps its data unless `--delete` is given.
    if (existing === "keep" || (isDirectory && znode.data === null && !deleteOthers)) {
      return { action: "keep", path };
    }
    const isSame = old.data !== undefined && isSameData(old.data, znode.data, isDirectory === true);
    if (!isSame || existing === "rewrite") {
      return { action: isSame ? "rewrite" : "setData", path, znode, old };
    }
    return { action: "same", path, version: existing === "update" ? old.version : undefined };
  }

  #hasDifferentAcl({ path, znode }: SourceZnode, oldAcl: readonly Acl[]): boolean {
    if (!this.#comparesAcls) return false;
    if (!isSameAcl(znode.acl, oldAcl, this.#users)) return true;
    if (hasHiddenHash(oldAcl)) this.#hiddenAcls.push(path);
    return false;
  }

  /** @returns Undefined if the znode was deleted, or this session may not read its ACL. */
  async #readAcl(path: string): Promise<{ oldAcl: readonly Acl[]; aclVersion: number } | undefined> {
    const { acls, pending } = this.#options;
    const created = pending?.findAcl(path);
    if (created !== undefined) return { oldAcl: withoutOwnEntries(created), aclVersion: 0 };
    try {
      let { acl, stat } = await fetchAcl(this.#client, path);
      if (hasOwnEntries(acl) && await this.#parents.resumeLogin()) {
        ({ acl, stat } = await fetchAcl(this.#client, path));
      }
      return { oldAcl: acl, aclVersion: stat.aversion };
    } catch (error) {
      if (!(error instanceof NoAuthError) || acls === "replace") return ifMissing(error) ?? undefined;
      if (acls === "compare") this.#hiddenAcls.push(path);
    }
  }

  /** @returns The znode's ACL; undefined if this session may not read it, or the znode was deleted. */
  async #peekAcl(path: string): Promise<readonly Acl[] | undefined> {
    return this.#options.pending?.findAcl(path) ?? await fetchAcl(this.#client, path).then(
      ({ acl }) => acl,
      (error: unknown) => error instanceof NoAuthError ? undefined : ifMissing(error) ?? undefined,
    );
  }

  async #planDeletes(sources: readonly SourceZnode[]): Promise<Change[]> {
    const { isShown = false, signal } = this.#options;
    const wanted = new Set(sources.map(({ path }) => path));
    const others = (await this.#listTarget()).filter((path) => !wanted.has(path) && !this.#isSpared(path));
    const changes = new Map<string, Change>();
    await forEachPipelined(others, walkRequestsMax, signal, async (path) => {
      if (this.#isHidden(path)) {
        return void changes.set(path, { action: "keep", path });
      }
      const old = await this.#read(path, isShown);
      this.#options.onCompared?.(++this.#compared);
      if (old === null) return;
      // An unreadable znode might be ephemeral.
      if (old.refusal !== undefined) throw old.refusal;
      if (old.isEphemeral) return void changes.set(path, { action: "keep", path });
      const acl = old.data?.length ? (await this.#readAcl(path))?.oldAcl : undefined;
      changes.set(path, { action: "delete", path, old: { ...old, acl } });
    });
    const aboveKept = new Set<string>();
    return others.toReversed().flatMap((path): Change | [] => {
      const change = changes.get(path);
      if (change?.action === "keep" || aboveKept.has(path)) aboveKept.add(parentPath(path));
      if (change?.action === "delete" && aboveKept.has(path)) {
        return { action: "keep", path, reason: "above" };
      }
      return change ?? [];
    });
  }

  /** @returns The paths of the target and all its descendants, parents first. */
  async #listTarget(): Promise<string[]> {
    const { signal, pending } = this.#options;
    const closed: string[] = [];
    const onError = collectForbidden(closed);
    const listed = await listSubtree(this.#client, this.#target, { signal, onError }).catch(ifMissing);
    for (const path of closed) {
      if (this.#isSpared(path) || this.#isHidden(path) || this.#closed.has(path)) continue;
      if (await this.#parents.hasUnfinishedAncestor(path)) continue;
      // Repeat the refused request, so that its error reaches the user.
      await this.#client.getChildren(path);
    }
    return [...new Set([...listed ?? [], ...pending?.listCreated(this.#target) ?? []])];
  }

  /** Gives each new znode that has no ACL the ACL of its parent. */
  async #inheritAcls(changes: Change[]): Promise<Change[]> {
    const { isDirectory, pending, signal } = this.#options;
    const creates = changes.filter((change) => change.action === "create");
    const heirs = new Set(creates.filter(({ znode: { acl } }) => acl.length === 0 || isOpenAcl(acl)));
    const acls = new Map(creates.map(({ path, znode }) => [path, znode.acl]));
    // The parent of the chroot is outside this session's view, so its ACL cannot be inherited.
    if ([...heirs].some(({ path }) => path === "/")) {
      throw createZkError(ErrorCode.noNode, { op: "getAcl", path: "/" });
    }
    const tops = Map.groupBy([...heirs].map(({ path }) => path), parentPath);
    await forEachPipelined(
      [...tops.keys()].filter((path) => !acls.has(path)),
      walkRequestsMax,
      signal,
      async (path) => {
        const acl = pending?.findAcl(path) ?? await readParentAcl(this.#client, path);
        if (acl === null) throw createZkError(ErrorCode.noNode, { op: "getAcl", path });
        const remedy = "import JSON that names ACLs, without --no-acls";
        acls.set(path, copyParentAcl(path, acl, tops.get(path)![0], remedy));
      },
    );
    return changes.map((change) => {
      if (change.action !== "create" || !heirs.has(change)) return change;
      const acl = acls.get(parentPath(change.path))!;
      acls.set(change.path, acl);
      // An ACL that lets this client create the znode also lets it create the children.
      return { ...change, znode: { ...change.znode, acl }, isParent: change.isParent && !isDirectory };
    });
  }

  /** @returns The znode as the plan's transaction will find it; null if it is missing. */
  async #read(path: string, withData: boolean): Promise<TargetZnode | null> {
    const read = withData ? await this.#batches?.read(path) : null;
    let found = read?.op === "getData" ? toTargetZnode(read.stat, read.data) : null;
    if (found === null && !(read?.op === "error" && read.error instanceof NoNodeError)) {
      found = await readZnode(this.#client, path, withData);
    }
    // An interrupted run leaves parents that only its login may read.
    if (found?.refusal !== undefined && await this.#parents.resumeLogin()) {
      found = await readZnode(this.#client, path, withData);
    }
    const { pending } = this.#options;
    return pending === undefined ? found : pending.applyTo(path, found);
  }
}

async function readZnode(client: ZooKeeper, path: string, withData: boolean): Promise<TargetZnode | null> {
  try {
    const { data, stat } = withData
      ? await client.getData(path)
      : { data: undefined, stat: await client.exists(path) };
    return stat && toTargetZnode(stat, data);
  } catch (error) {
    return error instanceof NoAuthError ? { ...newZnode, version: -1, refusal: error } : ifMissing(error);
  }
}

function isUnmatchableDigest(entry: Acl): boolean {
  return entry.scheme === "digest" && findViolatedIdSyntax(entry) === undefined &&
    findIdProblem(entry) !== undefined;
}
