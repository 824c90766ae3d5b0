import { describe, expect, test } from "bun:test";
import { loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import { load, refusal } from "../../kit/config/load_config.ts";

const base = "dataDir=/data\ninitLimit=10\nsyncLimit=5\n";
const three =
  "server.2=b:2888:3888\nserver.10=c:2888:3888:observer;2182\nserver.1=a:2888:3888:participant;h:2181\n";
const withId = (id: string) => ({ "/data/myid": id });

describe("the server list", () => {
  test("is read in every form, ordered by id", () => {
    const { config } = load({ cfg: `${base}${three}server.3=[::1]:1:2;[fe80::2]:3\n`, files: withId("2") });
    expect(config.ensemble?.membership).toEqual({
      servers: [
        {
          id: 1,
          addresses: [{ host: "a", quorumPort: 2888, electionPort: 3888 }],
          observer: false,
          client: { host: "h", port: 2181 },
        },
        {
          id: 2,
          addresses: [{ host: "b", quorumPort: 2888, electionPort: 3888 }],
          observer: false,
          client: undefined,
        },
        {
          id: 3,
          addresses: [{ host: "::1", quorumPort: 1, electionPort: 2 }],
          observer: false,
          client: { host: "fe80::2", port: 3 },
        },
        {
          id: 10,
          addresses: [{ host: "c", quorumPort: 2888, electionPort: 3888 }],
          observer: true,
          client: { host: "", port: 2182 },
        },
      ],
      groups: undefined,
      weights: new Map(),
      version: 0,
    });
    expect(config.serverId).toBe(2);
    expect(config.ensemble).toMatchObject({ initLimitTicks: 10, syncLimitTicks: 5, electionConnectMs: 5000 });
  });

  test("may give a server several addresses only with multiAddress.enabled", () => {
    const list = "server.1=a:1:2|b:1:2\nserver.2=c:1:2\nserver.3=d:1:2\n";
    expect(refusal({ cfg: base + list, files: withId("1") })).toBe(
      "zoo.cfg:4: server.1=a:1:2|b:1:2 names several addresses, which needs multiAddress.enabled=true",
    );
    const { config } = load({ cfg: `${base}multiAddress.enabled=true\n${list}`, files: withId("1") });
    expect(config.ensemble?.membership.servers[0].addresses.map(({ host }) => host)).toEqual(["a", "b"]);
  });

  for (
    const [line, rule] of [
      ["server.x=a:1:2", "must be named server.N, where N is a whole number"],
      ["server.1=a", "must look like host:quorumPort:electionPort"],
      ["server.1=a:1", "must look like host:quorumPort:electionPort"],
      ["server.1=a:1:2:observer:x", "must look like host:quorumPort:electionPort"],
      ["server.1=a:1:2;3;4;5", "must look like host:quorumPort:electionPort"],
      ["server.1=a:1:2;h:x", "must look like host:quorumPort:electionPort"],
      ["server.1=[::1:1:2", "must look like host:quorumPort:electionPort"],
      ["server.1=a:1:70000", "must have ports from 0 to 65535"],
      ["server.1=a:1:1", "must have different quorum and election ports"],
      ["server.1=a b:1:2", "must have hosts without blanks, commas, brackets or backslashes"],
      ["server.1=a:1:2;b,c:3", "must have hosts without blanks, commas, brackets or backslashes"],
      ["server.1=a:1:2:leader", "must have the role :participant or :observer, or no role"],
      ["group.1=1:x", "must be server ids separated by colons, such as 1:2:3"],
      ["weight.1=x", "must be a whole number of votes"],
    ]
  ) {
    test(`refuses ${line}`, () => {
      expect(refusal({ cfg: `dataDir=/data\n${line}\n` })).toStartWith(`zoo.cfg:2: ${line} ${rule}`);
    });
  }

  test("must name each server, group and weight once", () => {
    for (
      const [line, again] of [
        ["server.1=a:1:2", "server.01=a:1:2 describes server 1 a second time"],
        ["group.1=1", "group.01=2 describes group 1 a second time"],
        ["weight.1=1", "weight.01=2 gives server 1 a second weight"],
      ]
    ) {
      expect(refusal({ cfg: `dataDir=/data\n${line}\n${again.slice(0, again.indexOf(" "))}\n` })).toBe(
        `zoo.cfg:3: ${again}`,
      );
    }
  });

  test("must describe a server once, and each server at an address of its own", () => {
    expect(refusal({ cfg: `${base}server.1=a:1:2\nserver.1=b:1:2\n` })).toBe(
      "zoo.cfg:5: server.1=b:1:2 contradicts zoo.cfg:4, where server.1=a:1:2",
    );
    expect(refusal({ cfg: `${base}server.1=a:1:2\nserver.2=b:1:2\nserver.3=A:2:3\n` })).toBe(
      "zoo.cfg:6: server.3=A:2:3 has A:2, which server.1 already uses (zoo.cfg:4)",
    );
    expect(refusal({ cfg: `${base}server.1=a:1:2\nserver2=b:1:2\nServer.3=c:1:2\n` })).toBe(
      "zoo.cfg:5: server2=b:1:2 is not a known key, so that server would be left out of the ensemble: did you mean server.2?\n" +
        "zoo.cfg:6: Server.3=c:1:2 is not a known key, so that server would be left out of the ensemble: did you mean server.3?",
    );
  });

  test("accepts trailing separators, like Java's split", () => {
    const { config } = load({ cfg: `${base}server.1=a:1:2|;\nserver.2=b:1:2;\n`, files: withId("1") });
    expect(config.ensemble?.membership.servers.map(({ client }) => client)).toEqual([undefined, undefined]);
  });

  test("knows groups and weights, and that every voter must be in one group", () => {
    const list = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n";
    const { config } = load({
      cfg: `${base}${list}group.1=1:2\ngroup.2=3\nweight.3=0\n`,
      files: withId("1"),
    });
    expect(config.ensemble?.membership.groups).toEqual(new Map([[1, 1], [2, 1], [3, 2]]));
    expect(config.ensemble?.membership.weights).toEqual(new Map([[3, 0]]));
    expect(refusal({ cfg: `${base}${list}group.1=1:2\n`, files: withId("1") })).toBe(
      "zoo.cfg:6: server.3=c:1:2 must be in a group, because groups are defined",
    );
    expect(refusal({ cfg: `${base}${list}group.1=1:2\ngroup.2=2:3\n`, files: withId("1") })).toBe(
      "zoo.cfg:8: group.2=2:3 puts server 2 into a second group",
    );
    expect(refusal({ cfg: `${base}${list}group.1=1:2:3:4\n`, files: withId("1") })).toBe(
      "zoo.cfg:7: group.1=1:2:3:4 names server 4, but there is no line server.4",
    );
    const observer = "server.4=d:1:2:observer\n";
    expect(refusal({ cfg: `${base}${list}${observer}group.1=1:2:3:4\n`, files: withId("1") })).toBe(
      "zoo.cfg:8: group.1=1:2:3:4 names server 4, which is an observer",
    );
  });
});

describe("an ensemble's keys", () => {
  const ensembleOf = (more: string) => load({ cfg: base + three + more, serverId: 1 }).config.ensemble;

  test("have Apache's defaults", () => {
    expect(ensembleOf("tickTime=2000\n")).toMatchObject({
      lastSeen: undefined,
      dynamicFile: undefined,
      reconfigEnabled: false,
      standaloneEnabled: true,
      localSessions: false,
      localSessionsUpgrade: false,
      multiAddress: false,
      listenOnAllAddresses: false,
      observerSync: true,
      leaderServes: true,
      sasl: undefined,
      electionConnectMs: 5000,
      electionHandshakeMs: 10_000,
      leaderRedialMs: 100,
      epochWaitMs: 1000,
      zxidCounterMax: 2 ** 32 - 2,
      notificationMsMin: 200,
      notificationMsMax: 60_000,
      electionBindAttempts: 3,
      concurrentSnapshotSyncsMax: 10,
      concurrentDiffSyncsMax: 100,
      observerReconnectMs: 0,
      observerElectionMs: 200,
      tcpKeepAlive: false,
    });
  });

  test("limit the time to connect to a leader by the smaller of initLimit and syncLimit", () => {
    const limitWith = (more: string) => ensembleOf(more)?.connectLimitTicks;
    expect(["", "syncLimit=20\n", "connectToLearnerMasterLimit=0\n"].map(limitWith)).toEqual([5, 10, 5]);
  });

  for (
    const [line, field, value] of [
      ["reconfigEnabled=true", "reconfigEnabled", true],
      ["standaloneEnabled=false", "standaloneEnabled", false],
      ["localSessionsEnabled=true", "localSessions", true],
      ["localSessionsUpgradingEnabled=true", "localSessionsUpgrade", true],
      ["multiAddress.enabled=true", "multiAddress", true],
      ["connectToLearnerMasterLimit=7", "connectLimitTicks", 7],
      ["quorumListenOnAllIPs=true", "listenOnAllAddresses", true],
      ["syncEnabled=false", "observerSync", false],
      ["leaderServes=no", "leaderServes", false],
      ["cnxTimeout=300", "electionConnectMs", 300],
      ["quorumCnxnTimeoutMs=1500", "electionHandshakeMs", 1500],
      ["quorumCnxnTimeoutMs=0", "electionHandshakeMs", 15_000],
      ["quorumCnxnTimeoutMs=-1", "electionHandshakeMs", 15_000],
      ["leaderConnectDelayDuringRetryMs=20", "leaderRedialMs", 20],
      ["leader.maxTimeToWaitForEpoch=4000", "epochWaitMs", 4000],
      ["leader.maxTimeToWaitForEpoch=0", "epochWaitMs", 0],
      ["leader.maxTimeToWaitForEpoch=-1", "epochWaitMs", Infinity],
      ["fastleader.minNotificationInterval=50", "notificationMsMin", 50],
      ["fastleader.maxNotificationInterval=900", "notificationMsMax", 900],
      ["electionPortBindRetry=0", "electionBindAttempts", 0],
      ["leader.maxConcurrentSnapSyncs=2", "concurrentSnapshotSyncsMax", 2],
      ["leader.maxConcurrentDiffSyncs=3", "concurrentDiffSyncsMax", 3],
      ["observer.reconnectDelayMs=11", "observerReconnectMs", 11],
      ["observer.election.DelayMs=12", "observerElectionMs", 12],
      ["tcpKeepAlive=true", "tcpKeepAlive", true],
    ] as const
  ) {
    test(`${line} counts`, () => {
      expect(ensembleOf(`${line}\n`)).toHaveProperty(field, value);
    });
  }
});

describe("standalone or ensemble", () => {
  test("an ensemble has TTL znodes only if configured, as Apache", () => {
    const ttl = (more: string) => load({ cfg: base + three + more, serverId: 1 }).config.tree.extendedTypes;
    expect(ttl("")).toBe(false);
    expect(ttl("extendedTypesEnabled=true\n")).toBe(true);
    expect(load({ cfg: `${base}clientPort=1\n` }).config.tree.extendedTypes).toBe(true);
  });

  test("lets clients create TTL znodes where Apache would keep them, or can have no zoo.cfg", () => {
    const alone = `${base}clientPort=1\n`;
    const creation = (cfg: string) => load({ cfg, serverId: 1 }).config.tree.ttlCreation;
    expect(creation(alone)).toBe("where some exist");
    expect(creation(base + three)).toBe("never");
    for (const members of [alone, base + three]) {
      expect(creation(`${members}extendedTypesEnabled=true\n`)).toBe("configured");
      expect(creation(`${members}extendedTypesEnabled=false\n`)).toBe("never");
    }
    const { config } = loadServerConfig({
      file: undefined,
      overrides: [],
      serverId: undefined,
      readFile: () => undefined,
    });
    expect(config.tree.ttlCreation).toBe("without zoo.cfg");
  });

  test("one voter runs standalone, with a warning about its server line", () => {
    const { config, notices } = load({ cfg: "dataDir=/data\nclientPort=1\nserver.1=a:1:2\n" });
    expect(config.ensemble).toBeUndefined();
    expect(notices.map(({ level, message }) => [level, message])).toEqual([
      ["warn", "Only one server is listed: running standalone"],
    ]);
  });

  test("one voter is an ensemble of one with standaloneEnabled=false", () => {
    const { config } = load({ cfg: `${base}standaloneEnabled=false\nserver.1=a:1:2\n`, files: withId("1") });
    expect(config.ensemble?.membership.servers).toHaveLength(1);
  });

  test("no voter with standaloneEnabled=false is refused", () => {
    expect(refusal({ cfg: "dataDir=/data\nstandaloneEnabled=false\n" })).toBe(
      "zoo.cfg:2: standaloneEnabled=false needs at least one server.N line for a participant",
    );
  });

  test("observers without a quorum are refused", () => {
    const observer = "server.2=b:1:2:observer\n";
    expect(refusal({ cfg: `dataDir=/data\n${observer}` })).toBe(
      "zoo.cfg: observers need participants: add server.N lines",
    );
    expect(refusal({ cfg: `dataDir=/data\nserver.1=a:1:2\n${observer}` })).toBe(
      "zoo.cfg: observers need a quorum: add participants, or set standaloneEnabled=false",
    );
  });

  test("an ensemble needs initLimit, syncLimit, an id, and the server itself in the list", () => {
    expect(refusal({ cfg: `dataDir=/data\n${three}` })).toBe(
      "zoo.cfg: initLimit is not set: add a line such as initLimit=10\n" +
        "zoo.cfg: syncLimit is not set: add a line such as syncLimit=5\n" +
        "/data/myid: is missing: write this server's id (1, 2, 10) into it, or pass --id",
    );
    expect(refusal({ cfg: base + three, files: withId("4") })).toBe(
      "zoo.cfg: this server's id 4 is not in the server list (1, 2, 10): add its server.4 line, or give it another id",
    );
    expect(load({ cfg: base + three, serverId: 10 }).config.ensemble).toBeDefined();
  });

  test("an even number of voters gets a warning, unless they are in groups", () => {
    const voters = (count: number, groups = "") =>
      load({
        cfg: `${base}clientPort=2181\n${groups}` +
          Array.from({ length: count }, (_, index) => `server.${index + 1}=h${index}:1:2\n`).join(""),
        serverId: 1,
      }).notices.map(({ message }) => message);
    expect(voters(2)).toEqual(["Two servers cannot tolerate a failure: use at least three"]);
    expect(voters(3)).toEqual([]);
    expect(voters(4)).toEqual(["An even number of servers adds no fault tolerance: use an odd number"]);
    expect(voters(4, "group.1=1:2\ngroup.2=3\ngroup.3=4\n")).toEqual([]);
  });

  test("the server list wins over peerType, with a warning", () => {
    const { notices } = load({ cfg: `${base}${three}peerType=observer\n`, serverId: 1 });
    expect(notices).toContainEqual({
      advice: "remove peerType: the line server.1 decides the role",
      level: "warn",
      message: "peerType does not match the server list, and is ignored",
      fields: { id: 1, role: "participant" },
    });
  });
});

describe("the client address", () => {
  test("comes from the only line there is, with and without myid", () => {
    const { config } = load({ cfg: "dataDir=/data\nserver.1=localhost:2888:3888;2181\n" });
    expect(config.client?.port).toBe(2181);
  });

  test("comes from the server's own line when zoo.cfg has none", () => {
    expect(load({ cfg: base + three, serverId: 1 }).config.client).toEqual({ host: "h", port: 2181 });
    expect(load({ cfg: `dataDir=/data\nserver.1=a:1:2;2185\n`, serverId: 1 }).config.client).toEqual({
      host: "",
      port: 2185,
    });
  });

  test("comes from zoo.cfg when the line has none", () => {
    expect(load({ cfg: `${base}${three}clientPort=2190\n`, serverId: 2 }).config.client).toEqual({
      host: "",
      port: 2190,
    });
  });

  test("may stand in both when they agree", () => {
    expect(load({ cfg: `${base}${three}clientPort=2181\n`, serverId: 1 }).config.client).toEqual({
      host: "h",
      port: 2181,
    });
    expect(refusal({ cfg: `${base}${three}clientPort=2190\n`, serverId: 1 })).toBe(
      "zoo.cfg:7: clientPort=2190 disagrees with the client address of server.1, which is h:2181",
    );
    const at = (address: string) => ({
      cfg:
        `${base}server.1=a:1:2;127.0.0.1:2181\nserver.2=b:1:2\nclientPort=2181\nclientPortAddress=${address}\n`,
      serverId: 1,
    });
    // A name may stand for the address; another address does not.
    for (const host of ["127.0.0.1", "localhost", "0.0.0.0", "zk1.example"]) {
      expect(load(at(host)).config.client).toEqual({ host: "127.0.0.1", port: 2181 });
    }
    expect(refusal(at("10.0.0.1"))).toBe(
      "zoo.cfg:7: clientPortAddress=10.0.0.1 disagrees with the client address of server.1, which is 127.0.0.1:2181",
    );
  });

  test("comes from a flag even if the list differs", () => {
    expect(load({ cfg: base + three, flags: { clientPort: "0" }, serverId: 1 }).config.client?.port).toBe(0);
  });
});

describe("the dynamic file", () => {
  const cfg = `${base}dynamicConfigFile=zoo.cfg.dynamic.1a0000000b\n`;
  const name = "zoo.cfg.dynamic.1a0000000b";

  test("holds the server list, and its name the version", () => {
    const { config } = load({ cfg, files: { [name]: three }, serverId: 1 });
    expect(config.ensemble?.membership.servers).toHaveLength(3);
    expect(config.ensemble?.membership.version).toBe(0x1a0000000b);
    expect(config.ensemble?.dynamicFile).toBe(name);
    expect(refusal({ cfg, files: { [name]: three }, serverId: 4 })).toBe(
      `${name}: this server's id 4 is not in the server list (1, 2, 10): to bring a removed server back, ` +
        'add its server.4 line here, start it, and "reconfig -add" it',
    );
  });

  const next = `${name.replace(/[^.]*$/, "next")}`;
  const four = `${three}server.4=d:2888:3888\n`;
  const switchedOn = `${cfg}reconfigEnabled=true\n`;

  test("may have a newer, proposed membership beside it", () => {
    const files = { [name]: three, [next]: `${four}version=1a0000000c` };
    const { config } = load({ cfg: switchedOn, files, serverId: 1 });
    expect(config.ensemble?.membership.servers).toHaveLength(3);
    expect(config.ensemble?.lastSeen?.servers.map(({ id }) => id)).toEqual([1, 2, 4, 10]);
    expect(config.ensemble?.lastSeen?.version).toBe(0x1a0000000c);
  });

  test("lets a server start that only the proposed membership lists, as the others may need its vote", () => {
    const files = { [name]: three, [next]: `${four.trimEnd()};2184\nversion=1a0000000c` };
    const { config } = load({ cfg: switchedOn, files, serverId: 4 });
    expect(config.ensemble?.membership.servers).toHaveLength(3);
    expect(config.client).toMatchObject({ port: 2184 });
    expect(refusal({ cfg: switchedOn, files, serverId: 5 })).toContain(
      "this server's id 5 is not in the server list (1, 2, 10):",
    );
  });

  test("counts if the proposed membership is not newer", () => {
    for (const version of ["1a0000000b", "19ffffffff", "0"]) {
      const files = { [name]: three, [next]: `${four}version=${version}` };
      expect(load({ cfg: switchedOn, files, serverId: 1 }).config.ensemble?.lastSeen).toBeUndefined();
    }
  });

  test("is the only membership without reconfigEnabled, or if zoo.cfg holds the servers", () => {
    const files = { [name]: three, [next]: `${four}version=1a0000000c` };
    expect(load({ cfg, files, serverId: 1 }).config.ensemble?.lastSeen).toBeUndefined();
    const inZooCfg = `${base}${three}reconfigEnabled=true\n`;
    expect(load({ cfg: inZooCfg, files, serverId: 1 }).config.ensemble?.lastSeen).toBeUndefined();
  });

  test("does not help if the proposed membership is malformed", () => {
    const refusalOf = (text: string) =>
      refusal({ cfg: switchedOn, files: { [name]: three, [next]: text }, serverId: 1 });
    expect(refusalOf(`${four}version=x`)).toBe(
      `${next}: version=x must be a hexadecimal number, the zxid of the change`,
    );
    expect(refusalOf("")).toBe(`${next}: no servers are listed`);
  });

  test("is written beside zoo.cfg, unless flags list the servers", () => {
    expect(load({ cfg: base + three, serverId: 1 }).config.ensemble?.keptBeside).toBe("zoo.cfg");
    const flags = { "server.1": "a:1:2", "server.2": "b:1:2" };
    expect(load({ cfg: base, flags, serverId: 1 }).config.ensemble?.keptBeside).toBeUndefined();
    const withoutFile = { ...flags, dataDir: "/data", initLimit: "1", syncLimit: "1" };
    expect(load({ flags: withoutFile, serverId: 1 }).config.ensemble?.keptBeside).toBeUndefined();
    const { config } = loadServerConfig({
      file: "zoo.cfg",
      overrides: [],
      serverId: 1,
      readFile: () => new TextEncoder().encode(base + three),
      absolute: (path) => `/etc/${path}`,
    });
    expect(config.ensemble?.keptBeside).toBe("/etc/zoo.cfg");
    expect(config.configFile).toBe("zoo.cfg");
  });

  test("may have hosts in UTF-8, as Apache writes them", () => {
    const list = three.replace("=b:", "=zo\u00eb:");
    const { config } = load({ cfg, files: { [name]: list }, serverId: 1 });
    expect(config.ensemble?.membership.servers[1].addresses[0].host).toBe("zo\u00eb");
  });

  test("must hold the whole server list and nothing else", () => {
    expect(refusal({ cfg: `${cfg}server.9=z:1:2\n`, files: { [name]: three }, serverId: 1 })).toBe(
      `zoo.cfg:5: server.9=z:1:2 must be in the dynamic file ${name}, as dynamicConfigFile is set`,
    );
    expect(refusal({ cfg, files: { [name]: `${three}tickTime=1\nversion=5\n` }, serverId: 1 })).toBe(
      `${name}:4: tickTime=1 is not allowed in a dynamic file, which takes only server.N, group.N and weight.N\n` +
        `${name}:5: version=5 must not be in the dynamic file: the version is taken from the suffix of the file name`,
    );
  });
});
