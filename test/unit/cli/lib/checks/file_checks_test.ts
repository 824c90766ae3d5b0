/** What `zoon doctor zoo.cfg` finds in the file, its directories and the network. */
import { chownSync, mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, spyOn, test } from "bun:test";
import { checkData } from "../../../../../cli/lib/checks/data_checks.ts";
import { checkConfig, checkFiles } from "../../../../../cli/lib/checks/file_checks.ts";
import * as networkChecks from "../../../../../cli/lib/checks/network_checks.ts";
import * as portChecks from "../../../../../cli/lib/checks/port_checks.ts";
import { nodeDisk } from "../../../../../src/io/disk/node_disk.ts";
import { freePort } from "../../../../../src/local_ensemble/free_port.ts";
import { formatEpochFile } from "../../../../../src/storage/recovery/epoch_files.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

const scratch = makeTempDir();
let directories = 0;

/** Examines a zoo.cfg with these lines. `files` are sizes of files in version-2. */
function examine(lines: readonly string[], files: Readonly<Record<string, number>> = {}) {
  const dataDir = join(scratch, String(++directories));
  mkdirSync(join(dataDir, "version-2"), { recursive: true });
  writeFileSync(join(dataDir, "myid"), "1");
  for (const [name, bytes] of Object.entries(files)) {
    writeFileSync(join(dataDir, "version-2", name), new Uint8Array(bytes));
  }
  const zooCfg = join(dataDir, "zoo.cfg");
  writeFileSync(zooCfg, [`dataDir=${dataDir}`, "clientPort=2181", ...lines].join("\n"));
  const { config, findings } = checkConfig(zooCfg);
  return {
    config: config!,
    dataDir,
    seen: findings.map((finding) => `${finding.seen} → ${finding.advice}`).join("\n"),
  };
}

const members = (...hosts: string[]) => [
  "initLimit=1",
  "syncLimit=1",
  ...hosts.map((host, index) => `server.${index + 1}=${host}:2888:3888`),
];

test("many snapshots and too little space are reported", () => {
  const many = Object.fromEntries(Array.from({ length: 11 }, (_, index) => [`snapshot.${index}`, 1000]));
  const ofZoon = { ...many, epochHistory: 1 };
  expect(examine([], ofZoon).seen).toContain("11 snapshots and 0 logs take 11 KB → zoon purge");
  for (const line of ["autopurge.snapRetainCount=10", "autopurge.snapRetainDays=7"]) {
    expect(examine([line], ofZoon).seen).not.toContain("zoon purge");
  }
  expect(examine(["preAllocSize=2000000000", "autopurge.snapRetainDays=7"]).seen).toContain(
    "left, and the next snapshot and log need",
  );
});

test("old files that are kept for Apache's sake are reported, also before the first start", () => {
  const ofApache = Object.fromEntries([0, 1, 2, 3].map((index) => [`snapshot.${index}`, 1000]));
  const kept =
    "old files are never removed, as with Apache: 4 snapshots and 0 logs take 4.0 KB → set autopurge";
  expect(examine([], ofApache).seen).toContain(kept);
  expect(examine([], { ...ofApache, epochHistory: 1, keepOldFiles: 0 }).seen).toContain(kept);
  expect(examine([], { ...ofApache, epochHistory: 1 }).seen).not.toContain("never removed");
  expect(examine(["autopurge.purgeInterval=1"], { ...ofApache, keepOldFiles: 0 }).seen)
    .not.toContain("never removed");
});

test("a snapshot that takes over a fifth of its volume is reported", () => {
  using _ = spyOn(nodeDisk, "volumeOf").mockReturnValue({ bytes: 10_000, freeBytes: 1e9 });
  expect(examine([], { "snapshot.1": 2000 }).seen).not.toContain("volume");
  expect(examine([], { "snapshot.1": 2400 }).seen).toContain(
    "a snapshot takes 2.4 KB of a volume of 10 KB. Three snapshots and their logs may fill that volume → " +
      "use a volume of at least 12 KB, or delete znodes",
  );
});

