import type { Random } from "../../../src/base/random.ts";
import type { BenchConnection } from "./bench_connection.ts";
import { directoryOf } from "./layout.ts";
import { type CounterKind, counterOf, type Ledger, noCounter } from "./ledger.ts";
import { operationNames, tagOf } from "./operations.ts";
import type { BenchPlan } from "./plan.ts";
import type { Requests } from "./requests.ts";

/** Tag of an auxiliary request, which is not measured. */
export const auxiliary = 255;
/**
 * Most ephemeral znodes of a connection. Further ones replace the oldest, so that closing the session stays
 * cheap.
 */
const ephemeralsMax = 100;

/** The znodes that a connection has created, by number. */
interface OwnZnodes {
  /** Number of the next znode. */
  created: number;
  /** Number of the oldest znode that still exists. */
  deleted: number;
  ephemerals: number;
  ephemeralsDeleted: number;
}

/** An operation that is only auxiliary. */
const deleteEphemeral = operationNames.length;

/**
 * Writes to a connection's own znodes: the template, the count that gives the znode's number, and the
 * ledger's counter.
 */
const ownWrites: Record<
  number,
  { template: keyof Requests["templates"]; count: keyof OwnZnodes; counter?: keyof typeof CounterKind }
> = {
  [tagOf.create]: { template: "create", count: "created", counter: "creates" },
  [tagOf.delete]: { template: "delete", count: "deleted", counter: "deletes" },
  [tagOf["create-ephemeral"]]: { template: "createEphemeral", count: "ephemerals", counter: "ephemerals" },
  [deleteEphemeral]: { template: "deleteEphemeral", count: "ephemeralsDeleted" },
};

/**
 * Chooses the next operation of a mix at random, by weight, and adds its request to a connection.
 *
 * A delete needs a znode, so this also counts the znodes that each connection has created. If there is none,
 * an auxiliary request creates one first.
 */
export class RequestMix {
  readonly #requests: Requests;
  readonly #random: Random;
  /** Tags of the operations, and the sums of their weights up to each of them. */
  readonly #tags: readonly number[];
  readonly #upTo: readonly number[];
  readonly #own = new Map<BenchConnection, OwnZnodes>();
  readonly #firstNumber: number;
  readonly #ledger: Ledger | null;
  /** The ledger's counter for the last request, if that was in {@link ownWrites}. */
  #counter = noCounter;

  constructor({ mix, firstNumber }: BenchPlan, requests: Requests, random: Random, ledger: Ledger | null) {
    this.#firstNumber = firstNumber;
    this.#ledger = ledger;
    this.#requests = requests;
    this.#random = random;
    let sum = 0;
    this.#upTo = mix.map(({ weight }) => sum += weight);
    this.#tags = mix.map(({ operation }) => tagOf[operation]);
  }

  /** Tag of the first operation. Errors that belong to no operation are counted there. */
  get firstTag(): number {
    return this.#tags[0];
  }

  /** No connection has used this number or a higher one for a znode. */
  get nextNumber(): number {
    const next = (most: number, own: OwnZnodes) => Math.max(most, own.created, own.ephemerals);
    return this.#own.values().reduce(next, this.#firstNumber);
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

  /**
   * Adds the next request to those that the connection sends, and before it an auxiliary one if it needs
   * that.
   */
  add(connection: BenchConnection, sentMs: number): void {
    const tag = this.choose();
    if (tag === tagOf.delete) this.#provide(connection, sentMs);
    else if (tag === tagOf["create-ephemeral"]) this.#limitEphemerals(connection, sentMs);
    this.#add(connection, tag, tag, sentMs);
  }

  addSync(connection: BenchConnection, sentMs: number): void {
    this.#add(connection, tagOf.sync, auxiliary, sentMs);
  }

  /**
   * The connection was lost. Nobody knows which of its znodes exist, so they are left until the end of the
   * run.
   */
  onLost(connection: BenchConnection): void {
    const own = this.#ownOf(connection);
    own.deleted = own.created;
  }

  /** The session expired, and its ephemerals are deleted. */
  onExpired(connection: BenchConnection): void {
    const own = this.#ownOf(connection);
    own.ephemeralsDeleted = own.ephemerals;
  }

  #ownOf(connection: BenchConnection): OwnZnodes {
    let own = this.#own.get(connection);
    if (own === undefined) {
      const first = this.#firstNumber;
      own = { created: first, deleted: first, ephemerals: first, ephemeralsDeleted: first };
      this.#own.set(connection, own);
    }
    return own;
  }

  #add(connection: BenchConnection, operation: number, tag: number, sentMs: number): void {
    const at = connection.reserve(this.#requests.frameBytesMax);
    connection.commit(this.#write(operation, connection, at), tag, sentMs);
    if (this.#ledger === null) return;
    const { key, multiKeys: [one, other] } = this.#requests;
    if (operation === tagOf.multi) {
      this.#ledger.onSent(connection, counterOf("sets", one), counterOf("sets", other));
    } else this.#ledger.onSent(connection, operation === tagOf.set ? counterOf("sets", key) : this.#counter);
  }

  #write(operation: number, connection: BenchConnection, at: number): number {
    const requests = this.#requests;
    const { templates } = requests;
    const { out } = connection;
    this.#counter = noCounter;
    switch (operation) {
      case tagOf.get:
        return requests.ofKey(templates.get, out, at);
      case tagOf.set:
        return requests.ofKey(templates.set, out, at);
      case tagOf.exists:
        return requests.ofKey(templates.exists, out, at);
      case tagOf.children:
        return requests.children(out, at);
      case tagOf.multi:
        return requests.multi(out, at);
      case tagOf.sync:
        return requests.whole(templates.sync, out, at);
    }
    const { template, count, counter } = ownWrites[operation];
    const number = this.#ownOf(connection)[count]++;
    if (counter !== undefined) this.#counter = counterOf(counter, directoryOf(connection.number, number));
    return requests.ofCreated(templates[template], out, at, connection.number, number);
  }

  #provide(connection: BenchConnection, sentMs: number): void {
    const own = this.#ownOf(connection);
    if (own.deleted === own.created) this.#add(connection, tagOf.create, auxiliary, sentMs);
  }

  #limitEphemerals(connection: BenchConnection, sentMs: number): void {
    const own = this.#ownOf(connection);
    if (own.ephemerals - own.ephemeralsDeleted >= ephemeralsMax) {
      this.#add(connection, deleteEphemeral, auxiliary, sentMs);
    }
  }
}
