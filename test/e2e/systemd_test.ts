/** systemd's protocol for `Type=notify`, with a socket of our own in systemd's place. */
import { spawn, spawnSync } from "node:child_process";
import { closeSync, fstatSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "bun:test";
import { freePort } from "../../local_ensemble/free_port.ts";
import { binary as zoonBinary } from "../../packaging/executable/build.ts";
import { until } from "../kit/wait.ts";
import { freshPath, type Run, runZoon } from "./process.ts";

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
  const systemd = spawn("python3", ["-c", receiver, name], { stdio: ["pipe", "pipe", "inherit"] });
  let heard = "";
  systemd.stdout.setEncoding("utf8").on("data", (text: string) => heard += text);
  /** Waits for a text after the last one that was awaited. */
  const hear = async (text: string) => {
    await until(text, () => heard.includes(text) ? true : undefined);
    heard = heard.slice(heard.indexOf(text) + text.length);
  };
  await hear("bound");
  return { env: { NOTIFY_SOCKET: `@${name}` }, hear, [Symbol.dispose]: () => void systemd.stdin.end() };
}

const logged = (run: Run, text: string) => until(text, () => run.stderr().includes(text) ? true : undefined);

test.skipIf(!hasPython)("systemd hears of each change of role, and SIGHUP stops nothing", async () => {
  using systemd = await listenAsSystemd();
  const settings = ["initLimit=10", "syncLimit=5"];
  for (const id of [1, 2]) settings.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
  const start = (id: number, env = {}) =>
    runZoon([
      ...["server", "--client-port", "0", "--data-dir", freshPath(), "--id", `${id}`],
      ...settings.flatMap((setting) => ["--set", setting]),
    ], { env });
  const follower = start(1, systemd.env);
  await systemd.hear("READY=1 STATUS=Waiting for a leader");
  const leader = start(2);
  await systemd.hear("STATUS=Serving as follower on 127.0.0.1:");
  follower.child.kill("SIGHUP");
  await logged(follower, "there is nothing to reload");
  await leader.stop("SIGKILL");
  await systemd.hear("STATUS=Waiting for a leader");
  expect(await follower.stop("SIGTERM")).toEqual({ code: 0, signal: null });
  await systemd.hear("STOPPING=1");
});

test.skipIf(!hasPython || Bun.which("systemd-notify") === null)(
  "without bun:ffi a server still reports, and its log and doctor tell of the missing lock",
  async () => {
    using systemd = await listenAsSystemd();
    const zooCfg = freshPath();
    writeFileSync(zooCfg, `dataDir=${freshPath()}\nclientPort=0\nclientPortAddress=127.0.0.1\n`);
    const run = runZoon(["server", zooCfg], { env: { ...systemd.env, BUN_JSC_useJIT: "0" } });
    await systemd.hear("READY=1");
    await systemd.hear("STATUS=Serving as standalone");
    await logged(run, 'reason="bun:ffi is not available');
    const doctor = runZoon(["doctor", zooCfg]);
    await doctor.ended;
    expect(doctor.stdout()).toContain("The system does not lock the data directory");
    expect(await run.stop("SIGTERM")).toEqual({ code: 0, signal: null });
  },
);

test.skipIf(process.platform !== "linux")("only the journal gets priorities, also for a failed start", () => {
  const path = freshPath();
  const stream = openSync(path, "a");
  const { dev, ino } = fstatSync(stream, { bigint: true });
  const fail = (stderr: number | "pipe") =>
    spawnSync(zoonBinary, ["server", "--client-port", "0", "--data-dir", `${path}/below-a-file`], {
      env: { ...process.env, JOURNAL_STREAM: `${dev}:${ino}` },
      stdio: ["ignore", "ignore", stderr],
      encoding: "utf8",
    });
  fail(stream);
  closeSync(stream);
  expect(readFileSync(path, "utf8")).toMatch(/^<6>INFO {2}Starting .*\n<3>zoon: .*\n$/s);
  expect(fail("pipe").stderr).toMatch(/^\S+Z INFO {2}Starting .*\nzoon: /s);
});

test("the package's unit and the guide's keep trying, except after exit code 2", () => {
  for (const file of ["packaging/systemd/zoon.service", "docs/guide/deploy.md"]) {
    const text = readFileSync(new URL(`../../${file}`, import.meta.url), "utf8");
    expect(text).toMatch(
      /\[Unit\].*\nStartLimitIntervalSec=0\n.*\[Service\].*\nRestartSec=\d.*\nRestartPreventExitStatus=2\n/s,
    );
  }
});

test.skipIf(Bun.which("systemd-analyze") === null)("systemd-analyze rates the service below 3", () => {
  const path = new URL("../../packaging/systemd/zoon.service", import.meta.url).pathname;
  const { stdout } = Bun.spawnSync(["systemd-analyze", "security", "--offline=true", "--threshold=30", path]);
  expect(Number(/exposure level for zoon.service: ([0-9.]+)/.exec(stdout.toString())?.[1])).toBeLessThan(3);
});
