import type { JuteWriter } from "../jute/writer.ts";
import { type Acl, encodeAcl, findIdProblem, formatIdWarning } from "../protocol/acl.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { writeMultiEnd, writeMultiHeader } from "../protocol/multi_header.ts";
import { OpCode } from "../protocol/op_code.ts";
import type { Stat } from "../protocol/stat.ts";
import { AddWatchMode as AddWatchModeCode, WatcherType as WatcherTypeCode } from "../protocol/watch_event.ts";
import {
  findArrayProblem,
  findBooleanProblem,
  findChoiceProblem,
  findDataProblem,
  findFunctionProblem,
  findListenerProblem,
  findOptionValueProblem,
  findPathArgumentProblem,
  findPathTypeProblem,
  findReconfigArgumentProblem,
  findVersionProblem,
  findWatchProblem,
  joinWithCommas,
} from "./arguments.ts";
import { ClientSession } from "./client_session.ts";
import { withChroot } from "./connection_string.ts";
import {
  chooseCreateOpCode,
  encodeCreate,
  encodeData,
  findCreateProblem,
  findNewAclProblem,
  toArgumentError,
} from "./create_request.ts";
import { environmentKey, forgetKey } from "./environment.ts";
import {
  makeBadArgumentsError,
  MarshallingError,
  NoWatcherError,
  UnimplementedError,
  type ZkError,
} from "./errors.ts";
import { encodeSteps, findStepError, MultiTransaction, type Step } from "./multi_transaction.ts";
import type { PendingRequest, RequestKind } from "./pending_request.ts";
import * as kinds from "./request_kinds.ts";
import type { CreatedWithoutStat, OptionsWithoutStat } from "./internals.ts";
import { createWithParents, deleteRecursively } from "./subtrees.ts";
import type * as types from "./types.ts";
import { EventStream } from "./watch_stream.ts";
import type { Transaction, WatchStream, ZooKeeper } from "./zookeeper.ts";

const configPath = "/zookeeper/config";

/** Children per reply when a long child list is fetched in parts. Reduced if a reply is still too long. */
const childrenPerPart = 50_000;

const withWatch = (writer: JuteWriter) => writer.bool(true);
const withoutWatch = (writer: JuteWriter) => writer.bool(false);

