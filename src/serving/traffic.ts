/**
 * Counts requests by client, operation and path, for the word `traf`. Counting a request costs more than
 * answering a pipelined read, and clients can name any number of paths. So:
 *
 * 1. The server counts only from a `traf` until 30 s after the last one.
 * 2. A busy server counts a random sample, and weights each request by the inverse of its chance.
 * 3. Requests go into the recent rows, which are merged when there are too many (traffic_rows.ts).
 * 4. Each `traf` moves the recent rows into the totals. A total only grows, so any number of callers can
 *    compute rates from two replies.
 */
import type { TrafficRow, TrafficStatus } from "../admin/status_view.ts";
import type { Access } from "../auth/access.ts";
import type { Clock, Timer } from "../base/clock.ts";
import { type Random, seededRandom } from "../base/random.ts";
import { decodeText, JuteError, JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import { findOp } from "../pipeline/op_table.ts";
import type { AuthId } from "../protocol/acl.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { readMultiHeader } from "../protocol/multi_header.ts";
import { OpCode, opCodeNames } from "../protocol/op_code.ts";
import { type SessionId, sessionIdToHex } from "../protocol/session_id.ts";
import { hasSucceeded } from "./audit.ts";
import type { ClientRequest } from "./client_request.ts";
import type { Connection } from "./connection.ts";
import { replyHeaderBytes } from "./connection_output.ts";
import type { EventLoopTurn } from "./event_loop_turn.ts";
import {
  addSessionBytes,
  addToRow,
  type Counts,
  makeEmptyRow,
  maskNumbers,
  mergeRows,
  rankSessions,
  type RowTable,
} from "./traffic_rows.ts";

const countsForMs = 30_000;
/** Limit for the recent rows, and for the totals. Merging leaves at most half as many. */
const rowsMax = 4000;
const pathBytesMax = 200;

/** This many requests of each second are all counted. */
const exactPerSecond = 2000;
/** Beyond that, one request of each connection is counted this often, so that quiet clients stay exact. */
const exactEveryMs = 20;
/** The chance of any other request grows with its size, from 1 in 64. From this size on it is 1. */
const exactFromBytes = 32 * 1024;

/** Length, xid and opcode. */
const requestHeaderBytes = 12;
/** A connect request and its response, with their lengths. */
const connectBytes = 49 + 41;

const withoutPath: ReadonlySet<number> = new Set(
  [OpCode.closeSession, OpCode.reconfig, OpCode.setWatches, OpCode.setWatches2, OpCode.whoAmI],
);

/** Starts and stops the counting. */
export class Traffic {
  /** Null while nobody asks. */
  counts: TrafficCounts | null = null;
  readonly #clock: Clock;
  readonly #turn: EventLoopTurn;
  readonly #access: Access;
  #timer: Timer | null = null;

  constructor(clock: Clock, turn: EventLoopTurn, access: Access) {
    this.#clock = clock;
    this.#turn = turn;
    this.#access = access;
  }

  /** Begins to count, or goes on counting. @returns The totals so far. */
  read(random: Random): TrafficStatus {
    this.#turn.readClock();
    this.#timer?.cancel();
    this.#timer = this.#clock.setTimer(countsForMs, () => this.stop());
    this.counts ??= new TrafficCounts(random.uint32(), this.#turn, this.#access);
    return this.counts.read();
  }

  stop(): void {
    this.#timer?.cancel();
    this.counts = null;
  }
}

/** A request of the sample that has no reply yet. */
interface PendingSample {
  readonly key: string;
  readonly session: SessionId;
  readonly weight: number;
  readonly bytes: number;
}

/** A row since it was made. See {@link TrafficRow}. */
interface TotalRow extends Counts {
  readonly id: number;
  readonly session: SessionId;
  readonly sessionShare: number;
}

class TrafficCounts {
  readonly #id: number;
  readonly #turn: EventLoopTurn;
  readonly #access: Access;
  readonly #random: Random;
  readonly #beganMs: number;
  readonly #reader = new JuteReader();
  readonly #pending = new WeakMap<ClientRequest, PendingSample>();
  /** The address and the logins as the start of a key. */
  readonly #clients = new WeakMap<readonly AuthId[], string>();
  #recent: RowTable = new Map();
  /** In the order of their last change. */
  readonly #totals = new Map<string, TotalRow>();
  #lastRowId = 0;
  #secondEndsMs = 0;
  #exactLeft = 0;

  constructor(id: number, turn: EventLoopTurn, access: Access) {
    this.#id = id;
    this.#turn = turn;
    this.#access = access;
    this.#random = seededRandom(id);
    this.#beganMs = turn.nowMs;
  }

  /**
   * Counts a request that has just been answered.
   *
   * @param body Has the request's body, from the offset `start` on.
   * @param replyBytes Size of the reply's body.
   */
  onAnswered(
    client: Connection,
    code: number,
    body: JuteReader,
    start: number,
    replyBytes: number,
    error: ErrorCode,
  ): void {
    const bytes = requestHeaderBytes + body.end - start + replyHeaderBytes + replyBytes;
    const weight = this.#drawWeight(client, bytes);
    if (weight === 0) return;
    this.#add(
      this.#makeKey(client, code, body, start),
      client.sessionId,
      weight,
      bytes,
      error !== ErrorCode.ok,
    );
  }

  /** Counts a session that has just been opened. Its client has not logged in yet. */
  onNewSession(client: Connection): void {
    const key = this.#makeKey(client, OpCode.createSession, new JuteReader(), 0);
    this.#add(key, client.sessionId, 1, connectBytes, false);
  }

  /** A write or a long read has arrived. It is counted by {@link onDone}. @param body Stands at the body. */
  onPending(client: Connection, request: ClientRequest, body: JuteReader): void {
    const bytes = requestHeaderBytes + body.remaining;
    const weight = this.#drawWeight(client, bytes);
    if (weight === 0) return;
    this.#pending.set(request, {
      key: this.#makeKey(client, request.code, body, body.position),
      session: client.sessionId,
      weight,
      bytes,
    });
  }

  /** @param reply The body of the reply, or its size in bytes. It is ignored after an error. */
  onDone(request: ClientRequest, error: ErrorCode, reply: JuteWriter | number): void {
    const sample = this.#pending.get(request);
    if (sample === undefined) return;
    const isOk = error === ErrorCode.ok;
    const [bodyBytes, isDone] = typeof reply === "number"
      ? [reply, isOk]
      : [reply.length, hasSucceeded(request.code, error, reply.view())];
    this.#add(
      sample.key,
      sample.session,
      sample.weight,
      sample.bytes + replyHeaderBytes + (isOk ? bodyBytes : 0),
      !isDone,
    );
  }

  /** Counts a request that is refused for its size. @param body Null if it was not kept. */
  onTooLarge(client: Connection, code: number, body: Uint8Array | null, bytes: number): void {
    this.#add(
      this.#makeKey(client, code, new JuteReader(body ?? undefined), 0),
      client.sessionId,
      1,
      bytes,
      true,
    );
  }

  read(): TrafficStatus {
    const totals = this.#totals;
    for (const row of mergeRows(this.#recent, rowsMax / 2).values()) {
      const { key, requests, bytes, errors } = row;
      const total = totals.get(key) ?? { id: ++this.#lastRowId, requests: 0, bytes: 0, errors: 0 };
      addToRow(total, requests, bytes, errors);
      const [[session, sessionBytes]] = rankSessions(row);
      totals.delete(key);
      totals.set(key, { ...total, session, sessionShare: sessionBytes / bytes });
    }
    this.#recent.clear();
    for (const key of totals.keys().take(Math.max(0, totals.size - rowsMax))) totals.delete(key);
    const countedMs = Math.round(this.#turn.nowMs - this.#beganMs);
    return { id: this.#id, countedMs, rows: Array.from(totals, describeRow) };
  }

  /** @returns How many requests this one stands for; 0 if it is not in the sample. */
  #drawWeight(client: Connection, bytes: number): number {
    const { nowMs } = this.#turn;
    if (nowMs >= this.#secondEndsMs) {
      this.#secondEndsMs = nowMs + 1000;
      this.#exactLeft = exactPerSecond;
    }
    if (this.#exactLeft > 0) {
      this.#exactLeft--;
      return 1;
    }
    if (nowMs >= client.stats.countedMs + exactEveryMs) {
      client.stats.countedMs = nowMs;
      return 1;
    }
    const chance = Math.min(1, 1 / 64 + bytes / exactFromBytes);
    return this.#random.uint32() < chance * 2 ** 32 ? 1 / chance : 0;
  }

  #makeKey({ authIds, remoteAddress }: Connection, code: number, body: JuteReader, start: number): string {
    const client = this.#clients.getOrInsertComputed(
      authIds,
      () => `${remoteAddress}\n${replaceControlCharacters(this.#access.describeLogins(authIds))}`,
    );
    this.#reader.reset(body.bytes, start, body.end);
    const path = maskNumbers(replaceControlCharacters(readPath(code, this.#reader)));
    return `${client}\n${operationOf(code)}\n${path.replaceAll("/", "\n")}`;
  }

  #add(key: string, session: SessionId, weight: number, bytes: number, isError: boolean): void {
    const row = this.#recent.getOrInsertComputed(key, makeEmptyRow);
    addToRow(row, weight, weight * bytes, isError ? weight : 0);
    addSessionBytes(row, session, weight * bytes);
    if (this.#recent.size >= rowsMax) this.#recent = mergeRows(this.#recent, rowsMax / 2);
  }
}

/** `create2` and `getChildren2` differ only in their replies, and clients' libraries do not show them. */
function operationOf(code: number): string {
  return opCodeNames.get(code)?.replace(/2$/, "") ?? "unknown";
}

/** @returns The path of a request, or "". A multi has that of its first part that is not a `check`. */
function readPath(code: number, body: JuteReader): string {
  // The body of any other request, such as a login, must not be shown.
  if (findOp(code) === undefined || withoutPath.has(code)) return "";
  try {
    if (code === OpCode.multi || code === OpCode.multiRead) {
      while (readMultiHeader(body) === OpCode.check) body.skip(body.fieldLength() + 4);
    }
    const length = Math.max(0, body.fieldLength());
    const text = decodeText(body.bytes, body.position, Math.min(length, pathBytesMax));
    return length > pathBytesMax ? `${text}…` : text;
  } catch (thrown) {
    if (!(thrown instanceof JuteError)) throw thrown;
    return "";
  }
}

function replaceControlCharacters(text: string): string {
  return text.replace(/[\0-\x1f\x7f-\x9f]/g, "\ufffd");
}

function describeRow(
  [key, { id, requests, bytes, errors, session, sessionShare }]: [string, TotalRow],
): TrafficRow {
  const [address, logins = "", operation = "*", ...names] = key.split("\n");
  return {
    id,
    client: logins === "" ? address : `${address} ${logins}`,
    operation,
    path: names.join("/"),
    requests: Math.round(requests),
    bytes: Math.round(bytes),
    errors: Math.round(errors),
    session: sessionIdToHex(session),
    sessionShare: Math.round(1000 * sessionShare) / 1000,
  };
}
