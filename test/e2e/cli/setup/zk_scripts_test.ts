import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, expect, test } from "bun:test";
import { binary } from "../../../../packaging/executable/build.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { alike, createEnsemble, isLooking } from "../../../kit/processes/ensemble.ts";
import { runProcessSync, startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { reserve } from "../../../kit/runner/reserve.ts";

reserve("port 2181");

const directory = makeTempDir();
const environment: NodeJS.ProcessEnv = { ...process.env, ZOO_LOG_DIR: join(directory, "logs") };
afterAll(() => {
  run("zkServer.sh", "--config", directory, "stop");
});

function run(name: string, ...words: string[]) {
  return runProcessSync([join(directory, name), ...words], {
    replacesEnv: true,
    env: environment,
  });
}

test("by ZooKeeper's script names, a server is started, asked, used and stopped", async () => {
  mkdirSync(join(directory, "data"));
  expect(runProcessSync([binary, "install-links", directory]).code).toBe(0);
  const port = await freePort();
  writeFileSync(
    join(directory, "zoo.cfg"),
    `dataDir=${directory}/data\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`,
  );

  expect(run("zkServer.sh", "--config", directory, "start").out).toBe("Starting zookeeper ... STARTED\n");
  expect(run("zkServer.sh", "--config", directory, "start")).toMatchObject({ code: 1 });
  expect(run("zookeeper-ready", String(port))).toMatchObject({ code: 0, out: "standalone\n" });
  expect(run("zkServer.sh", "--config", directory, "status")).toMatchObject({
    code: 0,
    out: `Client port found: ${port}. Client address: 127.0.0.1. Client SSL: false.\nMode: standalone\n`,
  });
  expect(run("zkCli.sh", "-server", `127.0.0.1:${port}`, "ls", "/").out).toContain("[zookeeper]");
  expect(run("zkSnapshotComparer.sh")).toMatchObject({
    code: 2,
    err: expect.stringContaining("--left"),
  });
  expect(run("zkServer.sh", "--config", directory, "stop").out).toBe("Stopping zookeeper ... STOPPED\n");
  expect(run("zkServer.sh", "--config", directory, "status")).toMatchObject({ code: 1 });
});

test("zookeeper-ready passes for a member without a quorum, and fails for a frozen or dead one", async () => {
  await using ensemble = await createEnsemble(alike("zoon"));
  const member = ensemble.member(1);
  const probe = (...words: string[]) =>
    runProcessSync([binary, "--as-script", "zookeeper-ready", String(member.port), ...words]).code;
  member.start();
  await member.logs(isLooking);
  await until("the client port to answer", async () => await member.word("srvr") || undefined);
  expect(probe("--timeout", "60s")).toBe(0);
  member.pause();
  expect(probe()).toBe(1);
  await member.kill();
  expect(probe()).toBe(1);
});

test("a server with nothing but a TLS port is asked, too; the scripts beside zoo.cfg name log, pid file and the client's certificate", async () => {
  const place = join(directory, "secure");
  expect(runProcessSync([binary, "certificates", place, "zk1.example"]).code).toBe(0);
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
  expect(script("start").out).toBe("Starting zookeeper ... STARTED\n");
  const answer = script("status");
  const pidFiles = readdirSync(join(place, "run"));
  environment.ZOOCFGDIR = place;
  expect(run("zkCli.sh", "-server", `127.0.0.1:${port}`, "whoami").out).toContain("x509: CN=client");
  expect(script("stop").out).toBe("Stopping zookeeper ... STOPPED\n");
  expect(answer).toMatchObject({
    code: 0,
    out: `Client port found: ${port}. Client address: 127.0.0.1. Client SSL: true.\nMode: standalone\n`,
  });
  expect(pidFiles).toEqual(["zk.pid"]);
  expect(readdirSync(join(place, "logs"))).toHaveLength(1);
});

test("an empty ZOOCFG or ZOOCFGDIR counts as not set, as in Apache's scripts", () => {
  const [bin, conf] = ["bin", "conf"].map((name) => join(directory, "empty", name));
  mkdirSync(conf, { recursive: true });
  // install-links makes its directory.
  expect(runProcessSync([binary, "install-links", bin]).code).toBe(0);
  writeFileSync(join(conf, "zoo.cfg"), "");
  // The current directory has a zoo.cfg too, which must not be chosen.
  writeFileSync(join(bin, "zoo.cfg"), "");
  const { err } = runProcessSync([join(bin, "zkServer.sh"), "print-cmd"], {
    cwd: bin,
    env: { ZOOCFG: "", ZOOCFGDIR: "" },
  });
  expect(err).toBe(`Using config: ${join(conf, "zoo.cfg")}\n`);
});

/** An installation with `bin` and `conf`. Its commands are found through PATH. */
function install(name: string, files: Record<string, string>) {
  const home = join(directory, name);
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), text);
  };
  for (const [path, text] of Object.entries(files)) write(path, text);
  expect(runProcessSync([binary, "install-links", join(home, "bin")]).code).toBe(0);
  const env = { PATH: `${home}/bin:${process.env.PATH}`, ZOON: binary };
  const sh = (line: string) => runProcessSync(["sh", "-c", line], { cwd: home, replacesEnv: true, env });
  return { home, write, sh };
}

