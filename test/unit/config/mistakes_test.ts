import { describe, expect, test } from "bun:test";
import { load, refusal } from "../../kit/config/load_config.ts";

const dirOf = (dataDir: string) => ({ cfg: `clientPort=1\ndataDir=${dataDir}\n`, isWindows: false });

describe("a data directory that Apache would create with an odd name", () => {
  for (
    const [written, rule] of [
      ["/data   # the SSD", "has a comment after its value: move the comment to its own line"],
      ['"/data"', "must not have quotes, which would be part of the value"],
      ["'/data'", "must not have quotes, which would be part of the value"],
      ["${ZOO_DATA_DIR}", "must be a literal value: ${ZOO_DATA_DIR} is not expanded in this file"],
      ["$HOME/data", "must be a literal value: $HOME is not expanded in this file"],
      ["/srv/$(hostname)", "must be a literal value: $(hostname) is not expanded in this file"],
      ["{{ zk_data }}", "must be a literal value: {{ zk_data }} is not expanded in this file"],
      ["%APPDATA%/zk", "must be a literal value: %APPDATA% is not expanded in this file"],
      ["~/zk", "must be a full path: ~ is not expanded in this file"],
      ["D:\\zk\\data", "must be written with slashes, as a backslash is an escape in this file: D:/zk/data"],
      ["D:\\temp", "must be written with slashes, as a backslash is an escape in this file: D:/temp"],
      ["D:/zk/data", "is a Windows path, but this system is not Windows"],
      [
        "/data/version-2",
        "must be the parent directory of version-2: the server appends version-2 itself",
      ],
      [
        "/data/version-2/",
        "must be the parent directory of version-2: the server appends version-2 itself",
      ],
    ]
  ) {
    test(`is refused: ${written}`, () => {
      expect(refusal(dirOf(written))).toBe(`zoo.cfg:2: dataDir=${written} ${rule}`);
    });
  }

  test("is accepted if it holds data, if a backslash says so, or if it comes from a flag", () => {
    const directories = ['"/data"/version-2'];
    expect(load({ ...dirOf('"/data"'), directories }).config.storage.dataDir).toBe('"/data"');
    expect(load(dirOf("/a \\#1/\\$x")).config.storage.dataDir).toBe("/a #1/$x");
    expect(load({ cfg: "clientPort=1\n", flags: { dataDir: "/a #1" } }).config.storage.dataDir).toBe("/a #1");
  });

  test("is where Java put it, if it has letters beyond ASCII and data already", () => {
    expect(load(dirOf("/zo\u00eb")).config.storage.dataDir).toBe("/zo\u00eb");
    const directories = ["/zo\u00c3\u00ab"];
    expect(load({ ...dirOf("/zo\u00eb"), directories }).config.storage.dataDir).toBe("/zo\u00c3\u00ab");
  });
});

test("a comment after another value is reported as a comment", () => {
  expect(refusal({ cfg: "dataDir=/d\nclientPort=2181 # clients\n4lw.commands.whitelist=* # all\n" })).toBe(
    "zoo.cfg:2: clientPort=2181 # clients has a comment after its value: move the comment to its own line\n" +
      "zoo.cfg:3: 4lw.commands.whitelist=* # all has a comment after its value: move the comment to its own line",
  );
});

test("a password may have any characters, and no message repeats it", () => {
  const line = "ssl.keyStore.password='pa$$word' #1\n";
  const tls = "secureClientPort=1\nssl.keyStore.location=/k\nssl.clientAuth=none\n";
  const { config } = load({ cfg: `dataDir=/d\n${tls}${line}` });
  expect(config.tls?.keyStore.password).toBe("'pa$$word' #1");
  expect(refusal({ cfg: "dataDir=/d\ndynamicConfigFile=members\n", files: { members: line } })).toStartWith(
    "members:1: ssl.keyStore.password=*** is not allowed in a dynamic file",
  );
});

describe("a zoo.cfg saved by Notepad, PowerShell or a word processor", () => {
  const text = "clientPort=32181\r\n\r\ndataDir=/data\r\ntickTime\u00a0=\u00a02000\r\n";
  const utf16 = Uint8Array.from([0xff, 0xfe, ...[...text].flatMap((char) => [char.charCodeAt(0), 0])]);
  for (const [name, content] of [["a byte-order mark", `\ufeff${text}`], ["UTF-16", utf16]] as const) {
    test(`is read with ${name}`, () => {
      const { config, notices } = load({ files: { "zoo.cfg": content } });
      expect([config.client?.port, config.storage.dataDir, config.tickMs]).toEqual([32181, "/data", 2000]);
      expect(notices).toEqual([]);
    });
  }
});

