/** Sends four-letter words to servers, Apache's and ours. */
import { connect, isIP } from "node:net";
import type { PeerCertificate, TLSSocket } from "node:tls";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { describeDialError, doesNotAnswer, isCertificateAlert } from "../../../src/client/dial_problem.ts";
import { isRefused, isReset, isTlsRefusal } from "./dial_errors.ts";
import { connectSecurely, makeDialOptions } from "../../../src/io/network/node_network.ts";
import { explainTimeout, isImplausibleTimeout } from "../kit/text/timeouts.ts";
import { getClientTls } from "./client_tls.ts";

/**
 * Why nothing came: the timeout is too short for a healthy server; the name service is silent; the host
 * neither accepts nor refuses; the server accepts the connection, and sends nothing.
 */
export type Silence = "short timeout" | "lookup" | "connect" | "answer";

/** Reply to a four-letter word, or what went wrong. */
export type WordAnswer =
  /** All text until the server closed the connection; may be empty. */
  | { readonly kind: "text"; readonly text: string }
  | {
    readonly kind: "problem";
    /** The problem, worded to follow the server's name. */
    readonly problem: string;
    /** True if nothing listens there, or the host does not exist: waiting longer is useless. */
    readonly nothingListens: boolean;
    /** True if the host exists, and refuses the connection. */
    readonly isRefused?: boolean;
    /** Set if the problem is that nothing came. */
    readonly silence?: Silence;
    /** True if the TLS handshake failed because one side refused the other. */
    readonly isTlsRefusal?: boolean;
    /** True if the server ended the connection without an answer. */
    readonly isDropped?: boolean;
    /** True if the server took part in the TLS handshake, and then refused this client. So it runs. */
    readonly refusesClient?: boolean;
  };

/**
 * The problem if a server ends a connection right after its TLS handshake. With TLS 1.3 the client cannot see
 * why.
 */
const dropsAfterHandshake =
  "ends the connection after the TLS handshake: it may have rejected this client's certificate; see its log";

/** The problem if a server sends an alert before any key exists. It has seen no certificate by then. */
const refusesHandshake = "refuses the TLS handshake: its cipher suites (ssl.ciphersuites) may not fit " +
  "its key, or this client; see its log";

/** Longest reply accepted, in bytes. Only a list of very many watches, ephemerals or clients is longer. */
const answerBytesMax = 16 * 1024 * 1024;

/**
 * Sends a word over a new connection and collects the reply. Never rejects.
 *
 * @param timeoutMs For everything, from connecting to the last byte.
 * @param tls Null connects without TLS (default: as the flags say).
 * @param onCertificate Gets the server's certificate, even if the server then refuses this client.
 */
export function sendFourLetterWord(
  { host, port }: ServerAddress,
  word: string,
  timeoutMs: number,
  tls = getClientTls() ?? null,
  onCertificate?: (certificate: PeerCertificate) => void,
): Promise<WordAnswer> {
  return new Promise((done) => {
    /** True once the server has done its part of a TLS handshake. */
    let hasKeys = false;
    let step: Silence = isIP(host) === 0 ? "lookup" : "connect";
    let bytes = 0;
    const chunks: Uint8Array[] = [];
    const ask = () => void socket.write(word);
    const socket = tls === null
      ? connect(makeDialOptions(host, port), ask)
      : connectSecurely(host, port, tls, ask);
    const settle = (answer: WordAnswer) => {
      clearTimeout(timer);
      socket.destroy();
      done(answer.kind === "text" ? answer : { ...answer, problem: answer.problem + formatPortHint(host) });
    };
    const fail = (problem: string, silence?: Silence) =>
      settle({ kind: "problem", problem, silence, nothingListens: false });
    const timer = setTimeout(() => {
      const silence = isImplausibleTimeout(timeoutMs) ? "short timeout" : step;
      fail(describeSilence(silence, timeoutMs), silence);
    }, timeoutMs);
    socket.once("lookup", () => step = "connect");
    socket.once("connect", () => step = "answer");
    // With TLS 1.2, a server's reset may come before the event "secureConnect".
    socket.on("keylog", () => {
      hasKeys = true;
      if (onCertificate === undefined) return;
      // With TLS 1.3, the first keys precede the certificate.
      const certificate = (socket as TLSSocket).getPeerCertificate();
      if (certificate?.raw !== undefined) onCertificate(certificate);
    });
    socket.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > answerBytesMax) fail("keeps sending data; is this a ZooKeeper server's client port?");
      else chunks.push(chunk);
    });
    socket.on("error", (error: NodeJS.ErrnoException) => {
      const isDropped = isReset(error), isAlert = isCertificateAlert(error);
      const problem = hasKeys && isDropped
        ? dropsAfterHandshake
        : !hasKeys && isAlert
        ? refusesHandshake
        : describeDialError(error);
      settle({
        kind: "problem",
        problem,
        nothingListens: isRefused(error) || error.code === "ENOTFOUND",
        isRefused: isRefused(error),
        silence: error.code === "ETIMEDOUT" ? "connect" : undefined,
        isTlsRefusal: isTlsRefusal(error),
        isDropped,
        refusesClient: hasKeys && (isDropped || isAlert),
      });
    });
    socket.on("close", () => settle({ kind: "text", text: Buffer.concat(chunks).toString("utf8") }));
  });
}

/** @returns A hint to add to the problem, if the user seems to have given a port in place of the host. */
function formatPortHint(host: string): string {
  const isPort = /^[1-9]\d*$/.test(host) && Number(host) <= 65535;
  return isPort ? `; ${host} is read as a host. For that port of this machine, write 127.0.0.1:${host}` : "";
}

function describeSilence(silence: Silence, timeoutMs: number): string {
  const within = `within ${explainTimeout(timeoutMs)}`;
  return {
    "short timeout": `gave no answer ${within}`,
    lookup: `the DNS lookup of its name got no answer ${within}`,
    connect: `${doesNotAnswer} ${within}`,
    answer:
      `accepts connections but does not answer ${within}: its process is frozen, or this is not its client port`,
  }[silence];
}
