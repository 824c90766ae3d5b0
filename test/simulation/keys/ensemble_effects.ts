/** What the keys for elections and replication do. */
import { logTexts } from "../../../src/admin/log_texts.ts";
import { ignoringEvents } from "../../../src/base/network.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { defineEffects, failsWith, type KeyEffect, type Lines } from "../../kit/config/key_effect.ts";
import { ports, serverLine } from "../sim_config.ts";
import { KeyStage, roundMs, withoutCheckers } from "./key_stage.ts";

const jaas = `QuorumServer { M required user_old="old"; };
QuorumLearner { M required username="old" password="old"; };
NewServer { M required user_new="new"; };
NewLearner { M required username="new" password="new"; };`;
const logins = {
  "java.security.auth.login.config": "/jaas",
  "quorum.auth.enableSasl": "true",
  "quorum.auth.learnerRequireSasl": "true",
  "quorum.auth.serverRequireSasl": "true",
} as const;
const noLogin = { "quorum.auth.learnerRequireSasl": "", "quorum.auth.serverRequireSasl": "" } as const;
const newSections = {
  "quorum.auth.learner.saslLoginContext": "NewLearner",
  "quorum.auth.server.saslLoginContext": "NewServer",
} as const;

/** @returns A scene that tells whether server 2 follows server 3, which has other lines. */
const followWith = (own: Lines) => (lines: Lines) => {
  const stage = new KeyStage(lines, { files: { "/jaas": jaas }, ownLines: { 3: own } });
  for (const id of [2, 3]) stage.server(id).start();
  return stage.pass(10_000).server(2).isServing;
};

/** @returns An ensemble in which a follower has just started, and cannot reach its leader's quorum port. */
function blockLeader(lines: Lines, rule: "drops" | "refuses"): KeyStage {
  const stage = new KeyStage(lines);
  stage.start(stage.server(2), stage.server(3));
  // A firewall would also end the other follower's connection, and with it the leadership.
  const { network } = stage.ensemble;
  if (rule === "refuses") stage.leader.host.listeners.delete(ports.quorum);
  else {
    stage.at(
      ({ id }, event) => id === 1 && event.kind === "state" && event.state === "FOLLOWING",
      (server) => {
        network.cut(server.host, stage.leader.host);
      },
    );
  }
  stage.server(1).start();
  return stage.until("an election", () => stage.server(1).state === "FOLLOWING");
}

/** @returns The times between events, rounded. */
function listGaps(events: readonly { readonly atMs: number }[]): number[] {
  return events.slice(1).map(({ atMs }, index) => roundMs(atMs - events[index].atMs));
}

