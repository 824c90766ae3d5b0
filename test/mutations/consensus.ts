import type { Mutation } from "./mutation.ts";

const leader = "src/consensus/leader_protocol.ts";
const learner = "src/consensus/learner_protocol.ts";

/** Elections, ZAB, and the roles of leader and learner. */
export const consensus: readonly Mutation[] = [
  {
    bug: "servers that an ensemble has gone on without elect a leader beside it",
    file: "src/consensus/election_input.ts",
    from: "nowMs >= elsewhere.atMs + timeouts.election.rememberedMs",
    to: "nowMs >= 0",
    noticedBy: ["test/simulation/lost_quorum_test.ts"],
  },
  {
    bug: "an epoch is current before its history is logged",
    file: learner,
    from: "    if (this.#isUnlogged) {\n      return this.#effects.persistSnapshot(",
    to: "    this.#effects.beginEpoch(this.#epoch);\n" +
      "    if (this.#isUnlogged) {\n      return this.#effects.persistSnapshot(",
    noticedBy: ["zookeeper-4643", "seeds"],
  },
  {
    bug: "NEWLEADER is acked before its history is logged",
    file: learner,
    from: "    if (this.#isUnlogged) {\n      return this.#effects.persistSnapshot(",
    to: "    this.#effects.beginEpoch(this.#epoch);\n    this.#effects.sendAck(packet.zxid);\n" +
      "    if (this.#isUnlogged) {\n      return this.#effects.persistSnapshot(",
    noticedBy: ["zookeeper-4646", "seeds"],
  },
  {
    bug: "a follower keeps a tree whose NEWLEADER never came",
    file: "src/replication/learner/follower_peer.ts",
    from: "if (this.#protocol.isTreeAhead) {",
    to: "if (this.#protocol.isTreeAhead && this.#hasEnded === null) {",
    noticedBy: ["zookeeper-3642", "seeds"],
  },
  {
    bug: "a follower's second ack of an epoch counts",
    file: learner,
    from: "isAck = false;",
    to: "",
    noticedBy: ["seeds", "test/unit/consensus/learner_protocol_test.ts"],
  },
  {
    bug: "a leader counts an ack of an epoch that does not count",
    file: leader,
    from: `if (this.#phase === "history" && currentEpoch !== -1) {`,
    to: `if (this.#phase === "history") {`,
    noticedBy: ["test/unit/consensus/leader_protocol_test.ts"],
  },
  {
    bug: "a leader ignores that a follower has newer data",
    file: leader,
    from: "if (this.#isAhead(zxid, currentEpoch)) return this.#onAhead(learner, currentEpoch);",
    to: "",
    noticedBy: ["newer-than-its-leader", "test/unit/consensus/leader_protocol_test.ts", "seeds"],
  },
  {
    bug: "a new epoch ignores those that followers have accepted",
    file: "src/consensus/epoch_choice.ts",
    from: "this.#epoch = Math.max(this.#epoch, acceptedEpoch + 1);",
    to: "",
    noticedBy: ["seeds", "test/unit/consensus/leader_protocol_test.ts"],
  },
  {
    bug: "elections compare the zxid the wrong way round",
    file: "src/consensus/data_order.ts",
    from: "|| one.zxid - other.zxid",
    to: "|| other.zxid - one.zxid",
    noticedBy: ["test/unit/consensus/election_test.ts", "zookeeper-2832"],
  },
  {
    bug: "elections do not compare epochs",
    file: "src/consensus/data_order.ts",
    from: "one.peerEpoch - other.peerEpoch || ",
    to: "",
    noticedBy: ["test/unit/consensus/election_test.ts", "zookeeper-2832"],
  },
  {
    bug: "a leader commits what one server has on disk",
    file: "src/consensus/commit_tracker.ts",
    from: "return this.#quorum.reachedByQuorum(this.#acked);",
    to: "return this.furthest();",
    noticedBy: ["test/unit/consensus/commit_tracker_test.ts", "zookeeper-2845"],
  },
  {
    bug: "acks count from before a server cut off its log",
    file: "src/consensus/commit_tracker.ts",
    from: "this.#tally.forget(from, zxid);",
    to: "",
    noticedBy: ["test/unit/consensus/commit_tracker_test.ts", "acks-before-a-cut"],
  },
  {
    bug: "a new epoch is the one that the leader has accepted before",
    file: "src/consensus/epoch_choice.ts",
    from: "this.#epoch = acceptedEpoch + 1;",
    to: "this.#epoch = acceptedEpoch;",
    noticedBy: ["test/unit/consensus/leader_protocol_test.ts", "seeds"],
  },
  {
    bug: "a leader cuts off txns that a proposed membership may have committed",
    file: leader,
    from: "!quorum.contains(new Set(quorum.voters).difference(all))",
    to: "quorum.voters.length > 0",
    noticedBy: ["joiners-may-have-committed", "test/unit/consensus/leader_protocol_test.ts"],
  },
  {
    bug: "a leader serves before a quorum has its history",
    file: leader,
    from: " || !this.#isQuorum(this.#synced)) return;",
    to: ") return;",
    noticedBy: ["test/unit/consensus/leader_protocol_test.ts", "seeds"],
  },
  {
    bug: "a follower acks a proposal before its fsync",
    file: "src/replication/learner/learner_role.ts",
    from: " && this.#unacked.peek()! <= durable;",
    to: ";",
    noticedBy: ["test/unit/replication/learner_role_test.ts", "seeds"],
  },
  {
    bug: "a leader writes over txns that it keeps for its learners",
    file: "src/replication/leader/leader_role.ts",
    from: "onApplied(zxid, learners?.committedLog)",
    to: "onApplied(zxid, undefined)",
    noticedBy: ["test/unit/replication/leader_peer_test.ts"],
  },
  {
    bug: "a leader begins an epoch that its own disk has not accepted",
    file: "src/consensus/leader_protocol.ts",
    from: '"history" || this.#isWriting ||',
    to: '"history" ||',
    noticedBy: ["test/unit/consensus/leader_protocol_test.ts", "seeds"],
  },
];
