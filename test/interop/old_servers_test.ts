/** Commands against servers without create2: Apache 3.4, and a model of ClickHouse Keeper before 25.12. */
import { beforeAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readLogins } from "../../cli/lib/subtrees/logins.ts";
import { kindOf } from "../../cli/lib/subtrees/znode_kind.ts";
import { connect } from "../../mod.ts";
import { imitateOldKeeper } from "../kit/network/keeper_imitation.ts";
import { startServer } from "../kit/processes/server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { runZoon, startZoon } from "../kit/processes/zoon.ts";

const cwd = makeTempDir();
const addresses = { apache: "", keeper: "" };

beforeAll(async () => {
  const [apache, zoon] = await Promise.all([startServer({ flavor: "apache-3.4" }), startServer()]);
  addresses.apache = apache.address;
  addresses.keeper = (await imitateOldKeeper(zoon.address)).address;
});

function writeFile(name: string, text: string): string {
  writeFileSync(join(cwd, name), text);
  return name;
}

/** Each line, with what it prints. */
const everydayLines = [
  ["create /a x", "Created /a"],
  ["create -p /b/c/d y", "Created /b/c/d"],
  ["create --if-missing /a"],
  ["create -s /b/s- z", "Created /b/s-0000000001"],
  ["create -e /e", "Created /e"],
  ["set /a 2"],
  ["set -p /f/g 3"],
  ["get /f/g", "3"],
  ["cp /b /copy"],
  ["mv /copy /moved"],
  ["export /moved moved.json"],
  ["import /imported moved.json"],
  ["get /imported/c/d", "y"],
  ["create -s /imported/s-", "Created /imported/s-0000000002"],
  ["setquota -n 10 /f"],
  ["delquota /f"],
  ["begin"],
  ["create /t 1"],
  ["set /t 2"],
  ["import /t/u moved.json"],
  ["commit", "Created /t"],
  ["me = create -s /t/w-"],
  ["echo $me", "/t/w-0000000001"],
  ["ls /t", "[u, w-0000000001]"],
  ["deleteall /a /b /e /f /moved /imported /t"],
];

describe.each(["apache", "keeper"] as const)("%s", (server) => {
  const run = (command: string, words: string) =>
    runZoon(`${command} -s ${addresses[server]} ${words}`, { cwd, input: "" });

  test.each(["-f", "--pipeline -f"])("everyday lines work, with %s", async (flags) => {
    const script = writeFile("everyday.zk", everydayLines.map(([line]) => line).join("\n"));
    const { code, out, err } = await run("shell", `${flags} ${script}`);
    expect(code, err).toBe(0);
    expect(err).not.toContain("Reconnect");
    expect(out.trimEnd().split("\n")).toEqual(everydayLines.flatMap(([, printed]) => printed ?? []));
  });

  test.each(["-f", "--pipeline -f"])("new znodes get their parent's ACL, with %s", async (flags) => {
    const lines = ["addauth digest bob:secret", 'create /team "" auth::cdrwa', "set -p /team/db/password x"];
    const rest = ["begin", "create /team/t", "commit", "getAcl /team/db/password", "getAcl /team/t"];
    const script = writeFile("team.zk", [...lines, ...rest, "deleteall /team"].join("\n"));
    const { code, out, err } = await run("shell", `${flags} ${script}`);
    expect([code, out.match(/^'digest,'bob:/gm)?.length], err).toEqual([0, 2]);
  });

  test("a subtree with many children is copied, compared and deleted", async () => {
    const creates = Array.from({ length: 1_500 }, (_, at) => `create -p /many/d${at % 100}/n${at} x`);
    const rest = ["cp /many /more", "export /more many.json", "import -f --if-different /many many.json"];
    const script = writeFile(
      "many.zk",
      [...creates, ...rest, "du /more", "deleteall /many /more"].join("\n"),
    );
    const { code, out, err } = await run("shell", `--pipeline -f ${script}`);
    expect(code, err).toBe(0);
    expect(out).toContain("1500\t1601\t/more\n");
  });

  test("zoon diff, which repeats no read, compares a large subtree", async () => {
    const creates = Array.from({ length: 400 }, (_, at) => `create -p /wide/d${at % 100}/n${at} x`);
    await run(
      "shell",
      `--pipeline -f ${writeFile("wide.zk", [...creates, "export /wide wide.json"].join("\n"))}`,
    );
    const { code, err } = await runZoon(`diff wide.json ${addresses[server]} /wide`, { cwd });
    expect(code, err).toBe(0);
  });

  test.each(["get,set,create,delete,create-ephemeral,children,exists,multi,sync", "watch", "lock"])(
    "the bench measures %s, and cleans up",
    async (mix) => {
      const { code, out, err } = await run(
        "bench",
        `--mix ${mix} --connections 3 --ops 90 --warmup 0 --json`,
      );
      expect(code, err).toBe(0);
      expect(JSON.parse(out).results[0]).toMatchObject({
        all: { failed: 0 },
        lostConnections: 0,
        problem: null,
      });
      expect((await run("shell", "ls /")).out).not.toContain("zoon-bench");
    },
  );
});

