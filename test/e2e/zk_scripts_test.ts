import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "bun:test";
import { binary } from "../../scripts/build.ts";
import { freePort } from "../../testing/free_port.ts";

const directory = mkdtempSync(join(tmpdir(), "zoon-scripts-"));
const environment: NodeJS.ProcessEnv = { ...process.env, ZOO_LOG_DIR: join(directory, "logs") };
afterAll(() => {
  run("zkServer.sh", "--config", directory, "stop");
  rmSync(directory, { recursive: true, force: true });
});

function run(name: string, ...words: string[]) {
  const { status, stdout, stderr } = spawnSync(join(directory, name), words, {
    encoding: "utf8",
    env: environment,
  });
  return { status, stdout, stderr };
}

test("by ZooKeeper's script names, a server is started, asked, used and stopped", async () => {
  mkdirSync(join(directory, "data"));
  expect(spawnSync(binary, ["install-links", directory]).status).toBe(0);
  const port = await freePort();
  writeFileSync(
    join(directory, "zoo.cfg"),
    `dataDir=${directory}/data\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`,
  );

  expect(run("zkServer.sh", "--config", directory, "start").stdout).toBe("Starting zookeeper ... STARTED\n");
  expect(run("zkServer.sh", "--config", directory, "start")).toMatchObject({ status: 1 });
  expect(run("zookeeper-ready", String(port))).toMatchObject({ status: 0, stdout: "standalone\n" });
  expect(run("zkServer.sh", "--config", directory, "status")).toMatchObject({
    status: 0,
    stdout: `Client port found: ${port}. Client address: 127.0.0.1. Client SSL: false.\nMode: standalone\n`,
  });
  expect(run("zkCli.sh", "-server", `127.0.0.1:${port}`, "ls", "/").stdout).toContain("[zookeeper]");
  expect(run("zkSnapshotComparer.sh")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("--left"),
  });
  expect(run("zkServer.sh", "--config", directory, "stop").stdout).toBe("Stopping zookeeper ... STOPPED\n");
  expect(run("zkServer.sh", "--config", directory, "status")).toMatchObject({ status: 1 });
});

test("a server with nothing but a TLS port is asked, too; the scripts beside zoo.cfg name log, pid file and the client's certificate", async () => {
  const place = join(directory, "secure");
  expect(spawnSync(binary, ["certificates", place, "zk1.example"]).status).toBe(0);
  const port = await freePort();
  const lines = [
    `dataDir=${place}/data`,
    `secureClientPort=${port}`,
    "secureClientPortAddress=127.0.0.1",
    `ssl.keyStore.location=${place}/zk1.example.pem`,
    `ssl.trustStore.location=${place}/ca.pem`,
  ];
  writeFileSync(join(place, "zoo.cfg"), lines.join("\n"));
  writeFileSync(
    join(place, "zookeeper-env.sh"),
    `ZOO_LOG_DIR="$ZOOCFGDIR/logs"\nZOOPIDFILE=${place}/run/zk.pid\n`,
  );
  const ssl = "-Dzookeeper.ssl";
  writeFileSync(
    join(place, "java.env"),
    `CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true ${ssl}.hostnameVerification=false"
CLIENT_JVMFLAGS="$CLIENT_JVMFLAGS ${ssl}.keyStore.location=$ZOOCFGDIR/client.pem ${ssl}.trustStore.location=$ZOOCFGDIR/ca.pem"
`,
  );
  const script = (action: string) => run("zkServer.sh", "--config", place, action);
  expect(script("start").stdout).toBe("Starting zookeeper ... STARTED\n");
  const answer = script("status");
  const pidFiles = readdirSync(join(place, "run"));
  environment.ZOOCFGDIR = place;
  expect(run("zkCli.sh", "-server", `127.0.0.1:${port}`, "whoami").stdout).toContain("x509: CN=client");
  expect(script("stop").stdout).toBe("Stopping zookeeper ... STOPPED\n");
  expect(answer).toMatchObject({
    status: 0,
    stdout: `Client port found: ${port}. Client address: 127.0.0.1. Client SSL: true.\nMode: standalone\n`,
  });
  expect(pidFiles).toEqual(["zk.pid"]);
  expect(readdirSync(join(place, "logs"))).toHaveLength(1);
});

test("an empty ZOOCFG or ZOOCFGDIR counts as not set, as in Apache's scripts", () => {
  const [bin, conf] = ["bin", "conf"].map((name) => join(directory, "empty", name));
  mkdirSync(conf, { recursive: true });
  // install-links makes its directory.
  expect(spawnSync(binary, ["install-links", bin]).status).toBe(0);
  writeFileSync(join(conf, "zoo.cfg"), "");
  // The current directory has a zoo.cfg too, which must not be chosen.
  writeFileSync(join(bin, "zoo.cfg"), "");
  const { stderr } = spawnSync(join(bin, "zkServer.sh"), ["print-cmd"], {
    encoding: "utf8",
    cwd: bin,
    env: { ...process.env, ZOOCFG: "", ZOOCFGDIR: "" },
  });
  expect(stderr).toBe(`Using config: ${join(conf, "zoo.cfg")}\n`);
});
