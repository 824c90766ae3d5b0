import { describe, expect, test } from "bun:test";
import { AdminService } from "../../../src/admin/http/admin_service.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { createBody, Group, setBody } from "../../kit/serving/worker_group.ts";

describe("a worker", () => {
  test("serves the tree of the main process, and later writes of all processes", async () => {
    const group = await Group.start(0);
    const main = await group.session(0);
    await main.create("/before");
    await group.startWorker(1);
    const client = await group.session(1);
    expect(await client.get("/before")).toBe("new");
    expect((await client.create("/through")).error).toBe(ErrorCode.ok);
    expect(await main.get("/through")).toBe("new");
    await main.set("/through", "again");
    expect(await client.get("/through")).toBe("again");
  });

  test("answers writes in order, with the zxids of their txns, errors too", async () => {
    const group = await Group.start(1);
    const client = await group.session(1);
    const xids = [
      client.request(OpCode.create, createBody("/a")),
      client.request(OpCode.create, createBody("/a")),
      client.request(OpCode.getData, (out) => {
        out.string("/a");
        out.bool(false);
      }),
      client.request(OpCode.setData, setBody("/a", "2")),
    ];
    await group.settle();
    const received = client.take();
    expect(received.map(({ xid }) => xid)).toEqual(xids);
    expect(received.map(({ error }) => error)).toEqual([0, ErrorCode.nodeExists, 0, 0]);
    const [create, exists, , set] = received.map(({ zxid }) => zxid);
    expect([exists, set]).toEqual([create + 1, create + 2]);
  });
});

describe("a session", () => {
  test("moves between processes with its ephemerals, and loses its old connection", async () => {
    const group = await Group.start(2);
    const before = await group.session(1);
    await before.create("/e", 1);
    const after = await group.connect(2);
    expect((await after.open({ as: before }))?.sessionId).toBe(before.session!.sessionId);
    expect(before.closed).toBe(true);
    expect(await after.get("/e")).toBe("new");
    expect((await after.set("/e", "mine")).error).toBe(0);
    expect((await after.ask(OpCode.closeSession)).error).toBe(0);
    expect(await (await group.session(0)).get("/e")).toBe(ErrorCode.noNode);
  });

  test("that has moved is not changed by late writes of its old connection", async () => {
    const group = await Group.start(2);
    const before = await group.session(1);
    await before.create("/a");
    group.hold(1);
    before.request(OpCode.setData, setBody("/a", "old"));
    await group.settle();
    const after = await group.connect(2);
    await after.open({ as: before });
    await after.set("/a", "new owner's");
    group.release(1);
    await group.settle();
    expect(await after.get("/a")).toBe("new owner's");
    expect(before.closed).toBe(true);
  });

  test("lives while its client is active at a worker, and expires with its ephemerals after that", async () => {
    const group = await Group.start(1);
    const client = await group.session(1, { timeoutMs: 4000 });
    const witness = await group.session(0, { timeoutMs: 20_000 });
    await client.create("/e", 1);
    for (let round = 0; round < 6; round++) {
      await group.peers.pass(2000);
      await client.ping();
      await witness.get("/e");
    }
    expect(client.closed).toBe(false);
    await group.peers.pass(8000);
    expect(client.closed).toBe(true);
    expect(await witness.get("/e")).toBe(ErrorCode.noNode);
  });

  test("is reported as active within a fraction of a tick", async () => {
    const group = await Group.start(1);
    const client = await group.session(1, { timeoutMs: 4000 });
    await group.peers.pass(3500);
    await client.ping();
    await group.peers.pass(250);
    // dump of the main process tells when its sessions expire, in ticks.
    const [, at] = /^1 expire at (.*):\n\t0x/m.exec(await group.ask(0, "dump"))!;
    expect(Date.parse(at)).toBeGreaterThanOrEqual(group.peers.clock.wallMs() + 3000);
  });

  test("that a worker created can be closed through the main process", async () => {
    const group = await Group.start(1);
    const client = await group.session(1);
    const after = await group.connect(0);
    await after.open({ as: client });
    expect((await after.ask(OpCode.closeSession)).error).toBe(0);
    await group.settle();
    const again = await group.connect(1);
    expect((await again.open({ as: client }))?.sessionId).toBe(0n);
  });
});

describe("a disk that is full", () => {
  test("refuses forwarded writes in order, and takes writes again when there is room", async () => {
    const group = await Group.start(1);
    const client = await group.session(1);
    await client.create("/a");
    group.disk.capacityBytes = 0;
    // The log has reserved some space.
    for (const data of ["1".repeat(10_000), "1"]) while ((await client.set("/a", data)).error === 0);
    const stored = await client.get("/a");
    const xids = [
      client.request(OpCode.setData, setBody("/a", "2".repeat(10_000))),
      client.request(OpCode.setData, setBody("/a", "3")),
    ];
    await group.settle();
    expect(client.take().map(({ xid, error }) => [xid, error])).toEqual(
      xids.map((xid) => [xid, ErrorCode.systemError]),
    );
    const beginning = await group.connect(1);
    expect(await beginning.open()).toBeNull();
    expect(beginning.closed).toBe(true);
    expect(await client.get("/a")).toBe(stored);
    group.disk.capacityBytes = Infinity;
    expect((await client.set("/a", "4")).error).toBe(0);
    expect(await client.get("/a")).toBe("4");
    expect(client.closed).toBe(false);
  });
});

