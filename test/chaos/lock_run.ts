/**
 * Holders of a lock are killed, paused for twice their session timeout and cut off, and so are the servers.
 * Each adds 1 to a counter while it has the lock. The counter's store checks fencing tokens: it refuses a
 * write with an older token than the newest it has seen. So no addition may be lost, even if a holder wrongly
 * believes that it still has the lock.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { connect as dial, createServer, type Server, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { type Ensemble, startEnsemble } from "../../testing.ts";
import { Chance } from "../kit/chance.ts";

/** Options of a run. */
export interface LockRunOptions {
  readonly seed: number;
  readonly durationMs: number;
  readonly holders: number;
  readonly say: (line: string) => void;
}

/** Result of a run. */
export interface LockReport {
  /** Additions that the store accepted. */
  readonly additions: number;
  /** Refused writes: another holder had a newer token. */
  readonly refused: number;
  readonly faults: Readonly<Record<string, number>>;
  /** Problems. */
  readonly troubles: readonly string[];
}

const sessionTimeoutMs = 2000;
const pauseMs = 2 * sessionTimeoutMs;
/** Time after healing within which every holder must get the lock, ms. */
const recoveryMs = 30_000;

/** A counter that is not in ZooKeeper. */
class FencedStore {
  value = 0;
  additions = 0;
  refused = 0;
  readonly troubles: string[] = [];
  #newestToken = 0;

  answer(line: string): string {
    const [verb, token, value] = line.split(" ").map((word, index) => index === 0 ? word : Number(word));
    if (Number(token) < this.#newestToken) {
      this.refused++;
      return verb === "get" ? "0" : "late";
    }
    this.#newestToken = Number(token);
    if (verb === "get") return String(this.value);
    if (value !== this.value + 1) {
      this.troubles.push(`an addition was lost: ${value} was written over ${this.value}`);
    }
    this.value = Number(value);
    this.additions++;
    return "ok";
  }
}

/** A process that takes the lock, behind its own proxy. */
class Holder {
  additions = 0;
  readonly #store: FencedStore;
  readonly #targets: readonly number[];
  readonly #sockets = new Set<Socket>();
  readonly #proxies: Server[] = [];
  #child: ChildProcess | null = null;
  #address = "";
  #isCut = false;

  constructor(store: FencedStore, connectionString: string) {
    this.#store = store;
    this.#targets = connectionString.split(",").map((server) => Number(server.split(":")[1]));
  }

  async open(): Promise<void> {
    const ports = await Promise.all(this.#targets.map((port) => this.#proxy(port)));
    this.#address = ports.map((port) => `127.0.0.1:${port}`).join(",");
    this.start();
  }

  start(): void {
    const child = spawn(process.execPath, [
      `${import.meta.dir}/lock_holder.ts`,
      this.#address,
      String(sessionTimeoutMs),
    ], { stdio: ["pipe", "pipe", "inherit"] });
    child.stdin.on("error", () => {}); // It was killed before it heard.
    createInterface({ input: child.stdout }).on("line", (line) => {
      const answer = this.#store.answer(line);
      if (answer === "ok") this.additions++;
      child.stdin.write(`${answer}\n`);
    });
    this.#child = child;
  }

  signal(name: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void {
    this.#child?.kill(name);
  }

  /** Drops all packets without closing connections. */
  cut(isCut: boolean): void {
    this.#isCut = isCut;
    for (const socket of this.#sockets) {
      if (isCut) socket.pause();
      else socket.resume();
    }
  }

  close(): void {
    this.signal("SIGKILL");
    for (const proxy of this.#proxies) proxy.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #proxy(target: number): Promise<number> {
    const proxy = createServer((client) => {
      const server = dial(target, "127.0.0.1");
      for (const [from, to] of [[client, server], [server, client]]) {
        this.#sockets.add(from);
        from.on("data", (bytes) => to.write(bytes)).on("error", () => from.destroy());
        from.on("close", () => {
          this.#sockets.delete(from);
          to.destroy();
        });
        if (this.#isCut) from.pause();
      }
    });
    this.#proxies.push(proxy);
    return new Promise((done) =>
      proxy.listen(0, "127.0.0.1", () => done((proxy.address() as { port: number }).port))
    );
  }
}

const sleep = (ms: number) => new Promise((done) => setTimeout(done, ms));

type Fault = (holder: Holder, ensemble: Ensemble) => Promise<void>;

const faults: Readonly<Record<string, Fault>> = {
  async "kill a holder"(holder) {
    holder.signal("SIGKILL");
    await sleep(100);
    holder.start();
  },
  async "pause a holder"(holder) {
    holder.signal("SIGSTOP");
    await sleep(pauseMs);
    holder.signal("SIGCONT");
  },
  async "cut a holder off"(holder) {
    holder.cut(true);
    await sleep(pauseMs);
    holder.cut(false);
  },
  async "kill the leader"(_holder, ensemble) {
    const leader = await ensemble.leader();
    await leader.kill();
    await sleep(500);
    await leader.start();
  },
};

/** Causes faults for a while, heals all, and checks the counter. */
export async function runLocks(
  { seed, durationMs, holders: count, say }: LockRunOptions,
): Promise<LockReport> {
  const chance = new Chance(seed);
  const played: Record<string, number> = {};
  const store = new FencedStore();
  await using ensemble = await startEnsemble({ servers: 3 });
  const holders = Array.from({ length: count }, () => new Holder(store, ensemble.connectionString));
  try {
    await Promise.all(holders.map((holder) => holder.open()));
    const end = performance.now() + durationMs;
    while (performance.now() < end) {
      const name = chance.pick(Object.keys(faults));
      played[name] = (played[name] ?? 0) + 1;
      await faults[name](chance.pick(holders), ensemble);
      await sleep(chance.whole(0, 499));
    }
    say(`${store.additions} additions, ${store.refused} late writes refused; all is healed`);
    await expectTurns(holders, store);
  } finally {
    for (const holder of holders) holder.close();
  }
  return { additions: store.additions, refused: store.refused, faults: played, troubles: store.troubles };
}

/** At the end every holder must get the lock once more. */
async function expectTurns(holders: readonly Holder[], store: FencedStore): Promise<void> {
  const before = holders.map((holder) => holder.additions);
  const deadline = performance.now() + recoveryMs;
  const waiting = () => holders.filter((holder, index) => holder.additions === before[index]).length;
  while (waiting() > 0 && performance.now() < deadline) await sleep(50);
  if (waiting() > 0) {
    store.troubles.push(
      `${waiting()} of ${holders.length} holders did not get the lock within ${recoveryMs} ms`,
    );
  }
}
