import { ConnectionLossError, SessionExpiredError } from "../client/errors.ts";
import type { ZooKeeper } from "../client/zookeeper.ts";
import { onAbort, type SignalOption } from "./_deadline.ts";
import { throwIfProblem } from "./_arguments.ts";
import { findFunctionProblem } from "../client/arguments.ts";

/**
 * Calls `work` with a session, and calls it again with a new one whenever the session has expired. An expired
 * session has lost its locks, memberships and watches, so `work` has to set them up again. If no server
 * answers, this keeps trying.
 *
 * @param connect Opens a session, such as `() => connect("h1:2181,h2:2181")`.
 * @param work Its `signal` aborts when the session has expired or its login is refused, and when
 *   `options.signal` aborts. The next session begins when `work` has ended.
 * @returns The result of `work`, if its session was alive at the end.
 * @throws The error of `work`, if its session was alive at the end.
 * @throws The reason of `options.signal`.
 * @throws {AuthFailedError} A server refused the credentials.
 * @example
 * ```ts
 * await eachSession(() => connect("h1:2181"), async (zk, signal) => {
 *   await new Group(zk, "/workers").join("host-7");
 *   await serve(signal);
 * }, { signal });
 * ```
 */
export async function eachSession<T>(
  connect: () => Promise<ZooKeeper>,
  work: (zk: ZooKeeper, signal: AbortSignal) => T | Promise<T>,
  options: SignalOption = {},
): Promise<T> {
  const problem = typeof connect !== "function"
    ? "the first argument must be a function that opens a session: () => connect(…)"
    : findFunctionProblem(work, "the second argument");
  throwIfProblem("eachSession", null, problem);
  const { signal } = options;
  for (;;) {
    const zk = await connected(connect, signal);
    const ended = new AbortController();
    const stop = zk.onState(({ state, reason }) => {
      if (state !== "expired" && state !== "authFailed") return;
      ended.abort(new Error(reason ?? "the session has expired"));
    });
    const isLive = () => zk.state !== "expired" && zk.state !== "authFailed" && signal?.aborted !== true;
    try {
      const value = await work(
        zk,
        signal === undefined ? ended.signal : AbortSignal.any([ended.signal, signal]),
      );
      if (isLive()) return value;
    } catch (error) {
      if (isLive()) throw error;
    } finally {
      stop();
      await zk.close();
    }
    signal?.throwIfAborted();
    // `connected()` throws the auth error. Do not retry: the same credentials would be refused again.
    if (zk.state === "authFailed") await zk.connected();
  }
}

/**
 * Tries until there is a session. Each attempt takes up to `connectTimeoutMs`, so there is no pause between
 * them.
 */
async function connected(
  connect: () => Promise<ZooKeeper>,
  signal: AbortSignal | undefined,
): Promise<ZooKeeper> {
  for (;;) {
    signal?.throwIfAborted();
    const connecting = Promise.resolve(connect());
    let stopListening = () => {};
    try {
      return await new Promise((resolve, reject) => {
        stopListening = onAbort(signal, () => {
          reject(signal?.reason);
          connecting.then((zk) => zk.close(), () => {});
        });
        connecting.then(resolve, reject);
      });
    } catch (error) {
      if (!(error instanceof ConnectionLossError || error instanceof SessionExpiredError)) throw error;
    } finally {
      stopListening();
    }
  }
}
