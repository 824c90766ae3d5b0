import type { ErrorCode } from "./error_code.ts";
import type { JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import type { SessionId } from "./session_id.ts";
import type { Zxid } from "./zxid.ts";

/*
 * Packets between the processes of one server (`--workers`), besides those of the quorum protocol. Their
 * data, by type:
 *
 *   SERVE     host string, port 4               main to worker: serve clients at this address;
 *                                               port -1: by TLS only
 *   CONFIG    text string, version 8, mtime 8   main to worker: data of /zookeeper/config,
 *                                               which has no txn
 *   TAKEN     session 8                         main to worker: the client has moved to another
 *                                               process
 *   REFUSED   session 8, cxid 4, error 4        main to worker: the request failed, there is no txn
 *   HOLD      silent ms 4                       main to worker: hold the clients through an election,
 *                                               and connect again
 *   ASK       number 4, bytes                   either way: a query
 *   ANSWER    number 4, last 1, bytes           either way: a part of the answer
 *
 * Queries serve the four-letter words: a worker asks main for the whole reply, and main asks each worker for
 * its part of it.
 */

/** The port in a SERVE packet if the server has no plaintext client port. */
export const noOrdinaryPort = -1;

/** Packet types used between the processes of one server. They do not overlap with the quorum protocol's. */
export const WorkerPacketType = {
  serve: 1001,
  config: 1002,
  taken: 1003,
  refused: 1004,
  ask: 1005,
  answer: 1006,
  hold: 1007,
} as const;

export type WorkerPacketType = (typeof WorkerPacketType)[keyof typeof WorkerPacketType];

/**
 * The content of /zookeeper/config. Servers update it without a txn, so workers receive it in this packet.
 */
export interface ConfigZnode {
  readonly text: string;
  readonly version: Zxid;
  readonly timeMs: number;
}

export function encodeConfigZnode(out: JuteWriter, { text, version, timeMs }: ConfigZnode): void {
  out.string(text);
  out.longNumber(version);
  out.longNumber(Math.floor(timeMs));
}

/** @throws {JuteError} */
export function decodeConfigZnode(reader: JuteReader): ConfigZnode {
  return { text: reader.string() ?? "", version: reader.longNumber(), timeMs: reader.longNumber() };
}

/** A request from a worker's client that failed. */
export interface RefusedRequest {
  readonly sessionId: SessionId;
  /** The client's xid of the request; 0 for the request to create the session. */
  readonly cxid: number;
  readonly error: ErrorCode;
}

export function encodeRefusedRequest(out: JuteWriter, { sessionId, cxid, error }: RefusedRequest): void {
  out.long(sessionId);
  out.int(cxid);
  out.int(error);
}

/** @throws {JuteError} */
export function decodeRefusedRequest(reader: JuteReader): RefusedRequest {
  return { sessionId: reader.long(), cxid: reader.int(), error: reader.int() as ErrorCode };
}
