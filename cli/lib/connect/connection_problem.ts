import { connect } from "node:net";
import { describeEachAddress } from "../../../src/client/dial_problem.ts";
import { isRefused, isReset } from "./dial_errors.ts";
import { makeDialOptions } from "../../../src/io/network/node_network.ts";
import { explainTimeout, isImplausibleTimeout } from "../kit/text/timeouts.ts";

export const nothingListensThere = "nothing listens there";

/** @returns Why no connection could be opened; undefined if one could. */
export async function findConnectionProblem(
  host: string,
  port: number,
  timeoutMs: number,
): Promise<string | undefined> {
  const socket = connect({ ...makeDialOptions(host, port), timeout: timeoutMs });
  return await new Promise<string | undefined>((resolve) => {
    socket.once("connect", () => resolve(undefined));
    socket.once("timeout", () => {
      const cause = isImplausibleTimeout(timeoutMs) ? "" : ", possibly because of a firewall";
      resolve(`no answer within ${explainTimeout(timeoutMs)}${cause}`);
    });
    socket.once("error", (error) => {
      // The server accepted the connection and closed it at once, as a follower does at its quorum port.
      if (isReset(error)) return resolve(undefined);
      if (isRefused(error)) return resolve(nothingListensThere);
      resolve(describeEachAddress(error, ({ code }: NodeJS.ErrnoException) => code ?? "it failed"));
    });
  }).finally(() => socket.destroy());
}
