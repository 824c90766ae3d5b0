import { describe, expect, test } from "bun:test";
import type { ServerFinding } from "../../../../cli/lib/status/server_report.ts";
import { Monitor, type MonitorHost } from "../../../../cli/ensemble/monitor.ts";
import type { ServerProcess } from "../../../../cli/ensemble/server_process.ts";

const refused: ServerFinding = { kind: "unreachable", problem: "connection refused", nothingListens: true };
const mute: ServerFinding = { kind: "unreachable", problem: "does not answer", nothingListens: false };
const looking: ServerFinding = { kind: "looking" };
const serving = (mode: "leader" | "follower", zxid = "0x1", connections = 0): ServerFinding => ({
  kind: "serving",
  report: {
    mode,
    version: "3.9.5",
    zxid,
    latencyMs: { min: 0, avg: 0, max: 0 },
    received: 0,
    sent: 0,
    connections,
    outstanding: 0,
    znodes: 5,
  },
});

/** Servers whose processes and answers are what a test says, in a time of its own. */
class World implements MonitorHost {
  readonly processes = [1, 2].map((id) => ({
    id,
    address: `127.0.0.1:${2180 + id}`,
    ports: {},
    pid: undefined as number | undefined,
    isPaused: false,
    isCut: false,
    fsyncDelayMs: 0,
  }));
  readonly answers: ServerFinding[] = [refused, refused];
  /** `server state`, as they come. */
  readonly states: string[] = [];
  /** Times at which server 1 was asked, in ms. */
  readonly askedAt: number[] = [];
  readonly monitor: Monitor;
  #nowMs = 0;
  #timers: { at: number; fire: () => void }[] = [];

  constructor() {
    this.monitor = new Monitor(this.processes as unknown as ServerProcess[], (server, before) => {
      if (server.state !== before.state) this.states.push(`${server.id} ${server.state}`);
    }, this);
  }

  now = () => this.#nowMs;
  rssBytes = () => 1024;

  ask({ id }: ServerProcess): Promise<ServerFinding> {
    if (id === 1) this.askedAt.push(this.#nowMs);
    return Promise.resolve(this.answers[id - 1]);
  }

  setTimer(delayMs: number, fire: () => void): () => void {
    const timer = { at: this.#nowMs + delayMs, fire };
    this.#timers.push(timer);
    return () => this.#timers = this.#timers.filter((each) => each !== timer);
  }

  start(id: number): void {
    this.processes[id - 1].pid = 100 + id;
    this.monitor.checkNow(id);
  }

  end(id: number, reason: string): void {
    this.processes[id - 1].pid = undefined;
    this.monitor.onProcessEnd(id, { cause: "killed", reason });
  }

  /** Lets time pass, and answers arrive. */
  async pass(ms: number): Promise<void> {
    const until = this.#nowMs + ms;
    await settled();
    for (;;) {
      const next = this.#timers.toSorted((left, right) => left.at - right.at)[0];
      if (next === undefined || next.at > until) break;
      this.#timers = this.#timers.filter((each) => each !== next);
      this.#nowMs = Math.max(this.#nowMs, next.at);
      next.fire();
      await settled();
    }
    this.#nowMs = until;
  }
}

/** Promises that are resolved have been heard. */
const settled = () => new Promise((done) => setImmediate(done));

describe("a server", () => {
  test("starts, looks for a leader and follows, with one event for each", async () => {
    const world = new World();
    world.start(1);
    await world.pass(1_000);
    world.answers[0] = looking;
    await world.pass(1_000);
    world.answers[0] = serving("follower", "0x100000002", 3);
    await world.pass(1_000);
    expect(world.states).toEqual(["1 starting", "1 looking", "1 follower"]);
    expect(world.monitor.viewOf(1)).toMatchObject({
      pid: 101,
      zxid: "0x100000002",
      connections: 3,
      rssBytes: 1024,
      client: "127.0.0.1:2181",
    });
  });

  test("is down once its process has ended, and starts again with fresh figures", async () => {
    const world = new World();
    world.answers[0] = serving("leader");
    world.start(1);
    await world.pass(100);
    world.end(1, "killed");
    expect(world.monitor.viewOf(1)).toMatchObject({
      state: "down",
      reason: "killed",
      pid: null,
      rssBytes: null,
    });
    world.answers[0] = refused;
    world.start(1);
    expect(world.monitor.viewOf(1)).toMatchObject({ state: "starting", reason: null, pid: 101, zxid: null });
    expect(world.states).toEqual(["1 starting", "1 leader", "1 down", "1 starting"]);
  });

  test("is not silent after one missing answer", async () => {
    const world = new World();
    world.answers[0] = serving("follower");
    world.start(1);
    await world.pass(100);
    world.answers[0] = refused;
    const asked = world.askedAt.length;
    while (world.askedAt.length === asked) await world.pass(10);
    world.answers[0] = serving("follower");
    await world.pass(10_000);
    expect(world.states).toEqual(["1 starting", "1 follower"]);
    world.answers[0] = mute;
    await world.pass(10_000);
    expect(world.states).toEqual(["1 starting", "1 follower", "1 silent"]);
  });

  test("is not polled while it is paused, and tells its state after that", async () => {
    const world = new World();
    world.answers[0] = serving("leader");
    world.start(1);
    await world.pass(100);
    world.processes[0].isPaused = true;
    world.monitor.checkNow(1);
    const asked = world.askedAt.length;
    await world.pass(10_000);
    expect(world.askedAt).toHaveLength(asked);
    world.processes[0].isPaused = false;
    world.answers[0] = serving("follower");
    world.monitor.checkNow(1);
    await world.pass(10);
    expect(world.states).toEqual(["1 starting", "1 leader", "1 paused", "1 follower"]);
  });
});

test("servers are polled often while something changes, and once a second once all serve clients", async () => {
  const world = new World();
  world.answers[0] = serving("leader");
  world.start(1);
  world.start(2);
  await world.pass(500);
  const whileStarting = world.askedAt.length;
  expect(whileStarting).toBeGreaterThan(5);
  world.answers[1] = serving("follower");
  await world.pass(100);
  const before = world.askedAt.length;
  await world.pass(5_000);
  expect(world.askedAt.length - before).toBe(5);
});

test("a server without a leader is polled once a second after a while", async () => {
  const world = new World();
  world.answers[0] = looking;
  world.start(1);
  await world.pass(20_000);
  const before = world.askedAt.length;
  await world.pass(10_000);
  expect(world.askedAt.length - before).toBe(10);
});

test("when a server ends, the others are polled at once", async () => {
  const world = new World();
  world.answers[0] = serving("follower");
  world.answers[1] = serving("leader");
  world.start(1);
  world.start(2);
  await world.pass(20_300);
  world.answers[0] = looking;
  world.end(2, "killed");
  await world.pass(0);
  expect(world.states.slice(-2)).toEqual(["2 down", "1 looking"]);
});

test("an answer from an earlier process of the server is ignored", async () => {
  const world = new World();
  const late = Promise.withResolvers<ServerFinding>();
  world.ask = () => late.promise;
  world.start(1);
  world.end(1, "killed");
  late.resolve(serving("leader"));
  await world.pass(0);
  expect(world.monitor.viewOf(1)?.state).toBe("down");
});
