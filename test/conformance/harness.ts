/**
 * Basis of every conformance test: the server under test, its flavour, and a subtree and sessions that are
 * removed at the end of the test.
 *
 * The server comes from the environment, which test/conformance/main.ts sets. If it names none, this module
 * starts Zoon. Nothing here imports src/.
 */
import { test } from "bun:test";
import { askFlavor, flavors } from "../interop/target.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { until } from "../kit/wait.ts";
import { errorName } from "../wire/codes.ts";
import { type Target, WireConnection } from "../wire/connection.ts";
import type { ConnectFields } from "../wire/frames.ts";
import { type ConnectAnswer, type MultiEntry, readConnectAnswer } from "../wire/reader.ts";
import { type Reply, WireSession } from "../wire/session.ts";
import { environment, startPrepared, superCredentials } from "./settings.ts";

const namedAddress = process.env[environment.server];
const address = namedAddress ?? (await startPrepared("zoon")).address;
const colon = address.lastIndexOf(":");

/** The server under test. */
export const target: Target = { host: address.slice(0, colon), port: Number(address.slice(colon + 1)) };

/** True if it has the settings of the suite. Else tests of features that are off are skipped. */
export const prepared: boolean = namedAddress === undefined || process.env[environment.prepared] === "1";

/** True if tests may start servers. */
const canLaunch: boolean = namedAddress === undefined || process.env[environment.launch] === "1";

/** The process under test of a server with `--workers`. Processes assign session ids in turn, at most 64. */
const judgedProcess = process.env[environment.process];

/**
 * Opens or resumes a session. A new one starts in the process under test: another process may apply a write a
 * moment later, and accepts sessions that have seen it only then.
 */
async function openSession(fields: ConnectFields = {}): Promise<WireSession> {
  if (judgedProcess === undefined) return await WireSession.open(target, fields);
  return await until("a session", async () => {
    const session = await WireSession.open(target, fields).catch(() => undefined);
    const isTakenUp = (fields.sessionId ?? 0n) !== 0n;
    if (session === undefined || isTakenUp || session.id % 64n === BigInt(judgedProcess)) return session;
    await session.close();
    return undefined;
  });
}

/** @returns The flavour of the server. */
export const flavor: Flavor = (process.env[environment.flavor] as Flavor | undefined) ??
  await askFlavor(target);

/** Sessions and subtree of one test. */
export class Scratch {
  #opened: WireSession[] = [];
  #connections: WireConnection[] = [];
  #tickets = new Map<bigint, ConnectFields>();

  constructor(
    /** An ordinary session with a 30 s timeout. */
    readonly c: WireSession,
    /** A persistent znode of this test, without children at the start. */
    readonly root: string,
  ) {
    this.#opened.push(c);
  }

  /** `at("a")` is root + "/a". */
  at(name: string): string {
    return `${this.root}/${name}`;
  }

  /** Another session. */
  async open(fields: ConnectFields = {}): Promise<WireSession> {
    return this.keep(await openSession(fields));
  }

  /** Opens another session, or returns the refusal. */
  async tryOpen(fields: ConnectFields = {}): Promise<WireSession> {
    return this.keep(await WireSession.tryOpen(target, fields));
  }

  /** Opens a connection and sends nothing. */
  async connect(): Promise<WireConnection> {
    const connection = await WireConnection.open(target);
    this.#connections.push(connection);
    return connection;
  }

  /** Also closes this session at the end of the test. */
  keep(session: WireSession): WireSession {
    this.#opened.push(session);
    return session;
  }

  /** Reads the reply to a hand-made connect request. Its session is closed at the end of the test. */
  async readAnswer(connection: WireConnection): Promise<ConnectAnswer> {
    const answer = readConnectAnswer(await connection.nextFrame());
    this.#tickets.set(answer.sessionId, { sessionId: answer.sessionId, password: answer.password });
    return answer;
  }

  /** @returns The events of a session so far as texts, without the root: `created /a`. */
  async events(session: WireSession = this.c): Promise<string[]> {
    return this.relative(await session.takeEvents());
  }

  /** Removes the root from event texts. */
  relative(texts: string[]): string[] {
    return texts.map((text) =>
      text.endsWith(` ${this.root}`) ? text.replace(this.root, ".") : text.replace(this.root, "")
    );
  }

  /**
   * Closes every session, also those that lost their connection, so that none expires during a later test.
   * Then removes the subtree.
   */
  async dispose(): Promise<void> {
    for (const connection of this.#connections) connection.destroy();
    for (const session of this.#opened) {
      if (session.connection.closeKind !== undefined) this.#tickets.set(session.id, session.ticket);
      else await session.close();
      if (session.isClosed) this.#tickets.delete(session.id);
    }
    for (const ticket of this.#tickets.values()) {
      const again = await WireSession.tryOpen(target, ticket);
      if (again.answer.timeoutMs > 0) await again.close();
    }
    const sweeper = await openSession();
    await sweeper.auth("digest", superCredentials);
    await deleteAll(sweeper, this.root);
    await sweeper.close();
  }
}

/** Removes a subtree as far as its ACLs allow it. */
export async function deleteAll(session: WireSession, path: string): Promise<void> {
  const listed = await session.getChildren(path);
  if (listed.name === "OK") {
    for (const child of listed.body.children) await deleteAll(session, `${path}/${child}`);
  }
  await session.delete(path);
}

/** Conditions of a test. */
export interface Conditions {
  /** Flavours for which the test is skipped, with the reason. */
  except?: Partial<Record<Flavor, string>>;
  /** Needs the settings of {@linkcode suiteCfg}. */
  needsPrepared?: boolean;
  /** The test counts what all processes of the server do. */
  needsOneProcess?: boolean;
  /** The test starts servers. */
  needsLaunch?: boolean;
  /** Time limit in ms (default: that of all tests). */
  timeoutMs?: number;
}

/** For `except`: all of Apache's versions have the same fault. */
export function everyApache(reason: string): Conditions["except"] {
  return Object.fromEntries(flavors.filter((each) => each !== "zoon").map((each) => [each, reason]));
}

let counter = 0;

/** Declares one conformance test. A skipped one says why in its title. */
export function conform(title: string, body: (t: Scratch) => Promise<void>, when: Conditions = {}): void {
  const reason = when.except?.[flavor] !== undefined
    ? `${flavor}: ${when.except[flavor]}`
    : when.needsPrepared === true && !prepared
    ? "the server was not started by the suite with its settings"
    : when.needsOneProcess === true && judgedProcess !== undefined
    ? "the server has several processes"
    : when.needsLaunch === true && !canLaunch
    ? "the suite cannot start servers of its own here"
    : undefined;
  if (reason !== undefined) {
    test.skip(`${title} [skipped, ${reason}]`, () => {});
    return;
  }
  test(title, async () => {
    const session = await openSession({ timeoutMs: 30_000 });
    const root = `/conform-${process.pid}-${++counter}-${session.id.toString(16)}`;
    const scratch = new Scratch(session, root);
    try {
      (await session.create(root)).body;
      await body(scratch);
    } finally {
      await scratch.dispose();
    }
  }, when.timeoutMs);
}

/** The name of a reply's error: `expect(await name(c.create(path))).toBe("NODEEXISTS")`. */
export async function name(reply: Promise<Reply>): Promise<string> {
  return (await reply).name;
}

/** Error names of a multi's entries. */
export function names(entries: MultiEntry[]): string[] {
  return entries.map((entry) => errorName(entry.err));
}
