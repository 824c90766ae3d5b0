import {
  type AddWatchMode,
  ConnectionLossError,
  NoAuthError,
  NoNodeError,
  SessionExpiredError,
  type Stat,
  type WatchEvent,
  ZkError,
  type ZooKeeper,
} from "../../../mod.ts";
import {
  ChildCommand,
  type CommandSignal,
  isTerminationSignal,
  SignalListener,
} from "../../lib/user_command/child_command.ts";
import { getSignalExitCode } from "../../lib/kit/process/interruption.ts";
import { openSessionFromFlags, reopenSessionFromFlags } from "../../lib/connect/client_session.ts";
import { ExitCode, failure } from "../../lib/kit/errors.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import { requireValidPath } from "../../lib/kit/znode_path.ts";
import { escapeData, showText, tryDecodeUtf8 } from "../../lib/kit/text/show.ts";
import { formatTimeout } from "../../lib/kit/text/timeouts.ts";
import type { WatchFlags } from "./command.ts";

/** Maximum reads of `--data` in flight. The client refuses requests beyond its own limit. */
export const readsAheadMax = 10_000;

/** A change, as this command reports it. */
interface Change {
  /** ZooKeeper's name of the event, or `Reconnected`, or `Initial`. */
  readonly event: string;
  readonly path: string;
  /** The zxid of the change; -1 if unknown. */
  readonly zxid: number;
  /** The read of the znode's data, if it began before this change had its turn. */
  readonly reading?: Promise<Uint8Array | null>;
}

/** Null if the znode is missing. */
type ZnodeState = Stat | null | "unreadable";

/**
 * Watches a znode until a signal, the timeout, the first event with `--once`, or a command that fails.
 *
 * @returns The exit code.
 * @throws {CliError}
 */
export async function runWatch(path: string, command: readonly string[], flags: WatchFlags): Promise<number> {
  const watch = new Watch(requireValidPath(path), command, flags);
  using _signals = new SignalListener((name) => watch.onSignal(name));
  if (flags.timeout !== undefined) setTimeout(() => watch.onTimeout(), flags.timeout).unref();
  return await watch.run();
}

class Watch {
  readonly #path: string;
  readonly #command: readonly string[];
  readonly #flags: WatchFlags;
  readonly #end = Promise.withResolvers<number>();
  #client: ZooKeeper | null = null;
  #child: ChildCommand | null = null;
  /** Changes that have not been handled yet, oldest first. A change replaces an older one with its key. */
  readonly #pending = new Map<Change | string, Change>();
  /** Each resolves when its last read has ended. The reads take the slots in turn. */
  readonly #readSlots: Promise<void>[] = [];
  #readsAhead = 0;
  /** With `--once`: the znode as it was at the start. Undefined if each reconnect counts as a change. */
  #stateAtStart: ZnodeState | undefined;
  #isRunning = false;
  #isStopping = false;
  #hasEnded = false;
  #hasSeenChange = false;

  constructor(path: string, command: readonly string[], flags: WatchFlags) {
    this.#path = path;
    this.#command = command;
    this.#flags = flags;
  }

