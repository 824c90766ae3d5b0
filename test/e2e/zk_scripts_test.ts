import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, test } from "bun:test";
import { binary } from "../../packaging/executable/build.ts";
import { freePort } from "../../local_ensemble/free_port.ts";
import { until } from "../kit/wait.ts";

const directory = realpathSync(mkdtempSync(join(tmpdir(), "zoon-scripts-")));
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

/** An installation with `bin` and `conf`. Its commands are found through PATH. */
function install(name: string, files: Record<string, string>) {
  const home = join(directory, name);
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), text);
  };
  for (const [path, text] of Object.entries(files)) write(path, text);
  expect(spawnSync(binary, ["install-links", join(home, "bin")]).status).toBe(0);
  const env = { PATH: `${home}/bin:${process.env.PATH}`, ZOON: binary };
  const sh = (line: string) => spawnSync("sh", ["-c", line], { encoding: "utf8", cwd: home, env });
  return { home, write, sh };
}

test("a tutorial can begin with the sample, which hides no other configuration", () => {
  const { home, write, sh } = install("tutorial", {});
  write("etc/zookeeper/zoo.cfg", "");
  expect(sh("zkServer.sh print-cmd").stderr).toBe(`Using config: ${home}/etc/zookeeper/zoo.cfg\n`);
  expect(sh("cp conf/zoo_sample.cfg conf/zoo.cfg && zkServer.sh print-cmd").stderr)
    .toBe(`Using config: ${home}/conf/zoo.cfg\n`);
  expect(readFileSync(join(home, "conf/zoo.cfg"), "utf8")).toBe(sh('"$ZOON" server --sample-config').stdout);
  const apache = install("with a sample", { "conf/zoo_sample.cfg": "tickTime=1" });
  expect(apache.sh("cat conf/zoo_sample.cfg").stdout).toBe("tickTime=1");
});

test("the status of a member without a quorum says that it waits, and names no role", async () => {
  const members = [];
  for (const id of [1, 2, 3]) members.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
  const cfg = ["dataDir=data", "initLimit=5", "syncLimit=2", `clientPort=${await freePort()}`, ...members];
  const { sh } = install("waiting", { "conf/zoo.cfg": cfg.join("\n"), "data/myid": "1" });
  sh("zkServer.sh start");
  try {
    const { status, stdout } = await until("its answer", () => {
      const result = sh("zkServer.sh status");
      return result.stdout.includes("does not answer") ? undefined : result;
    });
    expect([status, stdout]).toEqual([1, expect.stringContaining("It is running, and waits for a quorum")]);
    expect(stdout).not.toMatch(/Mode|leader|follower/);
  } finally {
    sh("zkServer.sh stop");
  }
  expect(sh("zkServer.sh status").stdout).toEndWith("It is probably not running.\n");
});

test("the files are sourced by bash and in Apache's order, however the script is called", () => {
  const { home, sh } = install("with a blank", {
    "conf/zookeeper-env.sh": "set -eu; ZOOCFG=prod.cfg; JVMFLAGS=first",
    "conf/java.env": '[[ $ZOOCFG == */conf/prod.cfg ]] && JVMFLAGS+=",$(echo second)"',
    "bin/zkEnv.sh": "JVMFLAGS=$JVMFLAGS,third",
    "other/java.env": "JVMFLAGS=other",
  });
  const check = (call: string) =>
    expect(sh(`${call} print-cmd`), call).toMatchObject({
      stderr: `Using config: ${home}/conf/prod.cfg\n`,
      stdout: expect.stringContaining(" JVMFLAGS=first,second,third "),
    });
  sh("mkdir -p usr/bin && ln -s ../../bin/zkServer.sh usr/bin");
  ["zkServer.sh", "bash zkServer.sh", "cd bin; sh zkServer.sh", "usr/bin/zkServer.sh"].forEach(check);
  for (const words of ["--config other print-cmd", "print-cmd --config=other"]) {
    expect(sh(`zkServer.sh ${words}`).stdout).toContain(" JVMFLAGS=other,third ");
  }
  if (sh("echo $BASH_VERSION").stdout === "\n") {
    sh('mkdir nobash && ln -s "$(command -v grep)" nobash');
    expect(sh("PATH=nobash bin/zkServer.sh --config other print-cmd").stdout).toContain(
      " JVMFLAGS=other,third ",
    );
    expect(sh("PATH=nobash bin/zkServer.sh print-cmd").stderr).toContain("java.env needs bash");
  }
  // Earlier releases made links.
  rmSync(join(home, "bin/zkServer.sh"));
  symlinkSync(binary, join(home, "bin/zkServer.sh"));
  check("zkServer.sh");
  expect(sh('"$ZOON" install-links bin').status).toBe(0);
  check("bash bin/zkServer.sh");
});

