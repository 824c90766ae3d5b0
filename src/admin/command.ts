/** Types shared by the admin commands: the context they run in, and their entry in commands.ts. */
import type { Json } from "./http/jackson.ts";
import type { AdminActions, StatusView } from "./status_view.ts";

/** The enabled four-letter words, and the state that they can change. One object per server. */
export class FourLetterSettings {
  readonly enabled: ReadonlySet<string>;
  readonly actions: AdminActions;
  /** The lines that `srvr` adds on a server with TLS; see `words/tls_lines.ts`. */
  readonly tlsLines: string;
  /**
   * The mask that `stmk` sets and `gtmk` returns. It has no effect; 306 is Apache's initial value (ZooTrace).
   */
  traceMask = 306n;

  constructor(enabled: ReadonlySet<string>, actions: AdminActions, tlsLines = "") {
    this.tlsLines = tlsLines;
    this.enabled = enabled;
    this.actions = actions;
  }
}

/** The server state and request parameters that are passed to an HTTP command. */
export interface CommandContext {
  readonly view: StatusView;
  readonly settings: FourLetterSettings;
  /** False for a path that the reply must leave out. */
  mayName(path: string): boolean;
  /** A parameter of the request's query, such as `traceMask`. */
  parameter(name: string): string | undefined;
}

/**
 * Fields of an HTTP reply, printed before `command` and `error`. A command's own `error` is printed first.
 */
export type CommandFields = { readonly [key: string]: Json };

/** An admin command: a four-letter word, an HTTP command, or both. */
export interface AdminCommand {
  /** The four-letter word. It is also an alias of the HTTP command. */
  readonly word?: string;
  /**
   * Answers the word, in pieces if the reply lists connections, watches or ephemerals. The server's state may
   * change between two pieces.
   *
   * @param rest Bytes after the word.
   */
  text?(view: StatusView, settings: FourLetterSettings, rest: Uint8Array): string | Iterable<string>;
  /** Name of the HTTP command, as Apache's AdminServer has it. */
  readonly name?: string;
  readonly aliases?: readonly string[];
  /** Answers the HTTP command. */
  fields?(context: CommandContext): CommandFields;
  /**
   * Which forms of the command (four-letter word, HTTP or both) still work while the server is not serving.
   */
  readonly answersUnserved?: "word" | "http" | "both";
  /** True if the command changes the server's state. Cross-site requests for it are refused. */
  readonly changes?: true;
}
