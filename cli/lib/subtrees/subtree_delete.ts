/** Deletes whole subtrees, although others may change them meanwhile. */
import { MultiError, NoAuthError, NoNodeError, NotEmptyError, type ZooKeeper } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { ifMissing } from "../../../src/client/errors.ts";
import { addDeletionMark } from "../kit/deletion_mark.ts";
import { failure, interrupted } from "../kit/errors.ts";
import { formatZkError } from "../kit/error_text.ts";
import { isReservedPath } from "../kit/reserved_paths.ts";
import { deleteInOneRequest } from "./keeper_server.ts";
import { forEachPipelined, groupPaths } from "./subtree.ts";
import { walk, type WalkOptions, walkRequestsMax } from "./walk.ts";
import { formatCount } from "../kit/text/quantities.ts";

/** Maximum number of transactions in flight, as in Apache's shell. */
const multisMax = 10;

/**
 * This many paths are listed before any is deleted. So a smaller subtree stays whole if a part of it cannot
 * be listed.
 */
const portionMax = 50_000;

/** How many times the subtree is listed again because other clients changed it meanwhile. */
const roundsMax = 5;

export interface DeleteOptions {
  /**
   * Znodes per transaction; 0 deletes one by one. Without it all are deleted at once, if the server can do
   * that.
   */
  readonly batch?: number;
  readonly signal: AbortSignal;
  readonly onFound?: (count: number) => void;
  /** Called before deletes are sent. Until then, it is certain that nothing is deleted. */
  readonly onSend?: () => void;
  readonly onDeleted?: (count: number, of: number) => void;
}

/** For a dry run. @throws {CliError} If no server would delete this znode. */
export function checkDeletable({ chroot }: ZooKeeper, path: string): void {
  if (!/^\/zookeeper(\/config|\/quota)?$/.test(withChroot(chroot, path))) return;
  throw failure(`${path} belongs to the server, and cannot be moved or deleted`, {
    code: "BADARGUMENTS",
    path,
  });
}

/**
 * Deletes a znode and all below it.
 *
 * @returns How many znodes were deleted.
 * @throws {CliError} If some were not deleted, or it was interrupted. @throws {ZkError}
 */
export async function deleteSubtree(
  client: ZooKeeper,
  root: string,
  options: DeleteOptions,
): Promise<number> {
  const { batch = 1000, signal, onFound, onDeleted } = options;
  const onSend = () => {
    if (signal.aborted) throw interrupted();
    options.onSend?.();
  };
  const atOnce = options.batch === undefined ? await deleteInOneRequest(client, root, onSend) : null;
  if (atOnce !== null) return atOnce;
  let deleted = 0;
  for (let round = 1;; round++) {
    const before = deleted;
    let found = 1;
    const done = (count: number) => {
      deleted += count;
      onDeleted?.(deleted, before + found);
    };
    const onListed = (count: number) => {
      found = count;
      if (deleted === before) onFound?.(count);
    };
    try {
      for await (const paths of listChildrenFirst(client, root, { signal, onFound: onListed })) {
        onSend();
        if (batch > 0) await deleteInBatches(client, root, groupPaths(paths, batch), signal, done);
        else await deleteOneByOne(client, root, paths, signal, done);
      }
      return deleted;
    } catch (error) {
      // NoNode means that the root is missing. After the first round, another client has deleted the rest.
      if (error instanceof NoNodeError && round > 1) return deleted;
      if (error instanceof NoNodeError || !isRace(error) || round === roundsMax) {
        throw explainDeleteFailure(root, error, deleted);
      }
    }
  }
}

/**
 * @returns The paths of a subtree in portions, each znode after all that are below it.
 * @throws As {@link walk}.
 */
async function* listChildrenFirst(
  client: ZooKeeper,
  root: string,
  options: WalkOptions,
): AsyncGenerator<readonly string[]> {
  /** The path from the root to the newest znode. */
  const open: string[] = [];
  let portion: string[] = [];
  for await (const batch of walk(client, root, options)) {
    for (const { path, depth } of batch) {
      while (open.length > depth) portion.push(open.pop()!);
      open.push(path);
    }
    if (portion.length < portionMax) continue;
    yield portion;
    portion = [];
  }
  yield portion.concat(open.reverse());
}

async function deleteInBatches(
  client: ZooKeeper,
  root: string,
  groups: readonly (readonly string[])[],
  signal: AbortSignal,
  done: (count: number) => void,
): Promise<void> {
  // The server executes them in this order, so children are deleted before their parents.
  await forEachPipelined(groups, multisMax, signal, async (some) => {
    const multi = client.multi();
    if (some.at(-1) !== root) addDeletionMark(multi, root);
    for (const path of some) multi.delete(path);
    await multi.commit();
    done(some.length);
  });
}

async function deleteOneByOne(
  client: ZooKeeper,
  root: string,
  paths: readonly string[],
  signal: AbortSignal,
  done: (count: number) => void,
): Promise<void> {
  if (paths.length > 1) {
    const multi = client.multi();
    addDeletionMark(multi, root);
    await multi.commit();
  }
  await forEachPipelined(paths, walkRequestsMax, signal, async (path) => {
    await client.delete(path).then(() => done(1), ifMissing);
  });
}

/** @returns True if another client changed the subtree meanwhile: then another attempt can succeed. */
function isRace(error: unknown): boolean {
  const cause = error instanceof MultiError ? error.cause : error;
  return cause instanceof NoNodeError || cause instanceof NotEmptyError;
}

function explainDeleteFailure(root: string, error: unknown, deleted: number): unknown {
  if (error instanceof NoAuthError && deleted > 0) {
    const count = formatCount(deleted, `znode below ${root} was`, `znodes below ${root} were`);
    const message = `Only ${count} deleted: ${error.path}: ${error.reason}`;
    return failure(message, {
      code: "NOAUTH",
      path: error.path ?? root,
      sentence: formatZkError(error),
      cause: error,
    });
  }
  if (!(error instanceof MultiError)) return error;
  const { path, reason } = error.cause;
  const why = path !== null && isReservedPath(path) ? "it belongs to the server" : reason;
  return failure(`Some znodes below ${root} were not deleted: ${path}: ${why}`, {
    kind: "partly deleted",
    code: "PARTIAL",
    path: root,
    sentence: `Failed to delete some node(s) in the subtree!\n${error.cause.message}`,
    cause: error,
  });
}
