/**
 * The fixed durations of failure detection and failover, in ms. `tickTime`, `initLimit` and `syncLimit` come
 * from zoo.cfg. None of these decides what is committed, or how long a session lasts.
 */
import { assert } from "./assert.ts";

export const timeouts = {
  /** Default of `silentLeaderMs`: followers leave a leader that sends no heartbeat for this long. */
  silentLeaderMs: 500,
  /** Default of `holdClientsMs`: a server without a leader keeps its clients for this long. */
  holdClientsMs: 2000,

  health: {
    /** Interval at which a server checks its own health. */
    checkMs: 100,
    /** A timer that fires this late indicates that the process was paused. */
    pauseMs: 10,
    /** After a pause this long, all session timeouts restart. */
    longPauseMs: 1000,
    /** Once a disk call has been in flight for this long, the server avoids reads that would block. */
    stalledDiskMs: 200,
    /** A disk is sick if one call takes this long. */
    slowDiskMs: 1000,
    /** If a commit takes this long, the quorum's disks are considered slow. */
    slowCommitMs: 800,
    /** The leader reports a follower whose ack is this late, unless the follower has reported a cause. */
    lateAckMs: 1500,
    /** How long a server keeps reporting that it was paused or unreachable. */
    reportedMs: 30_000,
    /**
     * Blocking work up to this long fits between two heartbeats. Longer work suspends the heartbeat timeout.
     */
    shortWorkMs: 100,
    /** How long the heartbeat timeout stays extended after unexpectedly long work. */
    workRememberedMs: 120_000,
  },

  election: {
    /** How long to wait for a connected voter once a quorum agrees (FastLeaderElection.finalizeWait). */
    finalizeMs: 200,
    /** How long to wait, once a quorum agrees, for a voter that is being dialled for the first time. */
    firstDialMs: 50,
    /** Minimum interval between identical replies, so that two servers do not answer each other for ever. */
    sameReplyMs: 20,
    /** Maximum interval at which an abstaining server polls for the leader, its only way to learn of one. */
    askMs: 1000,
    /** After this time without a leader, a server assumes that the others need its vote. */
    neededAfterMs: 1000,
    /** At startup a server waits for all voters for two ticks, but no longer than this. */
    startWaitMs: 1000,
    /** A quorum of empty servers waits this long for the other voters. */
    bootstrapMs: 5000,
    /** An ineligible server becomes a candidate after this time, even if the others could elect a leader. */
    ineligibleMs: 5000,
    /** A follower that cannot reach its leader may take this much longer than `initLimit` to give up. */
    lateFollowerMs: 1000,
    /** Interval at which a leader sends its vote to voters that do not follow it. */
    announceMs: 2000,
    /**
     * How long a server remembers that the rest of the ensemble is serving without it. It rechecks every
     * minute.
     */
    rememberedMs: 120_000,
  },

  electionPort: {
    /** Interval between two dials of a voter. */
    redial: { firstMs: 10, maxMs: 1000 },
    /**
     * A server that is silent for this long during an election is dialled again. After a partition, TCP may
     * take minutes to retry on the old connection.
     */
    silence: { firstMs: 1000, maxMs: 16_000 },
    /**
     * How long to wait for a server with a higher id to connect back. A second handshake would disrupt that.
     */
    connectBackMs: 1000,
    /**
     * A handshake that arrives this soon after a new connection crossed with that connection, so it causes no
     * further dial.
     */
    crossingMs: 500,
    /** A connection that ends this soon, and without a message, counts as refused. */
    refusedMs: 500,
  },

  join: {
    /** How long a member waits for its own disk before it lets the other servers proceed without it. */
    ownDiskMs: 200,
    /** How long a learner waits for an elected leader that runs Zoon. `initLimit` applies as well. */
    answer: { firstMs: 1000, maxMs: Infinity },
    /**
     * How long a server keeps a learner's connection open before it knows whether it has won the election.
     */
    earlyLearnerMs: 1000,
    /** A learner's first attempts to dial the leader are 1, 2, 3 and 4 times this delay apart. */
    redialMs: 10,
    /** How long a learner redials a running leader that refuses it. Apache opens its quorum port late. */
    openPortMs: 3000,
  },

  retry: {
    /** A role that lasted this long counts as a success. A rolling restart can end a role within 1 s. */
    successMs: 250,
    /** Delay before the next election, after three or more consecutive failed roles. */
    role: { firstMs: 40, maxMs: 1000 },
    /**
     * Delay of the next election after a disk error. It doubles only while the leader's snapshot does not
     * fit.
     */
    disk: { firstMs: 1000, maxMs: 30_000 },
  },

  handOver: {
    /**
     * Timeout of each of the two probes of the designated leader. Clients are still served during the probes.
     */
    probeMs: 1000,
    /** Timeout of each of the two hand-over steps during which writes wait for the designated leader. */
    stepMs: 750,
    /**
     * How long to wait for the other learners to disconnect. Slower ones discover the new leader themselves.
     */
    othersMs: 50,
    /** How long a stopping leader waits for its last commits. */
    stopMs: 200,
    /** A preferred server must have been a follower for this long before it gets the leadership. */
    preferred: { firstMs: 5000, maxMs: 300_000 },
    /** A hand-over to a preferred server has failed if the leadership returns within this time. */
    successMs: 60_000,
    /**
     * To be chosen as the next leader, a follower may ack at most this much later than the fastest follower.
     */
    lagMs: 400,
    /** How long a slow ack counts against a follower when the next leader is chosen. */
    lagRememberedMs: 5000,
  },

  mirror: {
    /** Delay between two dials of a voter, and after a round in which no voter was the leader. */
    redialMs: 20,
    nextRoundMs: 500,
    /** A mirror that followed for this long reconnects at once. */
    successMs: 10_000,
    /** Back-off after a short-lived connection, since each attempt may make the leader send a snapshot. */
    retry: { firstMs: 1000, maxMs: 60_000 },
  },

  /** These times affect only what a server reports to an operator. */
  report: {
    /** After this time without serving clients, a server reports the reason. */
    waitingMs: 1000,
    /** A reason that applies again is logged again after it has lasted this long. */
    repeatMs: 5000,
    /** An election is stuck if no vote has changed for this long. */
    stuckMs: 1000,
    /** An elected server that is not reached in this time may have a blocked port. */
    unreachedMs: 500,
    /**
     * Probe intervals for a follower's open port, a follower's blocked port, and a silent voter, in that
     * order.
     */
    openPortMs: 10_000,
    blockedPortMs: 1000,
    silentVoterMs: 3000,
    /** Timeouts for dialling a follower's port, which gets two attempts, and a silent voter's port. */
    followerDialMs: 700,
    voterDialMs: 1000,
    /** How long a failed login between servers is named as the reason for a wait. */
    failedLoginMs: 10_000,
  },

  /** With `readonlymode.enabled`: reads are served after this time without a leader, or after one tick. */
  readOnlyAfterMs: 2000,
};

