/** `zoon doctor` on files and on a running server. */
import { once } from "node:events";
import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  renameSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { userInfo } from "node:os";
import { dirname, join } from "node:path";
import { expect, test } from "bun:test";
import { checkLog } from "../../../../cli/lib/checks/log_checks.ts";
import { connect } from "../../../../mod.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { failure } from "../../../kit/failure.ts";
import { readyPattern, startServer } from "../../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runProcess } from "../../../kit/processes/process.ts";
import { runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { reserve } from "../../../kit/runner/reserve.ts";

reserve("port 2181");

async function doctor(...words: string[]) {
  const run = startZoon(["doctor", "--json", ...words]);
  const { code } = await run.ended;
  return { code, findings: JSON.parse(run.out).findings as { seen: string; advice: string }[] };
}

test("a zoo.cfg is examined with its directories, and nothing is changed", async () => {
  const directory = makeTempPath();
  mkdirSync(join(directory, "version-2"), { recursive: true });
  for (let i = 1; i <= 12; i++) writeFileSync(join(directory, "version-2", `snapshot.${i}`), "x".repeat(100));
  const zooCfg = join(directory, "zoo.cfg");
  writeFileSync(zooCfg, `dataDir=${directory}\nclientPort=2181\nautopurge.purgeInterval=0\ntickTme=5\n`);
  const { code, findings } = await doctor(zooCfg);
  expect(code).toBe(2);
  expect(findings).toContainEqual(expect.objectContaining({
    seen: "old files are never removed: 12 snapshots and 0 logs take 1.2 KB",
    advice: "autopurge.purgeInterval=1",
  }));
  expect(findings.some(({ seen }) => seen.includes("tickTme (tickTime?)"))).toBe(true);
});

test("servers that each serve a tree of their own get a note in place of Nothing found", async () => {
  await using one = await startServer();
  await using other = await startServer();
  const { code, out } = await runZoon([
    "doctor",
    "--timeout",
    "60s",
    "-s",
    `${one.address},${other.address}`,
  ]);
  expect(out).toContain(`note  ${one.address}, ${other.address}: runs standalone`);
  expect(out).not.toContain("Nothing found");
  expect(code).toBe(0);
});

test("a server that refuses this address for its connections is an error, with a remedy that fits", async () => {
  await using server = await startServer({ cfg: { maxClientCnxns: "1" } });
  await using _leaked = await connect(server.address);
  const { code, findings } = await doctor("--timeout", "60s", "-s", server.address);
  expect([code, findings]).toMatchObject([2, [{
    seen: expect.stringContaining("(see its log)"),
    advice: expect.stringContaining("stop the program that leaks connections"),
  }]]);
});

test.each([
  ["", "closes connections without an answer", "check that the server runs"],
  ["HTTP/1.1 400 Bad Request\r\n\r\n", "answers, but not as a ZooKeeper server does", "name the client port"],
])("the reply %j is no all-clear, and each command prints its remedy once", async (reply, seen, remedy) => {
  const listen = () =>
    Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data: (socket) => void socket.end(reply) } });
  using one = listen(), other = listen();
  const servers = `127.0.0.1:${one.port},127.0.0.1:${other.port}`;
  for (const [command, exitCode] of [["doctor -s", 2], ["status -s", 1], ["upgrade-check", 1]] as const) {
    const { code, out } = await runZoon([...command.split(" "), servers, "--timeout", "60s"]);
    const text = out.replace(/\s+/g, " ");
    expect([command, code, text.split(remedy).length - 1]).toEqual([command, exitCode, 1]);
    expect(text).toContain(`${servers.replace(",", ", ")}: ${seen}`);
  }
  const top = await runZoon(["top", "-s", servers, "--timeout", "60s", "--interval", "100ms"]);
  expect([top.code, top.out.replace(/\s+/g, " ").split(seen).length - 1]).toEqual([1, 1]);
});

