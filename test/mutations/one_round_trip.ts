import { listMutations, type Mutation } from "./mutation.ts";

const acks = "src/consensus/leader_acks.ts";
const leader = "src/consensus/leader_protocol.ts";
const leaderRole = "src/replication/leader/leader_role.ts";
const requests = "src/replication/leader/learner_requests.ts";
const learner = "src/consensus/learner_protocol.ts";
const learnerRole = "src/replication/learner/learner_role.ts";
const leaderScript = "test/unit/consensus/leader_protocol_test.ts";
const learnerScript = "test/unit/consensus/learner_protocol_test.ts";

/** The rules of docs/internals/replication.md, "One round trip", by their numbers there. */
export const oneRoundTrip: readonly Mutation[] = [
  ...listMutations(leader, "own-commit-needs-a-quorum", {
    "rule 1: each follower gets LEADERACK": ["tell(this.#sufficient, zxid)", "tell(this.#followers, zxid)"],
  }),
  ...listMutations(acks, leaderScript, {
    "rule 1: a follower without the feature gets LEADERACK": ["!follower.takesLeaderAcks || ", ""],
  }),
  ...listMutations(leader, leaderScript, {
    "rule 1: a follower gets LEADERACK by the quorum of an earlier membership": [
      "    }\n    this.#findSufficientFollowers();\n",
      "    }\n",
    ],
  }),
  ...listMutations(leader, "own-commit-during-a-reconfig", {
    "rule 2: LEADERACK is sent during a reconfiguration": ["if (this.#quorums.length === 1) ", ""],
  }),
  ...listMutations(learner, "own-commit-needs-both-disks", {
    "rule 3: a follower commits without its own disk": [
      "upTo = Math.min(this.#durable, this.#leaderDurable)",
      "upTo = this.#leaderDurable",
    ],
    "rule 3: a follower commits without the leader's disk": [
      "upTo = Math.min(this.#durable, this.#leaderDurable)",
      "upTo = this.#durable",
    ],
  }),
  ...listMutations(learnerRole, "own-commit-needs-both-disks", {
    "rule 3: a follower commits before it acks": [
      "    while (this.#owesAck(zxid)) {",
      "    this.#options.onAcked(zxid);\n    while (this.#owesAck(zxid)) {",
    ],
  }),
  ...listMutations(learner, learnerScript, {
    "rule 3: a LEADERACK may be beyond the last proposal": [
      "if (zxid > this.#lastProposed) {",
      "if (false) {",
    ],
    "rule 3: an observer accepts LEADERACK": ["  PacketType.leaderAck,\n", ""],
  }),
  ...listMutations(leader, "return-after-an-own-commit", {
    "rule 4: a returning follower loses a txn that it has committed": ["!mayBeAhead && ", ""],
    "rule 5: a queued follower's ACKEPOCH is no ack": [
      "learner.durableZxid === null ? -1 : this.#acks.findOwnCommit(learner)",
      "-1",
    ],
  }),
  ...listMutations(acks, "emptied-after-an-own-commit", {
    "rule 4: a follower that names no durable zxid does not wait": ["?? Infinity", "?? -1"],
  }),
  ...listMutations(learner, "emptied-after-an-own-commit", {
    "rule 5: an emptied server names a durable zxid": ["dataEpoch > 0", "!wantsSnapshot"],
  }),
  ...listMutations(leader, "emptied-after-an-own-commit", {
    "rule 5: a follower that names no durable zxid acks all that it was told": [
      "learner.durableZxid === null ? -1 : ",
      "",
    ],
  }),
  ...listMutations("src/replication/learner/follower_sync.ts", "return-before-the-fsync", {
    "rule 5: ACKEPOCH names a txn that is not durable": ["database.log.loggedZxid", "zxid"],
  }),
  ...listMutations(leaderRole, "sync-at-the-leader-after-an-own-commit", {
    "rule 6: a sync at the leader misses a follower's own commit": ["learners.highestTold, ", ""],
  }),
  ...listMutations(requests, "sync-at-a-follower-after-an-own-commit", {
    "rule 7: the answer to a sync names no proposal": ["PacketType.sync, lastProposed", "PacketType.sync, 0"],
  }),
  ...listMutations(requests, "sync-at-a-deposed-leader", {
    "rule 7: two servers of five answer a sync": [" && this.#learners.check.isConfirmedBy(progress)", ""],
  }),
  ...listMutations(requests, "test/unit/replication/leader_peer_test.ts", {
    "rule 7: a follower without the feature has to wait for the txn": ["progress.takesLeaderAcks && ", ""],
  }),
  ...listMutations(learnerRole, "renewals-pass-a-waiting-sync", {
    "rule 8: renewals wait behind syncs": ["this.#syncAnswers.push(", "this.#sessionAnswers.push("],
  }),
  ...listMutations(acks, "expiry-during-a-move", {
    "rule 9: LEADERACK overtakes the answer to a move": [" || follower.unansweredMoves > 0", ""],
  }),
  ...listMutations(leaderRole, "move-with-two-of-five", {
    "rule 10: two servers of five resume a session": ["learners!.check.isConfirmedBy(asker)", "asker"],
  }),
  ...listMutations(leaderRole, "round-trips", {
    "rule 10: each move waits for a round": ["learners!.check.isConfirmedBy(asker) ? 0 : ", ""],
  }),
];
