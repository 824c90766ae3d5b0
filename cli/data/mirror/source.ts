import { setTimeout } from "node:timers/promises";
import {
  ConnectionLossError,
  NoAuthError,
  NoNodeError,
  SessionExpiredError,
  SessionMovedError,
  type ZooKeeper,
} from "../../../mod.ts";
import { isWildcard, type Membership } from "../../../src/quorum/membership.ts";
import { parseMembershipText } from "../../../src/quorum/membership_text.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { openSession } from "../../lib/connect/session.ts";
import { failure } from "../../lib/kit/errors.ts";
import { writeErr } from "../../lib/kit/output.ts";
import { collectEvidence, isSameEnsemble } from "./same_ensemble.ts";

const retryMs = 500;

/** Runs `ask` with a session. Waits until the source serves, and begins again if the connection is lost. */
export async function askSource<T>(source: string, ask: (client: ZooKeeper) => Promise<T>): Promise<T> {
  for (let tries = 1;; tries++) {
    if (tries > 1) await setTimeout(retryMs);
    await using client = await openSession(source, {}, { forEver: true });
    try {
      return await ask(client);
    } catch (error) {
      const lost = [ConnectionLossError, SessionExpiredError, SessionMovedError];
      if (!lost.some((kind) => error instanceof kind)) throw error;
      if (tries === 1) writeErr(`zoon: the connection to ${source} was lost; trying again\n`);
    }
  }
}

/**
 * Asks a server for the members of its ensemble: their quorum ports send the data.
 *
 * @returns Undefined if clients may not read it.
 * @throws {CliError} If the server is standalone, or too old.
 */
export async function fetchMembers(client: ZooKeeper): Promise<Membership | undefined> {
  let text: string;
  try {
    const { data } = await client.getConfig();
    text = new TextDecoder().decode(data ?? undefined);
  } catch (error) {
    if (error instanceof NoAuthError) return undefined;
    if (!(error instanceof NoNodeError)) throw error;
    // Members from --config would not be safe: up to 3.4.12 a new leader counts any learner towards its
    // quorum (ZOOKEEPER-2959).
    throw failure(
      `${client.server} has no /zookeeper/config, so it runs ZooKeeper 3.4 or is no ZooKeeper. A mirror needs 3.5 or newer. ` +
        "Copy it once instead: zoon backup save ZOO.CFG FILE, on one of its machines",
    );
  }
  if (text === "") {
    throw failure(
      `${client.server} is a standalone server, which does not replicate its data. Copy it once instead: ` +
        "zoon backup save DIR FILE, with the server's data directory",
    );
  }
  const membership = parseMembershipText(text);
  // A server may list itself as 0.0.0.0.
  const host = client.server!.replace(/:[0-9]+$/, "").replace(/^\[(.*)\]$/, "$1");
  const servers = membership.servers.map((server) => ({
    ...server,
    addresses: server.addresses.map((each) => isWildcard(each.host) ? { ...each, host } : each),
  }));
  return { ...membership, servers };
}

/**
 * @param isSameSource True if the user named a server that the copy came from. This decides if the znodes
 *   cannot.
 * @throws {CliError} If the copy comes from another ensemble. Its data would be replaced.
 */
export async function requireSameEnsemble(
  client: ZooKeeper,
  directory: string,
  copy: DataTree,
  isSameSource: boolean,
): Promise<void> {
  // A follower may lag behind the copy.
  await client.sync("/");
  const evidence = collectEvidence(copy);
  const found = await Promise.all(evidence.map(({ path }) => client.exists(path)));
  if (isSameEnsemble(evidence, found, copy.lastProcessedZxid) ?? isSameSource) return;
  throw failure(
    `${directory} has a copy of another ensemble, or of this one before it lost data: its znodes have a different history ` +
      `than those at ${client.server}. Name another directory`,
  );
}
