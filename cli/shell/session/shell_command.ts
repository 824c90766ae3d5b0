import type { AddWatchMode, Stat, TransactionResult, WatchListener, ZooKeeper } from "../../../mod.ts";
import type { Interruption } from "../../lib/kit/process/interruption.ts";
import type { Json } from "../../lib/kit/text/json.ts";
import type { Progress } from "../../lib/kit/text/progress.ts";
import type { PendingWrites } from "../../lib/subtrees/plans/pending_writes.ts";
import type { Call, CommandSyntax, FlagTable } from "../call/command_syntax.ts";
import type { Screen } from "../output/screen.ts";
import type { InheritedAcl } from "./acl_notes.ts";
import type { LineHistory } from "./line_history.ts";
import type { Creation, ParentAcls } from "./parent_acls.ts";

/** The result that `name = command` stores in a variable. */
export interface Kept {
  readonly data: Uint8Array | string | null;
  /** The Stat that fields such as `${name.version}` are read from. */
  readonly stat?: Stat | null;
  /** True while a script is checked, if `data` is only a placeholder. */
  readonly isPending?: boolean;
}

/** Result of a command, as text and JSON. */
export interface Answer {
  /** The text to print, followed by a line feed; null prints nothing. */
  readonly text: string | Uint8Array | null;
  /** True to print the text without a trailing line feed. */
  readonly isExact?: boolean;
  /** Builds the result for `--json`. Absent if the command has already printed its JSON. */
  readonly json?: () => Json;
  readonly value?: Kept;
  /**
   * Says what is missing from the result, or that the answer to a question is no. It is printed on stderr,
   * and the exit code is 1.
   */
  readonly incomplete?: string;
  /** Gets a note on stderr, unless an earlier answer of this run had the same ACL. */
  readonly inherited?: InheritedAcl;
}

/** The command groups, in the order in which the help lists them. */
export const families = {
  znodes: "Znodes",
  scripts: "Scripts",
  watches: "Watches",
  acl: "Access",
  quota: "Quotas",
  ensemble: "Ensemble",
  shell: "Shell",
} as const;

/** The session that a shell works with. {@linkcode ShellSession} implements it. */
export interface RunnerSession {
  /** The connection string. */
  readonly servers: string;
  /** True if the session was closed: only `connect` opens another. */
  readonly closed: boolean;
  /** Why the login failed, if that has closed the session. */
  readonly loginFailure?: string | undefined;
  /** The client if it is connected now, else null. */
  readonly ready: ZooKeeper | null;
  /**
   * @returns The client, connected.
   * @throws {CliError} The session is closed, or no server can be reached.
   */
  client(): Promise<ZooKeeper>;
  /** Closes the session and opens a new one, on the same servers if `servers` is null. @throws {CliError} */
  connect(servers: string | null): Promise<void>;
  close(): Promise<void>;
  /**
   * Adds credentials to this session, and to any session that replaces it after it expires.
   *
   * @throws {AuthFailedError}
   */
  addAuth(scheme: string, auth: Uint8Array): Promise<void>;
}

/** The parts of the shell that a command may use. */
export interface Shell {
  readonly commands: readonly ShellCommand[];
  /** The client. It is connected if the command needs a session. */
  readonly client: ZooKeeper;
  /** The shell's session, used by the commands that open, close or replace it. */
  readonly session: RunnerSession;
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal;
  /** Lets a command defer Ctrl-C during a critical section. The shell creates a new one after each Ctrl-C. */
  readonly interruption: Interruption;
  /** Null if the results go to a pipe or file. */
  readonly screen: Screen | null;
  /** True if a person types the commands. */
  readonly isPrompt: boolean;
  /** True if the shell behaves as Apache's. */
  readonly isZkCli: boolean;
  /** Lines that were run, including the current one. */
  readonly history: LineHistory;
  /** The current znode. Null in a script before its first `cd`: all paths are then absolute. */
  currentZnode: string | null;
  /** The current znode before the last `cd`. */
  previousZnode: string | null;
  printWatches: boolean;
  /** Mode of addWatch calls without `-m`. */
  addWatchMode: AddWatchMode;
  /** True with `--pipeline`. */
  readonly isPipeline: boolean;
  readonly parentAcls: ParentAcls;

  /**
   * Makes {@link client} a connected one. The shell does so itself for a command that needs a session.
   * @throws {CliError}
   */
  connect(): Promise<void>;
  /**
   * @returns The listener for a watch on this path, which prints its events. It is the same for all watches:
   *   a watch that is set twice then fires once, as in Apache's shell.
   */
  watcher(path: string): WatchListener;
  /** Records that the session has created an ephemeral znode. */
  onEphemeral(path: string): void;
  /** Call if this znode does not exist, and the command reports no error for that. */
  onMissing(path: string): void;
  /**
   * @throws {CliError} Once, if a script's session has expired with ephemeral znodes: the script relies
   *   on them.
   */
  checkEphemerals(): void;
  /** Call after a server fault: the session may have lost its connection without noticing yet. */
  onFault(): void;
  /** Ends the shell after this command. */
  quit(): void;

