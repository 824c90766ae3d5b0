import type { PeerCertificate } from "../../base/network.ts";
import type { AdminCommand, CommandFields, FourLetterSettings } from "../command.ts";
import { adminCommands } from "../commands.ts";
import type { FourLetterWord } from "../four_letter_words.ts";
import { notServing } from "../refusal_text.ts";
import { describeSickness, hasFallenBehind, makeSicknessFields } from "../sickness_text.ts";
import type { StatusView } from "../status_view.ts";
import { makeDigestFields } from "../words/mntr.ts";
import { closeSession, type CloseSessionHost } from "./close_session_command.ts";
import { printJson } from "./jackson.ts";
import { formatPrometheus } from "./prometheus.ts";
import { RestoreCommand, type RestoreCommandHost } from "./restore_command.ts";
import { type ShedCommandHost, shedConnections } from "./shed_command.ts";
import {
  type ByteStream,
  type Caller,
  type CommandOutcome,
  type FileOutcome,
  SnapshotCommand,
  type SnapshotCommandHost,
} from "./snapshot_command.ts";

export interface AdminRequest {
  readonly method: string;
  /** Path without the query, such as `/commands/ruok`. */
  readonly path: string;
  parameter(name: string): string | undefined;
  /** @returns A header, by its lower-case name. */
  header(name: string): string | undefined;
  /** The request's body; null for none. */
  readonly body: AsyncIterable<Uint8Array> | null;
  /** The client's certificate; absent without one. */
  readonly certificate?: PeerCertificate;
  /** The client's IP address. Unknown for a client of an HTTPS port that has no certificate. */
  readonly address?: string;
}

export interface AdminReply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** If set, this stream is sent instead of `body`. */
  readonly stream?: ByteStream;
}

export interface AdminServiceOptions {
  /**
   * Calls back with what all processes of the server know that `word` tells; without a word, with the status
   * of this one.
   */
  status(word: FourLetterWord | undefined, done: (view: StatusView) => void): void;
  readonly settings: FourLetterSettings;
  readonly snapshots: SnapshotCommandHost;
  readonly restore: RestoreCommandHost;
  readonly shedding: ShedCommandHost;
  readonly sessions: CloseSessionHost;
  /** Path of the commands (`admin.commandURL`; default: `/commands`). */
  readonly commandPath: string;
}

type HttpCommand = AdminCommand & Required<Pick<AdminCommand, "name" | "fields">> & { word?: FourLetterWord };
/** The commands, in the order of the list at `/commands`. */
const httpCommands = (adminCommands as readonly AdminCommand[]).filter((each): each is HttpCommand =>
  each.name !== undefined
);
const commandsByName = new Map(httpCommands.flatMap((command) => {
  const { name, word = name, aliases = [] } = command;
  return [name, word, ...aliases].map((each) => [each, command] as const);
}));

/**
 * HTTP for operators: `/commands/…` as in Apache's AdminServer, `/metrics` for Prometheus, `/health` and
 * `/ready` for probes. It does no I/O: the listener in `io/` passes requests in and sends the replies.
 *
 * | path | replies with status 200 | use it to |
 * | --- | --- | --- |
 * | `/health` | as long as the process works | restart a server that does not reply |
 * | `/ready` | while the server serves clients, and its disk keeps up with the others | send clients only to such servers |
 */
export class AdminService {
  /** Do not cache `#server.admin`: a restore replaces that object. */
  readonly #server: { readonly admin: AdminServiceOptions };
  readonly #snapshot = new SnapshotCommand();
  readonly #restore = new RestoreCommand();
  readonly #hasCommands: boolean;

  /** @param hasCommands If false, `/commands` and the paths below it are not served. */
  constructor(server: { readonly admin: AdminServiceOptions }, hasCommands: boolean) {
    this.#server = server;
    this.#hasCommands = hasCommands;
  }

