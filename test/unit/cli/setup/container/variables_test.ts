import { describe, expect, test } from "bun:test";
import { buildContainerFiles } from "../../../../../cli/setup/container/variables.ts";
import { Variables } from "../../../../../cli/setup/container/variable_reader.ts";
import { readJavaFlags } from "../../../../../src/config/java_flags.ts";
import { load } from "../../../../kit/config/load_config.ts";
import { parseJaas } from "../../../../../src/config/jaas.ts";

const variablesOf = (values: Record<string, string>) =>
  new Variables(values, (path) => Buffer.from(`\ufeff${path.slice(1)}\r\n`, "utf16le"));

function filesOf(values: Record<string, string>) {
  const variables = variablesOf(values);
  const { entries } = readJavaFlags(undefined, values, { readFile: () => undefined });
  const paths = { confDir: "/conf", dataDir: "/data", dataLogDir: values.ZOO_DATA_LOG_DIR };
  return buildContainerFiles(variables, paths, entries);
}

function configOf(environment: Record<string, string>) {
  const { zooCfg, myId } = filesOf(environment);
  return load({ cfg: zooCfg, serverId: Number(myId), environment }).config;
}

const linesOf = (variables: Record<string, string>) => filesOf(variables).zooCfg.trim().split("\n");

describe("the official image's variables", () => {
  test("no variable at all gives a standalone server that probes can ask", () => {
    const lines = linesOf({});
    expect(lines).toContain("dataDir=/data");
    expect(lines).toContain("clientPort=2181");
    expect(lines).toContain("4lw.commands.whitelist=ruok, srvr, mntr, isro, stat, conf");
    expect(filesOf({}).myId).toBe("1");
  });

  test("the commands are on port 8080, unless a variable closes it, and never on the port for metrics", () => {
    const httpOf = (variables: Record<string, string>) => configOf(variables).http;
    const { admin, metrics } = httpOf({ ZOO_ENABLE_PROMETHEUS_METRICS: "yes" });
    expect([admin?.port, metrics?.port]).toEqual([8080, 7000]);
    expect(httpOf({ ZOO_ADMINSERVER_ENABLED: "false" }).admin).toBeUndefined();
  });

  test("ZOO_SERVERS becomes a line for each server, without a clientPort of its own", () => {
    const lines = linesOf({
      ZOO_MY_ID: "2",
      ZOO_SERVERS: "server.1=zk1:2888:3888;2181 server.2=0.0.0.0:2888:3888;2181",
      ZOO_CFG_EXTRA: "snapCount=1000 admin.serverPort=8081",
    });
    expect(lines.slice(-4)).toEqual([
      "server.1=zk1:2888:3888;2181",
      "server.2=0.0.0.0:2888:3888;2181",
      "snapCount=1000",
      "admin.serverPort=8081",
    ]);
    expect(lines.some((line) => line.startsWith("clientPort="))).toBe(false);
  });
});