describe("a right value passes", () => {
  const tls = "secureClientPort=1\nssl.clientAuth=none\nssl.keyStore.location=";

  test("the name of a nested Java class", () => {
    const { config } = load({ cfg: "dataDir=/d\nclientPort=1\nmetricsProvider.className=a.B$C\n" });
    expect(config.settings["metricsProvider.className"]).toBe("a.B$C");
    expect(refusal(dirOf("/data/zk$ID"))).toContain("$ID is not expanded");
  });

  test("a file with an odd name, if it exists", () => {
    const { config } = load({ cfg: `dataDir=/d\n${tls}/keys/$zk.pem\n`, files: { "/keys/$zk.pem": "" } });
    expect(config.tls?.keyStore.path).toBe("/keys/$zk.pem");
  });

  test("lists with blanks after their commas, and a comma at their end", () => {
    const lists =
      "ssl.enabledProtocols=TLSv1.3, TLSv1.2\nssl.ciphersuites=A, B,\nensembleAuthName=blue, red,\n" +
      "enforce.auth.enabled=true\nenforce.auth.schemes=ip, digest,\n";
    const { config } = load({ cfg: `dataDir=/d\n${tls}/k\n${lists}` });
    expect(config.tls).toMatchObject({ versions: ["TLSv1.2", "TLSv1.3"], cipherSuites: ["A", "B"] });
    expect(config.auth).toMatchObject({ ensembleNames: ["blue", "red"], enforcedSchemes: ["ip", "digest"] });
  });
});

describe("a line of zoo.cfg", () => {
  const withLine = (line: string) => ({ cfg: `clientPort=1\ndataDir=/d\n${line}\n` });

  test.each(["server.1=zk1:2888:3888", "server.1=zk1:2888:3888;2181", "server.1=zk1:2888:3888:observer"])(
    "%s with a comment after it is refused for that comment",
    (line) => expect(refusal(withLine(`${line} # this machine`))).toContain("has a comment after its value"),
  );

  test.each(["snapSizeLimitInKb", "txnLogSizeLimitInKb", "preAllocSize"])("%s may need 64 bits", (key) => {
    expect(Object.values(load(withLine(`${key}=4294967296`)).config.storage)).toContain(2 ** 42);
  });

  test.each([
    "znode.container.maxNeverUsedIntervalMs",
    "flushDelay",
    "maxWriteQueuePollTime",
    "fsync.warningthresholdms",
    "observer.reconnectDelayMs",
    "observer.election.DelayMs",
    "nio.shutdownTimeout",
    "commitProcessor.shutdownTimeout",
    "jvm.pause.info-threshold.ms",
    "jvm.pause.warn-threshold.ms",
    "jvm.pause.sleep.time.ms",
  ])("%s takes a time of 64 bits", (key) => {
    expect(() => load(withLine(`${key}=9223372036854775807`))).not.toThrow();
  });

  test.each([
    ["tickTime=4294967296", "must be a whole number of milliseconds, at least 1, at most 2147483647"],
    ["snapCount=-4294967296", "must be a whole number, at least -2147483648"],
    ["tickTime=0", "must be a whole number of milliseconds, at least 1"],
    ["secureClientPort=65536", "must be a whole number, from 0 to 65535"],
  ])("%s is refused with the limit that it breaks", (line, rule) => {
    expect(refusal(withLine(line))).toBe(`zoo.cfg:3: ${line} ${rule}`);
  });
});

test("a file that is not text counts as existing, for an odd name and for a test in java.env", () => {
  const files = {
    "/zk$node.p12": Uint8Array.of(0x30, 0x82, 0, 0),
    "java.env": "if [ -s '/zk$node.p12' ]; then SERVER_JVMFLAGS=-Dzookeeper.snapCount=7; fi",
  };
  const cfg = "clientPort=1\ndataDir=/d\nssl.keyStore.location=/zk$node.p12\n";
  expect(load({ cfg, files, environment: {} }).config.storage.snapshotEveryTxns).toBe(7);
});
