/** zkServer.sh in a CI job's container: with other users, and a first process that collects no zombies. */
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { unshare } from "../../../kit/processes/namespaces.ts";
import { runProcess, runProcessSync, startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { zoonBinary } from "../../../kit/processes/zoon.ts";

const ownProcesses = unshare("--pid", "--fork", "--mount-proc", "--kill-child");
const hasOwnProcesses = Bun.which("unshare") !== null && runProcessSync([...ownProcesses, "true"]).code === 0;

/** Runs a script beside a first process that only copies the script's output. */
function runWithoutInit(script: string, cwd: string) {
  const first = 'mkfifo output; sh -c "$0" > output & exec cat output';
  return runProcess([...ownProcesses, "sh", "-c", first, script], { cwd, env: { ZOO_LOG_DIR: cwd } });
}

function install(binary = zoonBinary): string {
  const home = makeTempDir();
  expect(runProcessSync([binary, "install-links", home]).code).toBe(0);
  writeFileSync(join(home, "zoo.cfg"), `dataDir=${home}/data\nclientPort=0\nclientPortAddress=127.0.0.1\n`);
  return home;
}

test.skipIf(!hasOwnProcesses)(
  "zkServer.sh stops a server, and starts one after a stop or a kill",
  async () => {
    const script = `zk() { ./zkServer.sh --config . $1; }
    zk start; zk stop; zk start
    pid=$(cat data/zookeeper_server.pid)
    kill -STOP $pid; zk start
    kill -KILL $pid
    until grep -q zombie /proc/$pid/status && grep -q '^Threads:.1$' /proc/$pid/status; do sleep 0.1; done
    zk start; zk stop`;
    const { out } = await runWithoutInit(script, install());
    expect(out.match(/(?<=\.\.\. )\D+?(?= \d|\n)/g))
      .toEqual(["STARTED", "STOPPED", "STARTED", "already running as process", "STARTED", "STOPPED"]);
  },
);

/** Without these capabilities, root is just another user. */
const asUser = ["setpriv", "--bounding-set=-kill,-dac_override,-dac_read_search"];

test.skipIf(process.getuid?.() !== 0 || Bun.which("setpriv") === null)(
  "zkServer.sh does not claim to stop the server of another user, and keeps its pid file",
  async () => {
    // The clone may be in another user's home directory.
    const binary = makeTempPath("zoon");
    copyFileSync(zoonBinary, binary);
    const home = install(binary);
    const likeServer = ["org.apache.zookeeper.server.quorum.QuorumPeerMain", join(home, "zoo.cfg")];
    await using other = startProcess([
      "setpriv",
      "--reuid=65534",
      "sh",
      "-c",
      "echo up; read _",
      ...likeServer,
    ], { keepsInputOpen: true });
    await other.line(/up/);
    const run = (action: string, pidFile: string) =>
      runProcessSync([...asUser, join(home, "zkServer.sh"), "--config", home, action], {
        env: { ZOOPIDFILE: pidFile },
      });
    const pidFile = join(home, "zk.pid");
    writeFileSync(pidFile, String(other.pid));
    for (const action of ["stop", "restart"]) {
      expect(run(action, pidFile)).toMatchObject({
        code: 1,
        out: "Stopping zookeeper ... FAILED\n",
        err: expect.stringContaining(`process ${other.pid} belongs to another user`),
      });
    }
    expect(readFileSync(pidFile, "utf8")).toBe(String(other.pid));

    const closed = join(home, "closed");
    runProcessSync(["sh", "-ec", 'mkdir -m 0 "$0"; mv "$1" "$0"', closed, pidFile]);
    expect(run("stop", join(closed, "zk.pid")))
      .toMatchObject({ code: 1, err: expect.stringContaining("permission denied") });
    expect(existsSync(join(closed, "zk.pid"))).toBe(true);
  },
);

test.skipIf(!hasOwnProcesses)(
  "a pid file from before a restart does not count if its id was taken again",
  async () => {
    const [home, other] = [install(), install()];
    const script = `zk() { ./zkServer.sh --config . $1; }
    file=data/zookeeper_server.pid; mkdir data
    sh -c 'echo $$ > $0; exec ./zkServer.sh --config . start' $file; zk stop
    sleep 1000 & bystander=$!
    ${other}/zkServer.sh --config ${other} start
    server=$(cat ${other}/$file); thread=$(ls /proc/$server/task | grep -vx $server | head -1)
    for pid in $bystander $server $thread; do
      echo $pid > $file; zk stop
      echo $pid > $file; zk start; zk stop
    done
    kill $bystander && ${other}/zkServer.sh --config ${other} start`;
    const { out } = await runWithoutInit(script, home);
    const round = ["STOPPED", "STARTED", "STOPPED"];
    expect(out.match(/(?<=\.\.\. )\D+?(?= \d|\n)/g))
      .toEqual(["STARTED", "STOPPED", "STARTED", ...round, ...round, ...round, "already running as process"]);
  },
);
