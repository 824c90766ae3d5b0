/** The interactive `zoon shell` on a pseudo-terminal: keys go in, a screen comes out. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import type { Screen } from "../../../kit/processes/screen.ts";
import type { RunningServer } from "../../../kit/processes/server.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { zoonBinary } from "../../../kit/processes/zoon.ts";
import { startOwnServer } from "../../shell_harness.ts";
import { TerminalRun } from "../../../kit/processes/terminal.ts";

const columns = 100;
const tab = "\t";
const ctrlC = "\x03";
const ctrlD = "\x04";
const up = "\x1b[A";

/** A shell on a terminal. */
class Session extends TerminalRun {
  constructor(args: readonly string[], env: Record<string, string>) {
    super([zoonBinary, "shell", ...args], { columns, env });
  }

  /** Waits for the prompt with this number, and text typed after it. */
  prompt(number: number, typed = "", state = "CONNECTED"): Promise<void> {
    const end = `(${state}) ${number}] ${typed}`;
    return this.until(
      `prompt ${end}`,
      ({ current }) => current.trimEnd() === `[zk: ${address}${end}`.trimEnd(),
    );
  }
}

let server: RunningServer;
let address: string;
let zk: ZooKeeper;
let home: string;
const sessions: Session[] = [];

beforeAll(async () => {
  server = await startOwnServer();
  address = server.address;
  home = makeTempDir();
  zk = await connect(address);
  for (const path of ["/app", "/apple", "/app/config", "/app/locks"]) await zk.create(path, null);
});

afterEach(async () => {
  for (const session of sessions.splice(0)) await session.end();
});

afterAll(async () => {
  await zk?.close();
  await server?.stop();
});

function open(args: readonly string[] = ["-s", address], env: Record<string, string> = {}): Session {
  const session = new Session(args, { HOME: home, XDG_STATE_HOME: "", ...env });
  sessions.push(session);
  return session;
}

describe("the prompt", () => {
  test.each([1, 300])("keeps what is above a wrapped line that was typed %d keys at a time", async (step) => {
    const shell = open();
    const line = `echo ${"x".repeat(2 * columns)}`;
    const shows = (text: string) => shell.until(text, ({ lines }) => lines.join("").endsWith(text.trimEnd()));
    const typeLine = async () => {
      for (let at = 0; at < line.length; at += step) {
        shell.type(line.slice(at, at + step));
        await shows(`] ${line.slice(0, at + step)}`);
      }
    };
    const prompt = (number: number) => `[zk: ${address}(CONNECTED) ${number}] `;
    await shell.prompt(0);
    shell.type("addWatch /apple\r");
    await shell.prompt(1);
    await typeLine();
    await zk.setData("/apple", null);
    await shell.until("event", ({ lines }) => /NodeDataChanged.*x{200}$/.test(lines.join("")));
    // Ctrl-A first: the line must stay whole wherever the cursor is.
    shell.type(`\x01${ctrlC}`);
    await shows(`${line}^C${prompt(1)}`);
    await typeLine();
    shell.type("\r");
    await shell.prompt(2);
    shell.type("\x12echo");
    await shows(`${line}${line.slice(5)}(search 'echo') ${line}`);
    shell.type("\x07");
    await shows(`${prompt(1)}${line}^C${prompt(1)}${line}${line.slice(5)}${prompt(2)}`);
    expect(shell.screen.lines.join("").match(/addWatch|NodeDataChanged|echo/g))
      .toEqual(["addWatch", "NodeDataChanged", "echo", "echo"]);
  });

  test("drops the rest of a paste after a line that fails", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type(`echo first\rexpect /app other\r${"create /pasted\r".repeat(20)}`);
    await shell.line("This line failed, so the input after it was dropped");
    await shell.prompt(2);
    expect(await zk.exists("/pasted")).toBeNull();
  });

  test.skipIf(process.platform !== "linux")("takes keys again after Ctrl-Z and fg", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type("echo be\x1a");
    // A process whose group has no job control is not stopped, so there is no state to wait for.
    await Bun.sleep(200);
    const resume = setInterval(() => shell.signal("SIGCONT"), 50);
    shell.type("fore\r");
    await shell.line("before").finally(() => clearInterval(resume));
  });

  test("is not drawn when the window is resized while a command runs", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type("addWatch /resized\rwait /resized/done\r");
    await shell.line(/wait \/resized\/done$/);
    shell.resize(columns - 1);
    await zk.create("/resized", null);
    await shell.line(/^[\d:.]+ NodeCreated \/resized$/);
    await zk.create("/resized/done", null);
    await shell.prompt(2);
    expect(shell.screen.lines.filter((line) => line.includes("[zk:")).length).toBe(3);
  });

  test("shows server, state and number, and counts lines that were run, failures included", async () => {
    const shell = open();
    await shell.prompt(0);
    await shell.line(new RegExp(`^Connected to ${address}; session 0x[0-9a-f]+$`));
    shell.type("ls /app\r");
    await shell.line("config  locks");
    await shell.prompt(1);
    shell.type("get /nope\r");
    await shell.line("Node does not exist: /nope");
    await shell.prompt(2);
    shell.type("\r");
    shell.type("lss\r");
    await shell.line(/did you mean ls\?/);
    await shell.prompt(3);
  });

  test("names only the first of several servers", async () => {
    const shell = open(["-s", `${address},127.0.0.1:1,127.0.0.1:2/app`]);
    await shell.until("prompt", ({ current }) => current.startsWith(`[zk: ${address},…/app(CONNECT`));
  });

  test("says CONNECTING and why while there is no server", async () => {
    const shell = open(["-s", "127.0.0.1:1"]);
    await shell.until("prompt", ({ current }) => current.startsWith("[zk: 127.0.0.1:1(CONNECTING) 0]"));
    await shell.line("  127.0.0.1:1: connection refused, nothing listens there");
    shell.type("ls /\r");
    await shell.until(
      "a refusal",
      ({ lines }) => lines.filter((line) => line.includes("connection refused")).length === 2,
    );
    shell.type("close\r");
    await shell.until("the next prompt", ({ current }) => current.startsWith("[zk: 127.0.0.1:1(CLOSED) 2]"));
  });
});

