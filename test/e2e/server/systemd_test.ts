/** systemd's protocol for `Type=notify`, with a socket of our own in systemd's place. */
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { expect, test } from "bun:test";
import { join } from "node:path";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { binary as zoonBinary } from "../../../packaging/executable/build.ts";
import { type RunningProcess, runProcessSync, startProcess } from "../../kit/processes/process.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { startZoon } from "../../kit/processes/zoon.ts";

/** Ends when its input does. A signal would reach only the shim that pyenv puts in Python's place. */
const receiver = `
import os, select, socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind("\\0" + sys.argv[1])
print("bound", flush=True)
while select.select([s, sys.stdin], [], [])[0] == [s]:
    message, descriptors, _, _ = socket.recv_fds(s, 4096, 1)
    for each in descriptors: os.close(each) # systemd-notify waits for this.
    print(message.decode().replace("\\n", " "), flush=True)
`;

const hasPython = process.platform === "linux" && Bun.which("python3") !== null;

/** Takes systemd's place. */
async function listenAsSystemd() {
  const name = `zoon-test-${process.pid}-${crypto.randomUUID()}`;
  const systemd = startProcess(["python3", "-c", receiver, name], { keepsInputOpen: true });
  let heard = 0;
  /** Waits for a text after the last one that was awaited. */
  const hear = async (text: string) => {
    await systemd.until(text, () => systemd.out.includes(text, heard));
    heard = systemd.out.indexOf(text, heard) + text.length;
  };
  await hear("bound");
  return {
    env: { NOTIFY_SOCKET: `@${name}` },
    hear,
    [Symbol.dispose]: () => void systemd.child.stdin!.end(),
  };
}

const logged = (run: RunningProcess, text: string) => until(text, () => run.err.includes(text));

test.skipIf(!hasPython)("systemd hears of each change of role, and SIGHUP stops nothing", async () => {
  using systemd = await listenAsSystemd();
  const settings = ["initLimit=10", "syncLimit=5"];
  for (const id of [1, 2]) settings.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
  const start = (id: number, env = {}) =>
    startZoon([
      ...["server", "--client-port", "0", "--data-dir", makeTempPath(), "--id", `${id}`],
      ...settings.flatMap((setting) => ["--set", setting]),
    ], { env });
  const follower = start(1, systemd.env);
  await systemd.hear("READY=1 STATUS=Waiting for a leader");
  const leader = start(2);
  await systemd.hear("STATUS=Serving as follower on 127.0.0.1:");
  follower.signal("SIGHUP");
  await logged(follower, "there is nothing to reload");
  await leader.stop("SIGKILL");
  await systemd.hear("STATUS=Waiting for a leader");
  expect(await follower.stop("SIGTERM")).toMatchObject({ code: 0 });
  await systemd.hear("STOPPING=1");
});

test.skipIf(!hasPython || Bun.which("systemd-notify") === null)(
  "without bun:ffi a server still reports, and its log and doctor tell of the missing lock",
  async () => {
    using systemd = await listenAsSystemd();
    const zooCfg = makeTempPath();
    writeFileSync(zooCfg, `dataDir=${makeTempPath()}\nclientPort=0\nclientPortAddress=127.0.0.1\n`);
    const run = startZoon(["server", zooCfg], { env: { ...systemd.env, BUN_JSC_useJIT: "0" } });
    await systemd.hear("READY=1");
    await systemd.hear("STATUS=Serving as standalone");
    await logged(run, 'reason="bun:ffi is not available');
    const doctor = startZoon(["doctor", zooCfg]);
    await doctor.ended;
    expect(doctor.out).toContain("The operating system cannot lock the data directory");
    expect(await run.stop("SIGTERM")).toMatchObject({ code: 0 });
  },
);

test.skipIf(process.platform !== "linux")("only the journal gets priorities, also for a failed start", () => {
  const path = makeTempPath();
  writeFileSync(path, "");
  const { dev, ino } = statSync(path, { bigint: true });
  const command = [zoonBinary, "server", "--client-port", "0", "--data-dir", `${path}/below-a-file`];
  const env = { JOURNAL_STREAM: `${dev}:${ino}` };
  runProcessSync(["sh", "-c", 'exec "$@" 2>>"$0"', path, ...command], { env });
  expect(readFileSync(path, "utf8")).toMatch(/^<6>INFO {2}Starting .*\n<3>zoon: .*\n$/s);
  expect(runProcessSync(command, { env }).err).toMatch(/^\S+Z INFO {2}Starting .*\nzoon: /s);
});

test("the package's unit and the guide's keep trying, except after exit code 2", () => {
  for (const file of ["packaging/systemd/zoon.service", "docs/guide/deploy.md"]) {
    const text = readFileSync(new URL(`../../../${file}`, import.meta.url), "utf8");
    expect(text).toMatch(
      /\[Unit\].*\nStartLimitIntervalSec=0\n.*\[Service\].*\nRestartSec=\d.*\nRestartPreventExitStatus=2\n/s,
    );
  }
});

test.skipIf(Bun.which("systemd-analyze") === null)("systemd-analyze rates the service below 3", () => {
  const path = join(import.meta.dir, "../../../packaging/systemd/zoon.service");
  const { out } = runProcessSync([
    "systemd-analyze",
    "security",
    "--offline=true",
    "--threshold=30",
    path,
  ]);
  expect(Number(/exposure level for zoon.service: ([0-9.]+)/.exec(out)?.[1])).toBeLessThan(3);
});