const { silentLeaderMs, holdClientsMs, health, election, join, handOver, report } = timeouts;

function assertOrder(reason: string, ...durations: number[]): void {
  assert(durations.every((ms, at) => at === 0 || durations[at - 1] <= ms), reason);
}

assertOrder("short work does not trigger a heartbeat timeout", 2 * health.shortWorkMs, silentLeaderMs);
assertOrder(
  "clients are held through a failover, even if the first winner is unreachable",
  silentLeaderMs + join.answer.firstMs + 2 * election.finalizeMs,
  holdClientsMs,
);
assertOrder(
  "an elected leader keeps a learner's connection for as long as the learner waits",
  join.answer.firstMs,
  join.earlyLearnerMs,
);
assertOrder(
  "a voter with a slow disk abstains only after the others have stopped waiting for its vote",
  election.finalizeMs,
  join.ownDiskMs,
);
assertOrder(
  "a learner stops waiting for its disk and joins before the disk counts as sick",
  2 * (join.ownDiskMs + health.checkMs),
  health.slowDiskMs,
);
assertOrder(
  "a designated leader without a backlog has time for each step of a hand-over",
  handOver.lagMs,
  handOver.stepMs,
  handOver.probeMs,
);
assertOrder(
  "slow commits are detected before a slow local disk, and a slow disk before a late ack",
  health.slowCommitMs + 2 * health.checkMs,
  health.slowDiskMs,
  health.lateAckMs - 2 * health.checkMs,
);
assertOrder(
  "an election waits longer before each fallback",
  election.firstDialMs,
  election.finalizeMs,
  election.neededAfterMs,
  election.ineligibleMs,
);
assertOrder(
  "a new ensemble waits for servers that start with it",
  election.startWaitMs,
  election.bootstrapMs,
);
assertOrder(
  "an ordinary election is not reported",
  election.finalizeMs,
  report.unreachedMs,
  report.waitingMs,
);