test("a malformed connection string ends the shell with exit code 2", async () => {
  const shell = open(["-s", "a:b:c"]);
  expect(await shell.ended).toMatchObject({ code: 2 });
  await shell.line(/Cannot use the connection string "a:b:c"/);
});

describe("keys", () => {
  test("Tab completes commands, flags and znode paths, and lists several", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type(`getAc${tab}`);
    await shell.prompt(0, "getAcl");
    shell.type(`--st${tab}`);
    await shell.prompt(0, "getAcl --stat");
    shell.type(`/a${tab}`);
    await shell.prompt(0, "getAcl --stat /app");
    shell.type(tab);
    await shell.line(/^\/app\s+\/apple$/);
    shell.type(`/c${tab}`);
    await shell.prompt(0, "getAcl --stat /app/config");
    shell.type("\r");
    await shell.line("'world,'anyone");
    await shell.line("numChildren = 0");
    await shell.prompt(1);
  });

  test("Tab asks before it lists more than a hundred names", async () => {
    const multi = zk.multi().create("/crowd", null);
    for (let at = 0; at < 150; at++) multi.create(`/crowd/n${at}`, null);
    await multi.commit();
    const shell = open();
    await shell.prompt(0);
    shell.type(`ls /crowd/${tab}`);
    await shell.prompt(0, "ls /crowd/n");
    shell.type(tab);
    await shell.line("150 names match; press Tab again to list them all");
    await shell.prompt(0, "ls /crowd/n");
    expect(shell.screen.lines.some((line) => line.includes("/crowd/n149"))).toBe(false);
    shell.type(tab);
    await shell.line(/\/crowd\/n149/);
  });

  test("Ctrl-C clears the line, even when the cursor is inside it, and does not end the shell", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type("delete /app\x1b[D\x1b[D");
    await shell.prompt(0, "delete /app");
    shell.type(ctrlC);
    await shell.until(
      "an empty prompt",
      ({ current, lines }) =>
        current.trimEnd().endsWith("(CONNECTED) 0]") && lines.some((line) => line.includes("delete /a")),
    );
    shell.type("ls /app\r");
    await shell.line("config  locks");
    expect(await zk.exists("/app")).not.toBeNull();
  });

  test("Ctrl-D leaves with exit code 0 and ends the session", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type("create -e /mine x\r");
    await shell.line("Created /mine");
    await shell.prompt(1);
    shell.type(ctrlD);
    expect(await shell.ended).toMatchObject({ code: 0 });
    expect(await zk.exists("/mine")).toBeNull();
  });

  test("lines typed while a command runs are run after it", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type("create /fast one\rget /fast\rdelete /fast\rquit\r");
    expect(await shell.ended).toMatchObject({ code: 0 });
    await shell.line("one");
    await shell.line(`[zk: ${address}(CONNECTED) 1] get /fast`);
    expect(await zk.exists("/fast")).toBeNull();
  });
});