test("a dataDir in /tmp is a finding, also where /tmp is a link", async () => {
  const zooCfg = makeTempPath();
  writeFileSync(zooCfg, "dataDir=/tmp/zoon-never-made\nclientPort=2181\n");
  expect((await doctor(zooCfg)).findings.map(({ seen }) => seen))
    .toContain("dataDir=/tmp/zoon-never-made: the system deletes files in /tmp at the next boot, or sooner");
});

test("the data is loaded as by a server, which finds damage and znodes near the size limit", async () => {
  const dataDir = makeTempPath();
  const server = await startServer({ cfg: null, dataDir });
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.create("/large", new Uint8Array(900_000));
  await client.close();
  const zooCfg = join(dataDir, "zoo.cfg");
  writeFileSync(zooCfg, `dataDir=${dataDir}\nclientPort=${server.port}\n`);
  const seen = (await doctor(zooCfg)).findings.map(({ seen }) => seen);
  // These findings depend on the machine: its TMPDIR and its disk.
  expect(seen.filter((text) => !/the system deletes files|the disk is slow/.test(text))).toEqual([
    "/large is near the message size limit: 900 KB of 1.0 MB for data",
  ]);
  await server.stop();

  const place = join(dataDir, "version-2");
  for (const name of readdirSync(place)) {
    if (name.startsWith("snapshot.")) truncateSync(join(place, name), 20);
  }
  const { code, findings } = await doctor(zooCfg);
  expect(code).toBe(2);
  expect(findings[0].seen).toStartWith("the data cannot be loaded, so the server will not start.");
  expect(readdirSync(place).filter((name) => name.includes("doctor"))).toEqual([]);
});

test("a running server with damaged or wiped files is to be exported before it is stopped", async () => {
  const dataDir = makeTempPath();
  const server = await startServer({ cfg: null, dataDir });
  const zooCfg = join(dataDir, "zoo.cfg");
  writeFileSync(zooCfg, `dataDir=${dataDir}\nclientPort=${server.port}\n`);
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.create("/a");
  await client.close();
  const findAdvice = async () => (await doctor(zooCfg)).findings[0].advice;
  const exportFirst = /^the server is running, .* its memory has the data\. Export that before you stop it: /;
  truncateSync(join(dataDir, "version-2", "snapshot.0"), 20);
  expect(await findAdvice()).toMatch(exportFirst);
  renameSync(join(dataDir, "version-2"), join(dataDir, "aside"));
  expect(await findAdvice()).toMatch(exportFirst);
  renameSync(join(dataDir, "aside"), join(dataDir, "version-2"));
  await server.stop();
  expect(await findAdvice()).toStartWith("put missing files back");
});

test("other members, ports and epochs are checked from this machine", async () => {
  const dataDir = makeTempPath();
  mkdirSync(join(dataDir, "version-2"), { recursive: true });
  writeFileSync(join(dataDir, "version-2", "currentEpoch"), "7");
  writeFileSync(join(dataDir, "version-2", "acceptedEpoch"), "6");
  writeFileSync(join(dataDir, "myid"), "1");
  const other = createServer().listen(0, "0.0.0.0");
  await once(other, "listening");
  const { port } = other.address() as AddressInfo;
  const elections = [await freePort(), port, await freePort()];
  const zooCfg = join(dataDir, "zoo.cfg");
  const servers = await Promise.all(
    elections.map(async (election, at) => `server.${at + 1}=127.0.0.1:${await freePort()}:${election}`),
  );
  writeFileSync(
    zooCfg,
    [`dataDir=${dataDir}`, `clientPort=${port}`, "initLimit=5", "syncLimit=2", ...servers].join("\n"),
  );
  const { findings } = await doctor(zooCfg);
  other.close();
  const seen = findings.map((each) => each.seen).join("\n");
  expect(seen).toContain("currentEpoch holds 7, acceptedEpoch holds 6");
  expect(seen).toContain(`port ${port} is used by process ${process.pid}`);
  expect(seen).toContain(
    `server.3 cannot be reached at its election port 127.0.0.1:${elections[2]}: nothing listens there`,
  );
  expect(seen).not.toContain("server.2 cannot be reached");
});