test("the room that a server makes by itself counts as free", () => {
  using _ = spyOn(nodeDisk, "volumeOf").mockReturnValue({ bytes: 16_000, freeBytes: 4000 });
  const files = { "snapshot.1": 3000, "snapshot.2": 3000, "snapshot.3": 3000 };
  expect(examine([], files).seen).not.toContain("the disk has");
  expect(examine([], { ...files, "snapshot.3": 3100 }).seen).toContain("snapshot and log need 4.1 KB");
  expect(examine(["autopurge.snapRetainDays=1"], files).seen).toContain("snapshot and log need 67 MB");
});

test("a key that Apache takes only as a JVM flag need not be removed", () => {
  expect(examine(["znode.container.checkIntervalMs=1000"]).seen)
    .toContain("-Dznode.container.checkIntervalMs=1000 → no action is needed if all servers run Zoon");
});

test("a port that two lines name is reported, unless both are for HTTP", () => {
  const secure = ["secureClientPort=2181", "ssl.keyStore.location=/none", "ssl.clientAuth=none"];
  expect(examine(secure).seen).toContain("clientPort and secureClientPort are the same port, 2181");
  expect(examine(["admin.serverPort=2181"]).seen).toContain(
    "clientPort and admin.serverPort are the same port",
  );
  const metrics =
    "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
  const shared = ["admin.serverPort=7000", metrics];
  expect(examine(shared).seen).not.toContain("the same port");
});

test("snapshots and logs in dataDir itself are reported with the command that moves them", () => {
  const { config, dataDir } = examine([]);
  writeFileSync(join(dataDir, "log.1"), "");
  const seen: string[] = [];
  const add = (_severity: string, text: string) => void seen.push(text);
  expect(checkData(config, add)).toBeUndefined();
  expect(seen[0]).toContain(`run: mv ${dataDir}/log.* ${dataDir}/version-2/.`);
  writeFileSync(join(dataDir, "version-2", "snapshot.5"), "");
  checkData(config, add);
  expect(seen.slice(1).join()).not.toContain("run: mv");
});

test("old data that moved long ago is reported", () => {
  const { dataDir, config } = examine([]);
  const old = join(dataDir, "version-2.before-20261201T000000");
  for (const path of [old, join(dataDir, "version-2.before-20261221T000000")]) mkdirSync(path);
  utimesSync(old, 0, 0);
  const { findings } = checkConfig(config.configFile!);
  expect(findings.map(({ advice }) => advice)).toEqual([`rm -r ${old}, if nobody needs it`]);
});

test("that nothing is purged keeps nobody from an upgrade", () => {
  const many = Object.fromEntries(Array.from({ length: 11 }, (_, index) => [`snapshot.${index}`, 1000]));
  const { config } = examine(["autopurge.purgeInterval=0"], many);
  expect(checkConfig(config.configFile!).findings.map(({ severity }) => severity)).toEqual(["warning"]);
});

test("access that is open to everybody is reported", () => {
  const { seen } = examine(["skipACL=yes", "4lw.commands.whitelist=*", "admin.enableServer=true"]);
  expect(seen).toContain("→ remove skipACL");
  expect(seen).toContain("every four-letter word is answered, on every address");
  expect(seen).toContain("the HTTP port 8080 is open on every address");
  const closed = examine([
    "admin.forceHttps=true",
    "admin.needClientAuth=true",
    "ssl.quorum.keyStore.location=/server.pem",
    "ssl.quorum.trustStore.location=/ca.pem",
  ]);
  expect(closed.seen).not.toContain("the HTTP port");
});

test("a port without TLS beside a protected one is reported", () => {
  const secure = [
    "secureClientPort=2281",
    "ssl.keyStore.location=/server.pem",
    "ssl.trustStore.location=/ca.pem",
  ];
  expect(examine(secure).seen).toContain("clients need no certificate on port 2181");
  expect(examine([]).seen).not.toContain("certificate");
});

test("the id of another machine is reported", async () => {
  const { config } = examine(members("127.0.0.1", "127.0.0.2", "127.0.0.3"));
  const seen: string[] = [];
  const add = (_: string, text: string) => void seen.push(text);
  const membership = {
    ...config.ensemble!.membership,
    servers: config.ensemble!.membership.servers.slice(0, 2),
  };
  const ensemble = { ...config.ensemble!, membership };
  const look = (own: string) =>
    networkChecks.checkNetwork(
      { ...config, ensemble },
      1,
      add,
      (host) => Promise.resolve([host]),
      (address) => address === own,
    );
  expect(await look("127.0.0.1")).toEqual({ hasWrongId: false });
  expect(seen.filter((text) => text.includes("this is server"))).toEqual([]);
  expect(await look("127.0.0.2")).toEqual({ hasWrongId: true });
  expect(seen).toContain(
    "this is server 1, but this machine has the address of server.2: two servers may have the same id",
  );
});

