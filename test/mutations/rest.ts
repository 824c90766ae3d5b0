import type { Mutation } from "./mutation.ts";

const backPressure = "src/serving/back_pressure.ts";
const memoryTest = "test/unit/serving/client_memory_test.ts";

/** Waits that never end, and what a client leaves behind. */
export const rest: readonly Mutation[] = [
  {
    bug: "every paused client counts as heard, so a hung reader's lock never ends",
    file: backPressure,
    from: "this.waitsForServer || memory.progressMs",
    to: "this.#isSocketPaused || memory.progressMs",
    noticedBy: [`${memoryTest}#lives only if it reads`],
  },
  {
    bug: "a close keeps the bytes of unsent replies, until large reads wait for ever",
    file: "src/serving/connection_memory.ts",
    from: "    this.#countReplies(0);\n",
    to: "",
    noticedBy: [`${memoryTest}#returns all memory`],
  },
  {
    bug: "a close keeps the bytes of a large request, until large writes wait for ever",
    file: "src/serving/connection_memory.ts",
    from: "    this.setAdmitted(0);\n",
    to: "",
    noticedBy: [`${memoryTest}#returns all memory`],
  },
  {
    bug: "a SASL login frees no withheld event",
    file: "src/serving/connection_requests.ts",
    from: "if (isLogin && error === ErrorCode.ok)",
    to: "if (code === OpCode.auth && error === ErrorCode.ok)",
    noticedBy: ["test/unit/serving/withheld_events_test.ts"],
  },
  {
    bug: "after a full disk, a reconnect waits for a refused txn",
    file: "src/replication/leader/leader_role.ts",
    from: "Math.min(session.lastZxid, this.lastProposed)",
    to: "session.lastZxid",
    noticedBy: ["test/unit/replication/leader_role_test.ts#waits for nothing"],
  },
];
