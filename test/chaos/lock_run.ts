/**
 * Holders of a lock are killed, paused for twice their session timeout and cut off, and so are the servers.
 * Each adds 1 to a counter while it has the lock. The counter's store checks fencing tokens: it refuses a
 * write with an older token than the newest it has seen. So no addition may be lost, even if a holder wrongly
 * believes that it still has the lock.
 */
import { createInterface } from "node:readline";
import { type Ensemble, startEnsemble } from "../../testing.ts";
import { Chance } from "../kit/memory/chance.ts";
import { type RunningProcess, startProcess } from "../kit/processes/process.ts";
import { type Proxy, startProxy } from "../kit/network/proxy.ts";
import { until } from "../kit/wait.ts";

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
/** How often every holder must get the lock after all is healed. */
const finalTurns = 10;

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
  readonly #proxies: readonly Proxy[];
  #process: RunningProcess | undefined;

  constructor(store: FencedStore, proxies: readonly Proxy[]) {
    this.#store = store;
    this.#proxies = proxies;
    this.start();
  }

  start(): void {
    const servers = this.#proxies.map(({ address }) => address).join(",");
    const command = [
      process.execPath,
      `${import.meta.dir}/lock_holder.ts`,
      servers,
      String(sessionTimeoutMs),
    ];
    const { child } = this.#process = startProcess(command, { keepsInputOpen: true });
    child.stderr!.pipe(process.stderr, { end: false });
    createInterface({ input: child.stdout! }).on("line", (line) => {
      const answer = this.#store.answer(line);
      if (answer === "ok") this.additions++;
      child.stdin!.write(`${answer}\n`);
    });
  }

  signal(name: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void {
    this.#process?.signal(name);
  }

  /** Holds all packets back without closing connections. */
  cut(isCut: boolean): void {
    for (const proxy of this.#proxies) proxy[isCut ? "pause" : "resume"]();
  }

  close(): void {
    this.signal("SIGKILL");
    for (const proxy of this.#proxies) proxy.close();
  }
}

type Fault = (holder: Holder, ensemble: Ensemble) => Promise<void>;

const faults: Readonly<Record<string, Fault>> = {
  async "kill a holder"(holder) {
    holder.signal("SIGKILL");
    await Bun.sleep(100);
    holder.start();
  },
  async "pause a holder"(holder) {
    holder.signal("SIGSTOP");
    await Bun.sleep(pauseMs);
    holder.signal("SIGCONT");
  },
  async "cut a holder off"(holder) {
    holder.cut(true);
    await Bun.sleep(pauseMs);
    holder.cut(false);
  },
  async "kill the leader"(_holder, ensemble) {
    const leader = await ensemble.leader();
    await leader.kill();
    await Bun.sleep(500);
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
  const startProxies = () =>
    Promise.all(ensemble.connectionString.split(",").map((server) => startProxy(server)));
  const holders = await Promise.all(
    Array.from({ length: count }, async () => new Holder(store, await startProxies())),
  );
  try {
    const end = performance.now() + durationMs;
    while (performance.now() < end) {
      const name = chance.pick(Object.keys(faults));
      played[name] = (played[name] ?? 0) + 1;
      await faults[name](chance.pick(holders), ensemble);
      await Bun.sleep(chance.whole(0, 499));
    }
    say(`${store.additions} additions, ${store.refused} late writes refused; all is healed`);
    await expectTurns(holders, store);
  } finally {
    for (const holder of holders) holder.close();
  }
  return { additions: store.additions, refused: store.refused, faults: played, troubles: store.troubles };
}

async function expectTurns(holders: readonly Holder[], store: FencedStore): Promise<void> {
  const goals = holders.map(({ additions }) => additions + finalTurns);
  const countWaiting = () => holders.filter(({ additions }, index) => additions < goals[index]).length;
  await until(
    () => `${countWaiting()} holders to get the lock ${finalTurns} times`,
    () => countWaiting() === 0,
  )
    .catch(({ message }: Error) => store.troubles.push(message));
}
