import type { Mutation } from "./mutation.ts";

const memory = "src/serving/client_memory.ts";
const requests = "src/serving/connection_requests.ts";
const backPressure = "src/serving/back_pressure.ts";
const unitTest = "test/unit/serving/client_memory_test.ts";

/** The memory of clients, and who waits for it. */
export const limits: readonly Mutation[] = [
  {
    bug: "a use borrows without counting the others",
    file: memory,
    from: "(tree.bytes) - used",
    to: "(tree.bytes)",
    noticedBy: [`${unitTest}#borrows only`],
  },
  {
    bug: "one reply's limit stays on the shared buffer",
    file: requests,
    from: "      out.bytesMax = Infinity;\n",
    to: "",
    noticedBy: [`${unitTest}#limit of one reply`],
  },
  {
    bug: "large reads never wait",
    file: backPressure,
    from: "if (!mayBeFull || requests.estimateReply",
    to: "if (mayBeFull || requests.estimateReply",
    noticedBy: [`${unitTest}#large reads wait`],
  },
  {
    bug: "a client that waits for the server counts as silent",
    file: backPressure,
    from: "this.waitsForServer || memory.progressMs",
    to: "memory.progressMs",
    noticedBy: ["lock-through-a-stall-of-a-follower"],
  },
  {
    bug: "clients that hang keep their memory for ever",
    file: "src/serving/client_hub.ts",
    from: "    this.memory.closeStalled(nowMs);\n",
    to: "",
    noticedBy: ["crowd-at-two-limits"],
  },
  {
    bug: "a writer that the server has paused counts as stalled",
    file: memory,
    from: " && !backPressure.waitsForServer",
    to: "",
    noticedBy: [`${unitTest}#do not stall while`, `${unitTest}#wait for a stalled disk`],
  },
  {
    bug: "restored watches have no limit",
    file: requests,
    from: "this.#host.watches.bytes > bytesBefore",
    to: "this.#host.watches.bytes < bytesBefore",
    noticedBy: [`${unitTest}#sets all its watches again`],
  },
];
