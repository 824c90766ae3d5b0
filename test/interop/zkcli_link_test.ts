/**
 * Zoon under the name zkCli.sh is compared with Apache's shell 3.9. Each has its own server, and both get
 * the same scripts: stdout, stderr, the exit code and the resulting tree must be the same.
 * `ZOON_ZKCLI_SEEDS=50` runs more generated scripts.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { symlinkSync } from "node:fs";
import { connect, type ZooKeeper } from "../../mod.ts";
import { listSubtree } from "../../cli/lib/subtrees/subtree.ts";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { Chance } from "../kit/memory/chance.ts";
import { runProcess } from "../kit/processes/process.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { apacheProgram } from "./client_programs.ts";
import { type RunningServer, startServer } from "../kit/processes/server.ts";
import { zoonBinary } from "../kit/processes/zoon.ts";
import { target } from "./target.ts";
import { generatedLine } from "./zkcli_scripts.ts";

const seeds = Array.from({ length: Number(process.env.ZOON_ZKCLI_SEEDS ?? 4) }, (_, at) => at + 1);

const ours = [makeTempPath("zkCli.sh")];
symlinkSync(zoonBinary, ours[0]);
const theirs = apacheProgram("3.9", "org.apache.zookeeper.ZooKeeperMain");

interface Side {
  readonly program: readonly string[];
  readonly server: RunningServer;
  /** The super user's. */
  readonly zk: ZooKeeper;
}

let sides: Side[] = [];

beforeAll(async () => {
  const cfg = { extendedTypesEnabled: "true", maxSessionTimeout: "3600000" };
  // The hash of super:secret. No container is deleted meanwhile.
  const properties = {
    [`${target === "zoon" ? "" : "zookeeper."}DigestAuthenticationProvider.superDigest`]:
      "super:lK75jTNcA+U9vtVEw5vB51mj/w4=",
    "znode.container.checkIntervalMs": "3600000",
  };
  sides = await Promise.all([ours, theirs].map(async (program) => {
    const server = await startServer({ flavor: target, cfg, properties });
    return {
      program,
      server,
      zk: await connect(server.address, { auth: [{ scheme: "digest", auth: "super:secret" }] }),
    };
  }));
});

afterAll(async () => {
  for (const { zk, server } of sides) {
    await zk.close();
    await server.stop();
  }
});

/** Takes out what differs between two runs of Apache's shell, and Java's stack traces. */
function comparable(text: string, { address }: RunningServer): string {
  return text.replaceAll(address, "SERVER")
    .replace(/^(.Zxid|.time) = .*$/gm, "$1")
    .replace(/^ephemeralOwner = 0x[1-9a-f].*$/gm, "ephemeralOwner")
    .replace(/ zxid: \d+$/gm, "")
    // Ours keeps passwords out of the history.
    .replace(/^(\d+ - addauth digest) .*$/gm, "$1")
    .replace(/^\[(\/.*)\]$/gm, (_, list: string) => `[${list.split(", ").sort().join(", ")}]`)
    .replace(/(?:^(?:digest|ip): .*\n)+/gm, (ids) => ids.split(/(?<=\n)/).sort().join(""))
    .replace(/^(?:\tat |\t\.\.\. |Caused by: ).*\n/gm, "");
}

/** @returns Each znode's data, ACL and versions. Then it deletes them all. */
async function takeTree(zk: ZooKeeper): Promise<string[]> {
  const paths = (await listSubtree(zk, "/", { signal: new AbortController().signal }))
    .filter((path) => !["/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"].includes(path));
  const znodes = await Promise.all(paths.map(async (path) => {
    const [{ data, stat }, { acl }] = await Promise.all([zk.getData(path), zk.getAcl(path)]);
    return JSON.stringify([
      path,
      data && Buffer.from(data).toString("latin1"),
      acl,
      stat.version,
      stat.ephemeralOwner !== 0n,
    ]);
  }));
  await Promise.all(paths.toReversed().map((path) => zk.delete(path)));
  return znodes;
}

async function runOn({ program, server, zk }: Side, words: readonly string[], lines: readonly string[]) {
  // Zoon warns of a flag that is given twice.
  const timeout = words.includes("-timeout") ? [] : ["-timeout", "3600000"];
  const args = [...timeout, ...words.map((word) => word.replace("SERVER", server.address))];
  const { out: stdout, err: stderr, code } = await runProcess([...program, ...args], {
    env: { TZ: "UTC", LC_ALL: "C.UTF-8" },
    input: lines.map((line) => `${line}\n`).join(""),
  });
  // Apache's shell prints events from a thread of its own, so they may stand anywhere.
  const event = /\nWATCHER::\n|\nWatchedEvent .*\n/g;
  const out = comparable(stdout, server);
  return {
    stdout: out.replace(event, "").split("\n"),
    events: (out.match(event) ?? []).filter((text) => /type:(?!None)/.test(text)).sort(),
    stderr: comparable(stderr, server).split("\n"),
    code,
    tree: await takeTree(zk),
  };
}

async function compare(words: readonly string[], lines: readonly string[] = []) {
  const [got, expected] = await Promise.all(sides.map((side) => runOn(side, words, lines)));
  expect(got).toEqual(expected);
  return got;
}

const server = ["-server", "SERVER"];

test.each(seeds)("generated script %d", async (seed) => {
  const chance = new Chance(seed);
  const lines = Array.from({ length: 300 }, () => generatedLine(chance));
  // `sync` waits for the thread that prints events. The line after it decides the exit code.
  const last = chance.pick(["get /a/b/d", "nonsense", "listquota /nope", "deleteall /", "set", "sync /"]);
  const { tree } = await compare(server, [...lines, "sync /", last]);
  expect(tree.length).toBeGreaterThan(0);
});

test.each<[string, string[]]>([
  ["a seed script goes on after a failure", ["deleteall /config", "create /config x", "get /config"]],
  ["quit keeps the exit code, and ends ephemeral znodes", ["create -e /e", "get /nope", "quit", "create /b"]],
  ["a closed session", ["close", "ls /", "history", "close", "connect", "create /a", "redo 5"]],
  ["an exception ends a script", ["create /a", "set -v x /a b", "create /b"]],
])("%s", (_, lines) => compare(server, lines).then(() => {}));

test.each([
  [[...server, "create", "/a", "two words"]],
  [["-server", "SERVER/missing", "get", "/a"]],
  [["-waitforconnection", ...server, "quit"]],
])("zkCli.sh %j", (words) => compare(words).then(() => {}));

test("without a server", async () => {
  const dead = ["-server", `127.0.0.1:${await freePort()}`];
  expect((await compare([...dead, "get", "/a"])).code).toBe(1);
  expect((await compare(["-timeout", "500", "-waitforconnection", ...dead, "quit"])).code).toBe(1);
});
