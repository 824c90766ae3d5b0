/** Commands refuse or warn where they could otherwise do less than the user asked for. */
import { beforeAll, expect, test } from "bun:test";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { runZoon, startZoon, zoonBinary } from "../../kit/processes/zoon.ts";
import { type RunningProcess, runProcessSync } from "../../kit/processes/process.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { untilMaxMs } from "../../kit/wait.ts";
import { withoutReport } from "../shell_harness.ts";

const cwd = makeTempPath();
const env = { ZOON_SERVER: "" };
let server: RunningProcess;

function zoon(words: string, options = { cwd, env }) {
  return runZoon(words, options);
}

const write = (name: string, text: string) => writeFileSync(join(cwd, name), text);

beforeAll(async () => {
  mkdirSync(cwd);
  const port = await freePort();
  env.ZOON_SERVER = `127.0.0.1:${port}`;
  const { out: sample } = await zoon("server --sample-config");
  write("zoo.cfg", sample.replace("clientPort=2181", `clientPort=${port}\nclientPortAddress=127.0.0.1`));
  server = startZoon("server zoo.cfg --jute-maxbuffer 4000000", { cwd });
  await server.line(/^ready/);
});

test.each(["status", "health"])("%s takes its server from a zoo.cfg", async (command) => {
  const { code, out } = await zoon(`${command} zoo.cfg`, { cwd, env: { ZOON_SERVER: "" } });
  expect([code, out]).toEqual([0, expect.stringContaining("standalone")]);
});

test("several scripts are checked first, and run in one session", async () => {
  write("a.zk", "me = create -e /me mine\nquit\n");
  write("b.zk", "get $me\n");
  write("bad.zk", "\ngett /me\n");
  expect(await zoon("shell -f a.zk -f b.zk")).toEqual({ code: 0, out: "mine\n", err: "" });
  expect(await zoon("shell -f a.zk -f b.zk -f bad.zk"))
    .toEqual({ code: 2, out: "", err: expect.stringContaining("bad.zk, line 2") });
});

test("a flag whose earlier value is dropped causes a warning", async () => {
  write("echo.zk", "echo $a $b\n");
  const { out, err } = await zoon("shell --timeout 9s --timeout 8s --var a=1 --var b=2 --var a=3 -f echo.zk");
  expect([out, err.match(/--.*(?= is given)/g)]).toEqual(["3 2\n", ["--timeout", "--var a"]]);
});

test.each(["backup save zoo.cfg -", "bench --html -"])("%s makes no file named -", async (words) => {
  expect([(await zoon(words)).code, existsSync(join(cwd, "-"))]).toEqual([2, false]);
});

test.each([
  ["lock /l", "lock /l --holders 1"],
  ["lock /l --holders 1", "lock /l"],
  ["lock /l --holders 2", "elect /l"],
])("while %s runs, %s is refused", async (first, second) => {
  const holder = startZoon(first, { env });
  await holder.line(/^\/l/);
  expect(await zoon(`${second} -- echo ran`)).toMatchObject({ code: 125, out: "" });
  await holder.stop();
});

test("commands write what the server accepts, and refuse more without a doubt", async () => {
  write("2m", "x".repeat(2_000_000));
  write("5m", "x".repeat(5_000_000));
  write("large.zk", "create /a -f 2m\ncp /a /b\nexport /b b.json\nimport -f /c b.json\ndelete /b\n");
  const steps = [
    "shell -f large.zk",
    "undelete /b",
    "backup save --require-serving zoo.cfg large.gz",
    "restore large.gz --path /b --to /d",
  ];
  for (const words of steps) expect(withoutReport(await zoon(words))).toMatchObject({ code: 0, err: "" });
  expect(await zoon("shell set /d -f 5m")).toMatchObject({
    code: 1,
    err: expect.stringContaining("jute.maxbuffer"),
  });
  expect((await zoon("shell get --raw /d")).out.length).toBe(2_000_000);
});

test("the backup of a stopped server warns, or fails with --require-serving", async () => {
  await zoon("shell create /last");
  await server.stop();
  const err = expect.stringMatching(/is not running.* last txn is .* old/);
  expect(await zoon("backup save --require-serving zoo.cfg old.gz")).toMatchObject({ code: 1, err });
  expect(await zoon("backup save zoo.cfg old.gz")).toMatchObject({ code: 0, err });
});

test("a server that is started from another directory is refused, unless a flag names its data", async () => {
  const refused = await startZoon(["server", join(cwd, "zoo.cfg")]).ended;
  expect([refused.code, refused.err]).toEqual([
    2,
    expect.stringContaining(`nearby, in ${join(cwd, "zoon-data")}`),
  ]);
  const elsewhere = startZoon(["server", join(cwd, "zoo.cfg"), "--data-dir", "./zoon-data"]);
  await elsewhere.line(/^ready/);
  await elsewhere.stop();
});

test("doctor finds a directory and an address that would stop the start", async () => {
  const config = readFileSync(join(cwd, "zoo.cfg"), "utf8");
  write("bad.cfg", config.replace("./zoon-data", "./zoo.cfg/data").replace("=127.0.0.1", "=192.0.2.1"));
  const { code, out } = await zoon("doctor bad.cfg");
  expect([code, out]).toEqual([2, expect.stringMatching(/this is a file.*cannot listen on 192\.0\.2\.1/s)]);
});

test.if(process.platform === "linux")("a server that could accept no client does not start", () => {
  const script = 'ulimit -n 64; exec "$0" server zoo.cfg';
  const { code, err } = runProcessSync(["sh", "-c", script, zoonBinary], { cwd, timeoutMs: untilMaxMs });
  expect([code, err]).toEqual([1, expect.stringContaining("open file limit is 64")]);
});