test("Enter waits for an earlier Tab, and is dropped if the server does not answer", async () => {
  await zk.multi().create("/jobs", null).create("/jobs/old", null).commit();
  using proxy = await startProxy(address);
  const shell = open(["-s", proxy.address]);
  await shell.line(/CONNECTED\) 0\]$/);
  shell.type("deleteall /jobs/");
  await shell.line(/deleteall \/jobs\/$/);
  proxy.pause();
  shell.type(`${tab}\r`);
  await shell.line("Tab got no answer from the server, so the keys after it were dropped");
  proxy.resume();
  shell.type(`${tab}\r`);
  await shell.line(/^Deleted 1 znode/);
  expect((await zk.getChildren("/jobs")).children).toEqual([]);
});

describe("with TERM=dumb", () => {
  test("keys erase, Ctrl-C discards the line, and an event keeps it", async () => {
    await zk.create("/dumb", null);
    const shell = open(["-s", address], { TERM: "dumb" });
    await shell.prompt(0);
    shell.type(`addWatch /dumb\r`);
    await shell.prompt(1);
    shell.type("deleteall /dumb");
    await shell.prompt(1, "deleteall /dumb");
    shell.type(`${ctrlC}\rwrong\x15set /dumb 89\x7f`);
    await shell.prompt(1, "set /dumb 8");
    await zk.setData("/dumb", null);
    await shell.line(/NodeDataChanged/);
    await shell.prompt(1, "set /dumb 8");
    shell.type("0\r");
    await shell.prompt(2);
    expect((await zk.getData("/dumb")).text).toBe("80");
  });
});

describe("a person at the prompt", () => {
  test("moves by cd, lists in columns and with -l, and learns how to undo a deleteall", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type('set -p /shop/tea/green "a\tb"\rcreate -e /shop/open\rcd shop\rls\rls -l\rget tea/green\r');
    await shell.line("open  tea");
    await shell.line(/^kind +size +version +children +age +name$/);
    await shell.line(/^ephemeral +0 +0 +0 +\d+s +open$/);
    await shell.line(`[zk: ${address}(CONNECTED) /shop 6]`);
    expect((await zk.getData("/shop/tea/green")).text).toBe("a\tb");
    shell.type("deleteall tea\rcd ..\rpwd\rundelete tea\r");
    await shell.line(/^Deleted 2 znodes. To get them back/);
    await shell.line(`  zoon undelete /shop/tea -s ${address}`);
    await shell.line(/^Command not found undelete: .* run zoon undelete$/);
    await shell.line("/");
  });

  test("searches the history with Ctrl-R, and puts back with Ctrl-Y what was cut", async () => {
    const shell = open(["-s", address], { ZOON_HISTORY: "" });
    await shell.prompt(0);
    shell.type("echo first one\recho second one\r");
    await shell.prompt(2);
    shell.type("\x12one");
    await shell.line("(search 'one') echo second one");
    shell.type("\x12");
    await shell.line("(search 'one') echo first one");
    shell.type("\x05\x17\x17new \x19");
    await shell.prompt(2, "echo new first one");
    shell.type("\r");
    await shell.line("new first one");
  });
});

describe("history", () => {
  test("comes back in the next shell, without secrets, in a file of its owner's", async () => {
    const first = open();
    await first.prompt(0);
    first.type("addauth digest bob:secret\r");
    await first.prompt(1);
    first.type("stat /app\r");
    await first.prompt(2);
    first.type("history\r");
    await first.line("0 - addauth digest ***");
    first.type("quit\r");
    expect(await first.ended).toMatchObject({ code: 0 });
    const file = join(home, ".zoon_history");
    expect(readFileSync(file, "utf8")).not.toContain("secret");
    expect(statSync(file).mode & 0o777).toBe(0o600);

    const second = open();
    await second.prompt(0);
    second.type(`${up}${up}${up}`);
    await second.prompt(0, "stat /app");
    second.type("\r");
    await second.line("numChildren = 2");
  });

  test("is not saved if ZOON_HISTORY is empty", async () => {
    const shell = open(["-s", address], { HOME: join(home, "other"), ZOON_HISTORY: "" });
    await shell.prompt(0);
    shell.type("ls /\rquit\r");
    expect(await shell.ended).toMatchObject({ code: 0 });
    expect(existsSync(join(home, "other", ".zoon_history"))).toBe(false);
  });
});