const twoLines = expect.stringContaining("and server.2 (127.0.0.2) both lead to port 2 of this machine");
const wrongId = expect.stringContaining("this is server 1, but this machine has the address of server.2:");

test.each([
  ["the original", 1, "0.0.0.0:1:2 127.0.0.4:1:2 127.0.0.5:1:2", []],
  ["a copy", 1, "0.0.0.0:1:2 127.0.0.2:1:2 127.0.0.5:1:2", [twoLines, wrongId]],
  ["a copy with IPv6", 1, "[::]:1:2 127.0.0.2:1:2 127.0.0.5:1:2", [twoLines, wrongId]],
  ["a copy with its own myid", 2, "0.0.0.0:1:2 127.0.0.2:1:2 127.0.0.5:1:2", [twoLines]],
  ["a corrected copy", 2, "127.0.0.4:1:2 0.0.0.0:1:2 127.0.0.5:1:2", []],
  ["one machine", 1, "0.0.0.0:1:2 127.0.0.2:3:4 127.0.0.2:5:6", []],
  ["one machine with only wildcards", 2, "0.0.0.0:1:2 0.0.0.0:3:4 0.0.0.0:5:6", []],
  ["one machine with an address for each member", 1, "0.0.0.0:1:2 127.0.0.2:1:2 127.0.0.3:1:2", []],
])("a wildcard is reported only if it is another machine's: %s", async (_, serverId, addresses, expected) => {
  const lines = addresses.split(" ").map((address, at) => `server.${at + 1}=${address}`);
  const { config } = examine([...members(), ...lines]);
  const errors: string[] = [];
  await networkChecks.checkNetwork(
    { ...config, serverId },
    1,
    (severity, seen) => void (severity === "error" && errors.push(seen)),
    (host) => Promise.resolve([host]),
    (address) => ["127.0.0.2", "127.0.0.3"].includes(address),
  );
  expect(errors).toEqual(expected);
});

test.each([true, false])(
  "the own addresses are tried only with the right myid (wrong: %p)",
  async (hasWrongId) => {
    using _network = spyOn(networkChecks, "checkNetwork").mockResolvedValue({ hasWrongId });
    using checkPorts = spyOn(portChecks, "checkPorts").mockResolvedValue();
    const { dataDir } = examine(members("a", "b", "c"));
    await checkFiles(join(dataDir, "zoo.cfg"), 1);
    expect(checkPorts).toHaveBeenCalledTimes(hasWrongId ? 0 : 1);
  },
);

test("too few members and a short initLimit are reported", () => {
  const { seen } = examine(["tickTime=10", ...members("a", "b")], { "snapshot.5": 2_000_000 });
  expect(seen).toContain("2 servers vote");
  expect(seen).toContain("a follower has 0.01 s to copy 2.0 MB (initLimit × tickTime) → initLimit=8");
});

test("names without an address, voters on one machine, and a loopback name that another machine needs are reported", async () => {
  const { config } = examine(members("own", "twin", "sister", "lost"));
  const port = await freePort();
  const servers = config.ensemble!.membership.servers.map((server) => ({
    ...server,
    addresses: server.addresses.map((address) => ({ ...address, electionPort: port })),
  }));
  const ensemble = { ...config.ensemble!, membership: { ...config.ensemble!.membership, servers } };
  const addresses: Record<string, string[]> = {
    own: ["127.0.1.1"],
    twin: ["127.0.0.1"],
    sister: ["127.0.0.1"],
    lost: [],
  };
  const seen: string[] = [];
  const look = (isOwn: (address: string) => boolean) =>
    networkChecks.checkNetwork(
      { ...config, ensemble },
      1000,
      (_, text) => void seen.push(text),
      (host) => Promise.resolve(addresses[host]),
      isOwn,
    );
  await look(() => true);
  expect(seen.splice(0).join()).not.toContain("others cannot connect");
  await look((address) => address === "127.0.1.1");
  expect(seen).toEqual([
    `server.2 cannot be reached at its election port 127.0.0.1:${port}: nothing listens there`,
    `server.3 cannot be reached at its election port 127.0.0.1:${port}: nothing listens there`,
    "server.4: the name lost has no address",
    "server.1 is this server, and its name own resolves to 127.0.1.1 here: others cannot connect",
    "twin and sister are the same machine, 127.0.0.1: if it fails, the quorum may be lost",
  ]);
});

