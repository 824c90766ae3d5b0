/** Opens sessions for commands. If that fails, it gives the reason for each server. */
import {
  AuthFailedError,
  BadArgumentsError,
  type ClientOptions,
  openClient,
  ZkError,
  type ZooKeeper,
} from "../../../mod.ts";
import { getClientTls } from "./client_tls.ts";
import { readEnvironmentCredentials } from "./credentials.ts";
import { diagnose, type Finding, formatServerProblems } from "./diagnosis.ts";
import { type CliError, failure, wrongUsage } from "../kit/errors.ts";
import { writeErr } from "../kit/output.ts";
import { adviseOnStartingServer } from "./which_server/installed_config.ts";
import { explainTimeout, formatTimeout } from "../kit/text/timeouts.ts";
import { anyRequestSize } from "./large_requests.ts";

/** How long a command waits for a session, in ms. */
export const connectTimeoutMs = 5_000;

/**
 * After this time, in ms, the servers are asked why there is no session. If none of them can give one, the
 * command stops waiting.
 */
const refusedTimeoutMs = 750;

export interface SessionWait {
  /** How long to wait for the session, in ms (default: 5000). */
  readonly timeoutMs?: number;
  /** Wait the full time even if no server listens: one may be starting. */
  readonly evenIfRefused?: boolean;
  /** True to wait without a time limit; see {@link keepWaitingForSession}. */
  readonly forEver?: boolean;
}

/**
 * Waits until a client has its session.
 *
 * @returns The error, which says what is wrong at each server; null if there is a session.
 * @throws {AuthFailedError}
 */
export async function waitForSession(
  client: ZooKeeper,
  servers: string,
  { timeoutMs = connectTimeoutMs, evenIfRefused = false }: SessionWait = {},
): Promise<CliError | null> {
  const firstMs = evenIfRefused ? timeoutMs : Math.min(refusedTimeoutMs, timeoutMs);
  if (await isConnected(client, firstMs)) return null;
  const diagnosis = diagnose(servers);
  // An unresponsive server may delay the diagnosis. Stop waiting for the diagnosis if a session opens.
  const findings = await Promise.race([diagnosis, client.connected().then(() => null, () => diagnosis)]);
  if (findings === null) return null;
  if (!evenIfRefused && findings.every(({ isLasting }) => isLasting)) return cannotConnect(findings);
  if (firstMs < timeoutMs && await isConnected(client, timeoutMs - firstMs)) return null;
  const last = firstMs < timeoutMs ? await diagnose(servers) : findings;
  return cannotConnect(last, explainTimeout(timeoutMs));
}

/**
 * As {@link waitForSession}, for a command that waits anyway. If no server serves in a few seconds, it says
 * why, and goes on waiting.
 *
 * @param waitMs How long to wait; Infinity for ever.
 */
export async function keepWaitingForSession(
  client: ZooKeeper,
  servers: string,
  waitMs: number,
  signal?: AbortSignal,
): Promise<CliError | null> {
  const endMs = performance.now() + waitMs;
  const problem = await waitForSession(client, servers);
  const timeoutMs = endMs - performance.now();
  if (problem === null || timeoutMs <= 0 || signal?.aborted === true) return problem;
  writeErr(`zoon: ${problem.message}\nzoon: waiting for a server\n`);
  if (await isConnected(client, timeoutMs)) return null;
  return cannotConnect(await diagnose(servers), formatTimeout(waitMs));
}

/** @param waited For how long, if the command has waited. */
function cannotConnect(findings: readonly Finding[], waited?: string): CliError {
  const kind = findings.some(({ nothingListens }) => nothingListens) ? "nothing listens" : undefined;
  return failure(formatConnectFailure(findings) + (waited ? `\nNo session within ${waited}` : ""), { kind });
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
 * Opens a client with the logins and TLS settings of the environment. Does not wait for its session.
 *
 * @throws {CliError} If the connection string is not valid.
 */
export function beginSession(servers: string, options: ClientOptions): ZooKeeper {
  try {
    return openClient(servers, {
      ...anyRequestSize,
      ...readEnvironmentCredentials(),
      tls: getClientTls(),
      ...options,
    });
  } catch (error) {
    if (error instanceof BadArgumentsError) throw wrongUsage(error.reason);
    throw error;
  }
}

/**
 * Opens a session.
 *
 * @throws {CliError} If the connection string is not valid, or there was no session in time: says why, by
 *   server.
 */
export async function openSession(
  servers: string,
  options: ClientOptions = {},
  wait: SessionWait = {},
): Promise<ZooKeeper> {
  const client = beginSession(servers, {
    connectTimeoutMs: wait.forEver ? undefined : wait.timeoutMs ?? connectTimeoutMs,
    ...options,
  });
  try {
    const problem = wait.forEver === true
      ? await keepWaitingForSession(client, servers, Infinity)
      : await waitForSession(client, servers, wait);
    if (problem === null) return client;
    throw problem;
  } catch (error) {
    await client.close();
    if (error instanceof AuthFailedError) throw failure(error.reason);
    throw error;
  }
}

/** @returns One line per server, plus advice on starting a server if none listens at the default address. */
export function formatConnectFailure(findings: readonly Finding[]): string {
  const isNoneHere = findings.every(({ server, nothingListens }) =>
    nothingListens && /^(localhost|127\.0\.0\.1):2181$/.test(server)
  );
  const advice = isNoneHere ? `\n${adviseOnStartingServer()}` : "";
  return `Cannot connect to ZooKeeper:\n${formatServerProblems(findings)}${advice}`;
}