test("a tutorial can begin with the sample, which hides no other configuration", () => {
  const { home, write, sh } = install("tutorial", {});
  write("etc/zookeeper/zoo.cfg", "");
  expect(sh("zkServer.sh print-cmd").err).toBe(`Using config: ${home}/etc/zookeeper/zoo.cfg\n`);
  expect(sh("cp conf/zoo_sample.cfg conf/zoo.cfg && zkServer.sh print-cmd").err)
    .toBe(`Using config: ${home}/conf/zoo.cfg\n`);
  expect(readFileSync(join(home, "conf/zoo.cfg"), "utf8")).toBe(sh('"$ZOON" server --sample-config').out);
  const apache = install("with a sample", { "conf/zoo_sample.cfg": "tickTime=1" });
  expect(apache.sh("cat conf/zoo_sample.cfg").out).toBe("tickTime=1");
});

async function installWithSample(name: string) {
  const installed = install(name, { "else where/file": "", "third/file": "" });
  const { home, write, sh } = installed;
  const port = await freePort();
  const sample = readFileSync(join(home, "conf/zoo_sample.cfg"), "utf8")
    .replace("clientPort=2181", `clientPort=${port}\nclientPortAddress=127.0.0.1`);
  write("conf/zoo.cfg", sample);
  const shell = (words: string) =>
    until(words, () => sh(`"$ZOON" shell -s 127.0.0.1:${port} ${words}`).code === 0);
  return { ...installed, port, sample, shell, read: () => readFileSync(join(home, "conf/zoo.cfg"), "utf8") };
}

test("with the sample's data above zoo.cfg, a start from another directory is refused, and writes nothing", async () => {
  const { home, sh, sample, shell, read, write } = await installWithSample("sample at home");
  expect(sh("zkServer.sh start").err).toBe(`Using config: ${home}/conf/zoo.cfg\n`);
  await shell("create /kept");
  expect(sh("cd third && zkServer.sh stop").err).toContain("dataDir=./zoon-data is relative");
  expect([sh("zkServer.sh stop").code, read()]).toEqual([0, sample]);
  const line = `dataDir=${home}/zoon-data`;
  for (const action of ["start", "restart", "start-foreground"]) {
    expect(sh(`cd third && zkServer.sh ${action}`))
      .toMatchObject({ code: 2, err: expect.stringContaining(`write ${line} into`) });
  }
  expect([readdirSync(join(home, "third")), read()]).toEqual([["file"], sample]);
  write("conf/zoo.cfg", sample.replace("dataDir=./zoon-data", line));
  sh("cd third && zkServer.sh start");
  await shell("get /kept");
  expect(sh("zkServer.sh stop").out).toEndWith("STOPPED\n");
});

test("a start in another directory writes the path of the sample's dataDir into zoo.cfg", async () => {
  const { home, sh, sample, shell, read, write } = await installWithSample("sample elsewhere");
  write("conf/zoo.cfg", sample.replaceAll("\n", "\r\n"));
  sh("chmod 600 conf/zoo.cfg && cd 'else where' && zkServer.sh start");
  await shell("create /kept");
  const line = `dataDir=${realpathSync(home)}/else where/zoon-data`;
  expect(read()).toBe(sample.replace("dataDir=./zoon-data", line).replaceAll("\n", "\r\n"));
  expect(sh("ls -l conf/zoo.cfg; cat logs/*").out).toMatch(/^-rw-------.*replaced by its absolute path/s);
  expect(sh("cd third && zkServer.sh restart").out).toContain("STOPPED");
  await shell("get /kept");
  sh("zkServer.sh stop");
});

