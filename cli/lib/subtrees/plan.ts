/**
 * Compares a subtree with what the servers have at its target. The result is a plan: creates, sets and
 * deletes, each with the version that was read. A dry run prints the plan, and `apply_plan.ts` writes it.
 * Every command that writes a subtree takes this way.
 */
import { type Acl, ErrorCode, NoAuthError, NoNodeError, type ZooKeeper } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { errorOf } from "../../../src/client/errors.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { failure } from "../kit/errors.ts";
import { isServersOwn } from "../kit/explain_refusal.ts";
import { aclKey, hasHiddenHash } from "../kit/text/acl_text.ts";
import { LimitedParents } from "./limited_parents.ts";
import type { PendingWrites, TargetZnode } from "./pending_writes.ts";
import type { Counter } from "./sequence_counters.ts";
import {
  countChildren,
  forEachPipelined,
  isHidden,
  listSubtree,
  placeIn,
  walkRequestsMax,
  type ZnodeContent,
} from "./subtree.ts";
import { collectForbidden } from "./walk.ts";

export interface PlanOptions {
  /**
   * What happens to a znode of the source that exists at the target:
   *
   * - `refuse`: there is no plan.
   * - `keep`: nothing.
   * - `update`: it gets the data of the source, if that differs.
   * - `rewrite`: it gets the data of the source in any case.
   * - `replace`: it gets the data and the ACL of the source, if they differ.
   */
  readonly existing: "refuse" | "keep" | "update" | "rewrite" | "replace";
  /** Also delete what the source lacks. Ephemeral znodes stay, and so do their parents. */
  readonly deleteOthers?: boolean;
  /**
   * The source is a directory. It has no hidden names, so such znodes stay. It has no ACLs, so new znodes get
   * that of their parent. As with Solr's `upconfig`, missing parents of the target are created.
   */
  readonly isDirectory?: boolean;
  /** Keep the data that the plan replaces or deletes, to show it. */
  readonly keepsOldData?: boolean;
  /** Earlier operations of the transaction that the plan will join. */
  readonly pending?: PendingWrites;
  readonly signal: AbortSignal;
  /** Called with the number of znodes compared so far. */
  readonly onCompared?: (count: number) => void;
}

/** What happens to one znode. With `replace`, a `setAcl` may follow the `setData` of the same znode. */
export type Change =
  & { readonly path: string }
  & (
    | { readonly action: "create"; readonly znode: ZnodeContent; readonly isParent: boolean }
    | {
      /** `rewrite`: the znode has this data already. */
      readonly action: "setData" | "rewrite";
      readonly znode: ZnodeContent;
      readonly version: number;
      readonly oldData?: Uint8Array | null;
    }
    | {
      readonly action: "setAcl";
      readonly znode: ZnodeContent;
      readonly version: number;
      readonly isParent: boolean;
      /** Present if the data is replaced, too. */
      readonly oldAcl?: readonly Acl[];
    }
    | { readonly action: "delete"; readonly version: number; readonly oldData?: Uint8Array | null }
    /** With a version, a transaction that has room for it checks that version. */
    | { readonly action: "same"; readonly version?: number }
    /** The reason is present if the source asks for a change that the plan does not make. */
    | { readonly action: "keep"; readonly reason?: "ephemeral" | "above" }
  );

export interface Plan {
  /** In the order of writing: the znodes of the source, then the deletes, children before their parents. */
  readonly changes: readonly Change[];
  /** Sequence counters to advance once all is written. */
  readonly counters: readonly Counter[];
  readonly parents: LimitedParents;
}

/**
 * Plans a new subtree without a request. If the target exists, the first create fails.
 *
 * @param znodes Parents before their children.
 */
export function planCreation(client: ZooKeeper, target: string, znodes: readonly ZnodeContent[]): Plan {
  const sources = placeAll(target, znodes);
  const changes = sources.map(planCreate);
  return { changes, counters: listCounters(sources, changes), parents: new LimitedParents(client) };
}

/**
 * Reads the target and compares it with the source. It writes nothing.
 *
 * @param znodes Parents before their children.
 * @throws {ZkError} A read was refused, or the target cannot be created. @throws {CliError}
 */
export function planChanges(
  client: ZooKeeper,
  target: string,
  znodes: readonly ZnodeContent[],
  options: PlanOptions,
): Promise<Plan> {
  return new Planner(client, target, options).plan(znodes);
}

export function isWrite({ action }: Change): boolean {
  return action !== "same" && action !== "keep";
}

/** A znode of the source, at its place in the target. */
interface SourceZnode {
  readonly path: string;
  readonly znode: ZnodeContent;
  /** It will get children, if only to advance its sequence counter. */
  readonly isParent: boolean;
}