test("zoon lock says why it gets no further with a server that closes the connection at create2", async () => {
  const lock = startZoon(`lock -s ${addresses.keeper} /lock -- true`);
  await until("a warning", () => lock.err.includes("\n"));
  expect(lock.err).toMatch(/lost its connection 5 times in a row.*ClickHouse Keeper/);
  await lock.kill();
});

describe("what Apache 3.4 lacks", () => {
  const run = (words: string, input = "") =>
    runZoon(words, { cwd, input, env: { ZOON_SERVER: addresses.apache } });
  const container = writeFile(
    "container.json",
    JSON.stringify({ format: "zoon subtree", version: 1, path: "/a", znode: { container: true } }),
  );
  const script = (name: string, text: string) => `-f ${writeFile(`${name}.zk`, text)}`;

  test.each([
    ["shell --json create /a", "3.5"],
    ["shell set -p -s /a x", "3.5"],
    [`shell ${script("field", "a = create /a\necho ${a.czxid}")}`, "3.5"],
    [`shell --json ${script("multi", "begin\ncreate /a\ncommit")}`, "3.5"],
    ["shell create -c /a", "3.5"],
    [`shell import /a ${container}`, "3.5"],
    ["shell create -t 5s /a", "3.5.3"],
    [`shell ${script("ttl", "begin\ncreate -t 5s /a\ncommit")}`, "3.5.3"],
    ["shell config", "3.5"],
    [`shell ${script("watch", "ls -w /\nremovewatches /")}`, "3.5"],
    ["shell addWatch /", "3.6"],
    ["shell getAllChildrenNumber /", "3.6"],
    ["shell getEphemerals", "3.6"],
    ["shell whoami", "3.7"],
    ["lock /a -- true", "3.5"],
    ["watch /a", "3.6"],
  ])("zoon %s names ZooKeeper %s", async (words, release) => {
    const { code, err } = await run(words);
    expect(err).toContain(`needs ZooKeeper ${release} or later`);
    expect(code).toBe(words.startsWith("lock") ? 125 : 1);
  });

  test("does not fail the next line, although the server closes the connection", async () => {
    const { code, out } = await run("shell -k", "whoami\ncreate -e /next\n");
    expect([code, out]).toEqual([1, "Created /next\n"]);
  });
});

test("after a request that Apache 3.4 does not know, no later request is lost", async () => {
  // Now and then that server answers one more read before it closes the connection.
  await Promise.all(Array.from({ length: 6 }, async () => {
    for (let round = 0; round < 200; round++) {
      await using zk = await connect(addresses.apache);
      expect(await readLogins(zk)).toBeNull();
      expect(await kindOf(zk, "/")).toBeNull();
    }
  }));
});
