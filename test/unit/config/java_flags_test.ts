import { describe, expect, test } from "bun:test";
import { readJavaFlags } from "../../../src/config/java_flags.ts";
import { digestBytes } from "../../../src/base/digest_algorithms.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { findIdProblem } from "../../../src/protocol/acl.ts";
import { load, refusal } from "../../kit/config/load_config.ts";

const cfg = "dataDir=/data\nclientPort=2181\n";

describe("settings that Apache's servers get as JVM flags", () => {
  test("come from java.env beside zoo.cfg", () => {
    const script = `#!/bin/sh
# export JVMFLAGS="-Dzookeeper.maxCnxns=1"
export JVMFLAGS="-Xmx2g -Dzookeeper.snapCount=5000 -Djute.maxbuffer=4194304
  -Dzookeeper.forceSync=no $JVMFLAGS"
SERVER_JVMFLAGS='-Dzookeeper.4lw.commands.whitelist=ruok,mntr -Dcom.sun.management.jmxremote'
`;
    const { config, notices } = load({ cfg, files: { "java.env": script } });
    expect(config.storage).toMatchObject({ snapshotEveryTxns: 5000, forceSync: false });
    expect(config.limits).toMatchObject({ frameBytesMax: 4194304, connectionsMax: 0 });
    expect(config.fourLetterWhitelist).toBe("ruok,mntr");
    expect(notices).toEqual([]);
  });

  test("come from the environment, java.env wins over it, and zoo.cfg wins over both", () => {
    const environment = { JVMFLAGS: "-Dzookeeper.snapCount=10 -Dzookeeper.maxCnxns=20", SERVER_JVMFLAGS: "" };
    const files = { "java.env": "JVMFLAGS=-Dzookeeper.snapCount=30" };
    expect(load({ cfg, environment, files }).config).toMatchObject({
      storage: { snapshotEveryTxns: 30 },
      limits: { connectionsMax: 20 },
    });
    const kafka = { KAFKA_OPTS: "-Dzookeeper.4lw.commands.whitelist=*" };
    expect(load({ cfg, environment: kafka }).config.fourLetterWhitelist).toBe("*");
    const { config } = load({ cfg: `${cfg}snapCount=40\n`, environment, files });
    expect(config.storage.snapshotEveryTxns).toBe(40);
  });

  test("are reported if they have no effect or do not exist", () => {
    const environment = {
      JVMFLAGS: "-Dzookeeper.root.logger=INFO,CONSOLE -Dzookeeper.snapcount=3 -Dzookeeper.client.secure=true",
    };
    expect(load({ cfg, environment }).notices.map(({ fields }) => fields.keys)).toEqual([
      "zookeeper.root.logger",
      "zookeeper.snapcount (snapCount?)",
    ]);
  });

  test("come from the variables of Java itself, too, in its order", () => {
    const snapCountOf = (environment: Record<string, string>) =>
      load({ cfg, environment }).config.storage.snapshotEveryTxns;
    const [first, script, last] = [5, 6, 7].map((value) => `-Dzookeeper.snapCount=${value}`);
    expect(snapCountOf({ JAVA_TOOL_OPTIONS: first })).toBe(5);
    expect(snapCountOf({ JAVA_TOOL_OPTIONS: first, JVMFLAGS: script })).toBe(6);
    expect(snapCountOf({ _JAVA_OPTIONS: last, JVMFLAGS: script })).toBe(7);
  });

  test("are keys for --set, too", () => {
    const { config } = load({ cfg: `${cfg}snapCount=40\n`, flags: { "zookeeper.snapCount": "50" } });
    expect(config.storage.snapshotEveryTxns).toBe(50);
  });

  test("are reported if zoo.cfg sets a key that Apache ignores there", () => {
    const flagsNamed = (text: string, environment = {}) =>
      load({ cfg: cfg + text, environment }).notices.map(({ fields }) => fields.flags);
    expect(flagsNamed("jute.maxbuffer=4194304\nreadonlymode.enabled=true\n")).toEqual([
      "-Djute.maxbuffer=4194304 -Dreadonlymode.enabled=true",
    ]);
    // Apache's servers read large txns only if they have the flag.
    const apacheMax = (text: string, environment = {}) =>
      load({ cfg: cfg + text, environment }).config.limits.apacheFieldBytesMax;
    const environment = { SERVER_JVMFLAGS: "-Djute.maxbuffer=4194304" };
    expect(apacheMax("jute.maxbuffer=4194304\n")).toBe(2_097_150);
    for (const text of ["", "jute.maxbuffer=4194304\n"]) expect(apacheMax(text, environment)).toBe(8_388_608);
    expect(flagsNamed("", { SERVER_JVMFLAGS: "-Djute.maxbuffer=4194304" })).toEqual([]);
  });
});

