/** `zoon watch` as a process. What depends on the order of events is in unit/cli/coordinate/. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { type RunningProcess, runProcess, startProcess } from "../../../kit/processes/process.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { runZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { type TestServer, testServer } from "../../shell_harness.ts";

let server: TestServer;
let zk: ZooKeeper;

beforeAll(async () => {
  server = await testServer();
  zk = await connect(server.address);
});

afterAll(async () => {
  await zk?.close();
  await server?.stop();
});

const words = (...args: string[]) => [zoonBinary, "watch", "-s", server.address, ...args];

/** Changes a znode until the watching process has reported it: only then its watch is known to be set. */
async function changeUntil(watching: RunningProcess, path: string, text: string): Promise<void> {
  let stopped = false;
  const seen = watching.printed(text).finally(() => stopped = true);
  while (!stopped) {
    await zk.setData(path, "again");
    await Promise.race([seen, Bun.sleep(50)]);
  }
  await seen;
}

describe("zoon watch", () => {
  test("prints a line for each event until a signal ends it", async () => {
    await zk.create("/tree", null);
    const watching = startProcess(words("-r", "/tree"));
    await changeUntil(watching, "/tree", "NodeDataChanged /tree\n");
    await zk.create("/tree/two words", null);
    await watching.printed("NodeCreated /tree/two words\n");
    watching.signal("SIGTERM");
    expect(await watching.ended).toMatchObject({ code: 143 });
    expect(watching.err).toBe("");
  });

  test("--json --once prints one object and ends with 0", async () => {
    await zk.create("/once", null);
    const watching = startProcess(words("--json", "--once", "/once"));
    await changeUntil(watching, "/once", "\n");
    expect(await watching.ended).toMatchObject({ code: 0 });
    expect(JSON.parse(watching.out)).toMatchObject({ event: "NodeDataChanged", path: "/once" });
  });

  test("gives a command event, path and data, and ends with its exit code", async () => {
    await zk.create("/config", "port=1");
    const watching = startProcess(
      words("--data", "/config", "--", "sh", "-c", 'echo "$ZOON_EVENT $ZOON_PATH $(cat)"; exit 7'),
    );
    await changeUntil(watching, "/config", "NodeDataChanged /config again\n");
    expect(await watching.ended).toMatchObject({ code: 7 });
  });

  const showData = [
    "--initial",
    "--once",
    "--data",
    "--",
    "sh",
    "-c",
    'echo "$ZOON_EVENT $ZOON_EXISTS $(cat)"',
  ];

  test("tells a command that the znode of its data is missing", async () => {
    expect(await runProcess(words("/missing", ...showData))).toEqual({
      code: 0,
      out: "Initial false \n",
      err: "zoon: /missing does not exist, so the command gets no data\n",
    });
  });

  test("without a command, --initial and --data print the first event with the data", async () => {
    await zk.create("/shown", "two\nlines");
    const flags = ["--initial", "--data", "--once"];
    expect(await runProcess(words("/shown", ...flags)))
      .toEqual({ code: 0, out: "Initial /shown two\\nlines\n", err: "" });
    await zk.setData("/shown", new Uint8Array([255]));
    expect(JSON.parse((await runProcess(words("/shown", "--json", ...flags))).out))
      .toEqual({ event: "Initial", path: "/shown", zxid: null, data: "/w==", encoding: "base64" });
  });

  /** Watches through a proxy that breaks the connection at the first read of data. */
  async function watchAcrossCut(acceptsAgain: boolean, ...args: string[]) {
    let isCut = false;
    using proxy = await startProxy(server.address, (cut) => {
      if (isCut && !acceptsAgain) return cut();
      return {
        onRequest(frame) {
          if (isCut || frame.readInt32BE(8) !== OpCode.getData) return;
          isCut = true;
          cut();
        },
      };
    });
    return await runZoon(["watch", "-s", proxy.address, ...args, ...showData]);
  }

  test("runs a command only after the reconnect, if the read of its data was cut off", async () => {
    await zk.create("/cut", "whole");
    expect(await watchAcrossCut(true, "/cut")).toMatchObject({ code: 0, out: "Reconnected true whole\n" });
  });

  test("fails at its timeout if it never could read the data of a change", async () => {
    const end = await watchAcrossCut(false, "/unread", "--timeout", "3s");
    expect(end).toMatchObject({ code: 124, out: "" });
  });

  test("the example in the help keeps its file if the znode is deleted", async () => {
    const help = (await runZoon("watch --help")).out.replace(/\\\n +/g, "");
    const script = /sh -c\s+'(.*?)'/s.exec(help)![1].replace("/etc/nginx/", "").replace("nginx -s", "echo");
    const cwd = makeTempDir();
    const run = () =>
      runProcess(words("/nginx", "--initial", "--once", "--data", "--", "sh", "-c", script), { cwd });
    await zk.create("/nginx", "kept");
    expect(await run()).toMatchObject({ code: 0, out: "reload\n" });
    await zk.delete("/nginx");
    expect(await run()).toMatchObject({ code: 0, out: "" });
    expect(readFileSync(join(cwd, "nginx.conf"), "utf8")).toBe("kept");
  });

  test("passes signals on to the command and ends after it", async () => {
    const script = 'trap "echo stopping; exit 9" TERM; echo started; while :; do sleep 0.05; done';
    const watching = startProcess(words("--initial", "/busy", "--", "sh", "-c", script));
    await watching.printed("started\n");
    watching.signal("SIGTERM");
    expect(await watching.ended).toMatchObject({ code: 9 });
    expect(watching.out).toBe("started\nstopping\n");
  });

  test("refuses a bad path with 2, and a command that cannot run with 126 or 127", async () => {
    expect((await runProcess(words("config"))).code).toBe(2);
    const missing = await runProcess(words("--initial", "/x", "--", "no-such-command"));
    expect(missing).toEqual({ code: 127, out: "", err: "zoon: no-such-command: command not found\n" });
    expect((await runProcess(words("--initial", "/x", "--", "/etc/passwd"))).code).toBe(126);
  });
});
