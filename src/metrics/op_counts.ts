import type { Counter } from "./counter.ts";

/** The suffixes of `op_count_*`, and the request types that each counts (FinalRequestProcessor). */
const typesByName = {
  create: [1, 15, 19, 21],
  delete: [2, 20],
  exists: [3],
  get_data: [4],
  set_data: [5],
  get_acl: [6],
  set_acl: [7],
  get_children: [8, 12],
  sync: [9],
  ping: [11],
  check: [13],
  multi: [14],
  reconfig: [16],
  check_watches: [17],
  remove_watches: [18],
  multi_read: [22],
  set_watches: [101, 105],
  get_ephemerals: [103],
  get_all_children_number: [104],
  add_watch: [106],
  who_am_i: [107],
  create_session: [-10],
  close_session: [-11],
};

const lowestType = -11;
const highestType = 107;

/** Answered requests by type, as Apache counts them from 3.10 on. Types that Apache lacks are not counted. */
export class OpCounts {
  readonly #total: Counter;
  readonly #byType = Array.from({ length: highestType - lowestType + 1 }, (): Counter | null => null);

  constructor(makeCounter: (name: string) => Counter) {
    this.#total = makeCounter("op_count_total");
    for (const [name, types] of Object.entries(typesByName)) {
      const counter = makeCounter(`op_count_${name}`);
      for (const type of types) this.#byType[type - lowestType] = counter;
    }
  }

  count(type: number): void {
    const counter = type >= lowestType && type <= highestType ? this.#byType[type - lowestType] : null;
    if (counter === null) return;
    counter.value++;
    this.#total.value++;
  }
}
