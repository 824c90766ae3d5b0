import { listMutations, type Mutation } from "./mutation.ts";

const scripts = "test/unit/consensus";

/** Bugs that a method `checkInvariants` notices as soon as they leave a field wrong. */
export const invariants: readonly Mutation[] = [
  ...listMutations("src/consensus/election.ts", `${scripts}/election_test.ts`, {
    "an abstention outlasts its election": ["    this.#abstaining.clear();\n", ""],
    "a server votes for itself with lost txns when the round wraps": [
      "isBetter = isLater ||",
      "isBetter = vote.electionEpoch > this.#round ||",
    ],
  }),
  ...listMutations("src/consensus/election_driver.ts", `${scripts}/election_test.ts`, {
    "the driver goes on looking after its server has found a leader": ['    this.#phase = "settled";\n', ""],
  }),
  ...listMutations("src/consensus/leader_protocol.ts", `${scripts}/leader_protocol_test.ts`, {
    "a follower that has left still confirms the quorum": [
      "this.#learners.remove(learner);\n    this.#findSufficientFollowers();",
      "this.#learners.remove(learner);",
    ],
    "the end of a third connection ends the wait of a server's second one": ["!free.isIntroducing && ", ""],
  }),
  ...listMutations("src/consensus/commit_tracker.ts", `${scripts}/commit_tracker_test.ts`, {
    "an ack that arrives during a reconfiguration counts only in the old quorum": [
      "if (this.#next !== null) this.#next.onAck(from, zxid);\n    else if",
      "if",
    ],
  }),
  ...listMutations("src/session/session_tracker.ts", "seeds", {
    "a removed session stays in its bucket": [
      "    if (session.bucket !== null) this.#removeFromBucket(session);\n    this.#size--;",
      "    this.#size--;",
    ],
  }),
  ...listMutations("src/serving/session_leases.ts", "seeds", {
    "a new session plans no renewal": ["    this.#planRenewal(connection.session!.timeoutMs);\n", ""],
  }),
];
