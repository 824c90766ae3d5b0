/** Opens sessions for commands and says, for each server, why there is none. */
import {
  AuthFailedError,
  BadArgumentsError,
  type ClientOptions,
  openClient,
  ZkError,
  type ZooKeeper,
} from "../../../../mod.ts";
import { clientTls } from "./client_tls.ts";
import { ownCredentials } from "./credentials.ts";
import { diagnose, type Finding, findingsText } from "./diagnosis.ts";
import { failure, wrongUsage } from "../errors.ts";
import { writeErr } from "../output.ts";
import { howToStart } from "../files/own_server_data.ts";
import { anyRequestSize } from "./large_requests.ts";

/** How long a command waits for a session, in ms. */
export const connectTimeoutMs = 5_000;

/**
 * After this time, in ms, the servers are asked why there is no session. If none of them can give one, the
 * command stops waiting.
 */
const refusedTimeoutMs = 750;

export interface SessionWait {
  /** In ms (default: 5000). */
  readonly timeoutMs?: number;
  /** Wait the full time even if no server listens: one may be starting. */
  readonly evenIfRefused?: boolean;
  /** Wait for ever, see {@link waitLong}. */
  readonly forEver?: boolean;
}

/**
 * Waits until a client has its session.
 *
 * @returns What is wrong at each server if there was no session in time; null if there is one.
 * @throws {AuthFailedError}
 */
export async function waitForSession(
  client: ZooKeeper,
  servers: string,
  { timeoutMs = connectTimeoutMs, evenIfRefused = false }: SessionWait = {},
): Promise<readonly Finding[] | null> {
  const firstMs = evenIfRefused ? timeoutMs : Math.min(refusedTimeoutMs, timeoutMs);
  if (await isConnected(client, firstMs)) return null;
  const diagnosis = diagnose(servers);
  // A silent server may delay the diagnosis. If a session opens meanwhile, do not wait for it.
  const findings = await Promise.race([diagnosis, client.connected().then(() => null, () => diagnosis)]);
  if (findings === null) return null;
  if (firstMs === timeoutMs || findings.every(({ isLasting }) => isLasting)) return findings;
  return await isConnected(client, timeoutMs - firstMs) ? null : await diagnose(servers);
}

/**
 * As {@link waitForSession}, for a command that waits anyway. If no server serves in a few seconds, it says
 * why, and goes on waiting.
 *
 * @param waitMs How long to wait; Infinity for ever.
 */
export async function waitLong(
  client: ZooKeeper,
  servers: string,
  waitMs: number,
  signal?: AbortSignal,
): Promise<readonly Finding[] | null> {
  const endMs = performance.now() + waitMs;
  const findings = await waitForSession(client, servers);
  const timeoutMs = endMs - performance.now();
  if (findings === null || timeoutMs <= 0 || signal?.aborted === true) return findings;
  writeErr(`zoon: ${noSessionText(findings)}\nzoon: waiting for a server\n`);
  return await waitForSession(client, servers, { timeoutMs, evenIfRefused: true });
}

async function isConnected(client: ZooKeeper, timeoutMs: number): Promise<boolean> {
  try {
    await client.connected(timeoutMs);
    return true;
  } catch (error) {
    if (error instanceof AuthFailedError || !(error instanceof ZkError)) throw error;
    return false;
  }
}

/**
 * Opens a session.
 *
 * @throws {CliError} The connection string is not valid, or there was no session in time: says why, by
 *   server.
 */
export async function openSession(
  servers: string,
  options: ClientOptions = {},
  wait: SessionWait = {},
): Promise<ZooKeeper> {
  let client: ZooKeeper;
  try {
    client = openClient(servers, {
      ...anyRequestSize,
      ...ownCredentials(),
      tls: clientTls(),
      connectTimeoutMs: wait.forEver ? undefined : wait.timeoutMs ?? connectTimeoutMs,
      ...options,
    });
  } catch (error) {
    if (error instanceof BadArgumentsError) throw wrongUsage(error.reason);
    throw error;
  }
  try {
    const findings = wait.forEver === true
      ? await waitLong(client, servers, Infinity)
      : await waitForSession(client, servers, wait);
    if (findings === null) return client;
    throw failure(noSessionText(findings));
  } catch (error) {
    await client.close();
    if (error instanceof AuthFailedError) throw failure(error.reason);
    throw error;
  }
}

/** @returns One line for each server, and how to start one if there is none at the default address. */
export function noSessionText(findings: readonly Finding[]): string {
  const isNoneHere = findings.every(({ server, nothingListens }) =>
    nothingListens && /^(localhost|127\.0\.0\.1):2181$/.test(server)
  );
  return `Cannot connect to ZooKeeper:\n${findingsText(findings)}${isNoneHere ? `\n${howToStart()}` : ""}`;
}
