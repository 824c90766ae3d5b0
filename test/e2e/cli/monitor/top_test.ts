/** `zoon top` on a terminal and without one. */
import { expect, test } from "bun:test";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { startServer, waitForWorkers } from "../../../kit/processes/server.ts";
import { TerminalRun } from "../../../kit/processes/terminal.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { WireSession } from "../../../wire/session.ts";

test("top shows a live screen of 80 columns until q or Ctrl-C, and one object per interval with --json", async () => {
  const server = await startServer({ cfg: null, flags: ["--four-letter-words", "*"] });
  const address = `127.0.0.1:${server.port}`;
  for (const key of ["q", "\x03"]) {
    const terminal = new TerminalRun([zoonBinary, "top", "-s", address, "-i", "100ms"], { columns: 80 });
    await terminal.line(new RegExp(`${address} +standalone +[0-9]`));
    expect(terminal.screen.lines.every((line) => line.length < 80)).toBe(true);
    terminal.type(key);
    expect(await terminal.ended).toMatchObject({ code: 0 });
    await terminal.end();
  }

  const json = startZoon(["top", "-s", address, "-i", "100ms", "-n", "2", "--json"]);
  expect((await json.ended).code).toBe(0);
  const loads = json.out.trim().split("\n").map((line) => JSON.parse(line));
  expect(loads).toHaveLength(2);
  expect(loads[1].servers[0]).toMatchObject({ server: address, state: "standalone", lagTxns: 0 });

  await server.stop();
  const text = startZoon(["top", "-s", address, "-i", "100ms"]);
  expect((await text.ended).code).toBe(1);
  expect(text.out).toContain("unreachable");
});

test.each([false, true])("top counts each file once, with a dataLogDir: %p", async (hasLogDir) => {
  const dataLogDir = hasLogDir ? makeTempDir() : "";
  const server = await startServer({ cfg: { dataLogDir } });
  await runZoon(["shell", "-s", server.address, "create", "/a"], { mustSucceed: true });
  const sumFiles = () =>
    [server.dataDir, dataLogDir].filter(Boolean).flatMap((home) =>
      readdirSync(join(home, "version-2")).map((name) =>
        statSync(join(home, "version-2", name), { throwIfNoEntry: false })?.size ?? 0
      )
    ).reduce((sum, bytes) => sum + bytes);
  // The server measures its directories in the background.
  const shown = await until("the size with the txn log", async () => {
    const { out } = await runZoon(["top", "-s", server.address, "-i", "100ms", "-n", "1", "--json"]);
    const { diskBytes } = JSON.parse(out).servers[0];
    return diskBytes > sumFiles() / 2 && diskBytes as number;
  });
  expect(shown / sumFiles()).toBeCloseTo(1);
});

test.skipIf(process.platform !== "linux")(
  "top shows who asks for what, in all processes of a server",
  async () => {
    const server = await startServer({ cfg: null, flags: ["--four-letter-words", "*", "--workers", "2"] });
    await waitForWorkers(server, 1);
    // The system gives each connection to one of the two processes.
    const sessions = await Promise.all(Array.from({ length: 20 }, () => WireSession.open(server)));
    await Promise.all(sessions.map((session, index) => session.auth("digest", `user${index}:secret`)));
    const top = startZoon(["top", "-s", server.address, "-i", "100ms", "--json"]);
    await until("a row for each client", async () => {
      await Promise.all(sessions.map((session) => session.setData("/missing/job-17", "")));
      return sessions.every((_, index) => top.out.includes(`"127.0.0.1 user${index}"`));
    });
    const { requests } = JSON.parse(top.out.split("\n").find((line) => line.includes(" user"))!);
    expect(requests[0]).toEqual({
      client: expect.stringMatching(/^127\.0\.0\.1 user\d+$/),
      operation: "setData",
      path: "/missing/job-#",
      session: expect.stringMatching(/^0x[\da-f]+$/),
      requestsPerSecond: requests[0].errorsPerSecond,
      bytesPerSecond: expect.any(Number),
      errorsPerSecond: requests[0].requestsPerSecond,
    });
    expect(top.out).not.toContain("secret");
  },
);

test("top says once what to add to the whitelist", async () => {
  const server = await startServer({ cfg: null, flags: ["--four-letter-words", "srvr,mntr,cons,dirs"] });
  const words = ["top", "-s", server.address, "-i", "100ms"];
  const advice = `To see paths, add traf to 4lw.commands.whitelist of ${server.address}.\n`;
  expect(await runZoon(words)).toMatchObject({ code: 0, out: expect.stringContaining(advice), err: "" });
  expect(await runZoon([...words, "--json", "-n", "2"])).toMatchObject({ code: 0, err: `zoon: ${advice}` });
});
