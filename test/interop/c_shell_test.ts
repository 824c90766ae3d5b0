/**
 * The shell of Apache's C client, run on the server under test and on Apache 3.10: what it prints must be
 * the same, zxids included, once times and session ids are taken out.
 */
import { expect, test } from "bun:test";
import { ensureCShell } from "./client_programs.ts";
import { startProcess } from "../kit/processes/process.ts";
import { type RunningServer, startServer } from "../kit/processes/server.ts";
import { target } from "./target.ts";

const cfg = { extendedTypesEnabled: "true" };

const script = [
  "create /a",
  "create +e /a/e",
  "create +s /a/s-",
  "create +es /a/es-",
  "create +c /a/c",
  "create +t=36000000 /a/t",
  "create +st=36000000 /a/st-",
  "create2 /a/stat",
  "create2 +s /a/stat-",
  "create /a",
  "create /x/y",
  "ls /a",
  "ls2 /a",
  "ls /x",
  "get /a",
  "set /a hello",
  "get /a",
  "get /x",
  "set /x y",
  "exists /a",
  "exists /x",
  "wexists /a/e",
  "delete /a/e",
  "delete /a",
  "delete /x",
  "sync /a",
  "addauth digest anna:secret",
  "config",
  "get /zookeeper",
];
/** The last request. The server answers in order, so all other replies have been printed before this one. */
const marker = "/all-was-answered";

/** Lines in no order: the answers and the events come from two threads. */
async function run(server: RunningServer): Promise<string[]> {
  const input = `${[...script, `get ${marker}`].join("\n")}\n`;
  const shell = startProcess([ensureCShell(), server.address], { input, keepsInputOpen: true });
  await shell.until("the last reply", () => (shell.out + shell.err).includes(`${marker}: rc = -101`));
  shell.child.stdin!.end("quit\n");
  const { out, err } = await shell.ended;
  return `${out}\n${err}`.replace(/(ctime|mtime)( ?= ?).*$/gm, "$1$2TIME")
    .replace(/time = \d+ msec/g, "time = N msec")
    .replace(/0x[0-9a-f]{15,16}\b/g, "SESSION")
    .split("\n").filter((line) => line.trim() !== "").sort();
}

test("the C client prints the same on the server under test as on Apache's", async () => {
  await using ours = await startServer({ flavor: target, cfg });
  await using theirs = await startServer({ flavor: "apache-3.10", cfg });
  const [got, expected] = await Promise.all([run(ours), run(theirs)]);
  expect(expected).toContain(`${marker}: rc = -101`);
  expect(expected.length).toBeGreaterThan(80);
  expect(got).toEqual(expected);
});
