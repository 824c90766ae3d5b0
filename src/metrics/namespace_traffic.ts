import { Summary, type SummaryShare } from "./histogram.ts";

/** Largest number of namespaces. Further ones are ignored, so that random names cannot fill the memory. */
const namespacesMax = 1_000;
/** The namespace number shared by all ignored namespaces and by the root, whose name is "". */
export const ignoredNumber = 1;

/** Bytes per request in one namespace, which is the first part of a path. */
export interface NamespaceTraffic {
  /** Bytes that clients read (READ_PER_NAMESPACE). */
  readonly reads: Summary;
  /** Bytes that txns write (WRITE_PER_NAMESPACE). */
  readonly writes: Summary;
}

type Direction = keyof NamespaceTraffic;

function makeEmptyTraffic(): NamespaceTraffic {
  return { reads: new Summary(), writes: new Summary() };
}

/**
 * Traffic by namespace. A namespace has a number, from 1 on, so that a tree can remember the namespace of
 * each znode.
 */
export class TreeTraffic {
  readonly #byNumber: NamespaceTraffic[] = [makeEmptyTraffic()];
  readonly #numbers = new Map<string, number>();
  /** Numbers of namespaces that were removed. New namespaces reuse them. */
  readonly #freeNumbers: number[] = [];

  constructor() {
    this.findOrAssignNumber("");
  }

  /** @returns Traffic of the namespace with this number. */
  at(number: number): NamespaceTraffic {
    return this.#byNumber[number];
  }

  /** @returns The number of a namespace, or {@link ignoredNumber}. */
  findOrAssignNumber(name: string): number {
    const known = this.#numbers.get(name);
    if (known !== undefined) return known;
    if (this.#numbers.size > namespacesMax) return ignoredNumber;
    const number = this.#freeNumbers.pop() ?? this.#byNumber.push(makeEmptyTraffic()) - 1;
    this.#numbers.set(name, number);
    return number;
  }

  /** Drops the metrics of a namespace that has no znode left. Its number is no longer valid. */
  remove(name: string): void {
    const number = this.#numbers.get(name);
    if (number === undefined || name === "") return;
    this.#numbers.delete(name);
    this.at(number).reads.reset();
    this.at(number).writes.reset();
    this.#freeNumbers.push(number);
  }

  removeAll(): void {
    for (const name of this.#numbers.keys()) this.remove(name);
  }

  /** @returns The summary of each namespace that has traffic in this direction, by name. */
  summaries(direction: Direction): Map<string, Summary> {
    const all = Array.from(this.#numbers, ([name, number]) => [name, this.at(number)[direction]] as const);
    return new Map(all.slice(1).filter(([, { count }]) => count > 0));
  }

  /** @returns The recorded values, for another process to merge with {@link add}. */
  exportValues(direction: Direction): [name: string, SummaryShare][] {
    return Array.from(this.summaries(direction), ([name, summary]) => [name, summary.exportValues()]);
  }

  /** Adds the values that another process has recorded. */
  add(direction: Direction, shares: readonly (readonly [name: string, SummaryShare])[]): void {
    for (const [name, share] of shares) this.at(this.findOrAssignNumber(name))[direction].add(share);
  }

  reset(): void {
    for (const { reads, writes } of this.#byNumber) {
      reads.reset();
      writes.reset();
    }
  }
}
