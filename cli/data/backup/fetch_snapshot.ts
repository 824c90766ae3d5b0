import { DiskError } from "../../../src/base/disk.ts";
import { splitCommaList } from "../../../src/base/text.ts";
import { formatServer, srvScheme } from "../../../src/client/connection_string.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { type Zxid, zxidToHex } from "../../../src/protocol/zxid.ts";
import { BadSnapshotError } from "../../../src/storage/errors.ts";
import { checkBackup } from "../../../src/storage/snapshots/backup.ts";
import type { SnapshotSummary } from "../../../src/storage/snapshots/snapshot_check.ts";
import { getClientTls, toBunTlsOptions } from "../../lib/connect/client_tls.ts";
import type { CredentialFlags } from "../../lib/connect/client_flags.ts";
import { readCredentials } from "../../lib/connect/credentials.ts";
import { lookUpSrv, readConnectionString } from "../../lib/connect/server_addresses.ts";
import { deleteNothingAdvice, warnOfMismatch } from "../../lib/server_data/digest_mismatch.ts";
import { formatBytes } from "../../lib/kit/text/quantities.ts";
import { progressLine } from "../../lib/server_data/reading_progress.ts";
import { writeErr } from "../../lib/kit/output.ts";
import { findProxy } from "./http_proxy.ts";
import type { NewFile } from "./new_file.ts";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";

export interface Saved {
  readonly zxid: Zxid;
  readonly znodes: number;
}

/** Default of `admin.serverPort`. */
const defaultPort = 8080;
/** Apache's snapshots are exact only if there is no concurrent write, so a retry may succeed. */
const triesMax = 3;
/** Delay between attempts. A server allows at most one snapshot every 300 ms. */
const pauseMs = 350;

/**
 * Gets a snapshot over HTTP from the first server that gives one: Zoon's, or Apache's since 3.9.
 *
 * @param servers `host:port,host…` of their HTTP ports, or `dns-srv://NAME` for records of those ports.
 * @throws {CliError} If none gives one, or it is not exact. @throws {DiskError}
 */
export async function fetchSnapshot(servers: string, flags: CredentialFlags, file: NewFile): Promise<Saved> {
  const [credentials] = readCredentials(flags).auth;
  const authorization = credentials === undefined ? undefined : `${credentials.scheme} ${credentials.auth}`;
  const problems: string[] = [];
  const list = servers.startsWith(srvScheme)
    ? (await lookUpSrv(readConnectionString(servers).servers)).map(formatServer)
    : splitCommaList(servers);
  for (const server of list) {
    const response = await requestSnapshot(server, authorization);
    if (typeof response !== "string") return await receive(server, response, authorization, file);
    problems.push(`  ${server}: ${response}`);
  }
  throw failure(`No server sent a snapshot:\n${problems.join("\n")}`);
}

async function receive(
  server: string,
  first: Response,
  authorization: string | undefined,
  file: NewFile,
): Promise<Saved> {
  let response: Response | string = first;
  for (let tries = 1;; tries++) {
    if (typeof response === "string") throw failure(`${server}: ${response}`);
    file.restart();
    const summary = await copyBody(server, response, file);
    // A snapshot without a digest is exact if its first and its last zxid are the same.
    if (summary.isExact ?? response.headers.get("last_zxid") === `0x${zxidToHex(summary.zxid)}`) {
      if (response.headers.has("digest_differs")) {
        const seen = `the data of ${server} differs from the digest in a txn`;
        warnOfMismatch({ seen, advice: deleteNothingAdvice });
      }
      return summary;
    }
    if (tries === triesMax) {
      throw failure(
        `${server} received writes during all ${triesMax} attempts, which makes Apache's snapshots inexact. Save its data ` +
          "directory instead, on its machine: zoon backup save DIR FILE",
      );
    }
    await Bun.sleep(pauseMs);
    response = await requestSnapshot(server, authorization);
  }
}

/** Writes a snapshot as it arrives, and checks the file. */
async function copyBody(server: string, response: Response, file: NewFile): Promise<SnapshotSummary> {
  let received = 0;
  try {
    for await (const bytes of response.body!) {
      await file.write(bytes);
      received += bytes.length;
      progressLine.update(() => `Received from ${server}: ${formatBytes(received)}`);
    }
    return checkBackup(nodeDisk, file.partialPath);
  } catch (error) {
    if (error instanceof DiskError) throw error;
    const reason = error instanceof BadSnapshotError ? error.message : "the connection ended";
    throw failure(`${server} did not send a complete snapshot: ${reason}`);
  } finally {
    progressLine.clear();
  }
}

/** @returns The snapshot, or why there is none. */
async function requestSnapshot(
  server: string,
  authorization: string | undefined,
): Promise<Response | string> {
  const tls = getClientTls();
  const url = URL.parse(
    `${tls === undefined ? "http" : "https"}://${server}/commands/snapshot?streaming=true`,
  );
  // With "/" the host would be "commands", and with "http://zk1" it would be "http".
  if (url === null || /^([a-z]+:)?\//i.test(server)) throw wrongUsage(`"${server}" is not host:port`);
  if (!/:\d+$/.test(server)) url.port = String(defaultPort);
  const proxy = findProxy(url, process.env);
  if (proxy !== null) writeErr(`zoon: ${server}: the ${proxy.notice}\n`);
  let response: Response;
  try {
    response = await fetch(url, {
      headers: authorization === undefined ? {} : { authorization },
      redirect: "manual",
      proxy: proxy?.url ?? false,
      ...(tls === undefined ? {} : { tls: toBunTlsOptions(tls, url.hostname) }),
    });
  } catch (error) {
    if (proxy !== null) return `no answer (${(error as NodeJS.ErrnoException).code}). The ${proxy.notice}`;
    return `${explainFetchError(error)}. ` +
      "Use the server's HTTP port (admin.serverPort), which requires admin.enableServer=true";
  }
  const isFile = response.headers.get("content-type")?.startsWith("application/octet-stream") === true;
  if (response.ok && isFile) return response;
  const refusal = explainRefusal(response.status, await response.text());
  return proxy === null ? refusal : `${refusal}. The ${proxy.notice}`;
}

function explainFetchError(error: unknown): string {
  const { code = "", message } = error as Error & { readonly code?: string };
  if (/refused/i.test(code)) return "nothing listens there";
  return /CERT|TLS|SSL|ALTNAME/i.test(code) ? message : "does not answer over HTTP";
}

function explainRefusal(status: number, body: string): string {
  const reason = /"error" : "([^"]*)"/.exec(body)?.[1] ?? `HTTP status ${status}`;
  if (status === 401 || status === 403) {
    return `${reason}. Log in as the super user with --auth digest:super:password`;
  }
  return /^Unknown command/.test(reason)
    ? "it is older than ZooKeeper 3.9, and cannot send snapshots over HTTP"
    : reason;
}
