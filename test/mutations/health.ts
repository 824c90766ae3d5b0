import type { Mutation } from "./mutation.ts";

const lifecycle = "src/server/member/lifecycle.ts";

/** Each switches off one rule for sick servers, and names the failure that needs it. */
export const health: readonly Mutation[] = [
  {
    bug: "a member votes before its disk has shown that it works",
    file: "src/server/member/member.ts",
    from: "if (role !== undefined) database.prepareEpoch();",
    to: "",
    noticedBy: ["winner-with-a-hanging-disk"],
  },
  {
    bug: "a member waits for its disk before it looks for a leader",
    file: lifecycle,
    from: " && nowMs < sinceMs + waitMs",
    to: "",
    noticedBy: ["two-sick-of-five"],
  },
  {
    bug: "a learner waits for its disk although the leader has a quorum",
    file: lifecycle,
    from: "facts.isLeaderEstablished",
    to: "false",
    noticedBy: ["two-sick-of-five"],
  },
  {
    bug: "a leader drops a sick follower that it does not need",
    file: "src/consensus/leader_protocol.ts",
    from: "!learner.isSick ||",
    to: "true ||",
    noticedBy: ["hanging-disk"],
  },
  {
    bug: "learners wait initLimit for a winner",
    file: lifecycle,
    from: "backoffMs(timeouts.join.answer, this.#joinTimeouts)",
    to: "20_000",
    noticedBy: ["unreachable-winner"],
  },
  {
    bug: "the wait for a winner does not grow",
    file: lifecycle,
    from: "if (!leads) this.#joinTimeouts++;",
    to: "",
    noticedBy: ["distant-winner"],
  },
  {
    bug: "a winner sends no heartbeats",
    file: "src/replication/leader/leader_peer.ts",
    from: 'if (progress.phase === "broadcast" || (features',
    to: "if (true || (features",
    noticedBy: ["frozen-winner"],
  },
  {
    bug: "an unreachable winner stays eligible",
    file: lifecycle,
    from: "this.#isUnreachable = true;",
    to: "",
    noticedBy: ["unreachable-winner"],
  },
  {
    bug: "a leader that has heard no quorum for syncLimit stays eligible",
    file: lifecycle,
    from: "facts.hasQuorumTimedOut",
    to: "false",
    noticedBy: ["blocked-port-in-a-mixed-ensemble"],
  },
  {
    bug: "an unreachable server runs again while a voter still tries its port",
    file: "src/consensus/eligibility.ts",
    from: " && isFollowed",
    to: " && false",
    // Only Apache's followers stay that long.
    noticedBy: ["test/unit/consensus/eligibility_test.ts"],
  },
  {
    bug: "an unreachable server does not wait for more votes",
    file: "src/consensus/eligibility.ts",
    from: 'ineligibleReason === "sick" ? 0 : timeouts.election.graceMs',
    to: "0",
    noticedBy: ["blocked-quorum-port"],
  },
  {
    bug: "a sick server is eligible",
    file: lifecycle,
    from: 'isSick ? "sick" : null',
    to: "null",
    noticedBy: ["paused-candidate"],
  },
  {
    bug: "a paused leader proposes before a quorum has confirmed it",
    file: "src/replication/leader/leader_peer.ts",
    from: "<= this.#heartbeatExpiresMs",
    to: "<= Infinity",
    noticedBy: ["leader-paused"],
  },
  {
    bug: "a hand-over ignores a blocked port",
    file: lifecycle,
    from: "problem !== null",
    to: "false",
    noticedBy: ["hand-over-aborted"],
  },
  {
    bug: "a hand-over does not probe the disk",
    file: lifecycle,
    from: '{ step: "probing disk", zxid }, { kind: "propose no-op" }',
    to: '{ step: "draining" }, { kind: "pause writes" }',
    noticedBy: ["hand-over-to-an-idle-disk"],
  },
  {
    bug: "a hand-over goes to a follower that lags",
    file: "src/replication/leader/leader_followers.ts",
    from: " && keepsUp",
    to: "",
    noticedBy: ["hand-over-aborted"],
  },
  {
    bug: "a voter needs the vote of a follower to join its leader",
    file: "src/consensus/election.ts",
    from: "mayJoin && isNeeded",
    to: "false",
    noticedBy: ["follower-out-of-reach"],
  },
  {
    bug: "a reconnect waits for the disks",
    file: "src/replication/leader/leader_role.ts",
    from: "hasTxnInFlight ||",
    to: "true ||",
    noticedBy: ["reconnect-without-disks"],
  },
];