describe("the main process", () => {
  test("replaces a worker that does not answer, and no other", async () => {
    const group = await Group.start(2);
    await group.peers.pass(10_000);
    expect(group.silent).toEqual([]);
    group.hold(2);
    // In small steps, since a jump of the clock would count as a pause of the main process.
    for (let step = 0; step < 100; step++) await group.peers.pass(100);
    expect(group.silent).toEqual([2]);
    expect(await group.isOpen(1)).toBe(true);
  });

  test("disconnects the clients of all workers when it stops", async () => {
    const group = await Group.start(1);
    const client = await group.session(1);
    await Promise.all([group.main.stop(), group.settle()]);
    expect(client.closed).toBe(true);
    expect(await group.isOpen(1)).toBe(false);
  });
});

describe("four-letter words", () => {
  test("that are not in the whitelist have no effect on any process", async () => {
    const group = await Group.start(1, ["4lw.commands.whitelist=srvr"]);
    await (await group.session(1)).get("/");
    const countReceived = async () => Number(/Received: (\d+)/.exec(await group.ask(0, "srvr"))![1]);
    const before = await countReceived();
    expect(await group.ask(0, "srst")).toContain("not in the whitelist");
    expect(await countReceived()).toBe(before + 2);
  });

  test("tell of the whole server, whichever process is asked", async () => {
    const group = await Group.start(2);
    for (const index of [0, 1, 1, 2]) {
      const client = await group.session(index);
      await client.get("/", true);
    }
    for (const index of [0, 1, 2]) {
      const srvr = await group.ask(index, "srvr");
      expect(srvr).toContain("Mode: standalone\n");
      expect(srvr).toContain("Connections: 5\n");
      expect(await group.ask(index, "wchs")).toBe("4 connections watching 1 paths\nTotal watches:4\n");
      expect((await group.ask(index, "cons")).match(/sid=0x/g)).toHaveLength(4);
      expect(await group.ask(index, "mntr")).toContain("zk_num_alive_connections\t5\n");
      expect(await group.ask(index, "ruok")).toBe("imok");
      expect(await group.ask(index, "isro")).toBe("rw");
      expect((await group.ask(index, "dump")).match(/sessionId: 0x[1-9a-f]/g)).toHaveLength(4);
    }
    const [, received] = /Received: (\d+)/.exec(await group.ask(1, "srvr"))!;
    expect(Number(received)).toBeGreaterThan(8);
    await group.ask(2, "srst");
    expect(await group.ask(0, "srvr")).toContain("Received: 1\n");
  });
});

describe("HTTP commands", () => {
  async function run(group: Group, name: string) {
    const none = () => undefined;
    const request = { method: "GET", path: `/commands/${name}`, parameter: none, header: none, body: null };
    let body = "";
    new AdminService(group.main, true).answer(request, (reply) => body = reply.body);
    await group.settle();
    return JSON.parse(body);
  }

  test("tell of the clients of all processes, and reset the statistics of all", async () => {
    const group = await Group.start(2, ["4lw.commands.whitelist=ruok"]);
    for (const index of [0, 1, 2]) await (await group.session(index)).get("/", true);
    expect((await run(group, "connections")).connections).toHaveLength(3);
    expect((await run(group, "stats")).connections).toHaveLength(3);
    expect(Object.keys((await run(group, "watches")).session_id_to_watched_paths)).toHaveLength(3);
    expect((await run(group, "watches_by_path")).path_to_session_ids["/"]).toHaveLength(3);
    expect((await run(group, "monitor")).packets_received).toBe(6);

    await run(group, "stat_reset");
    expect((await run(group, "monitor")).packets_received).toBe(0);
    await run(group, "connection_stat_reset");
    const reset = { packets_received: 0 };
    expect((await run(group, "connections")).connections).toMatchObject([reset, reset, reset]);
  });

  test("shed clients in all processes, and leave their sessions open", async () => {
    const group = await Group.start(2);
    for (const index of [0, 0, 1, 1, 2, 2]) await group.session(index);
    let count = -1;
    group.main.admin.shedding.shed(50, (shed) => count = shed);
    await group.settle();
    expect(count).toBe(3);
    expect(await run(group, "monitor")).toMatchObject({ num_alive_connections: 3, global_sessions: 6 });
  });
});

test("the metrics count the checks of scheme ensemble that workers make", async () => {
  const group = await Group.start(1, ["ensembleAuthName=east"]);
  const client = await group.session(1);
  client.request(OpCode.auth, (body) => {
    body.int(0);
    body.string("ensemble");
    body.string("east");
  });
  await group.settle();
  expect(await group.ask(0, "mntr")).toContain("zk_ensemble_auth_success\t1\n");
});