describe("a setting that takes effect only in Zoon", () => {
  const named = (lines: string, JVMFLAGS = "", files = {}) =>
    load({ cfg: cfg + lines, environment: { JVMFLAGS }, files }).notices
      .filter(({ kind }) => kind === "only in Zoon").map(({ fields }) => `${fields.line} ${fields.setting}`);

  test.each([
    "zookeeper.sslQuorum=false",
    "zookeeper.maxClientCnxns=1",
    "zookeeper.syncEnabled=false",
    "zookeeper.metricsProvider.httpPort=7001",
    "zookeeper.jute.maxbuffer=5000",
    "jute.maxbuffer.extrasize=5000",
  ])("is named if it is the flag -D%s", (flag) => {
    expect(named("", `-D${flag}`)).toEqual([`JVMFLAGS -D${flag}`]);
  });

  test("is named if zoo.cfg has it with a prefix, but a secret is not shown", () => {
    expect(named("zookeeper.skipACL=yes\nzookeeper.ssl.keyStore.password=x\n")).toEqual([
      "zoo.cfg:3 zookeeper.skipACL=yes",
      "zoo.cfg:4 zookeeper.ssl.keyStore.password=***",
    ]);
  });

  test("is named if java.env replaces the variable that has it", () => {
    const flag = "-Dzookeeper.skipACL=yes";
    expect(named("", flag, { "java.env": "JVMFLAGS=-Xmx1g" })).toEqual([`JVMFLAGS ${flag}`]);
    expect(named("", flag, { "java.env": 'JVMFLAGS="$JVMFLAGS -Xmx1g"' })).toEqual([]);
  });

  test("is not named if Apache gets the same value", () => {
    expect(named("tickTime=5\nzookeeper.skipACL=yes\n", "-Dzookeeper.tickTime=5 -Dzookeeper.skipACL=yes"))
      .toEqual([]);
    const flags = [
      "multiAddress.enabled=true",
      "observer.syncEnabled=false",
      "jute.maxbuffer.extrasize=5000",
    ];
    expect(named("", flags.map((each) => `-Dzookeeper.${each}`).join(" "))).toEqual([]);
  });
});

describe("values that Java accepts", () => {
  test.each(["file:/a%20b/j", "file:///a%20b/j", "=/a b/j", "${base}/j"])(
    "include the JAAS path %s",
    (path) => {
      const environment = {
        JVMFLAGS: `-Dbase="/a b" -Dpw=it's "-Djava.security.auth.login.config=${path}" -Dx=it's`,
      };
      const files = { "/a b/j": 'Server { M required user_bob="${pw}!"; };' };
      expect(load({ cfg, environment, files }).config.auth.sasl?.passwords).toEqual({ bob: "it's!" });
    },
  );

  test.each(Object.entries(digestBytes))("include the digest %s", (name, bytes) => {
    const { auth } = load({ cfg: `${cfg}DigestAuthenticationProvider.digestAlg=${name}` }).config;
    const digest = systemHasher.digest(auth.digestAlgorithm, new Uint8Array(1));
    expect(digest).toHaveLength(bytes);
    expect(findIdProblem({ scheme: "digest", id: `bob:${Buffer.from(digest).toString("base64")}` }))
      .toBeUndefined();
  });

  test("include the protocol TLS, and old protocols among newer ones", () => {
    const tls = `${cfg}secureClientPort=2281\nssl.keyStore.location=k\nssl.clientAuth=none\n`;
    expect(load({ cfg: `${tls}ssl.protocol=TLS` }).config.tls?.versions).toEqual(["TLSv1.2", "TLSv1.3"]);
    const { config, notices } = load({ cfg: `${tls}ssl.enabledProtocols=SSLv3,TLSv1.1,TLSv1.2` });
    expect(config.tls?.versions).toEqual(["TLSv1.2"]);
    expect(notices.map(({ fields }) => fields.values)).toEqual(["SSLv3, TLSv1.1"]);
    expect(refusal({ cfg: `${tls}ssl.enabledProtocols=TLSv1.1` })).toContain("must be TLSv1.3");
  });
});

