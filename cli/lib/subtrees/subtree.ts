/** Works on all znodes of a subtree, with many requests in flight. */
import type { ZooKeeper } from "../../../mod.ts";
import { interrupted } from "../kit/errors.ts";
import { walk, type WalkOptions } from "./walk.ts";

export { walkRequestsMax } from "./walk.ts";

/**
 * Lists a subtree with parents before their children. In reverse order the znodes can be deleted one by one.
 *
 * @throws {NoNodeError} The root does not exist. @throws {ZkError} @throws {CliError} Interrupted.
 */
export async function listSubtree(client: ZooKeeper, root: string, options: WalkOptions): Promise<string[]> {
  const paths: string[] = [];
  for await (const batch of walk(client, root, options)) for (const { path } of batch) paths.push(path);
  return paths;
}

/**
 * Calls `work` for each item in order, with up to `atOnce` calls in flight.
 *
 * @throws The first error of `work`. No further call is started after it. @throws {CliError} Interrupted.
 */
export async function forEachPipelined<T>(
  items: readonly T[],
  atOnce: number,
  signal: AbortSignal,
  work: (item: T) => Promise<void>,
): Promise<void> {
  if (items.length === 0) return;
  let next = 0;
  let inFlight = 0;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let failed = false;
  const fail = (error: unknown) => {
    failed = true;
    reject(error);
  };
  const pump = () => {
    if (failed) return;
    if (signal.aborted) return fail(interrupted());
    if (inFlight === 0 && next === items.length) return resolve();
    // As in a walk: wait until half are done, so that many requests share one packet.
    if (inFlight > atOnce / 2) return;
    while (inFlight < atOnce && next < items.length) {
      inFlight++;
      work(items[next++]).then(() => {
        inFlight--;
        pump();
      }, fail);
    }
  };
  pump();
  return await promise;
}