/** Implements {@linkcode ZooKeeper}: checks and encodes each operation, and hands it to its session. */
export class Client extends ClientSession implements ZooKeeper {
  readonly #idWarnings = new Set<string>();
  readonly #childrenKind: RequestKind<types.NodeChildren> = {
    ...kinds.getChildren,
    retry: (error, request) =>
      error instanceof MarshallingError ? this.#getChildrenInParts(error, request) : undefined,
  };

  create(path: string, data: types.DataInput, options: OptionsWithoutStat): Promise<CreatedWithoutStat>;
  create(path: string, data?: types.DataInput, options?: types.CreateOptions): Promise<types.Created>;
  create(
    path: string,
    data: types.DataInput = null,
    options?: types.CreateOptions,
  ): Promise<CreatedWithoutStat> {
    const kind = kinds.create(chooseCreateOpCode(options));
    const created = this.request(kind, path, findCreateProblem(path, data, options), (writer) => {
      this.#checkIds(options?.acl);
      encodeCreate(writer, data, options);
    });
    if (options?.parents !== true) return created;
    return createWithParents(
      this,
      path,
      created,
      () => this.create(path, data, { ...options, parents: false }),
    );
  }

  delete(path: string, version: number | types.DeleteOptions = -1): Promise<void> {
    if (isDeleteOptions(version)) return this.#deleteWithOptions(path, version);
    const problem = findPathArgumentProblem(path) ?? findVersionProblem(version);
    return this.request(kinds.remove, path, problem, (writer) => writer.int(version));
  }

  #deleteWithOptions(path: string, options: types.DeleteOptions): Promise<void> {
    const problem = findPathArgumentProblem(path) ??
      findOptionValueProblem(options, { recursive: findBooleanProblem });
    if (problem !== null) return Promise.reject(makeBadArgumentsError("delete", path, problem));
    return options.recursive === true ? deleteRecursively(this, path) : this.delete(path);
  }

  exists(path: string, options?: types.WatchOption): Promise<Stat | null> {
    return this.#read(kinds.exists, path, options);
  }

  getData(path: string, options?: types.WatchOption): Promise<types.NodeContent> {
    return this.#read(kinds.getData, path, options);
  }

  setData(path: string, data: types.DataInput, version = -1): Promise<Stat> {
    const problem = findPathArgumentProblem(path) ?? findDataProblem(data) ?? findVersionProblem(version);
    return this.request(kinds.setData, path, problem, (writer) => {
      encodeData(writer, data);
      writer.int(version);
    });
  }

  getAcl(path: string): Promise<types.NodeAcl> {
    return this.request(kinds.getAcl, path, findPathArgumentProblem(path));
  }

  setAcl(path: string, acl: readonly Acl[], version = -1): Promise<Stat> {
    const problem = findPathArgumentProblem(path) ?? findNewAclProblem("setAcl", path, acl) ??
      findVersionProblem(version);
    return this.request(kinds.setAcl, path, problem, (writer) => {
      this.#checkIds(acl);
      writer.vector(acl, encodeAcl);
      writer.int(version);
    });
  }

  /**
   * Warns about an ACL entry that would lock out the user it is meant for. The server accepts such entries.
   */
  #checkIds(acl: readonly Acl[] | undefined): void {
    if (acl === undefined) return;
    for (const entry of acl) {
      const problem = findIdProblem(entry);
      // Warn once per problem: a restored tree may have thousands of such entries.
      if (problem === undefined || this.#idWarnings.has(problem)) continue;
      this.#idWarnings.add(problem);
      this[environmentKey].warn?.(formatIdWarning(problem));
    }
  }

  getChildren(path: string, options?: types.WatchOption): Promise<types.NodeChildren> {
    return this.#read(this.#childrenKind, path, options);
  }

  /** Reads a list of children that does not fit into one reply. */
  async #getChildrenInParts(
    tooLong: MarshallingError,
    request: PendingRequest<types.NodeChildren>,
    perPart = childrenPerPart,
  ): Promise<types.NodeChildren> {
    const { path, listener } = request;
    const stat = await this.exists(path!);
    const parts = Math.ceil((stat?.numChildren ?? 0) / perPart) + 1;
    const children: string[] = [];
    try {
      for (let part = 0;; part++) {
        // Set the watch with the first request, so that it also fires for a change made between two requests.
        const watch = part === 0 ? listener : undefined;
        const reply = await this.request(kinds.getChildrenPart, path, null, (writer) => {
          writer.bool(watch !== undefined);
          writer.int(part);
          writer.int(parts);
        }, watch);
        for (const name of reply.children) children.push(name);
        if (part === parts - 1) return { children, stat: reply.stat };
      }
    } catch (error) {
      if (error instanceof MarshallingError && perPart > 1) {
        return this.#getChildrenInParts(tooLong, request, perPart / 8);
      }
      // An older server cannot list children in parts.
      throw error instanceof UnimplementedError ? tooLong : error;
    }
  }

  sync(path = "/"): Promise<void> {
    return this.request(kinds.sync, path, findPathArgumentProblem(path));
  }

  getEphemerals(prefix = "/"): Promise<string[]> {
    return this.request(kinds.getEphemerals, prefix, findPathTypeProblem(prefix));
  }

  getAllChildrenNumber(path: string): Promise<number> {
    return this.request(kinds.getAllChildrenNumber, path, findPathArgumentProblem(path));
  }

  whoAmI(): Promise<types.Identity[]> {
    return this.request(kinds.whoAmI, null, null);
  }

  getConfig(options?: types.WatchOption): Promise<types.NodeContent> {
    return this.#read(kinds.getConfig, configPath, options);
  }

  reconfig(request: types.ReconfigRequest): Promise<types.NodeContent> {
    return this.request(kinds.reconfig, null, findReconfigArgumentProblem(request), (writer) => {
      const { joining, leaving, newMembers, fromConfig = -1 } = request;
      for (const list of [joining, leaving, newMembers]) writer.string(joinWithCommas(list));
      writer.longNumber(fromConfig);
    });
  }

  multi(...operations: readonly unknown[]): Transaction {
    const remedy = "multi() takes no arguments: write multi().create(path, data).commit()";
    if (operations.length > 0) throw makeBadArgumentsError("multi", null, remedy);
    return new MultiTransaction((steps) => this.#commit(steps));
  }

  multiRead(reads: readonly types.ReadOp[]): Promise<types.ReadResult[]> {
    const problem = findArrayProblem(reads, "reads") ?? findFirstError(reads, findReadOpError);
    if (problem === null && reads.length === 0) return this.#answerEmptyRequest("multiRead");
    return this.request(kinds.multiRead(reads), null, problem, (writer) => {
      for (const { op, path } of reads) {
        writeMultiHeader(writer, OpCode[op]);
        writer.string(withChroot(this.chroot, path));
        writer.bool(false);
      }
      writeMultiEnd(writer);
    });
  }

  addWatch(path: string, mode: types.AddWatchMode, listener: types.WatchListener): Promise<void> {
    const problem = findPathArgumentProblem(path) ??
      findChoiceProblem("a mode", mode, Object.keys(AddWatchModeCode)) ??
      findListenerProblem(listener ?? null);
    const kind = kinds.addWatch(mode === "persistentRecursive" ? "recursive" : "persistent");
    return this.request(kind, path, problem, (writer) => writer.int(AddWatchModeCode[mode]), listener);
  }

  async watch(path: string, options?: { readonly recursive?: boolean }): Promise<WatchStream> {
    const problem = findOptionValueProblem(options, { recursive: findBooleanProblem });
    if (problem !== null) throw makeBadArgumentsError("watch", null, problem);
    const mode = options?.recursive === true ? "persistentRecursive" : "persistent";
    const stream: EventStream = new EventStream(path, () => this.#dropWatch(path, mode, stream.listener));
    await this.addWatch(path, mode, stream.listener);
    return stream;
  }

  removeWatches(
    path: string,
    type: types.WatcherType = "any",
    options: types.RemoveWatchesOptions = {},
  ): Promise<void> {
    const problem = findPathArgumentProblem(path) ??
      findChoiceProblem("a type", type, Object.keys(WatcherTypeCode)) ??
      findOptionValueProblem(options, { listener: findFunctionProblem, local: findBooleanProblem });
    const refusal = this.findRequestError("removeWatches", path, problem);
    if (refusal !== null) return Promise.reject(refusal);
    const { listener, local = false } = options;
    const serverPath = withChroot(this.chroot, path);
    if (!this.watches.has(serverPath, type, listener)) {
      const details = {
        op: "removeWatches",
        path,
        reason: `this client has no such watch on this path (${type})`,
      };
      return Promise.reject(new NoWatcherError(ErrorCode.noWatcher, details));
    }
    const shared = listener !== undefined && this.watches.hasOtherListeners(serverPath, type, listener);
    // Watches that are removed while disconnected are not registered again.
    const forget = () => this.delivery.removeWatches(path, type, listener, this.state);
    if (shared || (local && !this.isServed)) {
      forget();
      return Promise.resolve();
    }
    const kind = kinds.removeWatches(type, forget);
    const answer = this.request(kind, path, null, (writer) => writer.int(WatcherTypeCode[type]));
    return local ? answer.catch(forget) : answer;
  }

  [forgetKey](path: string, listener: types.WatchListener): void {
    this.watches.remove(withChroot(this.chroot, path), "any", listener);
  }

  rawRequest(opCode: number, body: Uint8Array): Promise<types.RawReply> {
    return this.request(kinds.raw(opCode), null, null, (writer) => writer.raw(body));
  }

  /** Sends a read that may set a watch. */
  #read<T>(kind: RequestKind<T>, path: string, options?: types.WatchOption): Promise<T> {
    const problem = findPathArgumentProblem(path) ?? findWatchProblem(options);
    const listener = options?.watch;
    return this.request(kind, path, problem, listener === undefined ? withoutWatch : withWatch, listener);
  }

  #commit(steps: readonly Step[]): Promise<types.TransactionResult[]> {
    if (steps.length === 0) return this.#answerEmptyRequest("multi");
    return this.request(kinds.multi(steps), null, findFirstError(steps, findStepError), (writer) => {
      for (const { options } of steps) this.#checkIds(options?.acl);
      encodeSteps(writer, steps, this.chroot);
    });
  }

  /** Answers a multi or multiRead with no operations locally, without sending it. */
  #answerEmptyRequest(op: string): Promise<never[]> {
    const refusal = this.findRequestError(op, null, null);
    return refusal === null ? Promise.resolve([]) : Promise.reject(refusal);
  }

  /** Removes the watch of a stream. If the server cannot remove it, its events are ignored. */
  async #dropWatch(path: string, mode: types.AddWatchMode, listener: types.WatchListener): Promise<void> {
    const serverPath = withChroot(this.chroot, path);
    if (this.isServed) {
      try {
        await this.removeWatches(path, mode, { listener });
      } catch (error) {
        // Servers before 3.9 do not support watch types 4 and 5.
        const retry = error instanceof MarshallingError &&
          !this.watches.hasOtherListeners(serverPath, "any", listener);
        if (retry) await this.removeWatches(path, "any", { listener }).catch(() => {});
      }
    }
    this.watches.remove(serverPath, mode, listener);
  }
}

/**
 * Rejects an object with a `version`, such as a Stat: ignoring the version would make the delete
 * unconditional.
 */
function isDeleteOptions(value: unknown): value is types.DeleteOptions {
  return typeof value === "object" && value !== null && "recursive" in value && !("version" in value);
}

function findReadOpError({ op, path }: types.ReadOp): ZkError | null {
  return toArgumentError(op, path, findPathArgumentProblem(path)) ??
    toArgumentError("multiRead", path, findChoiceProblem("op", op, ["getData", "getChildren"]));
}

function findFirstError<T>(
  operations: readonly T[],
  errorOf: (operation: T) => ZkError | null,
): ZkError | null {
  for (const operation of operations) {
    const error = errorOf(operation);
    if (error !== null) return error;
  }
  return null;
}