function placeAll(target: string, znodes: readonly ZnodeContent[]): SourceZnode[] {
  const children = countChildren(znodes);
  return znodes.map((znode) => ({
    path: placeIn(target, znode.relativePath),
    znode,
    isParent: children.has(znode.relativePath) || znode.sequence !== undefined,
  }));
}

/** A guessed counter is advanced only for new children: the original may have had a lower one. */
function listCounters(sources: readonly SourceZnode[], changes: readonly Change[]): Counter[] {
  let growing: Set<string> | undefined;
  const grows = (path: string) =>
    (growing ??= new Set(changes.filter(isCreate).map((change) => parentPath(change.path)))).has(path);
  return sources
    .filter(({ path, znode }) => znode.sequence !== undefined && (!znode.isSequenceGuessed || grows(path)))
    .map(({ path, znode }) => ({ path, sequence: znode.sequence!, isContainer: znode.kind === "container" }));
}

function planCreate({ path, znode, isParent }: SourceZnode): Change {
  return { action: "create", path, znode, isParent };
}

function isCreate(change: Change): change is Extract<Change, { action: "create" }> {
  return change.action === "create";
}

const noBytes = new Uint8Array(0);

class Planner {
  readonly #client: ZooKeeper;
  readonly #target: string;
  readonly #options: PlanOptions;
  readonly #parents: LimitedParents;
  /** False if the plan may write to ephemeral znodes and below `/zookeeper`, as `set` may. */
  readonly #sparesForeign: boolean;
  /** Parents in the source that have no children at the target. Nothing below them has to be read. */
  readonly #childless = new Set<string>();
  #compared = 0;

  constructor(client: ZooKeeper, target: string, options: PlanOptions) {
    this.#client = client;
    this.#target = target;
    this.#options = options;
    this.#parents = new LimitedParents(client);
    this.#sparesForeign = options.deleteOthers === true || ["keep", "replace"].includes(options.existing);
  }

