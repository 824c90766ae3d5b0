/**
 * Crowds behind a slow link. Neither they nor the clients beside the server may pay for it. They run only in
 * the suite's long form.
 */
import assert from "node:assert/strict";
import { startProcess } from "../../kit/processes/process.ts";
import { within } from "../../kit/wait.ts";
import { createFlags, opcode } from "../../wire/codes.ts";
import { bodies, requestFrame, subOps } from "../../wire/frames.ts";
import type { WireSession } from "../../wire/session.ts";
import { javaProgram } from "../client_programs.ts";
import { ensureCurator59 } from "../recipe_clients.ts";
import {
  createMany,
  type Crowd,
  type CrowdStage,
  expectAllServed,
  fillTree,
  openMany,
  sendDuringOneCommit,
  times,
} from "./stage.ts";

const large = new Uint8Array(900_000);

/** Creates /large without data, and /list with 22 kB of names. */
async function createZnodes(session: WireSession): Promise<void> {
  await createMany(session, ["/large", "/list", ...times(500, (index) => `/list/${index}`.padEnd(46, "x"))]);
}

/** Starts a program and waits for its "ready". @returns What waits for its end, and expects "done". */
async function startJava(mainClass: string, ...args: string[]): Promise<() => Promise<void>> {
  const program = startProcess([...javaProgram(mainClass, ensureCurator59()), ...args], {
    keepsInputOpen: true,
  });
  await program.printed("ready");
  return async () => {
    program.child.stdin!.end("\n");
    const { out, err } = await within(`${mainClass} to end`, program.ended, 180_000);
    for (const line of err.match(/^(The longest|Exception).*/gm) ?? []) console.error(line);
    assert(out === "ready\ndone\n", `${mainClass} printed ${[...new Set(out.trim().split("\n"))]}`);
  };
}

/**
 * Fills the tree, and lets 100 Java clients behind the link watch /large.
 *
 * @returns What sets /large to 900 kB, and waits until all of them have read it.
 */
async function prepareHerd({ open, servers, remote }: CrowdStage): Promise<() => Promise<void>> {
  const writer = await open(servers[0]);
  await fillTree(writer);
  await createZnodes(writer);
  const herdEnd = await startJava("WatchingHerd", `${remote.host}:${remote.port}`, "/large", "100");
  return () => expectAllServed([writer.setData("/large", large)]).then(herdEnd);
}

/** Lets each client read its znode again and again. */
async function startReaders(stage: CrowdStage, paths: readonly string[]): Promise<WireSession[]> {
  const readers = await openMany(stage, paths.length, stage.remote, { timeoutMs: 40_000 });
  // Not by `getData`, which waits for 20 s at most.
  readers.forEach(({ connection }, index) => {
    const read = requestFrame(1, opcode.getData, bodies.getData(paths[index], false));
    connection.handOver((payload) => payload.length > large.length && connection.send(read));
    connection.send(read);
  });
  return readers;
}

/** A lock's holder sends one read and dies. Its lock must end at its timeout. */
async function dieAfterOneRead(
  { open, servers: [leader] }: CrowdStage,
  read: (holder: WireSession) => unknown,
): Promise<void> {
  // The witness dies at the same moment, without a read. Its timeout is more than a tick longer.
  const [holder, witness, watcher] = await Promise.all(
    [10_000, 12_500, 40_000].map((timeoutMs) => open(leader, { timeoutMs })),
  );
  const flags = createFlags.ephemeral;
  await expectAllServed([holder.create("/holder", { flags }), witness.create("/witness", { flags })]);
  await expectAllServed([watcher.exists("/holder", true), watcher.exists("/witness", true)]);
  read(holder);
  await Bun.sleep(50);
  await Promise.all([holder.vanish(), witness.vanish()]);
  const [first] = await watcher.waitEvents(1);
  assert(first === "deleted /holder", "the lock outlived a session with a longer timeout");
}

/** For 30 s, a client with a timeout of 4 s lists /list beside the readers. */
async function listBeside(stage: CrowdStage, readers: readonly WireSession[]): Promise<void> {
  const bystander = await stage.open(stage.servers[0], { timeoutMs: 4000 });
  for (let round = 0; round < 60; round++) {
    await Promise.all([expectAllServed([bystander.getChildren("/list")]), Bun.sleep(500)]);
  }
  const closed = readers.filter(({ connection }) => connection.closeKind !== undefined);
  assert(closed.length === 0, `${closed.length} of ${readers.length} readers were closed`);
}

