import type { Random } from "../../../src/base/random.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { encodeAcl, openAcl } from "../../../src/protocol/acl.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { writeMultiEnd, writeMultiHeader } from "../../../src/protocol/multi_header.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { BenchConnection } from "./bench_connection.ts";
import type { CacheLog } from "./cache_log.ts";
import { type Ledger, noCounter, toCounterId } from "./ledger.ts";
import { operationNames, tagOf } from "./operations.ts";
import type { BenchPlan } from "./plan.ts";
import { RequestFields } from "./request_fields.ts";

/** Tag of an auxiliary request, which is not measured. */
export const auxiliary = 255;
/**
 * Most ephemeral znodes of a connection. Further ones replace the oldest, so that closing the session stays
 * cheap.
 */
const ephemeralsMax = 100;
export const anyVersion = -1;

/**
 * For a connection's persistent (c) and ephemeral (e) znodes: the range of numbers in use, from `oldest` up
 * to `next`.
 */
type OwnZnodes = Readonly<Record<"c" | "e", { oldest: number; next: number }>>;

/**
 * Chooses the next operation of a mix at random, by weight, and adds its request to a connection.
 *
 * A delete needs a znode, so this also counts the znodes that each connection has created. If there is none,
 * an auxiliary request creates one first.
 */
export class RequestMix {
  readonly #plan: BenchPlan;
  readonly #fields: RequestFields;
  readonly #random: Random;
  /** Tags of the operations, and their cumulative weights. */
  readonly #tags: readonly number[];
  readonly #upTo: readonly number[];
  readonly #own = new Map<BenchConnection, OwnZnodes>();
  readonly #ledger: Ledger | null;
  readonly #cacheLog: CacheLog | undefined;

  constructor(plan: BenchPlan, random: Random, ledger: Ledger | null, cacheLog?: CacheLog) {
    this.#plan = plan;
    this.#ledger = ledger;
    this.#cacheLog = cacheLog;
    this.#fields = new RequestFields(plan, random);
    this.#random = random;
    let sum = 0;
    this.#upTo = plan.mix.map(({ weight }) => sum += weight);
    this.#tags = plan.mix.map(({ operation }) => tagOf[operation]);
  }

  /** The next unused number for znode names, over all connections. */
  get nextNumber(): number {
    return this.#own.values().reduce((most, { c, e }) => Math.max(most, c.next, e.next), 0);
  }

  /** @returns The tag of an operation, chosen by weight. */
  choose(): number {
    const tags = this.#tags;
    if (tags.length === 1) return tags[0];
    const upTo = this.#upTo;
    const value = this.#random.uint32() / 0x100000000 * upTo[upTo.length - 1];
    let at = 0;
    while (at < tags.length - 1 && value >= upTo[at]) at++;
    return tags[at];
  }

  /** Queues the next request on the connection, preceded by an auxiliary request if one is needed. */
  add(connection: BenchConnection, sentMs: number): void {
    const tag = this.choose();
    switch (tag) {
      case tagOf.get:
        return this.#queueRead(connection, OpCode.getData, tag, sentMs);
      case tagOf.exists:
        return this.#queueRead(connection, OpCode.exists, tag, sentMs);
      case tagOf.children:
        return this.#queueRead(connection, OpCode.getChildren2, tag, sentMs);
      case tagOf.set:
        return this.#endRequest(
          connection,
          this.#writeSet(connection, connection.beginRequest(OpCode.setData, tag, sentMs), sentMs),
        );
      case tagOf.multi:
        return this.#queueMulti(connection, sentMs);
      case tagOf.sync:
        connection.beginRequest(OpCode.sync, tag, sentMs).string(this.#plan.root);
        return this.#endRequest(connection);
      case tagOf.create:
        return this.#create(connection, "c", tag, sentMs);
      case tagOf.delete:
        if (this.#countOwnZnodes(connection, "c") === 0) this.#create(connection, "c", auxiliary, sentMs);
        return this.#delete(connection, "c", tag, sentMs);
      case tagOf["create-ephemeral"]:
        if (this.#countOwnZnodes(connection, "e") >= ephemeralsMax) {
          this.#delete(connection, "e", auxiliary, sentMs);
        }
        return this.#create(connection, "e", tag, sentMs);
      default:
        throw new Error(`RequestMix has no request for the operation ${operationNames[tag]}`);
    }
  }

  /**
   * Deletes none of the znodes that the connection has created so far. After a lost connection nobody knows
   * which of the persistent ones exist, and the ephemeral ones end with a session.
   */
  forgetOwnZnodes(connection: BenchConnection, kind: keyof OwnZnodes): void {
    const own = this.#getOwnZnodes(connection)[kind];
    own.oldest = own.next;
  }

  #queueRead(connection: BenchConnection, opCode: number, tag: number, sentMs: number): void {
    const out = connection.beginRequest(opCode, tag, sentMs);
    if (tag === tagOf.children) this.#fields.writeDirectory(out);
    else this.#fields.writeKey(out);
    out.bool(false);
    this.#endRequest(connection);
  }