test("a log of Apache's servers tells of clients that use another protocol", async () => {
  const log = makeTempPath();
  writeFileSync(
    log,
    "java.io.IOException: Len error. A message from /10.0.0.7:60928 with advertised length of 1195725856 is\n",
  );
  const { code, findings } = await doctor("--log", log);
  expect(code).toBe(1);
  expect(findings[0].seen).toStartWith(
    "clients speak HTTP to a port that expects the ZooKeeper protocol (1 line, such as",
  );
});

test.each(["-", "/dev/stdin"])(
  "a log is read from a pipe named %s, and a warning is no all-clear",
  async (name) => {
    const input = `WARN  No quorum\n${"INFO  Still looking\n".repeat(10_000)}`;
    const { code, out } = await runZoon(["doctor", "--log", name], { input });
    expect(code).toBe(0);
    expect(out).toMatch(/^note .*: the server logged warnings \(1 line, such as "WARN {2}No quorum"\)\n/);
    expect((await runZoon(["doctor", "--log", name], { input: "" })).code).toBe(1);
  },
);

test("a container's notice of its supplied zoo.cfg is no error in its log", async () => {
  const root = makeTempDir();
  writeFileSync(join(root, "zoo.cfg"), `dataDir=${root}\nclientPort=0\nclientPortAddress=127.0.0.1\n`);
  const run = startZoon("container", { env: { ZOO_CONF_DIR: root, ZOO_USER: userInfo().username } });
  await run.line(readyPattern);
  await run.stop();
  expect(run.err).toContain(`zoon: ${root}/zoo.cfg exists`);
  const { out } = await runZoon("doctor --log -", { input: run.err });
  expect(out).not.toContain("logged errors");
});

test("an export of znodes of mixed sizes causes no warning of a large reply", async () => {
  await using server = await startServer({ cfg: null, flags: ["--four-letter-words", "*"] });
  const hosts = `127.0.0.1:${server.port}`;
  await using client = await connect(hosts);
  await client.create("/p", "");
  const paths = Array.from({ length: 300 }, (_, at) => `/p/${1000 + at}`);
  const isLarge = (at: number) => at >= 10 && at < 50;
  await Promise.all(paths.map((path, at) => client.create(path, "x".repeat(isLarge(at) ? 100_000 : 1))));
  const warnsOfReply = async () =>
    (await doctor("-s", hosts, "--timeout", "30s")).findings.some(({ seen }) =>
      seen.includes("largest reply")
    );
  expect((await runZoon(["shell", "-s", hosts, "export", "/p"])).code).toBe(0);
  expect(await warnsOfReply()).toBe(false);
  // Apache's Java client can send this request, and would refuse its reply.
  await client.multiRead(paths.slice(0, 50).map((path) => ({ op: "getData", path })));
  expect(await warnsOfReply()).toBe(true);
});

test("a zoo.cfg may come from a pipe, although commands read it several times", async () => {
  await using server = await startServer();
  const env = { CFG: `dataDir=${makeTempPath()}\nclientPort=${server.port}`, ZOON: zoonBinary };
  for (const command of ["upgrade-check", "status --timeout 30s", "health --timeout 30s"]) {
    const { code, err } = await runProcess(["sh", "-c", `echo "$CFG" | "$ZOON" ${command} /dev/stdin`], {
      env,
    });
    expect([command, code, err]).toEqual([command, 0, ""]);
  }
});