describe("the plain port of a server with TLS", () => {
  const list = "server.1=a:2888:3888 server.2=b:2888:3888";
  const tls = "secureClientPort=2281 ssl.keyStore.location=/k.jks ssl.trustStore.location=/t.jks";
  const stores = { ZOO_TLS_CLIENT_KEYSTORE_FILE: "/k.jks", ZOO_TLS_CLIENT_TRUSTSTORE_FILE: "/t.jks" };

  test.each<Record<string, string>>([
    { ZOO_SERVERS: list, ZOO_CFG_EXTRA: tls },
    { ZOO_SERVERS: list, ZOO_CFG_EXTRA: tls.replace("=", ":") },
    { ZOO_CFG_EXTRA: `${list} ${tls}` },
    { ZOO_SERVERS: list, ZOO_CFG_secureClientPort: "2281", ZOO_CFG_EXTRA: tls.replace(/\S+/, "") },
    { ZOO_SERVERS: list, ZOO_TLS_CLIENT_ENABLE: "yes", ...stores },
  ])("is closed if the list of servers has no client ports: %j", (variables) => {
    const { client, tls } = configOf(variables);
    expect([client, tls?.port === undefined]).toEqual([undefined, false]);
  });

  test.each<Record<string, string>>([
    { ZOO_CFG_EXTRA: tls },
    { ZOO_CFG_EXTRA: tls, ZOO_STANDALONE_ENABLED: "false" },
    { ZOO_CFG_EXTRA: tls, ZOO_SERVERS: "server.1=a:2888:3888;2181 server.2=b:2888:3888;2181" },
    { ZOO_CFG_EXTRA: tls, ZOO_SERVERS: list, ZOO_PORT_NUMBER: "2181" },
    { ZOO_CFG_EXTRA: `${tls} clientPort=2181`, ZOO_SERVERS: list },
    { ZOO_CFG_EXTRA: `${tls} clientPortAddress=127.0.0.1`, ZOO_SERVERS: list },
    { ZOO_SERVERS: "a:2888:3888,b:2888:3888", ZOO_TLS_CLIENT_ENABLE: "yes", ...stores },
  ])("is open if the user or the other image opens it: %j", (variables) => {
    expect(configOf(variables).client?.port).toBe(2181);
  });
});

test("without TLS, a list of servers without client ports gets port 2181", () => {
  expect(configOf({ ZOO_SERVERS: "server.1=a:2888:3888 server.2=b:2888:3888" }).client?.port).toBe(2181);
});

describe("Bitnami's variables", () => {
  test("servers are counted from 1 unless they carry an id, and get the client port", () => {
    const variables = { ZOO_PORT_NUMBER: "12181", ZOO_SERVERS: "a:2888:3888::3,b:2888:3888:observer" };
    expect(linesOf(variables).slice(-2)).toEqual([
      "server.3=a:2888:3888;12181",
      "server.2=b:2888:3888:observer;12181",
    ]);
  });

  test("yes and no become true and false, and ZOO_CFG_a_b is key a.b", () => {
    const lines = linesOf({
      ZOO_LISTEN_ALLIPS_ENABLED: "yes",
      ZOO_ENABLE_ADMIN_SERVER: "no",
      ZOO_CFG_znode_container_maxPerMinute: "5",
      ZOO_SERVER_ID: "7",
    });
    expect(lines).toContain("quorumListenOnAllIPs=true");
    expect(lines).toContain("admin.enableServer=false");
    expect(lines).toContain("znode.container.maxPerMinute=5");
  });
});

test("an invalid variable is named in the error", () => {
  expect(() => filesOf({ ZOO_MY_ID: "zk-1" })).toThrow('ZOO_MY_ID: "zk-1" is not a server id');
  expect(() => filesOf({ ZOO_SERVERS: "zk1,zk2" })).toThrow('ZOO_SERVERS: "zk1" must be host:2888:3888');
  expect(() => filesOf({ ZOO_TICK_TIME: "2000\nskipACL=yes" })).toThrow(
    "tickTime: its value has more than one line",
  );
});

test("the result is a valid zoo.cfg", () => {
  const config = configOf({ ZOO_TICK_TIME: "3000", ZOO_MAX_CLIENT_CNXNS: "0" });
  expect(config.tickMs).toBe(3000);
  expect(config.client?.port).toBe(2181);
});