  /** Answers a request. `done` is called exactly once, either synchronously or later. */
  answer(request: AdminRequest, done: (reply: AdminReply) => void): void {
    const { method, path } = request;
    const { commandPath, status } = this.#server.admin;
    if (path === "/health") return done(makeTextReply(200, "ok\n"));
    if (path === "/ready") return status(undefined, (view) => done(answerReadiness(view)));
    // HAProxy's `option httpchk` sends OPTIONS unless it names a method. Apache accepts that for any path.
    if (method === "OPTIONS") return done(makeTextReply(200, ""));
    if (path === "/metrics") {
      if (method !== "GET" && method !== "HEAD") return done(makeMethodNotAllowedReply("GET, HEAD"));
      return status("mntr", (view) => done(makeReply(200, prometheusType, formatPrometheus(view))));
    }
    const isCommand = path === commandPath || path.startsWith(`${commandPath}/`);
    if (isCommand && !this.#hasCommands) return done(makeTextReply(404, noCommands));
    if (path === commandPath || path === `${commandPath}/`) {
      return done(makeReply(200, "text/html", formatCommandLinks(commandPath)));
    }
    if (!isCommand) return done(makeTextReply(404, `There is nothing at ${path}\n`));
    this.#runCommand(path.slice(commandPath.length + 1), request, done);
  }

  #runCommand(name: string, request: AdminRequest, done: (reply: AdminReply) => void): void {
    const { method } = request;
    const command = commandsByName.get(name);
    if (command === undefined) return done(makeCommandReply({}, name, `Unknown command: ${name}`));
    if (method !== "GET" && method !== "HEAD" && !(method === "POST" && command.changes)) {
      return done(makeMethodNotAllowedReply(command.changes ? "GET, HEAD, POST" : "GET, HEAD"));
    }
    // Browsers send the origin of the page that makes a request. Only pages of this server may change
    // anything.
    if (command.changes && isCrossSiteRequest(request)) return done(makeTextReply(403, foreignPage));
    if (command.name === "snapshot") return this.#sendSnapshot(name, request, done);
    const { settings, status, restore, sessions, shedding } = this.#server.admin;
    const answerPost = (shownName: string, run: PostCommand) =>
      void answerPostCommand(shownName, request, run).then(done);
    if (command.name === "restore") return answerPost(name, (...call) => this.#restore.run(restore, ...call));
    if (command.name === "close_session") {
      return answerPost(name, (...call) => closeSession(sessions, ...call));
    }
    status(command.word, (view) => {
      if (!view.serving && command.answersUnserved !== "http" && command.answersUnserved !== "both") {
        const faults = {
          ...makeSicknessFields(view.sickness),
          ...(view.digestDiffers && makeDigestFields(view)),
        };
        return done(makeCommandReply(faults, name, notServing));
      }
      if (command.name === "shed_connections") {
        return answerPost(command.name, (...call) => shedConnections(shedding, ...call));
      }
      // This port has no logins. An operator who has enabled the word shows all paths anyway.
      const mayName = (path: string) => settings.enabled.has(command.word ?? "") || view.isPublic(path);
      const fields = command.fields({ view, settings, mayName, parameter: request.parameter });
      done(makeCommandReply(fields, command.name, null));
    });
  }

  #sendSnapshot(name: string, request: AdminRequest, done: (reply: AdminReply) => void): void {
    const { snapshots, status } = this.#server.admin;
    status(undefined, (view) => {
      if (!view.serving) return done(makeCommandReply({}, name, notServing));
      const isStreaming = (request.parameter("streaming") ?? "true").toLowerCase() === "true";
      this.#snapshot.run(snapshots, readCaller(request), isStreaming, (outcome) => {
        // The snapshot has the digest of its own znodes, so it cannot show a mismatch.
        const headers = { ...outcome.headers, ...(view.digestDiffers && { digest_differs: "1" }) };
        done(makeFileReply(name, { ...outcome, headers }));
      });
    });
  }
}

const prometheusType = "text/plain; version=0.0.4; charset=utf-8";
const noCommands =
  "This port serves only /metrics, /health and /ready. Commands are served on admin.serverPort.\n";
const foreignPage = "Refused: this request came from a web page on another site.\n";

function formatCommandLinks(commandPath: string): string {
  return httpCommands.map(({ name }) => `<a href="${commandPath}/${name}">${name}</a>\n<br/>\n`).join("");
}

function readCaller({ header, certificate, address }: AdminRequest): Caller {
  return { authorization: header("authorization"), certificate, address };
}

/** A command that reads the request's body. */
type PostCommand = (caller: Caller, body: AdminRequest["body"]) => Promise<CommandOutcome>;

async function answerPostCommand(name: string, request: AdminRequest, run: PostCommand): Promise<AdminReply> {
  if (request.method !== "POST") return makeMethodNotAllowedReply("POST");
  const { status, fields = {}, error = null } = await run(readCaller(request), request.body);
  return { ...makeCommandReply(fields, name, error), status };
}

function answerReadiness(view: StatusView): AdminReply {
  if (hasFallenBehind(view.sickness)) {
    return makeTextReply(503, `not ready: ${describeSickness(view.sickness)}\n`);
  }
  if (!view.serving) return makeTextReply(503, "not serving: no leader, or still starting\n");
  return makeTextReply(200, `${view.mode}\n`);
}

/** Builds a command's JSON reply. An error that the command itself set precedes `command`, as in Apache. */
function makeCommandReply(fields: CommandFields, command: string, error: string | null): AdminReply {
  const body = printJson("error" in fields ? { ...fields, command } : { ...fields, command, error });
  return makeReply(200, "application/json", body);
}

function makeFileReply(command: string, { status, headers, error, stream }: FileOutcome): AdminReply {
  const base = stream === undefined
    ? makeCommandReply({}, command, error ?? null)
    : { ...makeReply(status, "application/octet-stream", ""), stream };
  return { ...base, status, headers: { ...base.headers, ...headers } };
}

function makeMethodNotAllowedReply(allowed: string): AdminReply {
  return { status: 405, headers: { allow: allowed }, body: "" };
}

function makeTextReply(status: number, body: string): AdminReply {
  return makeReply(status, "text/plain; charset=utf-8", body);
}

function makeReply(status: number, type: string, body: string): AdminReply {
  return {
    status,
    headers: { "content-type": type, "cache-control": "no-store", "x-content-type-options": "nosniff" },
    body,
  };
}

function isCrossSiteRequest(request: AdminRequest): boolean {
  const site = request.header("sec-fetch-site");
  if (site !== undefined) return site !== "same-origin" && site !== "none";
  const origin = request.header("origin");
  return origin !== undefined && origin.replace(/^https?:\/\//, "") !== request.header("host");
}
