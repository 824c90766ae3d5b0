/** The other side of a TLS connection on loopback. It trusts anybody. */
import { once } from "node:events";
import { type AddressInfo, connect, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { connect as connectTls, type ConnectionOptions, createServer } from "node:tls";
import { onCleanUp } from "../kit/runner/clean_up.ts";
import type { RawCertificate } from "../kit/tls/raw_certificate.ts";
import { within } from "../kit/wait.ts";

const host = "127.0.0.1";

type Identity = Pick<RawCertificate, "cert" | "key">;

/** Sends bytes. @returns The start of the reply; "" if the connection ends without one. */
export function askSecurely(
  port: number,
  { cert, key }: Identity,
  bytes: string | Uint8Array,
): Promise<string> {
  const socket = connectTls({ host, port, cert, key, rejectUnauthorized: false }, () => socket.write(bytes));
  return readFirstReply(socket);
}

/** Sends bytes and a FIN, with TLS if there is an identity. Waits for the end of the connection. */
export async function sendAndEnd(
  port: number,
  identity: Identity | undefined,
  bytes: Uint8Array,
): Promise<void> {
  const send = () => void socket.end(bytes);
  const socket: Socket = identity === undefined
    ? connect({ host, port }, send)
    : connectTls({ host, port, cert: identity.cert, key: identity.key, rejectUnauthorized: false }, send);
  await waitForClose(socket.resume());
}

async function readFirstReply(socket: Socket): Promise<string> {
  let reply = "";
  socket.once("data", (bytes) => {
    reply = String(bytes);
    socket.destroy();
  });
  await waitForClose(socket);
  return reply;
}

function waitForClose(socket: Socket): Promise<unknown> {
  return within(
    "the end of a connection",
    new Promise((done) => socket.on("error", () => {}).on("close", done)),
  );
}

/** The number of records that a client sends in a handshake. */
export const handshakeRecords = [["TLSv1.2", 6], ["TLSv1.3", 3]] as const;

/** What happens to one TLS record of a client. Afterwards the client sends nothing. */
export const damages = [
  "ends before",
  "ends within",
  "resets within",
  "changes its start",
  "changes its end",
] as const;
export type Damage = typeof damages[number];

/**
 * Begins a handshake, and damages one of the client's records.
 *
 * @param step The number of that record, from 0 on.
 */
export async function damageHandshake(
  port: number,
  options: Identity & Pick<ConnectionOptions, "maxVersion">,
  step: number,
  damage: Damage,
): Promise<void> {
  const raw = connect({ host, port, noDelay: true });
  let left = step;
  const pass = (record: Buffer) => {
    if (left-- > 0) return void raw.write(record);
    if (left < -1) return;
    if (damage.startsWith("changes")) {
      // The header has five bytes.
      record[damage === "changes its start" ? Math.min(8, record.length - 1) : record.length - 1] ^= 0x55;
      return void raw.end(record);
    }
    const part = record.subarray(0, damage === "ends before" ? 0 : record.length >> 1);
    if (damage === "resets within") raw.write(part, () => raw.resetAndDestroy());
    else raw.end(part);
  };
  const socket = new Duplex({
    read() {},
    write(chunk: Buffer, _encoding, done) {
      for (let at = 0, end = 0; at < chunk.length; at = end) {
        end = at + 5 + chunk.readUInt16BE(at + 3);
        pass(Buffer.from(chunk.subarray(at, end)));
      }
      done();
    },
  });
  raw.on("data", (bytes) => socket.push(bytes));
  const { cert, key, maxVersion } = options;
  const client = connectTls({ socket, cert, key, maxVersion, rejectUnauthorized: false }).on(
    "error",
    () => {},
  );
  await waitForClose(raw);
  client.destroy();
}

/** Listens until the end of the test, and shows a certificate to all who connect. @returns The port. */
export async function showCertificate({ cert, key }: Identity): Promise<number> {
  const server = createServer({ cert, key }, (socket) => socket.on("error", () => {}).resume());
  onCleanUp(() => void server.close());
  await once(server.listen(0, host), "listening");
  return (server.address() as AddressInfo).port;
}