  async plan(znodes: readonly ZnodeContent[]): Promise<Plan> {
    const { existing, deleteOthers, isDirectory, signal } = this.#options;
    const target = this.#target;
    const sources = placeAll(target, znodes).filter(({ path }) => !this.#isSpared(path));
    // A server that lags behind could show data that another client has replaced.
    if (this.#client.state !== "connectedReadOnly") await this.#client.sync(target);
    let changes: Change[];
    if (await this.#read(target, false) === null) {
      const all = [...await this.#listMissingParents(), ...sources];
      changes = all.map(planCreate);
    } else if (existing === "refuse") {
      throw errorOf(ErrorCode.nodeExists, { op: "create", path: target });
    } else {
      const compared = new Array<Change[]>(sources.length);
      await forEachPipelined([...sources.keys()], walkRequestsMax / 2, signal, async (at) => {
        compared[at] = await this.#compare(sources[at]);
        this.#options.onCompared?.(++this.#compared);
      });
      changes = compared.flat().concat(deleteOthers ? await this.#planDeletes(sources) : []);
    }
    if (isDirectory) changes = await this.#inheritAcls(changes);
    return { changes, counters: listCounters(sources, changes), parents: this.#parents };
  }

  #isSpared(path: string): boolean {
    return this.#sparesForeign && isServersOwn(withChroot(this.#client.chroot, path));
  }

  #isHidden(path: string): boolean {
    return this.#options.isDirectory === true &&
      isHidden(path.slice(this.#target === "/" ? 0 : this.#target.length));
  }

  /** @returns The topmost first. @throws {NoNodeError} The plan may not create a missing parent. */
  async #listMissingParents(): Promise<SourceZnode[]> {
    const missing: SourceZnode[] = [];
    for (let path = this.#target; path !== "/";) {
      path = parentPath(path);
      if (await this.#read(path, false) !== null) break;
      if (!this.#options.isDirectory || path === "/") {
        throw errorOf(ErrorCode.noNode, { op: "create", path: this.#target });
      }
      missing.unshift({ path, znode: { relativePath: "", data: null, acl: [] }, isParent: true });
    }
    return missing;
  }

  async #compare(source: SourceZnode): Promise<Change[]> {
    const { path, znode, isParent } = source;
    const { existing, deleteOthers, isDirectory, keepsOldData } = this.#options;
    const found = this.#childless.has(parentPath(path)) ? null : await this.#read(path, existing !== "keep");
    if (isParent && this.#options.pending === undefined && (found === null || found.children === 0)) {
      this.#childless.add(path);
    }
    if (found === null) return [planCreate(source)];
    if (isParent && existing !== "replace" && !isDirectory) await this.#parents.resume(path, znode.acl);
    // A directory without a file for its data says nothing about that data.
    if (existing === "keep" || (isDirectory && znode.data === null && !deleteOthers)) {
      return [{ action: "keep", path }];
    }
    if (found.refusal !== undefined) {
      // An interrupted run has written it, with an ACL that shuts this client out.
      if (await this.#parents.isBelowUnfinished(path)) return [{ action: "keep", path }];
      // An import needs only the permission to write.
      if (this.#sparesForeign) throw found.refusal;
    }
    const { data, version } = found;
    const isSame = data !== undefined && this.#isSameData(data, znode.data);
    if (found.isEphemeral && this.#sparesForeign) return [{ action: "keep", path, reason: "ephemeral" }];
    const oldData = keepsOldData ? data : undefined;
    const changes: Change[] = isSame ? [] : [{ action: "setData", path, znode, version, oldData }];
    if (existing === "replace") {
      const { acl, stat } = await this.#client.getAcl(path);
      if (aclKey(acl) !== aclKey(znode.acl)) {
        changes.push({
          action: "setAcl",
          ...source,
          version: stat.aversion,
          oldAcl: isSame ? undefined : acl,
        });
      }
    }
    if (changes.length > 0) return changes;
    if (existing === "rewrite") return [{ action: "rewrite", path, znode, version }];
    return [{ action: "same", path, version: existing === "update" ? version : undefined }];
  }

  /** Only an import of JSON tells null data from empty data. */
  #isSameData(one: Uint8Array | null, other: Uint8Array | null): boolean {
    const { isDirectory, existing } = this.#options;
    if (!isDirectory && existing !== "replace" && (one === null) !== (other === null)) return false;
    return Buffer.compare(one ?? noBytes, other ?? noBytes) === 0;
  }

  async #planDeletes(sources: readonly SourceZnode[]): Promise<Change[]> {
    const { keepsOldData = false, signal } = this.#options;
    const wanted = new Set(sources.map(({ path }) => path));
    const others = (await this.#listTarget()).filter((path) => !wanted.has(path) && !this.#isSpared(path));
    const changes = new Map<string, Change>();
    await forEachPipelined(others, walkRequestsMax, signal, async (path) => {
      if (this.#isHidden(path)) {
        return void changes.set(path, { action: "keep", path });
      }
      const found = await this.#read(path, keepsOldData);
      this.#options.onCompared?.(++this.#compared);
      if (found === null) return;
      // It might be ephemeral.
      if (found.refusal !== undefined) throw found.refusal;
      const { isEphemeral, version, data: oldData } = found;
      changes.set(
        path,
        isEphemeral ? { action: "keep", path } : { action: "delete", path, version, oldData },
      );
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

  /** @returns The target and all below it, parents first. */
  async #listTarget(): Promise<string[]> {
    const { signal, pending } = this.#options;
    const closed: string[] = [];
    const onError = collectForbidden(closed);
    const listed = await listSubtree(this.#client, this.#target, { signal, onError }).catch(ifMissing);
    for (const path of closed) {
      if (this.#isSpared(path) || this.#isHidden(path) || await this.#parents.isBelowUnfinished(path)) {
        continue;
      }
      // Its error is the reason for the user.
      await this.#client.getChildren(path);
    }
    return [...new Set([...listed ?? [], ...pending?.listCreated(this.#target) ?? []])];
  }

  /** Gives each new znode the ACL of the nearest znode above it that exists. */
  async #inheritAcls(changes: readonly Change[]): Promise<Change[]> {
    const created = new Set(changes.filter(isCreate).map(({ path }) => path));
    const sources = new Set([...created].map(parentPath).filter((path) => !created.has(path)));
    const acls = new Map<string, readonly Acl[]>();
    // The root of a chroot is created below a znode that this session cannot name.
    if (created.has("/")) throw errorOf(ErrorCode.noNode, { op: "getAcl", path: "/" });
    await forEachPipelined([...sources], walkRequestsMax, this.#options.signal, async (path) => {
      const acl = this.#options.pending?.findAcl(path) ?? (await this.#client.getAcl(path)).acl;
      if (hasHiddenHash(acl)) {
        throw failure(
          `New znodes get the ACL of ${path}, but the server shows its password hashes only with the permission a`,
          { code: "NOAUTH", path },
        );
      }
      acls.set(path, acl);
    });
    return changes.map((change) => {
      if (!isCreate(change)) return change;
      const acl = acls.get(parentPath(change.path))!;
      acls.set(change.path, acl);
      // An ACL that lets this client create the znode also lets it create the children.
      return { ...change, znode: { ...change.znode, acl }, isParent: false };
    });
  }

  /** @returns The znode as the plan's transaction will find it; null if it is missing. */
  async #read(path: string, withData: boolean): Promise<TargetZnode | null> {
    let found = await readZnode(this.#client, path, withData);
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
    return stat &&
      { data, version: stat.version, isEphemeral: stat.ephemeralOwner !== 0n, children: stat.numChildren };
  } catch (error) {
    return error instanceof NoAuthError
      ? { version: -1, isEphemeral: false, refusal: error }
      : ifMissing(error);
  }
}

function ifMissing(error: unknown): null {
  if (error instanceof NoNodeError) return null;
  throw error;
}