  async run(): Promise<number> {
    const opened = await Promise.race([
      openSessionFromFlags(this.#flags, { forEver: true }),
      this.#end.promise,
    ]);
    // A signal or the timeout arrived while this command waited for a server.
    if (typeof opened === "number") process.exit(opened);
    this.#useClient(opened);
    try {
      const stopped = await Promise.race([this.#addWatch({ isFirst: true }), this.#end.promise]);
      if (typeof stopped === "number") return stopped;
      if (this.#flags.initial === true) this.#onChange({ event: "Initial", path: this.#path, zxid: -1 });
      return await this.#end.promise;
    } finally {
      this.#hasEnded = true;
      await this.#client?.close();
    }
  }

  onSignal(name: CommandSignal): void {
    if (isTerminationSignal(name)) this.#isStopping = true;
    if (this.#child !== null) this.#child.forward(name);
    else if (isTerminationSignal(name)) this.#end.resolve(getSignalExitCode(name));
  }

  /** Handles `--timeout`. If the command is running, the watch ends only after the command exits. */
  onTimeout(): void {
    this.#isStopping = true;
    if (this.#isRunning || this.#hasEnded) return;
    if (this.#hasSeenChange) return this.#end.resolve(ExitCode.done);
    const isConnected = this.#client?.state === "connected";
    const problem = isConnected ? `${this.#path} did not change` : "no server answered";
    writeErr(`zoon: ${problem} within ${formatTimeout(this.#flags.timeout!)}\n`);
    this.#end.resolve(ExitCode.timedOut);
  }

  #useClient(client: ZooKeeper): void {
    this.#client = client;
    client.onState(({ state }) => {
      if (state === "expired" && !this.#hasEnded) void this.#reopen();
    });
  }

  async #addWatch({ isFirst = false } = {}): Promise<void> {
    const mode: AddWatchMode = this.#flags.recursive === true ? "persistentRecursive" : "persistent";
    try {
      if (isFirst && this.#flags.once === true && this.#flags.recursive !== true) {
        this.#stateAtStart = await this.#readState();
      }
      await this.#client?.addWatch(this.#path, mode, (event) => this.#onEvent(event));
    } catch (error) {
      if (!(error instanceof ZkError)) throw error;
      throw failure(`cannot watch ${this.#path}: ${error.reason}`);
    }
  }

  /** Opens a new session and sets the watch again, since both ended when the session expired. */
  async #reopen(): Promise<void> {
    try {
      writeErr("zoon: the session has expired; connecting again\n");
      this.#useClient(await reopenSessionFromFlags(this.#flags));
      await this.#addWatch();
      await this.#onReconnect({ event: "Reconnected", path: this.#path, zxid: -1 });
    } catch (error) {
      this.#end.reject(error);
    }
  }

  #onEvent({ type, path, state, zxid }: WatchEvent): void {
    if (type !== "None") this.#onChange({ event: type, path, zxid });
    else if (state === "connected" || state === "connectedReadOnly") {
      this.#onReconnect({ event: "Reconnected", path, zxid }).catch((error) => this.#end.reject(error));
    }
  }

  /** Events may have been missed. But `watch --once … && next` must not go on if nothing has changed. */
  async #onReconnect(change: Change): Promise<void> {
    try {
      if (this.#stateAtStart !== undefined && Bun.deepEquals(this.#stateAtStart, await this.#readState())) {
        return;
      }
    } catch (error) {
      // Another reconnect follows.
      if (isConnectionLost(error)) return;
      throw error;
    }
    this.#onChange(change);
  }

  async #readState(): Promise<ZnodeState> {
    try {
      return await this.#client!.exists(this.#path);
    } catch (error) {
      if (error instanceof NoAuthError) return "unreadable";
      throw error;
    }
  }

  #onChange(change: Change): void {
    if (this.#hasEnded) return;
    this.#hasSeenChange = true;
    this.#stateAtStart = undefined;
    // Each change is printed. A command runs once for all changes, or with `--data` once for each znode.
    const key = this.#command.length === 0 ? change : this.#flags.data === true ? change.path : "";
    this.#pending.delete(key);
    const readsAhead = this.#isRunning && key === change && this.#flags.data === true;
    this.#pending.set(key, readsAhead ? { ...change, reading: this.#readAhead(change.path) } : change);
    if (!this.#isRunning) this.#runPending().catch((error) => this.#end.reject(error));
  }

  /** For a change that is printed. With one read at a time, the output would fall behind a fast writer. */
  #readAhead(path: string): Promise<Uint8Array | null> {
    const read = () => this.#readData(path);
    const slot = this.#readsAhead++ % readsAheadMax;
    // A lost connection fails all reads in flight, and their changes must still be printed.
    const reading = Promise.resolve(this.#readSlots[slot]).then(read)
      .catch((error) => isConnectionLost(error) ? read() : Promise.reject(error));
    // An error is reported when this change has its turn.
    this.#readSlots[slot] = reading.then(() => {}, () => {});
    return reading;
  }

  async #runPending(): Promise<void> {
    this.#isRunning = true;
    for (const [key, change] of this.#pending) {
      if (this.#hasEnded) break;
      this.#pending.delete(key);
      const exitCode = await this.#handle(change);
      if (exitCode === null && !this.#isStopping) {
        // The change does not count as seen yet, in case no server answers before `--timeout`.
        this.#hasSeenChange = this.#pending.size > 0;
        continue;
      }
      const isFailure = exitCode !== 0 && this.#flags.keepGoing !== true;
      if (isFailure || this.#flags.once === true || this.#isStopping) {
        this.#end.resolve(exitCode ?? ExitCode.failed);
        return;
      }
    }
    this.#isRunning = false;
  }

  /**
   * Empty input would look like empty data. So with `--data` the command does not run if the read fails.
   *
   * @returns The exit code; null if the connection was lost. The event `Reconnected` follows then.
   */
  async #handle(change: Change): Promise<number | null> {
    if (this.#flags.data !== true) return await this.#report(change);
    const { event, path } = change;
    const hasCommand = this.#command.length > 0;
    let data: Uint8Array | null;
    try {
      data = await (change.reading ?? this.#readData(path));
    } catch (error) {
      if (!(error instanceof ZkError)) throw error;
      const skipped = hasCommand ? "the command was not run, because " : "";
      writeErr(`zoon: ${skipped}${showText(path)} cannot be read: ${error.reason}\n`);
      return isConnectionLost(error) ? null : ExitCode.failed;
    }
    if (data === null && event === "Initial") {
      writeErr(
        `zoon: ${showText(path)} does not exist${hasCommand ? ", so the command gets no data" : ""}\n`,
      );
    }
    return await this.#report(change, data);
  }

  /** @returns Null if the znode does not exist. */
  async #readData(path: string): Promise<Uint8Array | null> {
    try {
      return (await this.#client!.getData(path)).data ?? new Uint8Array();
    } catch (error) {
      if (error instanceof NoNodeError) return null;
      throw error;
    }
  }

  /**
   * Prints a change, or runs the command for it.
   *
   * @param data Undefined without `--data`; null if the znode does not exist.
   */
  async #report(change: Change, data?: Uint8Array | null): Promise<number> {
    if (this.#command.length === 0) {
      writeOut(`${(this.#flags.json === true ? formatJson : formatLine)(change, data)}\n`);
      return ExitCode.done;
    }
    const env = {
      ZOON_EVENT: change.event,
      ZOON_PATH: change.path,
      ZOON_ZXID: String(change.zxid),
      ...data !== undefined && { ZOON_EXISTS: String(data !== null) },
    };
    const input = data === null ? new Uint8Array() : data;
    using child = this.#child = new ChildCommand(this.#command, env, input);
    const exitCode = await child.ended;
    this.#child = null;
    return exitCode;
  }
}

function isConnectionLost(error: unknown): boolean {
  return error instanceof ConnectionLossError || error instanceof SessionExpiredError;
}

function formatLine({ event, path }: Change, data?: Uint8Array | null): string {
  return `${event} ${showText(path)}${data?.length ? ` ${escapeData(data)}` : ""}`;
}

function formatJson({ event, path, zxid }: Change, data?: Uint8Array | null): string {
  const text = data && tryDecodeUtf8(data);
  return JSON.stringify({
    event,
    path,
    zxid: zxid < 0 ? null : `0x${zxid.toString(16)}`,
    data: data && (text ?? data.toBase64()),
    encoding: data && (text === null ? "base64" : "utf8"),
  });
}
