import { listMutations, type Mutation } from "./mutation.ts";

const load = "test/unit/cli/bench/received_load_test.ts";
const figures = "test/unit/cli/bench/true_figures_test.ts";

/** The load that the bench sends, and the figures that it reports. */
export const calibration: readonly Mutation[] = [
  ...listMutations("cli/bench/load/mix_load.ts", load, {
    "--in-flight 8 sends one request at a time": ["let room = this.plan.inFlight -", "let room = 1 -"],
  }),
  ...listMutations("cli/bench/load/request_fields.ts", load, {
    "--distribution zipf is uniform": ["(plan.distribution,", '("uniform",'],
  }),
  ...listMutations("cli/bench/bench_tree.ts", load, {
    "gets read 100 bytes, whatever --value-size says": ["key), value())", "key), new Uint8Array(100))"],
  }),
  ...listMutations("cli/bench/load/span.ts", figures, {
    "the wait for the last reply lowers the rate": ["return this.#scheduleMs;", "return this.#lastReplyMs;"],
    "overloaded servers keep any rate": ["!this.#hasFallenBehind()", "true"],
  }),
  ...listMutations("cli/bench/load/load.ts", figures, {
    "replies to the warm-up raise the rate": ["this.#corrections[tag]--;", ""],
  }),
  ...listMutations("cli/bench/question.ts", figures, {
    "a round of a list begins before a slow server has replied": ["2 * latencyMs", "0"],
  }),
];