test.skipIf(process.getuid?.() !== 0)("files that the server's user cannot write", () => {
  const { config, dataDir } = examine([], { "log.1": 16 });
  chownSync(dataDir, 1000, 1000);
  const seen: string[] = [];
  checkData(config, (_severity, text, advice) => void seen.push(`${text} → ${advice}`));
  expect(seen[0]).toStartWith(`2 files have a different owner than ${dataDir}, such as`);
  expect(seen[0]).toEndWith(`→ chown -R --reference=${dataDir} ${dataDir}/version-2`);
});

test("a dataLogDir whose disk is not mounted is reported, also before a start has created its version-2", () => {
  const { config, dataDir } = examine([`dataLogDir=${makeTempDir()}`]);
  const seen: string[] = [];
  const check = () => checkData(config, (_severity, text) => void seen.push(text));
  check();
  expect(seen).toEqual([]);
  writeFileSync(join(dataDir, "version-2/currentEpoch"), formatEpochFile(0, 3));
  check();
  expect(seen).toEqual([expect.stringContaining("If the disk of dataLogDir is not mounted, mount it")]);
});

const tlsStores = ["ssl.keyStore.location=/server.pem", "ssl.trustStore.location=/ca.pem"];
const quorumStores = tlsStores.map((line) => line.replace("ssl.", "ssl.quorum."));

test.each<[string, string[], string]>([
  [
    "Only one server is listed",
    ["server.1=localhost:2888:3888;2181"],
    "no action is needed for a standalone",
  ],
  ["names servers that do not vote", [...members("a", "b", "c"), "preferredLeaders=4"], "name only voters"],
  ["peerType does not match", [...members("a", "b", "c"), "peerType=observer"], "remove peerType"],
  ["A key is set twice", ["snapCount=10", "snapCount=20"], "keep only the line with the value that you want"],
  ["Ignoring an invalid value", ["skipACL=true"], "remove the line, which changes nothing. Only skipACL=yes"],
  ["A value is too small", ["snapCount=1"], "set snapCount to 2 or more"],
  [
    "This path is relative",
    ["dataLogDir=log"],
    "if it is not intended, write the absolute path of the directory",
  ],
  ["no effect in Zoon", ["oraclePath=/oracle"], "no action is needed. Keep them if"],
  ["not keys of zoo.cfg", ["tickTme=1"], "correct their spelling"],
  ["Security may differ", ["ssl.future=1"], "if the key is misspelt"],
  ["but Apache ZooKeeper ignores it", ["zookeeper.snapCount=10"], "if you want this setting, write it as"],
  ["No client can log in", ["DigestAuthenticationProvider.superDigest=a:b"], "correct the value of Digest"],
  ["Without secureClientPort", tlsStores, "set secureClientPort"],
  ["does not use TLS with other servers", quorumStores, "to turn on TLS between servers"],
  [
    "obsolete values",
    [...tlsStores, "secureClientPort=2281", "ssl.enabledProtocols=SSLv3,TLSv1.2"],
    "remove only these values from ssl.enabledProtocols",
  ],
  [
    "need no certificate if they connect without TLS",
    [...quorumStores, "admin.portUnification=true", "admin.needClientAuth=true"],
    "set admin.forceHttps=true",
  ],
])("the notice %j has its own advice", (notice, lines, advice) => {
  expect(examine(lines).seen.split("\n").find((line) => line.includes(notice))).toContain(`→ ${advice}`);
});

test("several values of a notice get their names, and a single one gets none", () => {
  const { seen } = examine(["skipACL=true", "tickTme=1"]);
  expect(seen).toContain("Ignoring an invalid value: key=skipACL value=true expected=yes →");
  expect(seen).toContain("have no effect: tickTme");
});

test("a voter that the quorum needs is named", () => {
  expect(examine([...members("a", "b", "c"), "group.1=1:2:3", "weight.2=10"]).seen)
    .toContain("there is no quorum without server 2:");
});
