/**
 * A client of one server that keeps many requests in flight, and tells whether it noticed anything. It never
 * reconnects.
 */
import { watchMode } from "../../wire/codes.ts";
import type { Target } from "../../wire/connection.ts";
import { WireSession } from "../../wire/session.ts";
import { until } from "../wait.ts";

/** Writes in flight. A read follows each of them, and a sync every fifth. */
const lanes = 16;
let count = 0;

export class SteadyClient {
  readonly #session: WireSession;
  /** Only this client writes it, so write number n must make version n. */
  readonly #path: string;
  readonly #faults = new Set<string>();
  readonly #ended: Promise<unknown>;
  #sent = 0;
  #isOver = false;
  acknowledged = 0;
  /** Longest time until the reply to a write, ms. */
  longestWaitMs = 0;

  private constructor(session: WireSession, path: string) {
    this.#session = session;
    this.#path = path;
    this.#ended = Promise.all(Array.from({ length: lanes }, () => this.#write()));
  }

  /** Creates an ephemeral znode, watches it, and starts to write it. */
  static async start({ host, port }: Target): Promise<SteadyClient> {
    const session = await WireSession.open({ host, port }, { timeoutMs: 30_000 });
    const path = `/steady-${++count}`;
    await session.create(path, { flags: 1 });
    await session.addWatch(path, watchMode.persistent);
    return new SteadyClient(session, path);
  }

  /** Waits for writes that are not sent yet, or for a fault. */
  async progress(): Promise<void> {
    const goal = this.#sent + 5 * lanes;
    await until("more writes", () => this.acknowledged >= goal || this.#faults.size > 0 || undefined);
  }

  /** Ends the session. @returns What went wrong, in words; "disconnected" for a lost connection. */
  async finish(): Promise<string[]> {
    this.#isOver = true;
    await this.#ended;
    if (this.#faults.size === 0) {
      await this.#session.sync(this.#path);
      await this.#read(this.#sent);
      const { length } = await this.#session.takeEvents();
      if (length !== this.#sent) this.#faults.add(`${length} watch events for ${this.#sent} writes`);
      const xids = this.#session.history.flatMap((each) => "xid" in each && each.xid > 0 ? [each.xid] : []);
      if (xids.some((xid, index) => xid !== index + 1)) this.#faults.add("replies are out of order");
      if (this.#session.strays.length > 0) this.#faults.add("a reply belongs to no request");
    }
    await this.#session.close();
    return [...this.#faults].slice(0, 5);
  }

  async #write(): Promise<void> {
    while (!this.#isOver && this.#faults.size === 0) {
      const number = ++this.#sent;
      const sentMs = performance.now();
      const [written] = await Promise.all([
        this.#session.setData(this.#path, String(number)),
        this.#read(number),
        number % 5 === 0 && this.#session.sync(this.#path).then((reply) => this.#isOk(reply)),
      ]);
      this.longestWaitMs = Math.max(this.longestWaitMs, performance.now() - sentMs);
      if (!this.#isOk(written)) return;
      const { version } = written.body.stat;
      if (version !== number) this.#faults.add(`write ${number} made version ${version}`);
      this.acknowledged++;
    }
  }

  async #read(number: number): Promise<void> {
    const read = await this.#session.getData(this.#path);
    if (!this.#isOk(read)) return;
    const found = `${Buffer.from(read.body.data ?? [])} in version ${read.body.stat.version}`;
    if (found !== `${number} in version ${number}`) {
      this.#faults.add(`after write ${number} it read ${found}`);
    }
  }

  #isOk({ name }: { readonly name: string }): boolean {
    if (name !== "OK") this.#faults.add(name === "CLOSED" ? "disconnected" : name);
    return name === "OK";
  }
}
