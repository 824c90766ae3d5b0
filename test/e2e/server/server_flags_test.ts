/** The flags of `zoon server`, `zoon ensemble` and `zoon mirror`, and those for the bench's own servers. */
import { beforeAll, describe, expect, test } from "bun:test";
import { join } from "node:path";
import { findPortOwner } from "../../../cli/lib/kit/process/port_owner.ts";
import { readLayout } from "../../../cli/lib/local_ensemble/read_layout.ts";
import { computeConsolePort } from "../../../cli/lib/local_ensemble/layout.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { unshare } from "../../kit/processes/namespaces.ts";
import { runProcessSync } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { patientFlags, startZoon } from "../../kit/processes/zoon.ts";
import { testRows } from "../flag_rows.ts";

describe("server", () => {
  const server = "zoon server --client-port 0 --data-dir d";
  testRows(() => ({}), [
    [`${server} --log-level error --json`, "runs", '{"event":"ready",…}'],
    [`${server} --log-format json`, "runs", '{"time":…ready standalone …'],
    [
      `(until grep -qs ^ready out; do sleep 0.05; done; echo stop) | ${server} --faults-by-stdin > out 2>&1`,
      0,
      "",
    ],
    [`${server} --workers 0`, 2, "…zoon: --workers 0 must be a whole number…"],
  ]);
});

test("server --console-write alone gets a warning", async () => {
  await using server = startZoon("server --client-port 0 --console-write", { cwd: makeTempDir() });
  await server.line(/^ready /);
  expect((await server.stop()).err).toContain("--console-write has no effect without --console");
});

test("server --console opens that port, and --console-write lets the console write", async () => {
  const port = await freePort();
  const words = `server --client-port 0 --data-dir d --console ${port} --console-write`;
  await using server = startZoon(words, { cwd: makeTempDir() });
  await server.line(/^ready /);
  let text = "";
  for await (const chunk of (await fetch(`http://127.0.0.1:${port}/api/events`)).body!) {
    if ((text += Buffer.from(chunk)).includes("mayWrite")) break;
  }
  expect(text).toContain('"mayWrite":true');
});

test.if(process.platform === "linux")(
  "ensemble --base-port 0 reserves its ports, and --json opens no console",
  async () => {
    const dataDir = makeTempDir();
    await using launcher = startZoon("ensemble 1 --base-port 0 --json --data-dir .", {
      cwd: dataDir,
    });
    await launcher.printed('"event":"ready"');
    const layout = readLayout(dataDir)!;
    expect(findPortOwner(layout.basePort - layout.basePort % 100)?.pid).toBe(launcher.pid);
    expect(findPortOwner(computeConsolePort(layout))?.pid).not.toBe(launcher.pid);
  },
);

describe("--exit-with-parent", () => {
  const ensemble = "ensemble 1 --base-port 0 --exit-with-parent --json";
  testRows(
    () => ({}),
    ["server --client-port 0 --data-dir d --exit-with-parent", ensemble, `${ensemble} -- sleep 9999`]
      // The pipe stays open for as long as zoon runs.
      .map((words) => [
        `(zoon ${words} 3>&1 > out 2>&1 & until grep -qs ready out; do sleep 0.05; done) | cat; echo ended`,
        0,
        "ended",
      ]),
  );
});

describe("ensemble -- COMMAND", () => {
  testRows(() => ({}), [
    [
      "zoon ensemble 1 --json --tls --tick-time 3000 --set snapCount=777 --data-dir d -- true; LC_ALL=C sort d/1/zoo.cfg",
      0,
      '{"time":…snapCount=777…sslQuorum=true…tickTime=3000…',
    ],
    [
      "zoon ensemble 1 --data-dir d -- true; zoon ensemble 1 --observers 1 --fresh --data-dir d -- zoon shell config",
      0,
      "…server.2=…observer…",
    ],
    [
      "zoon ensemble 1 --data-dir d -- true; zoon ensemble 1 --observers 1 --data-dir d -- true",
      0,
      "…--fresh would replace it with one of 1 server and 1 observer",
    ],
    [
      "zoon ensemble 1 --data-dir d -- zoon shell create /a; zoon ensemble 1 --data-dir d --fresh -- zoon shell ls /",
      0,
      "Created /a | [zookeeper]",
    ],
    [
      "for run in 1 2; do zoon ensemble 1 --data-dir d -- printenv ZOON_SERVER; done | uniq -d",
      0,
      "127.0.0.1:…",
    ],
    ["zoon ensemble 1 --set noSuchKey=1 -- true", 2, "zoon: …noSuchKey…"],
  ]);
});

