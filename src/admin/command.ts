/** The context of four-letter words and HTTP commands, and the type of a row in commands.ts. */
import type { Json } from "./http/jackson.ts";
import type { AdminActions, StatusView } from "./status_view.ts";

/** The enabled words, and the state that words can change. One object per server. */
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

/** What the HTTP commands need. */
export interface CommandContext {
  readonly view: StatusView;
  readonly settings: FourLetterSettings;
  /** A parameter of the request's query, such as `traceMask`. */
  parameter(name: string): string | undefined;
}

/** Fields of a reply, before `command` and `error`. If there is a field `error`, it comes first. */
export type CommandFields = { readonly [key: string]: Json };

/** An admin command: a four-letter word, an HTTP command, or both. */
export interface AdminCommand {
  /** The four-letter word; it is a name of the HTTP command, too. */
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
  /** Which form of the command is answered even while the server serves no clients. */
  readonly answersUnserved?: "word" | "http" | "both";
  /** True if it changes something. Web pages of other sites may not call it. */
  readonly changes?: true;
}