describe("Bitnami's protection", () => {
  const users = { ZOO_ENABLE_AUTH: "yes", ZOO_SERVER_USERS: "bob,eve", ZOO_SERVER_PASSWORDS: 'b"ob,ev\\e' };

  test("clients log in with the users of a JAAS file", () => {
    const { zooCfg, logins } = filesOf(users);
    expect(zooCfg).toContain(
      "sessionRequireClientSASLAuth=true\njava.security.auth.login.config=/conf/zoo_jaas.conf\n",
    );
    const [{ options }] = parseJaas(logins!).get("Server")!;
    expect([...options]).toEqual([["user_bob", 'b"ob'], ["user_eve", "ev\\e"]]);
  });

  test("servers log in to each other", () => {
    const { zooCfg, logins } = filesOf({
      ZOO_ENABLE_QUORUM_AUTH: "yes",
      ZOO_QUORUM_LEARNER_USER: "zk",
      ZOO_QUORUM_LEARNER_PASSWORD: "secret",
      ZOO_QUORUM_SERVER_USERS: "zk",
      ZOO_QUORUM_SERVER_PASSWORDS: "secret",
    });
    expect(zooCfg).toContain("quorum.auth.enableSasl=true\n");
    expect([...parseJaas(logins!).keys()]).toEqual(["QuorumLearner", "QuorumServer"]);
  });

  test("TLS has its port, its stores and their passwords", () => {
    expect(linesOf({
      ZOO_TLS_CLIENT_ENABLE: "true",
      ZOO_TLS_CLIENT_KEYSTORE_FILE: "/k.jks",
      ZOO_TLS_CLIENT_KEYSTORE_PASSWORD: "a\\b",
      ZOO_TLS_CLIENT_TRUSTSTORE_FILE: "/t.jks",
    })).toEqual(expect.arrayContaining([
      "secureClientPort=3181",
      "ssl.keyStore.location=/k.jks",
      "ssl.keyStore.password=a\\\\b",
      "ssl.trustStore.location=/t.jks",
    ]));
  });

  test("incomplete protection stops the start", () => {
    expect(() => filesOf({ ZOO_ENABLE_AUTH: "yes" })).toThrow("ZOO_SERVER_USERS: must be set");
    expect(() => filesOf({ ...users, ZOO_SERVER_USERS: "bob" })).toThrow(
      "has 1 names, and ZOO_SERVER_PASSWORDS has 2",
    );
    expect(() => filesOf({ ALLOW_ANONYMOUS_LOGIN: "no" })).toThrow("needs ZOO_ENABLE_AUTH=yes");
    expect(() => filesOf({ ZOO_TLS_QUORUM_ENABLE: "true" })).toThrow("ZOO_TLS_QUORUM_KEYSTORE_FILE");
  });
});

describe("Confluent's variables", () => {
  const member = {
    ZOOKEEPER_SERVER_ID: "2",
    ZOOKEEPER_CLIENT_PORT: "22181",
    ZOOKEEPER_SERVERS: "a:2888:3888;b:2888:3888;[::1]:2888:3888",
  };

  test("make an ensemble", () => {
    const { ensemble, serverId, client } = configOf(member);
    expect(ensemble?.membership.servers.map(({ addresses }) => addresses[0].host)).toEqual(["a", "b", "::1"]);
    expect([serverId, client?.port, filesOf(member).warnings]).toEqual([2, 22181, []]);
    expect(() => filesOf({ ZOOKEEPER_SERVERS: member.ZOOKEEPER_SERVERS })).toThrow(
      "ZOOKEEPER_SERVER_ID: must be set",
    );
  });

  test("set their keys, and with only a port for TLS there is no other", () => {
    const { client, tls, limits } = configOf({
      ZOOKEEPER_SECURE_CLIENT_PORT: "2182",
      ZOOKEEPER_SSL_KEYSTORE_LOCATION: "/k.jks",
      ZOOKEEPER_SSL_KEYSTORE_PASSWORD_FILE: "/secret",
      ZOOKEEPER_SSL_TRUSTSTORE_LOCATION: "/t.jks",
      ZOOKEEPER_JUTE_MAX_BUFFER: "4000000",
    });
    expect([client, tls?.port?.port, tls?.keyStore.password, limits.frameBytesMax]).toEqual([
      undefined,
      2182,
      "secret",
      4e6,
    ]);
  });
});

test("a value that is neither yes nor no is refused", () => {
  for (
    const name of [
      "ZOO_ENABLE_AUTH",
      "ZOO_TLS_QUORUM_ENABLE",
      "ALLOW_ANONYMOUS_LOGIN",
      "ZOO_RECONFIG_ENABLED",
    ]
  ) {
    expect(() => filesOf({ [name]: '"yes"' })).toThrow(`${name}: the quotes are part of its value`);
    expect(() => filesOf({ [name]: "enabled" })).toThrow(`${name}: "enabled" must be yes or no`);
  }
  expect(linesOf({ ZOO_RECONFIG_ENABLED: "YES\r" })).toContain("reconfigEnabled=true");
});