test("zoon server, a failed start and a read-only zoo.cfg leave the sample's line", async () => {
  const { home, sh, sample, shell, read } = await installWithSample("sample unchanged");
  const server = startProcess([binary, "server", "../conf/zoo.cfg"], { cwd: join(home, "third") });
  await server.line(/^ready /);
  expect(sh("cd 'else where' && zkServer.sh start-foreground").code).toBe(1);
  await server.stop();
  expect(sh("chmod 444 conf/zoo.cfg && cd third && zkServer.sh start").code).toBe(0);
  await shell("ls /");
  expect(sh("cd third && zkServer.sh stop; cat ../logs/*").out).toContain("write this line into the file");
  expect(read()).toBe(sample);
});

test("if the pid file names the server's parent, stop ends the server, and sends the parent no signal", async () => {
  const { home, write, sh } = install("parent", {});
  write("conf/zoo.cfg", `dataDir=${home}/data\nclientPort=0\nclientPortAddress=127.0.0.1\n`);
  const script = 'trap "echo signal" TERM; "$0" start-foreground; echo "ended with $?"';
  // Like that of sudo, this parent's command line ends with the server's.
  const likeServer = ["org.apache.zookeeper.server.quorum.QuorumPeerMain", join(home, "conf/zoo.cfg")];
  await using parent = startProcess(["sh", "-c", script, join(home, "bin/zkServer.sh"), ...likeServer]);
  await parent.line(/^ready/);
  write("data/zookeeper_server.pid", `${parent.pid}`);
  expect(sh("zkServer.sh start").out).toContain("already running");

  // The lock in a copy of the data does not lead to the original's server.
  write("copy/zoo.cfg", `dataDir=${home}/copy/data\n`);
  sh("cp -R data copy && zkServer.sh --config copy stop");
  expect(sh("zkServer.sh start").out).toContain("already running");

  expect(sh("zkServer.sh stop").out).toBe("Stopping zookeeper ... STOPPED\n");
  await parent.printed("ended with 0");
  expect(parent.out).not.toMatch(/^signal$/m);
});

// Only /proc tells whose pid file this is.
test.skipIf(process.platform !== "linux")(
  "with ZOOPIDFILE, stop ends the server of that file, and not another one that holds the relative dataDir",
  async () => {
    const { home, write, sh } = install("two pid files", {});
    const startBelowShell = async (name: string) => {
      write(`${name}/zoo.cfg`, "dataDir=data\nclientPort=0\nclientPortAddress=127.0.0.1\n");
      write(`${name}/java.env`, `ZOOPIDFILE="${home}/${name}/zk.pid"\n`);
      const script = '"$0" --config "$PWD" start-foreground; echo "ended with $?"';
      const shell = startProcess(["sh", "-c", script, join(home, "bin/zkServer.sh")], {
        cwd: join(home, name),
      });
      await shell.line(/^ready/);
      return shell;
    };
    await using one = await startBelowShell("one");
    await using two = await startBelowShell("two");
    write("one/zk.pid", sh("head -n 1 one/data/.zoon.lock").out.split(" ")[0]);
    write("two/zk.pid", `${two.pid}`);

    sh("cd two && zkServer.sh --config ../one stop");
    expect(["one", "two"].filter((name) => existsSync(join(home, name, "data/.zoon.lock")))).toEqual(["two"]);
    await one.printed("ended with 0");

    // This file names the server's parent.
    sh("cd two && zkServer.sh --config . stop");
    await two.printed("ended with 0");
  },
);

