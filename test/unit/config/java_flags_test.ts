import { describe, expect, test } from "bun:test";
import { readJavaFlags } from "../../../src/config/java_flags.ts";
import { load, refusal } from "../../kit/load_config.ts";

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

describe("the flags in a script", () => {
  const readFile = (files: Record<string, string>) => (path: string) =>
    files[path] === undefined ? undefined : new TextEncoder().encode(files[path]);
  const settingsOf = (script: string, environment: Record<string, string> = {}) =>
    Object.fromEntries(
      readJavaFlags("zoo.cfg", environment, { readFile: readFile({ "java.env": script }) }).entries
        .map(({ key, value }) => [key, value]),
    );

  test.each([
    `JVMFLAGS="-Dzookeeper.a=1 -Dzookeeper.b=2"`,
    `export JVMFLAGS="-Dzookeeper.a=1"' -Dzookeeper.b=2'; echo x`,
    `SECURE="-Dzookeeper.a=1"\nJVMFLAGS="$SECURE -Dzookeeper.b=\${B:-2}"`,
    `JVMFLAGS="-Dzookeeper.a=1"\nJVMFLAGS="$JVMFLAGS -Dzookeeper.b=2"`,
    `JVMFLAGS="-Dzookeeper.a=1"\nJVMFLAGS="-Dzookeeper.b=2"`,
    `JVMFLAGS="-Dzookeeper.a=1 \\\n -Dzookeeper.b=2" # -Dzookeeper.c=3`,
    `if [ -n "x" ]; then\n  SERVER_JVMFLAGS=-Dzookeeper.a=1\nfi\nJVMFLAGS=\${NONE:+-Dzookeeper.c=3}`,
    `A=x#y; JVMFLAGS=-Dzookeeper.a=$A`,
  ])("are those that a shell finds: %s", (script) => {
    const shell = Bun.spawnSync([
      "sh",
      "-c",
      `${script}\nfor flag in $SERVER_JVMFLAGS $JVMFLAGS; do printf '%s\\n' "$flag"; done >&2`,
    ]);
    const flags = shell.stderr.toString().trim().split("\n").map((flag) =>
      flag.replace(/^-D/, "").split("=")
    );
    expect(settingsOf(script)).toEqual(Object.fromEntries(flags));
  });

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
      "zookeeper.maxCnxns=7",
      "java.security.auth.login.config=/etc/jaas",
      "zookeeper.sessionRequireClientSASLAuth=true",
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
    expect(refused('X=1\nJVMFLAGS="-Dzookeeper.sessionRequireClientSASLAuth=$(cat on)"')).toBe(
      "java.env:2: zookeeper.sessionRequireClientSASLAuth=$(cat on) may be a security setting, " +
        "and Zoon cannot evaluate $(cat on): write its value, or set the key in zoo.cfg",
    );
    expect(refused("JVMFLAGS=-Djava.security.auth.login.config=$HERE/jaas.conf")).toContain(
      "cannot evaluate $HERE",
    );
    expect(refused('JVMFLAGS="-Xmx1g `cat flags`"')).toContain("`cat flags` may supply JVM flags");
    expect(refused('JVMFLAGS="-Xmx1g $SECURITY_FLAGS"')).toContain("$SECURITY_FLAGS may supply");
    expect(refused(". $(dirname $0)/security.sh")).toContain(
      "java.env:1: $(dirname $0)/security.sh may supply",
    );
    expect(refused("X=1\n. ./sasl.env")).toContain("java.env:2: ./sasl.env (no such file) may supply");
  });

  test("do not stop it if zoo.cfg has the key, or they are about something else", () => {
    const script =
      'JVMFLAGS="-Xmx$(free)m $GC_FLAGS -Dmy.auth=$(x) -Dzookeeper.snapCount=$N -Dzookeeper.enforce.auth.enabled=$E"';
    const { notices } = load({ cfg: `${cfg}enforce.auth.enabled=false\n`, files: { "java.env": script } });
    expect(notices.map(({ fields }) => fields.part)).toEqual(["$GC_FLAGS", "-Dzookeeper.snapCount=$N"]);
    const included = load({ cfg, files: { "java.env": ". $(dirname $0)/gc.sh" } });
    expect(included.notices.map(({ fields }) => fields.part)).toEqual(["$(dirname $0)/gc.sh"]);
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
