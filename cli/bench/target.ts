import { formatServer, type ServerAddress } from "../../src/client/connection_string.ts";
import { getClientTls } from "../lib/connect/client_tls.ts";
import { expandServerNames, readConnectionString } from "../lib/connect/server_addresses.ts";
import { examineServer } from "../lib/status/server_evidence.ts";
import { computeServerRates } from "../lib/status/server_rates.ts";
import { medianOf, roundToThousandths } from "./statistics.ts";

/** The ensemble under test. */
export interface Target {
  /** Connection string, chroot included. */
  readonly hosts: string;
  /** One entry for each server, even if the connection string has one name for several. */
  readonly servers: readonly ServerAddress[];
  /** The chroot; "" for none. */
  readonly chroot: string;
  /** True if the bench connects with TLS. */
  readonly tls: boolean;
  /** Set only if the bench started these servers: the directory that holds their files. */
  readonly temporary?: { readonly directory: string; readonly isInMemory: boolean };
}

/** @throws {CliError} If the connection string is not valid. */
export async function resolveTarget(text: string): Promise<Target> {
  const { servers, chroot } = readConnectionString(text);
  const hosts = servers.map(formatServer).join(",") + chroot;
  return { hosts, servers: await expandServerNames(servers), chroot, tls: getClientTls() !== undefined };
}

/** What a server reports about itself. Replies to disallowed four-letter words are omitted. */
export interface ServerFacts {
  readonly server: string;
  /** Why the server does not answer or serve. */
  readonly problem?: string;
  readonly mode?: string;
  readonly version?: string;
  /** The server's reply to `conf`. */
  readonly configuration?: Readonly<Record<string, string>>;
  /** The server's reply to `envi`: runtime and system. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Average and 99th percentile of the server's fsync times since it started, if it reports them. */
  readonly syncMs?: { readonly average: number; readonly p99: number | null };
}

const timeoutMs = 2_000;

/** Fetches a server's facts. Never rejects. */
export async function fetchServerFacts(address: ServerAddress): Promise<ServerFacts> {
  const evidence = await examineServer(address, timeoutMs, ["srvr", "conf", "envi", "mntr"]);
  const { server, problem, isServing, report, conf, environment, figures } = evidence;
  const number = (name: string) => figures?.has(name) ? Number(figures.get(name)) : null;
  const average = number("avg_fsynctime");
  return {
    server,
    ...(isServing ? {} : { problem: problem ?? "it serves no clients" }),
    ...(report === undefined ? {} : { mode: report.mode, version: report.version }),
    ...(conf?.size ? { configuration: Object.fromEntries(conf) } : {}),
    ...(environment?.size ? { environment: Object.fromEntries(environment) } : {}),
    ...(average === null ? {} : { syncMs: { average, p99: number("p99_fsynctime") } }),
  };
}

/**
 * Starts to watch the fsyncs of servers, by `mntr`. Never rejects.
 *
 * @returns A function that gives the mean fsync time since now, as the median of the servers. It gives
 *   undefined if no server reports an fsync.
 */
export async function watchFsyncs(servers: readonly ServerAddress[]) {
  const ask = () => Promise.all(servers.map((server) => examineServer(server, timeoutMs, ["mntr"])));
  const before = await ask();
  return async (): Promise<number | undefined> => {
    const means = (await ask()).flatMap((now, at) => computeServerRates(before[at], now, 0).fsyncMs ?? []);
    return means.length === 0 ? undefined : roundToThousandths(medianOf(means));
  };
}