export const ensembleEffects: readonly KeyEffect[] = [
  ...defineEffects("the role of the only server on the list", { "server.1": "node1:2888:3888" }, (lines) => {
    return new KeyStage(lines, { voters: 1 }).start().leader.currentEpoch === 0 ? "standalone" : "leader";
  }, [["standaloneEnabled", "false", "leader", "standalone"]]),

  ...defineEffects("the roles of three servers", {}, (lines) => {
    const members = [1, 2, 3].map((id) => serverLine(id, "participant")).join("\n");
    const stage = new KeyStage(lines, { files: { "/members": members }, ...withoutCheckers }).start().pass(
      20_000,
    );
    return stage.ensemble.servers.map(({ state }) => state).join(" ");
  }, [
    ["dynamicConfigFile", "/members", "FOLLOWING FOLLOWING LEADING", "LEADING LEADING LEADING"],
    ["preferredLeaders", "1", "LEADING FOLLOWING FOLLOWING", "FOLLOWING FOLLOWING LEADING"],
  ]),

  ...defineEffects(
    "when the followers give up a frozen leader",
    { silentLeaderMs: "0", syncLimit: "30" },
    (lines) => {
      const stage = new KeyStage(lines).start();
      const { leader, others } = stage;
      leader.process!.pause();
      return stage.measure("an election", () => others.some(({ isServing }) => !isServing));
    },
    [["syncLimit", "20", 2000, failsWith(/syncLimit/)], ["silentLeaderMs", "1200", 1200, 500]],
  ),

  ...Object.entries({ "a standalone server": 1, "a member": 3 }).flatMap(([server, voters]) =>
    defineEffects(`whether a pause of 2 s makes ${server} sick`, {}, (lines) => {
      const stage = new KeyStage(lines, { voters }).start();
      const process = stage.server(1).process!;
      process.pause();
      stage.pass(2000);
      process.resume();
      return stage.pass(1000).logs.some(({ message }) => message === logTexts.sick);
    }, [["silentLeaderMs", "5000", false, true]])
  ),

  ...defineEffects(
    "how long a follower waits for a leader that is frozen",
    { silentLeaderMs: "0" },
    (lines) => {
      const stage = new KeyStage(lines);
      const follower = stage.start(stage.server(2), stage.server(3)).server(1);
      follower.start();
      stage.until("an election", () => follower.state === "FOLLOWING").leader.process!.pause();
      return stage.measure("the next election", () => follower.state === "LOOKING");
    },
    [["initLimit", "17", 1700, failsWith(/initLimit/)]],
  ),

  ...defineEffects(
    "how long a follower dials a leader that does not answer",
    { silentLeaderMs: "0" },
    (lines) => {
      const stage = blockLeader(lines, "drops");
      return stage.measure("the next election", () => stage.server(1).state === "LOOKING");
    },
    [["connectToLearnerMasterLimit", "8", 800, 400]],
  ),

  ...defineEffects("the times between dials of a leader that refuses", {
    silentLeaderMs: "0",
    connectToLearnerMasterLimit: "50",
  }, (lines) => {
    const { logs } = blockLeader(lines, "refuses").pass(2000);
    // The first four retries are quicker.
    return listGaps(logs.filter(({ id, message }) => id === 1 && message.includes("cannot be reached yet")))
      .slice(4, 6);
  }, [["leaderConnectDelayDuringRetryMs", "300", [300, 300], [100, 100]]]),

  ...defineEffects(
    "after how many seconds a leader without followers steps down",
    { initLimit: "100" },
    (lines) => {
      // Server 2 soon gives up its leader, and sends a vote every 100 ms.
      const looksAgain = { connectToLearnerMasterLimit: "1", "fastleader.maxNotificationInterval": "100" };
      const stage = new KeyStage(lines, { ownLines: { 2: looksAgain } });
      const leader = stage.server(3);
      stage.ensemble.network.blockPort(leader.host, ports.quorum, "drops");
      for (const id of [2, 3]) stage.server(id).start();
      stage.until("a leader", () => leader.state === "LEADING");
      return Math.floor(stage.measure("the next election", () => leader.state === "LOOKING") / 1000);
    },
    [["leader.maxTimeToWaitForEpoch", "3000", 3, 1]],
  ),

  ...defineEffects("when a dial of an election port fails", {}, (lines) => {
    const stage = new KeyStage(lines);
    stage.ensemble.network.blockPort(stage.server(2).host, ports.election, "drops");
    stage.server(3).start();
    return stage.measure(
      "a timeout",
      () => stage.logs.some(({ fields }) => /no answer/.test(JSON.stringify(fields))),
    );
  }, [["cnxTimeout", "1200", 1200, 5000]]),

  ...defineEffects("how long a silent connection to the election port stays open", {}, (lines) => {
    const stage = new KeyStage(lines).start();
    return stage.measureSilentConnection(stage.leader, ports.election);
  }, [["quorumCnxnTimeoutMs", "1500", 1500, 400]]),

  ...defineEffects("when a server gives up an election port that is in use", {}, (lines) => {
    const stage = new KeyStage(lines);
    const { ensemble } = stage;
    const server = stage.server(1);
    const { process } = ensemble.addForeignMachine();
    void ensemble.network.for(process, server.host).listen("", ports.election, () => ignoringEvents);
    ensemble.mayRefuse.add(server.id);
    server.start();
    return stage.measure("the server to end", () => !server.isOn);
  }, [["electionPortBindRetry", "5", 4000, 2000]]),

  ...defineEffects("the times between votes that get no answer", {}, (lines) => {
    const stage = new KeyStage(lines);
    const { ensemble } = stage;
    const { process } = ensemble.addForeignMachine();
    const votes: { atMs: number }[] = [];
    const onData = () => votes.push({ atMs: ensemble.nowMs });
    void ensemble.network.for(process, stage.server(1).host)
      .listen("", ports.election, () => ({ ...ignoringEvents, onData }));
    stage.server(3).start();
    // After a second the server gives up the silent connection.
    stage.pass(950);
    return listGaps(votes).filter((ms) => ms > 0);
  }, [
    ["fastleader.minNotificationInterval", "300", [300, 600], [200, 400]],
    ["fastleader.maxNotificationInterval", "200", [200, 200, 200, 200], [200, 400]],
  ]),

  ...defineEffects("how a follower that lacks 600 txns is synchronized", {
    snapshotSizeFactor: "-1",
    preAllocSize: "1024",
  }, (lines) => {
    const stage = new KeyStage(lines).start().write(1).settle();
    const [follower] = stage.others;
    follower.kill();
    stage.write(600).start(follower);
    return stage.traces.flatMap((event) => event.kind === "sync" ? event.how : []).at(-1);
  }, [["commitLogCount", "700", "DIFF", "SNAP"], ["snapshotSizeFactor", "-1", "SNAP", "DIFF"]]),

  ...defineEffects("how many of three observers are synchronized at once", {}, (lines) => {
    const stage = new KeyStage(lines, { observers: 3 }).start().write(1).settle();
    const observers = stage.ensemble.servers.slice(3);
    for (const server of observers) {
      server.kill();
      stage.ensemble.network.link(stage.leader.host, server.host).latencyMs = 20;
    }
    stage.write(510).traces.length = 0;
    const syncs = stage.start().traces.flatMap((event) => event.kind === "sync" ? [event] : []);
    const firstEnd = stage.traces.find((event) => event.kind === "send" && event.packet === "UPTODATE")!;
    const early = syncs.filter(({ id, atMs }) => id === firstEnd.id && atMs < firstEnd.atMs);
    return `${early.length} by ${syncs[0].how}`;
  }, [
    ["leader.maxConcurrentSnapSyncs", "1", "1 by SNAP", "3 by SNAP", { snapshotSizeFactor: "-1" }],
    ["leader.maxConcurrentDiffSyncs", "1", "1 by DIFF", "3 by DIFF", { commitLogCount: "600" }],
  ]),

  // Each observer draws its own delay.
  ...defineEffects("when the last of five observers is back", {}, (lines) => {
    const stage = new KeyStage(lines, { observers: 5 }).start();
    const observers = stage.ensemble.servers.slice(3);
    for (const server of observers) stage.resetLink(stage.leader, server);
    stage.traces.length = 0;
    const ms = stage.measure(
      "the observers",
      () => stage.traces.filter(({ kind }) => kind === "upToDate").length === 5,
    );
    return ms <= 300 ? "within 0.3 s" : ms >= 2000 && ms <= 8300 ? "after 2 to 8 s" : ms;
  }, [
    ["observer.reconnectDelayMs", "8000", "after 2 to 8 s", "within 0.3 s"],
    ["observer.election.DelayMs", "8000", "after 2 to 8 s", "within 0.3 s"],
  ]),

  ...defineEffects("the reply to a reconfig by an anonymous client", {}, (lines) => {
    const stage = new KeyStage(lines).start();
    return stage.client(stage.leader).ask({ kind: "reconfig", path: "", joining: null, leaving: "1" }).error;
  }, [["reconfigEnabled", "true", ErrorCode.noAuth, ErrorCode.reconfigDisabled]]),

  ...defineEffects("whether the leader takes a client", {}, (lines) => {
    const stage = new KeyStage(lines).start();
    stage.client(stage.others[0]).create("/a");
    return stage.client(stage.leader).session.isEstablished;
  }, [["leaderServes", "no", failsWith(/waited in vain for a session/), true]]),

  ...defineEffects("whether an observer logs a write", {}, (lines) => {
    const stage = new KeyStage(lines, { observers: 1 }).start();
    stage.client(stage.server(4)).create("/written");
    return [...stage.pass(1000).server(4).disk.files().values()].some((bytes) =>
      Buffer.from(bytes).includes("/written")
    );
  }, [["syncEnabled", "false", false, true]]),

  ...defineEffects(
    "whether a leader with another password is followed",
    {
      ...logins,
      ...newSections,
    },
    followWith(newSections),
    [
      ["quorum.auth.server.saslLoginContext", "NewServer", true, false],
      ["quorum.auth.learner.saslLoginContext", "NewLearner", true, false],
    ],
  ),

  ...defineEffects("whether a leader without a login is followed", logins, followWith(noLogin), [
    ["quorum.auth.serverRequireSasl", "true", false, true],
  ]),

  ...defineEffects(
    "whether a leader that requires logins is followed",
    {
      ...logins,
      "quorum.auth.serverRequireSasl": "",
    },
    followWith(logins),
    [
      ["quorum.auth.learnerRequireSasl", "true", true, false],
      ["quorum.auth.enableSasl", "true", true, failsWith(/needs quorum\.auth\.enableSasl/)],
    ],
  ),
];
