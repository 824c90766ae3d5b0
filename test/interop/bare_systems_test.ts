/**
 * A release is installed by its script on bare systems, from a server on this machine, and serves clients
 * there.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { archive, writeInstallers } from "../../packaging/release/build.ts";
import { buildFor, platformNames } from "../../packaging/executable/build.ts";
import { serveFiles } from "../kit/network/file_server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { TerminalRun } from "../kit/processes/terminal.ts";
import { addCppLibrary, enterSystem, makeBareSystem, runOn } from "../platforms/bare_systems.ts";

const directory = makeTempDir();
const release = join(directory, "release");
const server = serveFiles(release);
const url = `http://127.0.0.1:${server.port}`;

beforeAll(async () => {
  mkdirSync(release);
  // The other platforms are not tried here.
  const other = join(directory, "other");
  writeFileSync(other, "");
  const tried = ["linux-x64", "linux-x64-musl"];
  for (const platform of platformNames) {
    await archive(platform, tried.includes(platform) ? buildFor(platform) : other, release);
  }
  writeInstallers(release, url);
});

afterAll(() => server.stop(true));

const install = `wget -q -O - ${url}/install.sh | sh`;
const serve = `
  cd "$(mktemp -d)"
  zoon server --client-port 0 > out 2> log &
  until grep -qs ready out; do sleep 0.1; done
  export ZOON_SERVER=$(grep -o '127.0.0.1:[0-9]*' out)`;

async function expectInstallAndUse(root: string): Promise<void> {
  const use = "zoon shell create /greeting hello; zoon shell get /greeting";
  const output = await runOn(root, [install, serve, use].join("\n"));
  expect(output).toContain("Installed /usr/local/bin/zoon");
  expect(output).toEndWith("Created /greeting\nhello\n");
}

test("on Debian", () => expectInstallAndUse(makeBareSystem("linux-x64")));

test("on Alpine, where it first asks for libstdc++", async () => {
  const root = makeBareSystem("linux-x64-musl");
  expect(await runOn(root, install)).toContain('run "apk add libstdc++" and try again');
  addCppLibrary("linux-x64-musl", root);
  await expectInstallAndUse(root);
});

describe("with musl and only BusyBox", () => {
  let root: string;
  beforeAll(async () => {
    root = makeBareSystem("linux-x64-musl");
    addCppLibrary("linux-x64-musl", root);
    expect(await runOn(root, `${install}\nzoon install-links /usr/local/bin`)).not.toContain(
      "ended with code",
    );
  });

  /** The default ports are free there. */
  const runInOwnNetwork = (script: string) => runOn(root, `ip link set lo up\n${script}`, "--net");
  /** A probe has a time limit of its own, so a busy machine needs several. */
  const awaitHealth = "until zoon health --ready > /dev/null 2>&1; do sleep 0.1; done";

  test("zkServer.sh starts, finds and stops a server, and zkCli.sh uses it", async () => {
    const output = await runInOwnNetwork(`
      mkdir /etc/zookeeper
      printf 'dataDir=/root/data\\nclientPort=2181\\n' > /etc/zookeeper/zoo.cfg
      echo ZOO_LOG_DIR=/root/logs > /etc/zookeeper/zookeeper-env.sh
      zkServer.sh --config /etc/zookeeper start
      ${awaitHealth}
      zkServer.sh --config /etc/zookeeper status
      echo 'ls /' | zkCli.sh -server 127.0.0.1:2181
      zkServer.sh --config /etc/zookeeper stop
      ls /root/logs
      zoon health || echo "health: $?"`);
    expect(output).toMatch(
      /STARTED\n[^]*Mode: standalone\n[^]*\[zookeeper\][^]*STOPPED\n.*\.out\n[^]*health: 1\n$/,
    );
  });

  test("a server raises its soft limit on open files to the hard limit", async () => {
    const script = `ulimit -Sn 256; ulimit -Hn 1000; ${serve}; grep 'open files' /proc/$!/limits`;
    expect(await runOn(root, script)).toMatch(/^Max open files +1000 +1000 /);
  });

  test("zoon container writes zoo.cfg, serves as another user, and stops at SIGTERM", async () => {
    const output = await runInOwnNetwork(`
      chmod 755 /
      echo zookeeper:x:1000:1000::/:/bin/sh > /etc/passwd
      ZOO_USER=zookeeper ZOO_CONF_DIR=/conf ZOO_DATA_DIR=/data ZOO_DATA_LOG_DIR=/datalog ZOO_TICK_TIME=777 \\
        zoon container &
      ${awaitHealth}
      zoon shell create /kept yes
      kill $!
      wait $!
      grep tickTime /conf/zoo.cfg
      stat -c %U /datalog/version-2/log.1`);
    expect(output).toEndWith("tickTime=777\nzookeeper\n");
  });

  test("on a terminal, zoon lock lets a script without #! read, clean up after SIGTERM, and set the exit code", async () => {
    // The job waits without a child: if SIGTERM ended one, the shell would print "Terminated".
    const job = `
      trap 'echo cleaning up; exit 7' TERM
      read name
      echo "hello $name"
      kill "$(cat lock.pid)"
      while :; do :; done`;
    writeFileSync(join(root, "usr/local/bin/job"), job, { mode: 0o755 });
    // `setsid -c` makes it the controlling terminal, as a login does.
    const lock = `setsid -c sh -c 'echo $$ > lock.pid; exec zoon lock /lock -- job' || echo "exit code $?"`;
    const terminal = new TerminalRun(enterSystem(root, `${serve}\n${lock}`), { columns: 100 });
    terminal.type("Ann\r");
    await terminal.line(/^exit code/);
    expect(terminal.screen.lines.join("\n").trim()).toEndWith("hello Ann\ncleaning up\nexit code 7");
    await terminal.end();
  });
});
