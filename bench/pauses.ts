/** How long one client's small reads wait while other clients ask for much. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { sendFourLetterWord } from "../cli/lib/connect/four_letter_word.ts";
import { forEachPipelined } from "../cli/lib/subtrees/subtree.ts";
import type { ServerAddress as Address } from "../src/client/connection_string.ts";
import { freePort } from "../src/local_ensemble/free_port.ts";
import { writeKeyStore } from "../test/kit/tls/tls_crowd.ts";
import { createFlags, opcode } from "../test/wire/codes.ts";
import { WireConnection } from "../test/wire/connection.ts";
import { bodies, concat, connectFrame, openAcl, requestFrame, type SubOp } from "../test/wire/frames.ts";
import { WireSession } from "../test/wire/session.ts";
import { crowds, crowdTimeoutMs, type Disturbance, tlsCrowd } from "./crowds.ts";
import { startBench, type Target } from "./load.ts";
import { numberText, tableText } from "./markdown.ts";
import type { Rig } from "./rig.ts";
import { apacheVersion, bothSides, makeTlsCfg, memoryMb, startServer } from "./servers.ts";

const ephemeralsEach = 10;
const batch = 500;
const valueBytes = 1_000_000;
const tlsCrowds = [["P-256", 3000], ["RSA-2048", 3000], ["RSA-4096", 500]] as const;

/** One client that asks for all children of a znode many times at once. */
function listings(children: number, size: number): Disturbance {
  return {
    what: `getChildren of ${children.toLocaleString("en")} children, sent at once by one client`,
    sizes: [size],
    async prepare(server) {
      await fill(await WireSession.open(server), "/wide", children);
      return () => ask(server, requestFrame(1, opcode.getChildren, bodies.getChildren("/wide", false)), size);
    },
  };
}

const disturbances: readonly Disturbance[] = [
  { what: "nothing", sizes: [0], prepare: () => Promise.resolve(() => Bun.sleep(2000)) },
  {
    what: `sessions with ${ephemeralsEach} ephemerals each, closed at once`,
    sizes: [500, 1000, 2000],
    async prepare(server, size) {
      const sessions = await openWithEphemerals(server, size, 30_000);
      return () => Promise.all(sessions.map((session) => session.close()));
    },
  },
  {
    what: `sessions with ${ephemeralsEach} ephemerals each, expiring together`,
    sizes: [500, 2000],
    async prepare(server, size) {
      const sessions = await openWithEphemerals(server, size, 10_000);
      for (const session of sessions) session.connection.destroy();
      return () => Bun.sleep(15_000);
    },
  },
  listings(20_000, 500),
  listings(100_000, 400),
  {
    what: "getData of 1 MB in one multiRead",
    sizes: [50, 1000, 4400],
    async prepare(server, size) {
      await fillLarge(server);
      const one: SubOp = { type: opcode.getData, body: bodies.getData("/large", false) };
      const frame = requestFrame(1, opcode.multiRead, bodies.multi(new Array(size).fill(one)));
      return () => ask(server, frame, 1);
    },
  },
  {
    what: "clients that ask for 20 times 1 MB and read nothing",
    sizes: [100, 400],
    async prepare(server, size) {
      await fillLarge(server);
      const frame = requestFrame(1, opcode.getData, bodies.getData("/large", false));
      const connections = await openRaw(server, size);
      return async () => {
        for (const connection of connections) {
          connection.pause();
          connection.send(concat(...new Array(20).fill(frame)));
        }
        await Bun.sleep(3000);
        for (const connection of connections) connection.destroy();
      };
    },
  },
  {
    what: "clients that ask for 20,000 children each, again and again",
    sizes: [20],
    async prepare(server, size) {
      const session = await WireSession.open(server);
      await fill(session, "/wide", 20_000);
      const frame = requestFrame(1, opcode.getChildren, bodies.getChildren("/wide", false));
      return () => Promise.all(Array.from({ length: size }, () => ask(server, frame, 50)));
    },
  },
  {
    what: "watches, listed by wchp, wchc and dump",
    sizes: [10_000, 100_000],
    async prepare(server, size) {
      const session = await WireSession.open(server);
      for (let from = 0; from < size; from += batch) {
        await Promise.all(
          Array.from({ length: batch }, (_, at) => session.exists(`/watched/by/somebody-${from + at}`, true)),
        );
      }
      return async () => {
        for (const word of ["wchp", "wchc", "dump", "cons"]) await sendFourLetterWord(server, word, 60_000);
      };
    },
  },
  {
    what: "watches of one client, set again at once",
    sizes: [15_000],
    async prepare(server, size) {
      const session = await WireSession.open(server);
      const paths = Array.from({ length: size }, (_, at) => `/watched/by/another-${at}`);
      return () => session.setWatches({ relativeZxid: 0n, data: paths, exist: paths });
    },
  },
  {
    what: "getAllChildrenNumber of 100,000 znodes, sent at once by one client",
    sizes: [500],
    async prepare(server, size) {
      const session = await WireSession.open(server);
      await fill(session, "/wider", 100_000);
      return () =>
        ask(
          server,
          requestFrame(1, opcode.getAllChildrenNumber, bodies.getAllChildrenNumber("/wider")),
          size,
        );
    },
  },
  {
    what: "small reads of a znode whose ACL has 20,000 entries, sent at once by one client",
    sizes: [5000],
    async prepare(server, size) {
      const session = await WireSession.open(server);
      await session.create("/guarded");
      const others = Array.from(
        { length: 20_000 },
        (_, at) => ({ perms: 31, scheme: "ip", id: `10.0.${at >> 8}.${at & 255}` }),
      );
      await session.setACL("/guarded", [...others, ...openAcl]);
      return () => ask(server, requestFrame(1, opcode.exists, bodies.getData("/guarded", false)), size);
    },
  },
  {
    what: "creates of 1 KB, sent at once by one client",
    sizes: [20_000],
    async prepare(server, size) {
      const session = await WireSession.open(server);
      return () => fill(session, "/many", size, size, "x".repeat(1000));
    },
  },
  ...crowds,
];