test.each(["JVMFLAGS", "KAFKA_OPTS", "EXTRA_ARGS"])(
  "flags in %s win over the defaults of the image",
  (name) => {
    const flags = "-Dzookeeper.4lw.commands.whitelist=ruok -Dzookeeper.admin.enableServer=false";
    for (const value of [flags, `"${flags}"`]) {
      const { fourLetterWhitelist, http } = configOf({ [name]: value });
      expect([fourLetterWhitelist, http.admin]).toEqual(["ruok", undefined]);
    }
  },
);

test("a warning names variables without effect, but not those that Kubernetes sets for services", () => {
  const values = {
    ZOOKEEPER_CLIENT_PORT: "tcp://10.0.0.1:2181",
    ZOOKEEPER_CLIENT_PORT_2181_TCP_PORT: "2181",
    ZOO_SERVICE_HOST: "10.0.0.1",
    ZOO_HEAP_SIZE: "1024",
    ZOO_SERVER_USERS: "bob",
    ZOO_MY_ID: "2",
  };
  expect(configOf(values).client?.port).toBe(2181);
  expect(filesOf(values).warnings).toEqual([
    expect.stringContaining("ZOO_MY_ID is 2, but no variable lists the servers"),
    "these variables have no effect: ZOO_HEAP_SIZE, ZOO_SERVER_USERS",
  ]);
});

test("ZOO_STANDALONE_ENABLED=false alone gives an ensemble of one", () => {
  const { ensemble, client } = configOf({ ZOO_STANDALONE_ENABLED: "false" });
  expect([ensemble?.membership.servers.length, client?.port]).toEqual([1, 2181]);
});

test("an empty variable counts as not set", () => {
  const unset = filesOf({});
  const names = [
    "ZOO_MY_ID",
    "ZOO_MY_ID_FILE",
    "ZOO_SERVER_ID",
    "ZOOKEEPER_SERVER_ID",
    "ZOO_SERVERS",
    "ZOO_TICK_TIME",
  ];
  for (const name of names) expect(filesOf({ [name]: "" })).toEqual(unset);
  expect(filesOf({ ZOO_MY_ID: "", ZOO_SERVER_ID: "3" }).myId).toBe("3");
  expect(filesOf({ ZOOKEEPER_SERVERS: "", ZOO_SERVERS: "a:2888:3888,b:2888:3888" }).myId).toBe("1");
});

test("beside ZOO_SERVERS, ZOOKEEPER_SERVERS gets only a warning", () => {
  expect(filesOf({ ZOO_SERVERS: "a:2888:3888,b:2888:3888", ZOOKEEPER_SERVERS: "a,b" }).warnings)
    .toEqual(["these variables have no effect: ZOOKEEPER_SERVERS"]);
});

test.each(["ZOO_SERVERS", "ZOOKEEPER_SERVERS"])(
  "%s gets a warning if it is not a list of servers",
  (name) => {
    for (
      const text of [
        "a:2888:3888，b:2888:3888",
        "a:2888:3888|b:2888:3888",
        "[::1]:1:2；[::2]:1:2",
        "$LIST",
        ",,",
      ]
    ) {
      expect(filesOf({ [name]: text }).warnings).toEqual([expect.stringContaining(`${name} has no effect`)]);
    }
    for (const text of ["", "a:2888:3888", "a:2888:3888::1"]) {
      expect(filesOf({ [name]: text }).warnings)
        .toEqual([]);
    }
  },
);

test("a TLS port from a JVM flag is in zoo.cfg if it is the only port, since probes look there", () => {
  const lines = linesOf({
    ZOO_SERVERS: "server.1=a:2888:3888",
    JVMFLAGS: "-Dzookeeper.secureClientPort=2281",
  });
  expect(lines.filter((line) => /clientPort/i.test(line))).toEqual(["secureClientPort=2281"]);
});
