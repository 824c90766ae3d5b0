/** Finds out why there is no session: asks each server of the connection string directly. */
import { saysNotInWhitelist, saysNotServing } from "../../../src/admin/refusal_text.ts";
import {
  formatServer,
  parseConnectionString,
  type ServerAddress,
} from "../../../src/client/connection_string.ts";
import { makeDialOptions } from "../../../src/io/network/node_network.ts";
import { CliError } from "../kit/errors.ts";
import { getClientTls } from "./client_tls.ts";
import { sendFourLetterWord, type WordAnswer } from "./four_letter_word.ts";
import { expandServerNames } from "./server_addresses.ts";

/** Timeout for each server, in ms. All servers are queried concurrently. */
const askTimeoutMs = 1_500;

/** Result for one server. */
export interface Finding {
  /** `host:port`. */
  readonly server: string;
  /** The problem, worded to follow the server's name. */
  readonly problem: string;
  /** True if waiting longer is useless: nothing listens there, the host does not exist, or TLS fails. */
  readonly isLasting: boolean;
  /** True if the host refuses connections to the port. */
  readonly nothingListens?: boolean;
}

/** Asks all servers of a valid connection string. Never rejects. */
export async function diagnose(connectionString: string): Promise<Finding[]> {
  const { servers } = parseConnectionString(connectionString);
  try {
    return await Promise.all((await expandServerNames(servers)).map(diagnoseServer));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    const server = formatServer(servers[0]);
    return [{ server, problem: error.message.replace(`${server}: `, ""), isLasting: true }];
  }
}

/** @returns One line per server. */
export function formatServerProblems(findings: readonly Finding[]): string {
  return findings.map(({ server, problem }) => `  ${server}: ${problem}`).join("\n");
}

/**
 * Sends a four-letter word. If there is no answer because only one side speaks TLS, the problem says so.
 * Never rejects.
 */
export async function askOrExplain(
  address: ServerAddress,
  word: string,
  timeoutMs: number,
): Promise<WordAnswer> {
  const answer = await sendFourLetterWord(address, word, timeoutMs);
  const isText = answer.kind === "text";
  if (isText ? answer.text !== "" : answer.isDropped !== true) return answer;
  const problem = await findTlsMismatch(address, isText ? null : answer.problem);
  return problem === null ? answer : { kind: "problem", problem, nothingListens: false, isTlsRefusal: true };
}

/** True if a server speaks TLS at this port, and answers nothing without it. */
export async function requiresTls(address: ServerAddress): Promise<boolean> {
  const plain = await sendFourLetterWord(address, "srvr", askTimeoutMs, null);
  return (plain.kind !== "text" || plain.text === "") && await speaksTls(address);
}

async function diagnoseServer(address: ServerAddress): Promise<Finding> {
  const server = formatServer(address);
  const answer = await sendFourLetterWord(address, "srvr", askTimeoutMs);
  if (answer.kind === "problem" && answer.nothingListens) {
    return { server, problem: answer.problem, isLasting: true, nothingListens: answer.isRefused };
  }
  if (answer.kind === "text" && answer.text !== "") {
    return { server, problem: explainSrvrReply(answer.text), isLasting: false };
  }
  const problem = answer.kind === "text" ? null : answer.problem;
  const byTls = await findTlsMismatch(address, problem);
  return {
    server,
    problem: byTls ?? problem ?? explainSrvrReply(""),
    isLasting: byTls !== null || answer.kind === "problem" && answer.isTlsRefusal === true,
  };
}

/**
 * @param problem What went wrong when connecting as the flags say; null if the server closed the connection
 *   without an answer.
 * @returns What is wrong if one side speaks TLS and the other does not; null if both do the same.
 */
async function findTlsMismatch(address: ServerAddress, problem: string | null): Promise<string | null> {
  if (getClientTls() === undefined) {
    return await speaksTls(address) ? "speaks TLS at this port: add --ca FILE, or --tls" : null;
  }
  const plain = await sendFourLetterWord(address, "srvr", askTimeoutMs, null);
  if (plain.kind !== "text" || plain.text === "") return null;
  if (!await speaksTls(address)) {
    return "does not speak TLS at this port: use its secure port, or omit the TLS flags";
  }
  return problem ?? withoutProvider;
}

/**
 * The state of an Apache server that has TLS on its client port, but no setting that loads its authentication
 * provider for TLS clients.
 */
const withoutProvider =
  "accepts plaintext connections on this port but closes TLS connections. An Apache server " +
  "with client.portUnification and no secureClientPort also needs the line " +
  "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider";

function speaksTls({ host, port }: ServerAddress): Promise<boolean> {
  return new Promise((done) => {
    // This only tests whether the handshake succeeds. No data is sent.
    const socket = process.getBuiltinModule("node:tls").connect({
      ...makeDialOptions(host, port),
      rejectUnauthorized: false,
      timeout: askTimeoutMs,
    });
    const settle = (speaks: boolean) => {
      socket.destroy();
      done(speaks);
    };
    socket.once("secureConnect", () => settle(true));
    for (const event of ["error", "timeout", "close"]) socket.once(event, () => settle(false));
  });
}

/** Reads the reply to `srvr`. */
function explainSrvrReply(answer: string): string {
  if (saysNotServing(answer)) {
    return "is up but serves no clients: it has no quorum, or is still starting";
  }
  const diskError = /^Disk error: (\w+); serving only/m.exec(answer)?.[1];
  if (diskError !== undefined) {
    return `is up but opens no new sessions, because ${describeDiskError(diskError)}`;
  }
  const mode = /^Mode: (.*)$/m.exec(answer)?.[1];
  if (mode === "read-only") return "is read-only at the moment; use zoon shell -r to connect anyway";
  if (mode !== undefined) return `is up (${mode}) but did not open a session`;
  if (saysNotInWhitelist(answer, "srvr")) return "is up but did not open a session";
  return closesWithoutAnswer;
}

export const closesWithoutAnswer = "closes connections without an answer: it is at its connection limit " +
  "(see its log), it is down behind a forwarded port, or this is not its client port";

/** @param code The error with which a server's disk refuses writes, such as ENOSPC. */
export function describeDiskError(code: string): string {
  return `its disk ${code === "ENOSPC" || code === "EDQUOT" ? "is full" : "refuses writes"} (${code})`;
}
