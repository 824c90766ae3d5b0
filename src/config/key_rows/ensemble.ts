import { timeouts } from "../../base/timeouts.ts";
import { defineSetting, markFileOnly } from "../key_row.ts";
import {
  decimalInteger,
  flag,
  fraction,
  javaInteger,
  javaLong,
  ms,
  oneOf,
  path,
  serverIds,
  yesOrNo,
} from "../values.ts";

/** Keys for the members of an ensemble. */
export const ensembleKeys = {
  initLimit: defineSetting(markFileOnly(decimalInteger({ min: 0, unit: "ticks" })), {
    about: "time allowed for a follower to connect and sync with the leader. Required in an ensemble",
  }),
  syncLimit: defineSetting(markFileOnly(decimalInteger({ min: 0, unit: "ticks" })), {
    about: "leader and follower disconnect after this long without a packet; see also " +
      "`silentLeaderMs`. Required in an ensemble",
  }),
  connectToLearnerMasterLimit: defineSetting(markFileOnly(decimalInteger({ min: 0, unit: "ticks" })), {
    defaultText: "the smaller of `initLimit` and `syncLimit`",
    about: "timeout for connecting to the leader",
  }),
  peerType: defineSetting(
    markFileOnly(oneOf<"participant" | "observer">({ participant: "participant", observer: "observer" })),
    { about: "validated but not used: the `server.N` line decides whether a server is an observer" },
  ),
  standaloneEnabled: defineSetting(markFileOnly(flag), {
    default: true,
    about: "with `false`, a single server runs as an ensemble that can grow",
  }),
  reconfigEnabled: defineSetting(markFileOnly(flag), { default: false, about: "allow `reconfig`" }),
  dynamicConfigFile: defineSetting(markFileOnly(path("a file")), { about: "file with the `server.N` lines" }),
  quorumListenOnAllIPs: defineSetting(markFileOnly(flag), {
    default: false,
    about: "listen for other servers on all addresses",
  }),
  "multiAddress.enabled": defineSetting(flag, {
    default: false,
    about: "a `server.N` line may have several addresses",
  }),
  leaderServes: defineSetting(yesOrNo("no"), {
    default: true,
    about: "with `no`, the leader serves no clients, unless it was the only member when it began to lead",
  }),
  syncEnabled: defineSetting(markFileOnly(flag), {
    default: true,
    about: "with `false`, an observer writes no txns to its disk, so its files are out of date. With " +
      "`reconfigEnabled=true`, it also fetches all data again after a second without a leader",
  }),
  tcpKeepAlive: defineSetting(flag, { default: false, about: "use TCP keep-alive between servers" }),
  commitLogCount: defineSetting(decimalInteger(), {
    default: 500,
    about: "committed txns to keep in memory, for followers that lag; a value below 500 counts as 500",
  }),
  snapshotSizeFactor: defineSetting(fraction(-1, 1), {
    default: 0.33,
    about: "a follower is sent a snapshot if its missing txns exceed this fraction of the snapshot size",
  }),
  "leader.maxConcurrentSnapSyncs": defineSetting(javaInteger({ min: 1 }), {
    default: 10,
    about: "maximum number of concurrent snapshot syncs to non-voting servers",
  }),
  "leader.maxConcurrentDiffSyncs": defineSetting(javaInteger({ min: 1 }), {
    default: 100,
    about: "maximum number of concurrent diff syncs to non-voting servers",
  }),
  "leader.maxTimeToWaitForEpoch": defineSetting(javaInteger({ min: -1, unit: ms }), {
    default: 1000,
    about: "a new leader that has no quorum yet steps down after this time if a voter is still in " +
      "the election; -1 waits for `initLimit`",
  }),
  silentLeaderMs: defineSetting(decimalInteger({ min: 0, unit: ms }), {
    default: timeouts.silentLeaderMs,
    about: "followers start an election when the leader has been silent for this long; 0 waits for " +
      "`syncLimit`. A pause shorter than `silentLeaderMs` does not make a server sick. Only Zoon has " +
      "this key",
  }),
  holdClientsMs: defineSetting(decimalInteger({ min: 0, unit: ms }), {
    default: timeouts.holdClientsMs,
    about: "a server without a leader keeps its clients connected for this long, or for 30 % of " +
      "their session timeout if that is shorter. Only Zoon has this key",
  }),
  preferredLeaders: defineSetting(serverIds, {
    about: "ids of the servers that should lead if they can. Only Zoon has this key",
  }),
  leaderConnectDelayDuringRetryMs: defineSetting(javaInteger({ min: 0, unit: ms }), {
    default: 100,
    about: "delay between attempts to connect to the leader",
  }),
  cnxTimeout: defineSetting(decimalInteger({ min: 1, unit: ms }), {
    default: 5000,
    about: "timeout for connecting to an election port",
  }),
  quorumCnxnTimeoutMs: defineSetting(javaInteger({ min: -1, unit: ms }), {
    defaultText: "`syncLimit` ticks",
    about: "timeout for the handshake on an election port",
  }),
  electionPortBindRetry: defineSetting(javaInteger({ min: 0 }), {
    default: 3,
    about: "attempts to open the election port; 0 is no limit",
  }),
  "fastleader.minNotificationInterval": defineSetting(javaInteger({ min: 1, unit: ms }), {
    default: 200,
    about: "minimum interval before a vote is resent",
  }),
  "fastleader.maxNotificationInterval": defineSetting(javaInteger({ min: 1, unit: ms }), {
    default: 60_000,
    about: "maximum interval before a vote is resent",
  }),
  "observer.reconnectDelayMs": defineSetting(javaLong({ min: 0, unit: ms }), {
    default: 0,
    about: "an observer that lost its leader waits a random time up to this long before it reconnects",
  }),
  "observer.election.DelayMs": defineSetting(javaLong({ min: 0, unit: ms }), {
    default: 200,
    about: "additional random wait before an observer looks for the next leader",
  }),
};
