/** A DNS server on 127.0.0.1 that has SRV records only (RFC 1035, RFC 2782). */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import type { ServerAddress } from "../../../src/client/connection_string.ts";

const headerBytes = 12;
const srvType = 33;
const serverFailure = 2;
const noSuchName = 3;

export interface NameServer extends Disposable {
  /** `127.0.0.1:port`. */
  readonly address: string;
  /** By name, without a final dot. A test may change them. */
  readonly records: Map<string, readonly ServerAddress[]>;
  /** The name in each query so far. */
  readonly asked: readonly string[];
  /** By name: how many more queries get no answer. */
  readonly losses: Map<string, number>;
  /** Names that are answered with SERVFAIL. */
  readonly failing: Set<string>;
}

export async function startNameServer(): Promise<NameServer> {
  const records: NameServer["records"] = new Map();
  const [asked, losses, failing] = [[] as string[], new Map<string, number>(), new Set<string>()];
  const socket = createSocket("udp4", (query, { address, port }) => {
    const labels: string[] = [];
    let at = headerBytes;
    for (; query[at] > 0; at += 1 + query[at]) {
      labels.push(query.toString("latin1", at + 1, at + 1 + query[at]));
    }
    const name = labels.join(".").toLowerCase();
    asked.push(name);
    const lossesLeft = losses.get(name) ?? 0;
    if (lossesLeft > 0) return void losses.set(name, lossesLeft - 1);
    const code = failing.has(name) ? serverFailure : records.has(name) ? 0 : noSuchName;
    const servers = code === 0 && query.readUInt16BE(at + 1) === srvType ? records.get(name)! : [];
    socket.send(answer(query.subarray(0, at + 5), code, servers), port, address);
  });
  await once(socket.bind(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${socket.address().port}`;
  return { address, records, asked, losses, failing, [Symbol.dispose]: () => socket.close() };
}

/** @param query The header and the question. */
function answer(query: Buffer, code: number, servers: readonly ServerAddress[]): Buffer {
  return Buffer.concat([
    shorts(query.readUInt16BE(0), 0x8180 | code, 1, servers.length, 0, 0),
    query.subarray(headerBytes),
    ...servers.flatMap(({ host, port }) => {
      const target = Buffer.from(
        `${host.split(".").map((label) => String.fromCharCode(label.length) + label).join("")}\0`,
      );
      // A pointer to the question's name, type, class, time to live, length, priority, weight and port.
      return [shorts(0xc000 | headerBytes, srvType, 1, 0, 0, 6 + target.length, 0, 0, port), target];
    }),
  ]);
}

function shorts(...values: number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
}
