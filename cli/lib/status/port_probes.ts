/**
 * Measures whether an ensemble is secure: tries each port of each member, first without TLS, then with TLS
 * and no certificate. `zoon secure`, `doctor` and `status` all judge by this.
 */
import { connect } from "node:net";
import { formatHostAndPort } from "../../../src/base/host.ts";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { describeDialError } from "../../../src/client/dial_problem.ts";
import { isRefused } from "../connect/dial_errors.ts";
import { makeDialOptions } from "../../../src/io/network/node_network.ts";
import { loginProbe, type PortProbe, portProbes, probeName } from "../../../src/protocol/port_probe.ts";
import { explainTimeout } from "../kit/text/timeouts.ts";

/** A port of a server. */
export interface ServerPort extends ServerAddress {
  readonly kind: keyof typeof portProbes;
}

export interface TriedPort extends ServerPort {
  /** How a probe got through to the port; undefined if none did. */
  readonly open?: "without TLS" | "without a certificate";
  /** Why the port could not be probed. */
  readonly problem?: string;
  /** True if the port answered the start of a TLS handshake. */
  readonly speaksTls?: boolean;
}

/** The result of one connection attempt. */
interface Attempt {
  readonly isAnswered: boolean;
  readonly speaksTls: boolean;
  /** Set if the server neither answered nor ended the connection. */
  readonly problem?: string;
  readonly nothingListens?: boolean;
}

/**
 * Tries all ports at once. Never rejects.
 *
 * @param options.needsTls A port between servers that takes passwords without TLS counts as open, too.
 */
export function tryPorts(
  ports: readonly ServerPort[],
  timeoutMs: number,
  { needsTls = false } = {},
): Promise<TriedPort[]> {
  return Promise.all(ports.map(async (port): Promise<TriedPort> => {
    const send = (probe: PortProbe, byTls: boolean) => tryConnection(port, probe, byTls, timeoutMs);
    const plain = await send(portProbes[port.kind], false);
    // Skip the TLS probe here: a plaintext client port would log the handshake as a client error.
    if (plain.isAnswered && port.kind === "client") return { ...port, open: "without TLS" };
    if (plain.problem !== undefined && !plain.nothingListens) return { ...port, problem: plain.problem };
    const secure = await send(portProbes[port.kind], true);
    const { speaksTls } = secure;
    if (plain.isAnswered) return { ...port, speaksTls, open: "without TLS" };
    if (secure.isAnswered) return { ...port, speaksTls, open: "without a certificate" };
    // Every running member listens on its election port. Its other ports may be closed.
    if (plain.nothingListens && port.kind !== "election") return port;
    if (needsTls && port.kind === "election" && (await send(loginProbe, false)).isAnswered) {
      return { ...port, speaksTls, open: "without TLS" };
    }
    return { ...port, speaksTls, problem: plain.problem ?? (speaksTls ? secure.problem : undefined) };
  }));
}

function tryConnection(
  { host, port }: ServerAddress,
  probe: PortProbe,
  byTls: boolean,
  timeoutMs: number,
): Promise<Attempt> {
  return new Promise((done) => {
    let received = Buffer.alloc(0), isConnected = false, speaksTls = false;
    const socket = byTls
      ? process.getBuiltinModule("node:tls").connect({
        ...makeDialOptions(host, port),
        servername: probeName,
        rejectUnauthorized: false,
      })
      : connect(makeDialOptions(host, port));
    const settle = (end: Partial<Attempt>) => {
      clearTimeout(timer);
      socket.destroy();
      done({ isAnswered: false, speaksTls, ...end });
    };
    const timer = setTimeout(
      () => settle({ problem: `no answer within ${explainTimeout(timeoutMs)}` }),
      timeoutMs,
    );
    socket.once("connect", () => isConnected = true);
    socket.once(byTls ? "secureConnect" : "connect", () => {
      speaksTls = byTls;
      socket.write(probe.encodeRequest());
    });
    socket.on("data", (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]).subarray(0, 4096);
      if (probe.isAnswer(received)) settle({ isAnswered: true });
    });
    socket.on("error", (error: NodeJS.ErrnoException) => {
      speaksTls ||= /alert/i.test(`${error.code} ${error.message}`);
      settle(
        isConnected ? {} : { problem: describeDialError(error), nothingListens: isRefused(error) },
      );
    });
    socket.on("close", () => settle({}));
  });
}

/** @returns A name such as `the election port zk1:3888`. */
export function describePort({ kind, host, port }: ServerPort): string {
  return `the ${kind} port ${formatHostAndPort(host, port)}`;
}

/** @returns A sentence that says how an open port answers, and what the risk is. */
export function describeOpenPort(port: TriedPort): string {
  const harm = port.kind === "election" || port.kind === "quorum"
    ? ": anybody can join and read all data"
    : "";
  return `${describePort(port)} answers ${port.open}${harm}`;
}

/** @returns How to close an open port. */
export function adviseOnOpenPort({ kind, open, speaksTls }: TriedPort): string {
  if (kind === "HTTP") {
    return "set admin.serverAddress=127.0.0.1, or admin.forceHttps=true and admin.needClientAuth=true";
  }
  if (open === "without a certificate") return `set ssl.${kind === "client" ? "" : "quorum."}clientAuth=need`;
  if (kind !== "client") {
    return speaksTls
      ? "once all servers have sslQuorum=true, remove portUnification=true"
      : 'set sslQuorum=true; "zoon secure" does that without downtime';
  }
  return "once all clients use TLS, remove clientPort, or this port from the server.N line. Only secureClientPort demands TLS";
}
