/** Many clients at a port with TLS. */
import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { Duplex } from "node:stream";
import { connect as connectTls, type ConnectionOptions } from "node:tls";
import { onCleanUp } from "../runner/clean_up.ts";
import { alternativeNames, buildCertificate, commonName, ipAddress } from "./raw_certificate.ts";

const keyMakers = {
  "P-256": () => generateKeyPairSync("ec", { namedCurve: "P-256" }),
  "P-521": () => generateKeyPairSync("ec", { namedCurve: "P-521" }),
  "RSA-2048": () => generateKeyPairSync("rsa", { modulusLength: 2048 }),
  "RSA-4096": () => generateKeyPairSync("rsa", { modulusLength: 4096 }),
};

export type KeyKind = keyof typeof keyMakers;

/** Writes a key and its self-signed certificate for loopback. The file also serves as a trust store. */
export function writeKeyStore(path: string, kind: KeyKind): string {
  const { key, cert } = buildCertificate({
    subject: commonName(kind),
    keys: keyMakers[kind](),
    extensions: [alternativeNames(ipAddress(127, 0, 0, 1), ipAddress(...Array(15).fill(0), 1))],
  });
  writeFileSync(path, key + cert);
  return path;
}

/** @returns The first bytes that a TLS client sends. */
export function makeHello(options: ConnectionOptions = {}): Promise<Uint8Array> {
  return new Promise((done) =>
    void connectTls({ ...options, socket: new Duplex({ read() {}, write: done }) })
  );
}

/** Connections without TLS, for sending the start of a handshake. They are closed when the test ends. */
export class RawCrowd {
  readonly sockets: Bun.Socket[] = [];
  /** The connections on which the server has sent something. */
  readonly answered = new Set<Bun.Socket>();
  closed = 0;

  static async open(port: number, size: number): Promise<RawCrowd> {
    const crowd = new RawCrowd();
    onCleanUp(() => crowd.sockets.forEach((socket) => socket.terminate()));
    const socket = {
      data: (from: Bun.Socket) => void crowd.answered.add(from),
      close: () => void crowd.closed++,
    };
    while (crowd.sockets.length < size) {
      crowd.sockets.push(await Bun.connect({ hostname: "127.0.0.1", port, socket }));
    }
    return crowd;
  }

  /** Sends the same bytes on all connections, in one event-loop turn. */
  send(bytes: Uint8Array): void {
    for (const socket of this.sockets) socket.write(bytes);
  }
}