test("the log of a server tells of its slow fsyncs, refused clients and other protocols", async () => {
  const flags = ["--max-client-cnxns", "1", "--set", "fsync.warningthresholdms=0"];
  const server = await startServer({ cfg: null, flags });
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.create("/a", "");
  // The second connection from this address:
  await failure(fetch(`http://127.0.0.1:${server.port}/`));
  await client.close();
  const isLogged = () => server.err.includes("it speaks HTTP") || undefined;
  await until("HTTP in the log", async () => {
    await fetch(`http://127.0.0.1:${server.port}/`).catch(() => {});
    return isLogged();
  });
  await server.stop();
  const log = makeTempPath();
  writeFileSync(log, server.err);
  const { findings } = await doctor("--log", log);
  expect(findings.map(({ seen }) => seen.replace(/ \(.*/s, "")).sort()).toEqual([
    "clients speak HTTP to a port that expects the ZooKeeper protocol",
    "clients were refused: too many connections from one address",
    "fsyncs of the txn log were slow",
  ]);
});

test("a line that stops the start is an error with its place", async () => {
  const zooCfg = `${makeTempPath()}.cfg`;
  writeFileSync(zooCfg, "dataDir=/data\nclientPort=70000\n");
  const { code, findings } = await doctor(zooCfg);
  expect(code).toBe(2);
  expect(findings).toHaveLength(1);
  expect(findings[0].seen).toContain("clientPort=70000 must be");
});

test("a new server that may answer nothing but srvr has no fault", async () => {
  const server = await startServer({ cfg: null });
  const { code, findings } = await doctor("-s", `127.0.0.1:${server.port}`);
  expect(findings).toEqual([expect.objectContaining({ severity: "note" })]);
  expect(code).toBe(0);
  await server.stop();
});

test.skipIf(process.getuid?.() !== 0)(
  "a key that the server's user may not read, and a directory where it may not write, are errors for root, too",
  async () => {
    const directory = makeTempPath();
    const dataDir = join(directory, "data");
    mkdirSync(dataDir, { recursive: true });
    const nobody = 65534;
    chownSync(dataDir, nobody, nobody);
    // The test's own directory is closed to other users.
    chmodSync(dirname(directory), 0o755);
    await runZoon(["certificates", directory, "zk1"]);
    const key = join(directory, "zk1.pem");
    const zooCfg = join(directory, "zoo.cfg");
    const lines = [
      `dataDir=${dataDir}`,
      "secureClientPort=2281",
      `ssl.keyStore.location=${key}`,
      `ssl.trustStore.location=${directory}/ca.pem`,
    ];
    writeFileSync(zooCfg, lines.join("\n"));
    const closed = expect.objectContaining({
      where: key,
      seen: "user nobody, who runs the server, cannot read this file",
    });
    expect((await doctor(zooCfg)).findings).toContainEqual(closed);
    chownSync(key, nobody, nobody);
    expect((await doctor(zooCfg)).findings).not.toContainEqual(closed);

    const logs = join(directory, "logs");
    mkdirSync(logs);
    writeFileSync(zooCfg, [`dataLogDir=${logs}`, ...lines].join("\n"));
    const fixed = expect.objectContaining({
      where: logs,
      seen: expect.stringContaining("cannot write here"),
    });
    expect((await doctor(zooCfg)).findings).toContainEqual(fixed);
    chownSync(logs, nobody, nobody);
    expect((await doctor(zooCfg)).findings).not.toContainEqual(fixed);
  },
);

test("nothing is found on a healthy server that answers all four-letter words", async () => {
  const server = await startServer({ cfg: null, flags: ["--four-letter-words", "*"] });
  const { address } = server;
  expect(await doctor("-s", address)).toEqual({ code: 0, findings: [] });
  await server.stop();
  expect((await doctor("-s", address)).code).toBe(2);
});

test("a sickness is found in a log", async () => {
  const log = makeTempPath();
  const reasons = [
    "an fsync in /d took 1.2 s",
    "the process stood still for 0.7 s",
    "nobody reached its quorum port a:1",
  ];
  writeFileSync(log, reasons.map((reason) => `WARN  This server is sick reason="${reason}"\n`).join(""));
  expect((await checkLog(log)).map(({ advice }) => advice)).toEqual(
    ["dmesg", "CPU quota", "open that port"].map((words) => expect.stringContaining(words)),
  );
});
