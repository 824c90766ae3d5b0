/** The compiled server closes connections without a reset, and stops cleanly in every phase. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { fourLetterWord } from "../../../src/local_ensemble/four_letter_word.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { type RunningProcess, startProcess } from "../../kit/processes/process.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { startZoon, zoonBinary } from "../../kit/processes/zoon.ts";
import { WireConnection } from "../../wire/connection.ts";
import { ByteWriter } from "../../wire/frames.ts";
import { WireSession } from "../../wire/session.ts";

test("connections that the server ends are not reset", async () => {
  const server = await startServer({ cfg: null, flags: ["--set", "maxClientCnxns=2"] });
  const session = await WireSession.open(server);
  const badFrame = await WireConnection.open(server);
  badFrame.send(new ByteWriter().int(-5).bytes());
  expect(await badFrame.expectClose()).toBe("fin");
  const badConnect = await WireConnection.open(server);
  badConnect.send(new ByteWriter().int(4).int(1).bytes());
  expect(await badConnect.expectClose()).toBe("fin");
  const second = await WireSession.open(server);
  const overLimit = await WireConnection.open(server);
  overLimit.send(new ByteWriter().int(1000).bytes());
  expect(await overLimit.expectClose()).toBe("fin");
  for (const one of [session, second]) await one.close();
  expect(await server.stop()).toMatchObject({ code: 0 });
});

test("a mistyped word is logged as one, and does not count as a large request", async () => {
  const server = await startServer();
  for (const text of ["rouk\n", "RUOK", "pfev", "\x7f\xff\xff\xff"]) {
    const connection = await WireConnection.open(server);
    connection.send(Buffer.from(text, "latin1"));
    await connection.expectClose();
  }
  expect(await fourLetterWord(server, "mntr")).toContain("zk_large_requests_rejected\t1\n");
  expect((await server.stop()).err).toMatch(/unknown four-letter word .*word=rouk/);
});

test("a stop right after the start leaves a snapshot with the replayed txns", async () => {
  const dataDir = makeTempDir();
  const first = await startServer({ dataDir });
  const session = await WireSession.open(first);
  for (let count = 0; count < 4; count++) await session.create(`/${count}`, { data: "x".repeat(500_000) });
  await session.close();
  await first.stop();
  const second = startZoon(["server", "--client-port", "0", "--data-dir", dataDir]);
  await second.line(/^ready /);
  expect(await second.stop()).toMatchObject({ code: 0 });
  expect(readdirSync(join(dataDir, "version-2"))).toContain("snapshot.6");
});

/** Starts one of three members, whose own name is `host`. */
async function startMember(host: string, flags: string[] = []) {
  const ports = await Promise.all(Array.from({ length: 9 }, freePort));
  const dataDir = makeTempDir();
  const members = [1, 2, 3].map((id) =>
    `server.${id}=${id === 1 ? host : "127.0.0.1"}:${ports[id - 1]}:${ports[id + 2]};${ports[id + 5]}`
  );
  const file = join(dataDir, "zoo.cfg");
  writeFileSync(join(dataDir, "myid"), "1");
  writeFileSync(file, ["initLimit=10", "syncLimit=5", `dataDir=${dataDir}`, ...members, ""].join("\n"));
  return startZoon(["server", file, ...flags]);
}

const logged = (run: RunningProcess, text: string) =>
  until(`"${text}" in the log`, () => run.err.includes(text));

test("one SIGTERM ends a server whose own name has no address yet", async () => {
  const run = await startMember("no-such-name.invalid");
  await logged(run, "has no address");
  expect(await run.stop()).toMatchObject({ code: 0 });
});

test("one SIGTERM ends a server that looks for the others", async () => {
  const run = await startMember("127.0.0.1");
  await logged(run, "Now looking for a leader");
  expect(await run.stop()).toMatchObject({ code: 0 });
});

test("a server started with nohup survives its terminal", async () => {
  const words = ["server", "--client-port", "0", "--data-dir", makeTempPath()];
  const child = startProcess(["sh", "-c", 'trap "" HUP; exec "$0" "$@"', zoonBinary, ...words]);
  const [ready] = await child.line(/^ready .*/);
  const port = Number(/:(\d+) data/.exec(ready)![1]);
  child.signal("SIGHUP");
  const session = await WireSession.open({ host: "127.0.0.1", port });
  await session.close();
  child.signal("SIGTERM");
  expect(await child.ended).toMatchObject({ code: 0 });
});

test.skipIf(process.platform !== "linux")(
  "without free file descriptors it refuses connections, logs that once, and recovers",
  async () => {
    const words = ["server", "--client-port", "0", "--data-dir", makeTempPath(), "--set", "maxClientCnxns=0"];
    const child = startProcess(["sh", "-c", 'ulimit -n 100; exec "$0" "$@"', zoonBinary, ...words]);
    const [ready] = await child.line(/^ready .*/);
    const target = { host: "127.0.0.1", port: Number(/:(\d+) data/.exec(ready)![1]) };
    const sessions: WireSession[] = [];
    for (let refused = 0; refused < 50;) {
      const session = await WireSession.open(target).catch(() => null);
      if (session === null) refused++;
      else sessions.push(session);
    }
    expect(sessions.length).toBeGreaterThan(20);
    expect((await sessions[0].create("/a")).name).toBe("OK");
    expect(child.err.split("Out of file descriptors").length).toBe(2);
    for (const session of sessions) await session.close();
    const late = await until("a new session", () => WireSession.open(target).catch(() => undefined));
    await late.close();
    child.signal("SIGTERM");
    expect(await child.ended).toMatchObject({ code: 0 });
  },
);
