import { timeouts } from "../../base/timeouts.ts";
import { fileOnly, setting } from "../key_row.ts";
import { decimalInteger, flag, fraction, javaInteger, ms, oneOf, path, serverIds, word } from "../values.ts";

/** Keys for the members of an ensemble. */
export const ensembleKeys = {
  initLimit: setting(fileOnly(decimalInteger({ min: 0, unit: "ticks" })), {
    about: "time for a follower to connect and get the leader's data. An ensemble needs this key",
  }),
  syncLimit: setting(fileOnly(decimalInteger({ min: 0, unit: "ticks" })), {
    about: "leader and follower disconnect after this long without a packet; see also " +
      "`silentLeaderMs`. An ensemble needs this key",
  }),
  connectToLearnerMasterLimit: setting(fileOnly(decimalInteger({ min: 0, unit: "ticks" })), {
    defaultText: "the smaller of `initLimit` and `syncLimit`",
    about: "time to connect to the leader",
  }),
  peerType: setting(
    fileOnly(oneOf<"participant" | "observer">({ participant: "participant", observer: "observer" })),
    { about: "is only validated: the `server.N` line decides whether a server is an observer" },
  ),
  standaloneEnabled: setting(fileOnly(flag), {
    default: true,
    about: "with `false`, a single server is an ensemble that can grow",
  }),
  reconfigEnabled: setting(fileOnly(flag), { default: false, about: "allow `reconfig`" }),
  dynamicConfigFile: setting(fileOnly(path("a file")), { about: "file with the `server.N` lines" }),
  quorumListenOnAllIPs: setting(fileOnly(flag), {
    default: false,
    about: "listen for other servers on all addresses",
  }),
  "multiAddress.enabled": setting(flag, {
    default: false,
    about: "a `server.N` line may have several addresses",
  }),
  leaderServes: setting(word("no"), {
    default: true,
    about: "with `no`, the leader serves no clients",
  }),
  syncEnabled: setting(fileOnly(flag), { default: true, about: "an observer writes txns to its disk" }),
  tcpKeepAlive: setting(flag, { default: false, about: "use TCP keep-alive between servers" }),
  commitLogCount: setting(decimalInteger(), {
    default: 500,
    about: "committed txns to keep in memory, for followers that lag",
  }),
  snapshotSizeFactor: setting(fraction(-1, 1), {
    default: 0.33,
    about: "a follower gets a snapshot if the txns that it lacks are larger than this fraction of a snapshot",
  }),
  "leader.maxConcurrentSnapSyncs": setting(javaInteger({ min: 1 }), {
    default: 10,
    about: "maximum number of servers without a vote that receive a snapshot at the same time",
  }),
  "leader.maxConcurrentDiffSyncs": setting(javaInteger({ min: 1 }), {
    default: 100,
    about: "maximum number of servers without a vote that receive missing txns at the same time",
  }),
  "leader.maxTimeToWaitForEpoch": setting(javaInteger({ min: -1, unit: ms }), {
    default: 1000,
    about: "a new leader that has no quorum yet steps down after this time if a voter is still in " +
      "the election; -1 waits for `initLimit`",
  }),
  silentLeaderMs: setting(decimalInteger({ min: 0, unit: ms }), {
    default: timeouts.silentLeaderMs,
    about: "followers start an election when the leader has been silent for this long; 0 waits for " +
      "`syncLimit`. Only Zoon has this key",
  }),
  holdClientsMs: setting(decimalInteger({ min: 0, unit: ms }), {
    default: timeouts.holdClientsMs,
    about: "a server without a leader keeps its clients connected for this long, or for 30 % of " +
      "their session timeout if that is shorter. Only Zoon has this key",
  }),
  preferredLeaders: setting(serverIds, {
    about: "ids of the servers that should lead if they can. Only Zoon has this key",
  }),
  leaderConnectDelayDuringRetryMs: setting(javaInteger({ min: 0, unit: ms }), {
    default: 100,
    about: "wait before connecting to the leader again",
  }),
  cnxTimeout: setting(decimalInteger({ min: 1, unit: ms }), {
    default: 5000,
    about: "time to connect to an election port",
  }),
  quorumCnxnTimeoutMs: setting(javaInteger({ min: -1, unit: ms }), {
    defaultText: "`syncLimit` ticks",
    about: "time for the handshake on an election port",
  }),
  electionPortBindRetry: setting(javaInteger({ min: 0 }), {
    default: 3,
    about: "attempts to open the election port; 0 is no limit",
  }),
  "fastleader.minNotificationInterval": setting(javaInteger({ min: 1, unit: ms }), {
    default: 200,
    about: "shortest time before a vote is sent again",
  }),
  "fastleader.maxNotificationInterval": setting(javaInteger({ min: 1, unit: ms }), {
    default: 60_000,
    about: "longest time before a vote is sent again",
  }),
  "observer.reconnectDelayMs": setting(javaInteger({ min: 0, unit: ms }), {
    default: 0,
    about: "an observer that lost its leader waits a random time up to this long before it reconnects",
  }),
  "observer.election.DelayMs": setting(javaInteger({ min: 0, unit: ms }), {
    default: 200,
    about: "additional random wait before an observer looks for the next leader",
  }),
};