describe("watch events", () => {
  test("are printed above the prompt, and what is typed stays", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type("get -w /apple\r");
    await shell.line("null");
    await shell.prompt(1);
    shell.type("set /app half-typed");
    await shell.prompt(1, "set /app half-typed");
    await zk.setData("/apple", "changed");
    await shell.line(/^\d\d:\d\d:\d\d\.\d{3} NodeDataChanged \/apple$/);
    await shell.prompt(1, "set /app half-typed");
    const { lines } = shell.screen;
    expect(lines.filter((line) => line.includes("half-typed")).length).toBe(1);
    expect(lines.findIndex((line) => line.includes("NodeDataChanged"))).toBe(lines.length - 2);
    shell.type(" and more\r");
    await shell.line(/set does not take "and"/);
  });

  test("do not damage a typed line that is longer than the screen", async () => {
    const shell = open();
    await shell.prompt(0);
    shell.type("get -w /apple\r");
    await shell.prompt(1);
    const long = `set /app ${"0123456789".repeat(15)}`;
    shell.type(long);
    await shell.until("the long line", ({ lines }) => lines.slice(-2).join("").endsWith(long));
    await zk.setData("/apple", "again");
    await shell.line(/ NodeDataChanged \/apple$/);
    await shell.until("the long line again", ({ lines }) => lines.slice(-2).join("").endsWith(long));
    shell.type("\r");
    await shell.prompt(2);
    expect((await zk.getData("/app")).stat.dataLength).toBe(150);
  });
});

describe("large work", () => {
  test("can be ended with Ctrl-C, and shows how far it is", async () => {
    await zk.create("/many", null);
    for (let part = 0; part < 4; part++) {
      const multi = zk.multi();
      for (let at = 0; at < 500; at++) multi.create(`/many/${part}-${at}`, null);
      await multi.commit();
    }
    // Until Ctrl-C, the 2,000 deletes would take longer than the test may.
    let delayMs = 100;
    using proxy = await startProxy(address, () => ({ onRequest: () => Bun.sleep(delayMs) }));
    const shell = open(["-s", proxy.address]);
    const prompt = (number: number) =>
      shell.until("the prompt", ({ current }) => current.trimEnd().endsWith(`(CONNECTED) ${number}]`));
    await prompt(0);
    shell.type("deleteall /many -b 0\r");
    await shell.until(
      "a progress line",
      ({ current }) => /^[\d,]+ (of [\d,]+ )?znodes (found|deleted)/.test(current),
    );
    shell.type(ctrlC);
    await shell.line("Interrupted");
    delayMs = 0;
    await prompt(1);
    shell.type("deleteall /many\r");
    await prompt(2);
    expect(await zk.exists("/many")).toBeNull();
  });
});

describe("a server that goes away", () => {
  test("is waited for: the shell says so, reconnects by itself, and continues its session", async () => {
    const dataDir = makeTempDir();
    let own = await startOwnServer({ dataDir });
    const { address: its, port } = own;
    const at = (state: string, number: number) => (screen: Screen) =>
      screen.current.trimEnd() === `[zk: ${its}(${state}) ${number}]`;
    try {
      const shell = open(["-s", its, "--timeout", "40000"]);
      await shell.until("prompt", at("CONNECTED", 0));
      shell.type("create -e /eph x\r");
      await shell.line("Created /eph");
      await shell.until("prompt", at("CONNECTED", 1));
      await own.kill();
      await shell.line(/^The connection to .* Reconnecting\.$/);
      await shell.until("prompt", at("CONNECTING", 1));
      own = await startOwnServer({ dataDir, clientPort: port });
      await shell.line(/^Reconnected to .*; session 0x[0-9a-f]+ continues$/);
      await shell.until("prompt", at("CONNECTED", 1));
      shell.type("getEphemerals\r");
      await shell.line("[/eph]");
    } finally {
      await own.kill();
    }
  });

  test("and returns without the session gets a new session, with the same ids", async () => {
    const dataDirs = [1, 2].map(() => makeTempDir());
    let own = await startOwnServer({ dataDir: dataDirs[0] });
    const { address: its, port } = own;
    try {
      const shell = open(["-s", its, "--timeout", "4000"]);
      await shell.until("prompt", ({ current }) => current.trimEnd() === `[zk: ${its}(CONNECTED) 0]`);
      shell.type("addauth digest bob:secret\r");
      await shell.until("prompt", ({ current }) => current.trimEnd() === `[zk: ${its}(CONNECTED) 1]`);
      await own.kill();
      own = await startOwnServer({ dataDir: dataDirs[1], clientPort: port });
      await shell.line(/^Session 0x[0-9a-f]+ has expired/);
      await shell.until(
        "a second session",
        ({ lines }) => lines.filter((line) => line.startsWith("Connected to")).length === 2,
      );
      shell.type("whoami\r");
      await shell.line("digest: bob");
    } finally {
      await own.kill();
    }
  });
});