  /**
   * Writes a long result to stdout. A slow reader slows it down, and it stops when the reader closes the
   * pipe.
   */
  printAll(pieces: Iterable<string | Uint8Array> | AsyncIterable<string | Uint8Array>): Promise<void>;
  /** Reads a local file, or standard input for `-`. @throws {CliError} If it cannot be read. */
  readInput(file: string, bytesMax?: number): Promise<Uint8Array>;
  /** Lets another program use the terminal while `work` runs. */
  lendTerminal<T>(work: () => Promise<T>): Promise<T>;
  /** Writes a line to stderr. */
  warn(line: string): void;
  /**
   * @returns A progress line on stderr; it shows nothing if stderr is not a terminal. It is cleared when the
   *   command prints or ends.
   */
  progress(): Progress;
}

/** The shell that checks a script. It has no server, and writes nothing. */
export interface DryRun extends Shell {
  /**
   * @returns What a line will read from a local file; null if that is not known before it runs.
   * @throws {CliError} The file cannot be read.
   */
  peekInput(file: string, bytesMax?: number): Promise<Uint8Array | null>;
  /** True if this local file or directory is not expected to change before the line runs. */
  isSettled(file: string): boolean;
  /** Records that a line will write this local file or directory. @throws {CliError} If not writable. */
  willWrite(file: string): void;
  /** Records that a line will block. Other programs may change files in the meantime. */
  willWait(): void;
}

/** How a command takes part in `begin` … `commit`. */
export type StepSpec<F extends FlagTable> =
  & {
    /** Flags that are not supported in a transaction. */
    readonly without?: readonly (keyof F & string)[];
  }
  & ({
    /** Adds one operation. @returns The ACL that it inherits, if any. @throws {CliError} @throws {ZkError} */
    add(call: Call<F>, multi: PendingWrites, shell: Shell): InheritedAcl | void;
    answer(call: Call<F>, result: TransactionResult, shell: Shell): Answer;
  } | {
    /**
     * Reads what the command needs, then adds its operations.
     *
     * @returns A function to call after the commit.
     */
    join(call: Call<F>, multi: PendingWrites, shell: Shell): Promise<() => Promise<Answer>>;
  });

/** A command of the shell: its syntax, and how it runs. */
export interface ShellCommand<F extends FlagTable = FlagTable> extends CommandSyntax<F> {
  readonly family: keyof typeof families;
  /** False if the command works without a server, or connects by itself. */
  readonly needsSession: boolean;
  /** True if the call works in a session that has lost its connection, and so does not wait for a server. */
  worksDisconnected?(call: Call<F>): boolean;
  /** True if the command answers yes or no. Exit code 1 means no, and 3 that no server answered. */
  readonly isQuestion?: boolean;
  /** What `name = command` stores: text, or a znode's data or path with its Stat (default: nothing). */
  readonly keeps?: "text" | "data" | "path";
  /**
   * What it does between `begin` and `commit`: become a step, or run at once. Absent: it is refused there.
   */
  readonly inTransaction?: StepSpec<F> | "runs";
  /**
   * What the check of a script does in place of `run`. "runs" is `run` itself, for a command that needs no
   * server. Absent: nothing.
   */
  readonly dryRun?: "runs" | ((call: Call<F>, shell: DryRun) => Promise<void> | void);
  /**
   * True if `run` sends all its requests at once and prints nothing itself. The next line may then be sent
   * before the replies come.
   *
   * @param isPipeline True with `--pipeline`, which accepts more requests and less advice in an error.
   */
  sendsAtOnce?(call: Call<F>, isPipeline: boolean): boolean;
  /** For a command that may create a znode, and deletes none: that znode; null if this call has none. */
  creates?(call: Call<F>): Creation | null;
  /** True if the command changes znodes. Only relevant for commands that define `sendsAtOnce`. */
  readonly writes?: boolean;
  /**
   * Absent for the words of the language, such as `begin`, which the interpreter runs itself.
   *
   * @returns The result; null if the command has printed it. @throws {CliError} @throws {ZkError}
   */
  run?(call: Call<F>, shell: Shell): Promise<Answer | null> | Answer | null;
}

/** Most commands need a session. A command without flags or operands can omit those fields and `usage`. */
const defaults = { usage: "", flags: {}, operands: [], needsSession: true };

/**
 * Defines a command. The types of the call's flags follow from the definition.
 *
 * The result has a wider type, since a table holds commands with different flags. That is safe:
 * {@linkcode parseCall} creates calls from the same flags.
 */
export function defineCommand<const F extends FlagTable = Record<never, never>>(
  command: Omit<ShellCommand<F>, keyof typeof defaults> & Partial<ShellCommand<F>>,
): ShellCommand {
  return { ...defaults, ...command } as unknown as ShellCommand;
}