describe("the bench's own servers", () => {
  const short = `--duration 200ms --warmup 0 --connections 1 --keys 1 ${patientFlags.join(" ")}`;
  testRows(() => ({}), [[
    `zoon bench --servers 3 --kill-leader ${short} --json`,
    0,
    '…"fault":"--kill-leader"…',
  ]]);
});

const ownNetwork = `${unshare("--net").join(" ")} sh -ec`;

describe.if(runProcessSync([...ownNetwork.split(" "), "ip link set lo up"]).code === 0)("zkCli.sh", () => {
  const inOtherDirectory =
    "zoon ensemble 1 --exit-with-parent > out & until grep -qs ^ready out; do sleep 0.05; done; " +
    "mkdir other; cd other; zoon shell --as-zkcli version; kill $!";
  testRows(() => ({}), [[
    `${ownNetwork} 'ip link set lo up; ${inOtherDirectory}'`,
    0,
    "Connecting to localhost:…",
  ]]);
});

describe("with a running ensemble", () => {
  const dataDir = join(makeTempDir(), "ensemble");
  let variables: Record<string, string>;

  beforeAll(async () => {
    const launcher = startZoon([
      "ensemble",
      "1",
      "--observers",
      "1",
      "--base-port",
      "0",
      "--data-dir",
      dataDir,
      "--json",
      "--exit-with-parent",
      ...patientFlags,
    ]);
    const [line] = await launcher.line(/.*"event":"ready".*/);
    const hosts: string = JSON.parse(line).connectionString;
    variables = { DIR: dataDir, HOSTS: hosts, PORT: /:(\d+)/.exec(hosts)![1] };
  });

  const mirror = "zoon mirror $HOSTS m";
  const copy = `${mirror} > out & until grep -qs ^Following out; do sleep 0.05; done; kill $!; wait $!;`;
  const short = "--duration 200ms --warmup 0 --connections 1 --keys 1";
  testRows(async () => ({ ...variables, FREE: String(await freePort()) }), [
    [
      "zoon ensemble slow 2 --delay 7ms --data-dir $DIR --json",
      0,
      '{"command":"slow",…takes 7 ms longer"}]}',
    ],
    [
      "zoon shell -s $HOSTS ensemble slow 2 --delay 9ms --data-dir $DIR --json",
      0,
      '{"command":"slow",…takes 9 ms longer"}]}',
    ],
    ["zoon ensemble fast --data-dir $DIR", 0, "…server 2…"],
    [
      "zoon ensemble 1 --observers 1 --fresh --base-port $PORT",
      1,
      "… ensemble 1 --observers 1 --fresh --base-port …",
    ],
    ["zoon ensemble 1 --base-port $PORT -- true", 125, "…: --base-port …"],
    ["zoon bench --servers 1 --base-port $PORT", 1, "… --base-port …"],
    [`zoon bench --servers 1 --data-dir new/d ${short} --json`, 0, '…"directory":"…/new/d"…'],
    [`zoon bench --data-dir $DIR --fault slow:2@0s+100ms ${short} --json`, 0, '{"event":"report",…}'],
    [`${mirror} --members a`, 2, "zoon: --members requires --promote"],
    [`${mirror} --config none`, 2, "zoon: …none…"],
    [
      `${mirror} --json --client-address 127.0.0.2 --client-port $FREE > out & ` +
      "until grep -qs following out; do sleep 0.05; done; " +
      `zoon shell -s 127.0.0.2:$FREE --read-only ls /; kill $!; wait $!; tail -n 1 out`,
      0,
      '[…zookeeper] | {"time":…}',
    ],
    [
      `${copy} zoon mirror --promote m --members a,b,c --client-port 7 --json; cat m/zoo.cfg`,
      0,
      '{"directory":"m",…clientPort=7 | …server.3=c:2888:3888',
    ],
  ]);
});
