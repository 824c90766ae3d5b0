/**
 * `wait` looks at a znode and sets watches with the same requests. It looks again only when one of them
 * fires. The client sets them again after a reconnect, and then they fire for what was missed. After an
 * expiry it looks with a new session.
 */
import {
  ConnectionLossError,
  NoNodeError,
  SessionExpiredError,
  type Stat,
  type WatchEvent,
  type ZooKeeper,
} from "../../../mod.ts";
import { forgetListener } from "../../../src/client/internals.ts";
import { awaitWithTimeout } from "../../lib/kit/await_with_timeout.ts";
import { CliError, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { nounFor } from "../../lib/kit/text/quantities.ts";
import { formatTimeout } from "../../lib/kit/text/timeouts.ts";
import type { FlagTable, FlagValues } from "../call/command_syntax.ts";
import { makeIntegerParser, parseWaitMs } from "../call/operands.ts";
import { defineCommand, type Shell } from "../session/shell_command.ts";
import type { Word } from "../words/words.ts";
import { compareData } from "./compare_data.ts";

/** After the timeout, how long to wait for a last check of the condition, in ms. */
const lastLookMs = 1_000;

const flags = {
  gone: { about: "Wait until the znode does not exist" },
  data: {
    value: "text",
    kind: "data",
    read: (word: Word) => ({ data: word.data, isTyped: !word.hasValue }),
    about: "Wait until the znode has exactly this data",
  },
  children: {
    value: "count",
    read: makeIntegerParser("--children", 0),
    about: "Wait until the znode has at least this many children (0: no children)",
  },
  change: { about: "Wait until the znode is created or deleted, or its data or children change" },
  timeout: {
    value: "time",
    kind: "time",
    read: parseWaitMs,
    about: "Give up after this time, such as 30s (default: never)",
  },
} as const satisfies FlagTable;

type WaitFlags = FlagValues<typeof flags>;

/** Not in Apache's shell. */
export const waitCommand = defineCommand({
  name: "wait",
  family: "scripts",
  usage: "path [--gone | --change | --data text | --children count] [--timeout time]",
  about: "Wait until a znode exists, or meets a condition",
  flags,
  operands: [{ name: "path", kind: "path" }],
  details:
    "It uses watches, and keeps waiting while no server is up. --data and --children can be combined. The exit code is 0 " +
    "when the condition is met, 1 if it is still not met at the timeout, and 3 if the server could not be reached.",
  examples: [
    "wait /ready",
    "wait /lock --gone --timeout 30s",
    "wait /workers --children 3",
    "wait /state --data done",
  ],
  // The command connects by itself, within its timeout.
  needsSession: false,
  isQuestion: true,
  check({ flags: { gone, change, data, children } }) {
    if ([gone, change, data !== undefined || children !== undefined].filter(Boolean).length > 1) {
      throw wrongUsage("--gone and --change cannot be combined with another condition");
    }
  },
  dryRun: (_call, shell) => shell.willWait(),
  async run(call, shell) {
    const path = call.text(0);
    const lacking = await new Waiting(path, call.flags, shell).waitUntilTimeout();
    return {
      text: null,
      json: () => ({ path, timedOut: lacking !== null }),
      incomplete: lacking === null
        ? undefined
        : `Timed out: ${path} ${lacking} after ${formatTimeout(call.flags.timeout!)}`,
    };
  },
});

class Waiting {
  readonly #path: string;
  readonly #flags: WaitFlags;
  readonly #shell: Shell;
  readonly #signal: AbortSignal;
  /** The znode's Stat at the first check; undefined before that. */
  #first: Stat | null | undefined;
  /** True if an event has shown the awaited state, even if the znode has changed again since. */
  #wasMet = false;
  #isLate = false;
  #hasToldOfServers = false;
  #wake = () => {};
  /** The client that has the watches. */
  #client: ZooKeeper | undefined;

  constructor(path: string, flags: WaitFlags, shell: Shell) {
    this.#path = path;
    this.#flags = flags;
    this.#shell = shell;
    this.#signal = shell.signal;
  }

  /**
   * @returns What is lacking at the timeout; null if the znode is as asked.
   * @throws {CliError}
   * @throws {ZkError}
   */
  async waitUntilTimeout(): Promise<string | null> {
    const { timeout } = this.#flags;
    const onAbort = () => this.#wake();
    this.#signal.addEventListener("abort", onAbort);
    const waiting = this.#wait().finally(() => {
      this.#signal.removeEventListener("abort", onAbort);
      if (this.#client !== undefined) forgetListener(this.#client, this.#path, this.#onEvent);
    });
    const inTime = await (timeout === undefined ? waiting : awaitWithTimeout(waiting, timeout));
    if (inTime !== undefined) return inTime;
    this.#isLate = true;
    this.#wake();
    const last = await awaitWithTimeout(waiting, lastLookMs);
    if (last !== undefined) return last;
    const { servers } = this.#shell.session;
    throw failure(`Timed out: no server of ${servers} answered within ${formatTimeout(timeout!)}`, {
      code: "CONNECTIONLOSS",
      path: this.#path,
    });
  }

  async #wait(): Promise<string | null> {
    for (;;) {
      const woken = new Promise<void>((wake) => this.#wake = wake);
      const isLast = this.#isLate;
      try {
        this.#shell.checkEphemerals();
        this.#client = await this.#shell.session.client();
        const lacking = await this.#checkConditions(this.#client);
        if (lacking === null || this.#wasMet) return null;
        if (isLast) return lacking;
        await woken;
        if (this.#wasMet || this.#signal.aborted) return null;
      } catch (error) {
        if (!this.#shouldRetryAfter(error)) throw error;
      }
    }
  }

  #shouldRetryAfter(error: unknown): boolean {
    if (this.#isLate || this.#signal.aborted) return false;
    if (error instanceof ConnectionLossError || error instanceof SessionExpiredError) return true;
    if (!(error instanceof CliError) || error.code !== "CONNECTIONLOSS") return false;
    // The server may not be up yet, or the address may be wrong.
    if (!this.#hasToldOfServers) this.#shell.warn(`${error.message}\nWaiting for a server`);
    return this.#hasToldOfServers = true;
  }

  /** Checks the znode, and sets watches. @returns The unmet condition; null if all are met. */
  async #checkConditions(client: ZooKeeper): Promise<string | null> {
    const path = this.#path;
    const { gone, change, data, children } = this.#flags;
    const watching = { watch: this.#onEvent };
    let stat = await client.exists(path, watching);
    if (this.#first === undefined) {
      this.#first = stat;
      if (stat === null) this.#shell.onMissing(path);
    }
    if (gone) return stat === null ? null : "still exists";
    try {
      if (stat !== null && (change || children !== undefined)) {
        stat = (await client.getChildren(path, watching)).stat;
      }
      if (change) return isSameState(stat, this.#first) ? "did not change" : null;
      if (stat === null) return children === 0 && data === undefined ? null : "does not exist";
      if (children !== undefined && (children === 0 ? stat.numChildren > 0 : stat.numChildren < children)) {
        return `has ${stat.numChildren} ${nounFor(stat.numChildren, "child", "children")}, not ${children}`;
      }
      return data === undefined ? null : (await compareData(client, path, data)).difference;
    } catch (error) {
      // The znode was deleted after the `exists` request, so the watch of that request has fired.
      if (error instanceof NoNodeError) return "does not exist";
      throw error;
    }
  }

  readonly #onEvent = ({ type }: WatchEvent): void => {
    const { gone, change, data, children } = this.#flags;
    if (change) this.#wasMet ||= type.startsWith("Node");
    else if (data === undefined && children === undefined) {
      this.#wasMet ||= type === (gone ? "NodeDeleted" : "NodeCreated");
    }
    this.#wake();
  };
}

function isSameState(one: Stat | null, other: Stat | null): boolean {
  return one?.mzxid === other?.mzxid && one?.pzxid === other?.pzxid;
}