test("a server that java.env protects demands a login, and can be asked and stopped after a typo", async () => {
  const port = await freePort();
  const cfg = `dataDir=data\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`;
  const { home, write, sh } = install("protected", {
    "n1/zoo.cfg": cfg,
    "n1/java.env": "JVMFLAGS=-Dzookeeper.snapCount=77",
    "conf/jaas":
      'Server { M required user_bob="${pw}"; }; Client { M required username=bob password="${pw}"; };',
    "conf/java.env": `ZOO_LOG_DIR=$ZOOBINDIR/../$(echo out) ZOO_DATADIR_AUTOCREATE_DISABLE=true
JVMFLAGS=\${JVMFLAGS:-"-Djute.maxbuffer=3000000 -Dpw=$(echo secret) -Djava.security.auth.login.config=file:$ZOOCFGDIR/jaas"}
case $(echo live) in live) SERVER_JVMFLAGS=-Dzookeeper.sessionRequireClientSASLAuth=true ;; esac`,
    "large": `create /large ${"x".repeat(2_000_000)}\n`,
  });
  expect(sh("zkServer.sh start n1/zoo.cfg").status).toBe(1);
  expect(existsSync(join(home, "data"))).toBe(false);
  const initialize = "zkServer-initialize.sh --configfile=n1/zoo.cfg --myid 3";
  expect(sh(initialize).stdout).toBe("Using myid of 3\n");
  expect(sh(initialize).status).toBe(1);
  try {
    expect(sh("zkServer.sh start n1/zoo.cfg").stdout).toEndWith("STARTED\n");
    const server = `-waitforconnection -server 127.0.0.1:${port}`;
    expect(sh(`zkCli.sh ${server} < large`).stderr).toContain("Created /large");
    expect(sh(`zkCli.sh --config n1 ${server} ls /`)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/auth/i),
    });
    expect(sh(`${initialize} --force`).stderr).toContain(
      process.platform === "linux" ? "Stop it first" : "belongs to a running server",
    );
    expect(sh('ps -ww -o args -p "$(cat data/zookeeper_server.pid)"').stdout).toContain("QuorumPeerMain");
    const log = readFileSync(join(home, "out", readdirSync(join(home, "out"))[0]), "utf8");
    expect(log).toMatch(/Apache ZooKeeper ignores it.*snapCount=77/);
    expect(log).not.toContain("nearby");

    write("n1/zoo.cfg", `${cfg}tickTime=2ooo\nserver.1=\nx=\\users\n`);
    rmSync(join(home, "conf/jaas"));
    expect(sh("zkServer.sh restart n1/zoo.cfg").status).toBe(2);
    expect(sh("zkServer.sh status n1/zoo.cfg").stdout).toEndWith("Mode: standalone\n");
  } finally {
    expect(sh("zkServer.sh stop n1/zoo.cfg").stdout).toEndWith("STOPPED\n");
  }
});

test("upgrade-check runs nothing, and objects to security settings that Apache may not have", () => {
  const { home, write, sh } = install("checked", {
    "conf/zoo.cfg": "dataDir=data\nclientPort=2181\n",
    "conf/java.env": "touch ran && JVMFLAGS=-Dzookeeper.skipACL=yes",
  });
  const objection = (text: string) => ({ status: 1, stdout: expect.stringContaining(text) });
  expect(sh('"$ZOON" upgrade-check conf')).toMatchObject(objection("conf/java.env:1: zookeeper.skipACL=yes"));
  expect(existsSync(join(home, "ran"))).toBe(false);
  write("conf/zoo.cfg", "dataDir=data\nclientPort=2181\nzookeeper.skipACL=yes\n");
  expect(sh('"$ZOON" upgrade-check conf')).toMatchObject(objection("conf/zoo.cfg:3: zookeeper.skipACL=yes"));
  write("conf/zookeeper-env.sh", "ZOOCFG=prod.cfg");
  write("conf/prod.cfg", "tickTime=x");
  expect(sh('"$ZOON" upgrade-check conf')).toMatchObject(objection("conf/prod.cfg:1"));
});