  /** Writes the fields of a setData request. @returns The id of the key's counter in the ledger. */
  #writeSet(connection: BenchConnection, out: JuteWriter, sentMs: number): number {
    const key = this.#fields.writeKey(out);
    this.#cacheLog?.onSetSent(connection, key, sentMs);
    this.#fields.writeValue(out);
    out.int(anyVersion);
    return toCounterId("sets", key);
  }

  /** Queues a multi that checks one key and sets two. */
  #queueMulti(connection: BenchConnection, sentMs: number): void {
    const out = connection.beginRequest(OpCode.multi, tagOf.multi, sentMs);
    writeMultiHeader(out, OpCode.check);
    this.#fields.writeKey(out);
    out.int(anyVersion);
    writeMultiHeader(out, OpCode.setData);
    const first = this.#writeSet(connection, out, sentMs);
    writeMultiHeader(out, OpCode.setData);
    const second = this.#writeSet(connection, out, sentMs);
    writeMultiEnd(out);
    this.#endRequest(connection, first, second);
  }

  #create(connection: BenchConnection, kind: keyof OwnZnodes, tag: number, sentMs: number): void {
    const out = connection.beginRequest(OpCode.create, tag, sentMs);
    const number = this.#getOwnZnodes(connection)[kind].next++;
    const directory = this.#fields.writeCreated(out, kind, connection.number, number);
    this.#fields.writeValue(out);
    out.vector(openAcl, encodeAcl);
    out.int(kind === "c" ? CreateFlag.persistent : CreateFlag.ephemeral);
    this.#endRequest(connection, toCounterId(kind === "c" ? "creates" : "ephemerals", directory));
  }

  #delete(connection: BenchConnection, kind: keyof OwnZnodes, tag: number, sentMs: number): void {
    const out = connection.beginRequest(OpCode.delete, tag, sentMs);
    const number = this.#getOwnZnodes(connection)[kind].oldest++;
    const directory = this.#fields.writeCreated(out, kind, connection.number, number);
    out.int(anyVersion);
    this.#endRequest(connection, kind === "c" ? toCounterId("deletes", directory) : noCounter);
  }

  #endRequest(connection: BenchConnection, counter = noCounter, other = noCounter): void {
    connection.endRequest();
    this.#ledger?.onSent(connection, counter, other);
  }

  #countOwnZnodes(connection: BenchConnection, kind: keyof OwnZnodes): number {
    const { oldest, next } = this.#getOwnZnodes(connection)[kind];
    return next - oldest;
  }

  #getOwnZnodes(connection: BenchConnection): OwnZnodes {
    let own = this.#own.get(connection);
    if (own === undefined) {
      const none = { oldest: this.#plan.firstNumber, next: this.#plan.firstNumber };
      this.#own.set(connection, own = { c: none, e: { ...none } });
    }
    return own;
  }
}
