/**
 * The console's session with the ensemble. It is open only while a page is, and is replaced if it expires.
 */
import { type ClientOptions, openClient, type ZooKeeper } from "../../mod.ts";
import { ChildLists } from "./child_lists.ts";
import type { ConnectionView } from "./messages.ts";
import { type PastRights, readPastRights } from "./past_rights.ts";
import { anyRequestSize } from "../lib/connect/large_requests.ts";
import { kindOf } from "../lib/subtrees/znode_kind.ts";

export interface SessionEvents {
  /** Called when the connection's state, server or failure reason changes. */
  onState(view: ConnectionView, before: ConnectionView): void;
  /** Called when the children of an expanded znode change. */
  onTree(): void;
  /** Called once when a watched znode may have changed. */
  onZnode?(path: string): void;
}

export class ConsoleSession {
  readonly #servers: string;
  readonly #options: ClientOptions;
  readonly #events: SessionEvents;
  readonly #connectProblem: string | undefined;
  #open: { readonly client: ZooKeeper; readonly lists: ChildLists } | null = null;
  #view: ConnectionView = { state: "closed", server: null, reason: null };
  /** Of the current connection: the next may have another address, or lead to another kind of server. */
  #rights: PastRights | null = null;

  /**
   * @param servers A valid connection string.
   * @param connectProblem Replaces the reason of each failed attempt.
   */
  constructor(servers: string, options: ClientOptions, events: SessionEvents, connectProblem?: string) {
    this.#connectProblem = connectProblem;
    this.#servers = servers;
    this.#options = options;
    this.#events = events;
  }

  get view(): ConnectionView {
    return this.#view;
  }

  /** @returns The session, opened on first use. Its requests wait until a server accepts it. */
  getOrOpen(): { readonly client: ZooKeeper; readonly lists: ChildLists } {
    if (this.#open !== null) return this.#open;
    const client = openClient(this.#servers, {
      ...anyRequestSize,
      ...this.#options,
      readOnlyAllowed: true,
      onAttemptFailed: ({ reason }) => {
        if (this.#open?.client === client) {
          this.#publishState({ ...this.#view, reason: this.#connectProblem ?? reason });
        }
      },
    });
    const open = { client, lists: new ChildLists(client, this.#events.onTree, this.#events.onZnode) };
    this.#open = open;
    this.#publishState({ state: client.state, server: null, reason: null });
    client.onState(({ state, server, reason }) => {
      if (this.#open !== open) return;
      // This client is closed for good: the next request opens a new one.
      if (state === "expired" || state === "authFailed") this.#open = null;
      this.#publishState({ state, server, reason });
      this.#events.onTree();
    });
    return open;
  }

  async readRights(): Promise<PastRights> {
    if (this.#rights !== null) return this.#rights;
    const { client } = this.getOrOpen();
    // Only Zoon reports kinds. Another server may lack `whoAmI`, and close the connection or session.
    const isZoon = await kindOf(client, "/").catch(() => null) !== null;
    return this.#rights = await (isZoon ? readPastRights(client, this.#options) : this.#readRightsApart());
  }

  /** Asks in a second session. If that fails, the identities that only the server knows stay unknown. */
  async #readRightsApart(): Promise<PastRights> {
    const close = () => void client.close();
    const client = openClient(this.#view.server ?? this.#servers, {
      ...this.#options,
      readOnlyAllowed: true,
      onAttemptFailed: close,
    });
    return await readPastRights(client, this.#options).catch(() => readPastRights(null, this.#options))
      .finally(close);
  }

  async close(): Promise<void> {
    const open = this.#open;
    this.#open = null;
    this.#view = { state: "closed", server: null, reason: null };
    await open?.client.close();
  }

  #publishState(view: ConnectionView): void {
    const before = this.#view;
    this.#view = view;
    this.#rights = null;
    this.#events.onState(view, before);
  }
}