/** Measures each disturbance on a new server. @returns The table in Markdown. */
export async function pausesText(rig: Rig): Promise<string> {
  const rows = [];
  for (const disturbance of disturbances) {
    const { what, sizes } = disturbance;
    for (const size of rig.quick ? sizes.slice(0, 1) : sizes) {
      const cells = await measure(rig, disturbance, size).catch(({ message }) => [
        `left out: ${message.split("\n")[0]}`,
        null,
      ]);
      rig.say(`${size} ${what}: ${cells[0]} ms`);
      rows.push([what, size.toLocaleString("en"), ...cells]);
    }
  }
  const about = "**Pauses.** The longest time that small reads of one client waited while others did this.";
  return `${about}\n\n${tableText(["others", "number", "longest wait ms", "most memory MB"], rows)}`;
}

/** @returns The longest wait in ms, and the server's most memory in MB. */
async function measure(rig: Rig, { prepare }: Disturbance, size: number) {
  await using server = await startServer(rig, "zoon", {
    flags: [],
    cfg: { maxSessionTimeout: String(crowdTimeoutMs) },
  });
  const { waitedMs } = await timeDisturbance(rig, server, await prepare(server, size));
  return [waitedMs, memoryMb(server.pid, "VmHWM")];
}

/** Measures crowds with TLS at a server of Zoon and of Apache. @returns The table in Markdown. */
export async function tlsCrowdText(rig: Rig): Promise<string> {
  const rows = [];
  for (const [kind, size] of rig.quick ? tlsCrowds.slice(0, 1) : tlsCrowds) {
    const store = writeKeyStore(join(rig.directory("keys"), "store.pem"), kind);
    const row = [kind, size.toLocaleString("en")];
    for (const [side, options] of bothSides) {
      const port = await freePort();
      const cfg = {
        maxSessionTimeout: String(crowdTimeoutMs),
        ...makeTlsCfg(store, store),
        secureClientPort: String(port),
      };
      await using server = await startServer(rig, side, { ...options, flags: [], cfg });
      const prepare = tlsCrowd(port, readFileSync(store, "utf8"));
      // A JVM needs seconds for its first handshakes.
      for (const few of [1, 20, 200]) await (await prepare(server, few))();
      const { waitedMs, tookMs } = await timeDisturbance(rig, server, await prepare(server, size));
      rig.say(`${side}, ${size} clients with ${kind}: ${waitedMs} ms`);
      row.push(numberText(waitedMs), numberText(tookMs / 1000));
    }
    rows.push(row);
  }
  const heads = ["Zoon", "Apache"].flatMap((side) => [`${side}: longest wait ms`, `${side}: all are in, s`]);
  return `${tableText(["key", "clients", ...heads], rows)}\n\n${rig.surroundings(apacheVersion)}`;
}

/** @returns The longest wait of one client's small reads during a disturbance, and how long that took. */
async function timeDisturbance(rig: Rig, server: Target, disturb: () => Promise<unknown>) {
  let tookMs: number;
  const reader = startBench(
    rig.binary,
    server,
    "--mix exists --keys 1 --connections 1 --rate 500 --in-flight 1k --warmup 200ms --duration 1h --ticks",
  );
  try {
    await reader.line(/"tick"/);
    const beganMs = performance.now();
    await disturb();
    tookMs = performance.now() - beganMs;
    await Bun.sleep(150);
  } finally {
    reader.process.kill("SIGINT");
  }
  return { waitedMs: (await reader.report()).results[0].all.maxMs!, tookMs };
}

async function openWithEphemerals(server: Address, count: number, timeoutMs: number): Promise<WireSession[]> {
  const sessions: WireSession[] = [];
  await forEachPipelined([...Array(count).keys()], 100, new AbortController().signal, async (at) => {
    const session = await WireSession.open({ ...server, pingEveryMs: timeoutMs / 3 }, { timeoutMs });
    sessions.push(session);
    const paths = Array.from({ length: ephemeralsEach }, (_, index) => `/e-${at}-${index}`);
    await Promise.all(paths.map((path) => session.create(path, { flags: createFlags.ephemeral })));
  });
  return sessions;
}

async function fill(session: WireSession, parent: string, count: number, atOnce = batch, data = "") {
  await session.create(parent);
  for (let from = 0; from < count; from += atOnce) {
    await Promise.all(
      Array.from({ length: atOnce }, (_, at) => session.create(`${parent}/child-${from + at}`, { data })),
    );
  }
}

async function fillLarge(server: Address): Promise<void> {
  const session = await WireSession.open(server);
  await session.create("/large", { data: new Uint8Array(valueBytes) });
  await session.close();
}

function openRaw(server: Address, count: number): Promise<WireConnection[]> {
  return Promise.all(
    Array.from({ length: count }, async () => {
      const connection = await WireConnection.open(server);
      connection.send(connectFrame({}));
      await connection.nextFrame();
      return connection;
    }),
  );
}

/** Sends one request many times at once, and drops the replies as they come. */
async function ask(server: Address, frame: Uint8Array, times: number): Promise<void> {
  const [connection] = await openRaw(server, 1);
  const { promise, resolve } = Promise.withResolvers<void>();
  let answered = 0;
  connection.handOver(() => {
    if (++answered === times) resolve();
  });
  connection.send(concat(...new Array(times).fill(frame)));
  await Promise.race([promise, connection.closed]);
  connection.destroy();
}