describe("the flags in a script", () => {
  const readFile = (files: Record<string, string>) => (path: string) =>
    files[path] === undefined ? undefined : new TextEncoder().encode(files[path]);

  test("may be Debian's, in two files of which the second wins", () => {
    const files = {
      "/etc/zookeeper/conf/environment":
        'JAVA_OPTS="-Dzookeeper.snapCount=5"\nSERVER_JVMFLAGS=-Dzookeeper.maxCnxns=7',
      "/etc/default/zookeeper":
        'JAVA_OPTS="$JAVA_OPTS -Djava.security.auth.login.config=/etc/jaas -Dzookeeper.sessionRequireClientSASLAuth=true"',
    };
    const { entries } = readJavaFlags("/etc/zookeeper/conf/zoo.cfg", {}, { readFile: readFile(files) });
    expect(entries.map(({ key, value }) => `${key}=${value}`)).toEqual([
      "zookeeper.snapCount=5",
      "java.security.auth.login.config=/etc/jaas",
      "zookeeper.sessionRequireClientSASLAuth=true",
      "zookeeper.maxCnxns=7",
    ]);
    const absolute = (path: string) => `/etc/zookeeper/conf/${path}`;
    expect(readJavaFlags("zoo.cfg", {}, { readFile: readFile(files), absolute }).entries).toHaveLength(2);
  });

  test("may be in files that it includes, and in files that Java reads", () => {
    const files = {
      "java.env": ". $ZOOCFGDIR/secure.sh",
      "./secure.sh": 'JVMFLAGS="-Dzookeeper.snapCount=5 @/etc/java.flags"',
      "/etc/java.flags": "# comment\n-Dzookeeper.maxCnxns=7",
    };
    const { config } = load({ cfg, files });
    expect([config.storage.snapshotEveryTxns, config.limits.connectionsMax]).toEqual([5, 7]);
    expect(refusal({ cfg, files: { "java.env": "JVMFLAGS=@/gone" } })).toBe(
      "java.env:1: names the file @/gone for JVM flags, but it does not exist",
    );
  });

  test("stop the start if they may protect the server and only a shell knows them", () => {
    const refused = (script: string) => refusal({ cfg, files: { "java.env": script } });
    expect(refused('X=1\nJVMFLAGS="-Dzookeeper.sessionRequireClientSASLAuth=$(cat on)"')).toStartWith(
      "java.env:2: zookeeper.sessionRequireClientSASLAuth=$(cat on) may be a security setting, " +
        "and Zoon cannot evaluate its value: set the key in zoo.cfg, or start the server with zkServer.sh",
    );
    expect(refused("JVMFLAGS=-Djava.security.auth.login.config=$HERE/jaas.conf")).toContain(
      "$HERE/jaas.conf may be a security setting",
    );
    expect(refused('JVMFLAGS="-Xmx1g `cat flags`"')).toContain("`cat flags` may supply JVM flags");
    expect(refused('JVMFLAGS="-Xmx1g $SECURITY_FLAGS"')).toContain("$SECURITY_FLAGS may supply");
    expect(refused(". $(dirname $0)/more.sh")).toContain(
      "java.env:1: $(dirname $0)/more.sh may supply",
    );
    expect(refused("X=1\n. ./sasl.env")).toContain("java.env:2: ./sasl.env (no such file) may supply");
  });

  test("stop it even if another flag has the same key, or if they were added to zkEnv.sh", () => {
    const script = 'JVMFLAGS=-Dzookeeper.skipACL=yes\nis_live && JVMFLAGS+=" -Dzookeeper.skipACL=no"';
    expect(refusal({ cfg, files: { "java.env": script } })).toStartWith(
      "java.env:2: zookeeper.skipACL=no may be",
    );
    const files = {
      "../bin/zkEnv.sh": '# -Dzookeeper.skipACL=yes\nJVMFLAGS="-Dzookeeper.enforce.auth.enabled=true"',
    };
    expect(refusal({ cfg, files, directories: ["../bin"] })).toStartWith(
      "../bin/zkEnv.sh:2: zookeeper.enforce.auth.enabled=true may be",
    );
  });

  test("do not stop it if zoo.cfg has the key, or they are about something else", () => {
    const script =
      'JVMFLAGS="-Xmx$(free)m $GC_FLAGS -Dmy.auth=$(x) -Dzookeeper.snapCount=$N -Dzookeeper.enforce.auth.enabled=$E"';
    const { notices } = load({ cfg: `${cfg}enforce.auth.enabled=false\n`, files: { "java.env": script } });
    expect(notices.map(({ fields }) => fields.part)).toEqual(["$GC_FLAGS", "-Dzookeeper.snapCount=$N"]);
    const missing = load({
      cfg,
      files: { "java.env": "[ -e /sasl ] && . /sasl\nif [ -e /sasl ]; then . /sasl; fi\nsource /gc.sh" },
    });
    expect(missing.notices.map(({ fields }) => fields.part)).toEqual(["/gc.sh (no such file)"]);
  });

  test("for JMX and Java agents have no effect, and the log names the metrics provider", () => {
    const files = {
      "java.env": 'SERVER_JVMFLAGS="-javaagent:/opt/jmx_prometheus_javaagent.jar=7070:/opt/jmx.yaml"',
      "zookeeper-env.sh": "JMXPORT=9010",
    };
    const environment = {
      JVMFLAGS: "-Dcom.sun.management.jmxremote -Dcom.sun.management.jmxremote.port=9011",
    };
    const { notices } = load({ cfg, files, environment });
    expect(notices.map(({ fields }) => `${fields.line} ${fields.flag}`)).toEqual([
      "JVMFLAGS -Dcom.sun.management.jmxremote.port=9011",
      "zookeeper-env.sh:1 JMXPORT=9010",
      "java.env:1 -javaagent:/opt/jmx_prometheus_javaagent.jar=7070:/opt/jmx.yaml",
    ]);
    for (const { message } of notices) expect(message).toContain("set metricsProvider.className=org.apache");
  });
});

test.each([
  ["-Djava.net.preferIPv6Addresses=true", "IPv6 first"],
  ["-Djava.net.preferIPv6Addresses=system", "system's order"],
  ["-Djava.net.preferIPv6Addresses=false -Djava.net.preferIPv4Stack", "IPv4 first"],
  ["-Djava.net.preferIPv6Addresses=true -Djava.net.preferIPv4Stack=TRUE", "IPv4 only"],
])("%s means %s", (flags, versions) => {
  const { config, notices } = load({ cfg, files: { "java.env": `JVMFLAGS="${flags}"` } });
  expect<unknown>([config.ipVersions, notices]).toEqual([versions, []]);
});

test("Java's own file of host names is not dropped in silence", () => {
  const { notices } = load({ cfg, files: { "java.env": "JVMFLAGS=-Djdk.net.hosts.file=/hosts" } });
  expect(notices.map(({ fields }) => fields)).toEqual([{ keys: "jdk.net.hosts.file" }]);
});