export const slowCrowds: Readonly<Record<string, Crowd>> = {
  latch: {
    about: "100 Java clients behind 50 Mbit/s read a znode of 900 kB at its event. A LeaderLatch lists 22 kB",
    linkMbits: 50,
    async run(stage) {
      const runHerd = await prepareHerd(stage);
      const latchEnd = await startJava("ListingLatch", stage.servers[0].address, "/list");
      await runHerd().finally(latchEnd);
    },
  },
  death: {
    about: "beside that herd, a lock's holder sends one read and dies. Its lock ends at its timeout",
    linkMbits: 50,
    async run(stage) {
      const runHerd = await prepareHerd(stage);
      const death = Bun.sleep(1000).then(() =>
        dieAfterOneRead(stage, (holder) => holder.getChildren("/list"))
      );
      await Promise.all([runHerd(), death]);
    },
  },
  readers: {
    about: "320 clients read 900 kB as fast as 100 Mbit/s allows. One with a timeout of 4 s reads 22 kB",
    linkMbits: 100,
    hasDefaultMemory: true,
    async run(stage) {
      const writer = await stage.open(stage.servers[0]);
      await createZnodes(writer);
      await expectAllServed([writer.setData("/large", large)]);
      await listBeside(stage, await startReaders(stage, times(320, () => "/large")));
    },
  },
  different: {
    about:
      "112 such clients read 56 different znodes in 256 MiB. The holder of a lock dies while its read waits",
    linkMbits: 100,
    async run(stage) {
      const writer = await stage.open(stage.servers[0]);
      const paths = await fillTree(writer);
      await createZnodes(writer);
      await expectAllServed([writer.setData("/large", large)]);
      const readers = await startReaders(stage, [...paths, ...paths]);
      await Promise.all([
        listBeside(stage, readers),
        dieAfterOneRead(stage, (holder) => holder.getData("/large")),
      ]);
    },
  },
  pipelines: {
    about:
      "100 clients behind 300 Mbit/s send 20 reads of 60 kB at once. Then they read different znodes behind a write",
    linkMbits: 300,
    async run(stage) {
      const writer = await stage.open(stage.servers[0]);
      const paths = await fillTree(writer);
      await writer.create("/medium", { data: large.subarray(0, 60_000) });
      const clients = await openMany(stage, 100, stage.remote);
      await expectAllServed(clients.flatMap((client) => times(20, () => client.getData("/medium"))));
      await sendDuringOneCommit(
        stage,
        () =>
          clients.flatMap((
            client,
            index,
          ) => [client.setData("/", ""), client.getData(paths[index % paths.length])]),
      );
    },
  },
  wide: {
    about:
      "beside a tree of 50 MB, 240 clients write 500 kB one after the other, and then all while the server is paused",
    isStandalone: true,
    isForZoonOnly: true,
    async run(stage) {
      const clients = await openMany(stage, 240);
      const [path] = await fillTree(clients[0]);
      const { body } = subOps.setData(path, large.subarray(0, 500_000));
      for (const client of clients) await expectAllServed([client.raw(opcode.setData, body)]);
      // The worst case: each socket is full before the server reads it.
      const [server] = stage.servers;
      server.pause();
      const writes = clients.map((client) => client.raw(opcode.setData, body));
      await Bun.sleep(2000);
      server.resume();
      await expectAllServed(writes);
    },
  },
  stall: {
    about: "60 clients behind 300 Mbit/s write 900 kB, and again while fsync stalls for 14 s",
    linkMbits: 300,
    isStandalone: true,
    isForZoonOnly: true,
    async run(stage) {
      const [server] = stage.servers;
      const writers = await openMany(stage, 60, stage.remote, { timeoutMs: 10_000 });
      await writers[0].create("/large");
      const { body } = subOps.setData("/large", large);
      // One after the other, so that the kernel widens each socket.
      for (const writer of writers) await expectAllServed([writer.raw(opcode.setData, body)]);
      server.delayFsyncs(60_000);
      const stall = Bun.sleep(14_000).then(() => server.delayFsyncs(0));
      await Promise.all([expectAllServed(writers.map((writer) => writer.raw(opcode.setData, body))), stall]);
      await expectAllServed(writers.map((writer) => writer.ping()));
    },
  },
};