test("the status of a member without a quorum says that it waits, and names no role", async () => {
  const members = [];
  for (const id of [1, 2, 3]) members.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
  const cfg = ["dataDir=data", "initLimit=5", "syncLimit=2", `clientPort=${await freePort()}`, ...members];
  const { sh } = install("waiting", { "conf/zoo.cfg": cfg.join("\n"), "data/myid": "1" });
  sh("zkServer.sh start");
  try {
    const { code, out } = await until("its answer", () => {
      const result = sh("zkServer.sh status");
      return result.out.includes("does not answer") ? undefined : result;
    });
    expect([code, out]).toEqual([1, expect.stringContaining("It is running, and waits for a quorum")]);
    expect(out).not.toMatch(/Mode|leader|follower/);
  } finally {
    sh("zkServer.sh stop");
  }
  expect(sh("zkServer.sh status").out).toEndWith("It is probably not running.\n");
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
      err: `Using config: ${home}/conf/prod.cfg\n`,
      out: expect.stringContaining(" JVMFLAGS=first,second,third "),
    });
  sh("mkdir -p usr/bin && ln -s ../../bin/zkServer.sh usr/bin");
  ["zkServer.sh", "bash zkServer.sh", "cd bin; sh zkServer.sh", "usr/bin/zkServer.sh"].forEach(check);
  for (const words of ["--config other print-cmd", "print-cmd --config=other"]) {
    expect(sh(`zkServer.sh ${words}`).out).toContain(" JVMFLAGS=other,third ");
  }
  if (sh("echo $BASH_VERSION").out === "\n") {
    sh('mkdir nobash && ln -s "$(command -v grep)" nobash');
    expect(sh("PATH=nobash bin/zkServer.sh --config other print-cmd").out).toContain(
      " JVMFLAGS=other,third ",
    );
    expect(sh("PATH=nobash bin/zkServer.sh print-cmd").err).toContain("java.env needs bash");
  }
  // Earlier releases made links.
  rmSync(join(home, "bin/zkServer.sh"));
  symlinkSync(binary, join(home, "bin/zkServer.sh"));
  check("zkServer.sh");
  expect(sh('"$ZOON" install-links bin').code).toBe(0);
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
  expect(sh("zkServer.sh start n1/zoo.cfg").code).toBe(1);
  expect(existsSync(join(home, "data"))).toBe(false);
  const initialize = "zkServer-initialize.sh --configfile=n1/zoo.cfg --myid 3";
  expect(sh(initialize).out).toBe("Using myid of 3\n");
  expect(sh(initialize).code).toBe(1);
  try {
    expect(sh("zkServer.sh start n1/zoo.cfg").out).toEndWith("STARTED\n");
    const server = `-waitforconnection -server 127.0.0.1:${port}`;
    expect(sh(`zkCli.sh ${server} < large`).err).toContain("Created /large");
    expect(sh(`zkCli.sh --config n1 ${server} ls /`)).toMatchObject({
      code: 1,
      err: expect.stringMatching(/auth/i),
    });
    expect(sh(`${initialize} --force`).err).toContain(
      process.platform === "linux" ? "Stop it first" : "belongs to a running server",
    );
    expect(sh('ps -ww -o args -p "$(cat data/zookeeper_server.pid)"').out).toContain("QuorumPeerMain");
    const log = readFileSync(join(home, "out", readdirSync(join(home, "out"))[0]), "utf8");
    expect(log).toMatch(/Apache ZooKeeper ignores it.*snapCount=77/);
    expect(log).not.toContain("nearby");

    write("n1/zoo.cfg", `${cfg}tickTime=2ooo\nserver.1=\nx=\\users\n`);
    rmSync(join(home, "conf/jaas"));
    expect(sh("zkServer.sh restart n1/zoo.cfg").code).toBe(2);
    expect(sh("zkServer.sh status n1/zoo.cfg").out).toEndWith("Mode: standalone\n");
  } finally {
    expect(sh("zkServer.sh stop n1/zoo.cfg").out).toEndWith("STOPPED\n");
  }
});

test("upgrade-check runs nothing, and objects to security settings that Apache may not have", () => {
  const { home, write, sh } = install("checked", {
    "conf/zoo.cfg": "dataDir=data\nclientPort=2181\n",
    "conf/java.env": "touch ran && JVMFLAGS=-Dzookeeper.skipACL=yes",
  });
  const objection = (text: string) => ({ code: 1, out: expect.stringContaining(text) });
  expect(sh('"$ZOON" upgrade-check conf')).toMatchObject(objection("conf/java.env:1: zookeeper.skipACL=yes"));
  expect(existsSync(join(home, "ran"))).toBe(false);
  write("conf/zoo.cfg", "dataDir=data\nclientPort=2181\nzookeeper.skipACL=yes\n");
  expect(sh('"$ZOON" upgrade-check conf')).toMatchObject(objection("conf/zoo.cfg:3: zookeeper.skipACL=yes"));
  write("conf/zookeeper-env.sh", "ZOOCFG=prod.cfg");
  write("conf/prod.cfg", "tickTime=x");
  expect(sh('"$ZOON" upgrade-check conf')).toMatchObject(objection("conf/prod.cfg:1"));
});
