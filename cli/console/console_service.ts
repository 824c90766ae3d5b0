/** Answers the requests of the console's page. */
import { z } from "zod";
import { NoAuthError, ZkError } from "../../mod.ts";
import { readRequestTarget } from "../../src/io/network/http_request.ts";
import { withChroot } from "../../src/client/connection_string.ts";
import { askLauncher } from "../lib/local_ensemble/control_client.ts";
import { CliError, isWrongUsage } from "../lib/kit/errors.ts";
import type { ConsoleSession } from "./console_session.ts";
import type { SiteOptions } from "./console_site.ts";
import { type WriteContext, WriteError } from "./dry_run.ts";
import type { EnsembleView } from "./ensemble_messages.ts";
import type { EnsembleWatch } from "./ensemble_watch.ts";
import { Stage } from "./happenings.ts";
import { findRecipes } from "./find_recipes.ts";
import type { Failure, PageEvents, SearchLine, WatchersReply, Written, ZnodeDetails } from "./messages.ts";
import { safeHeaders } from "./page.ts";
import { formatEvent, type PageStreams } from "./page_streams.ts";
import { describeLogin, describeRefusalForPage } from "./refusal_text.ts";
import { search } from "./search.ts";
import { readSession, readWatchers } from "./sessions.ts";
import { listPathsWithPrefix } from "./path_completion.ts";
import { readRows } from "./tree_rows.ts";
import { preview, write, writeRequest, znodePath } from "./write_requests.ts";
import { hex } from "../lib/kit/text/hex.ts";
import { readDetails } from "./znode_details.ts";
import { listDeletedZnodes, type LogSource, readHistory } from "./znode_history.ts";

/** How long the outcome of a write is kept for a browser that sends the write again. */
const outcomeKeptMs = 60_000;

const pathPrefix = z.string().max(10_000);
const sessionId = z.string().regex(/^0x[\da-f]{1,16}$/);
const rowsRequest = z.object({
  // Any text: the address of the page may have an invalid path, which is then not found.
  open: z.array(z.string()).max(900),
  from: z.int().min(0),
  count: z.int().min(1).max(500),
  find: z.string().optional(),
  marked: z.array(z.string()).optional(),
});
const serverRequest = z.object({
  action: z.enum(["kill", "start", "pause", "resume", "cut", "heal"]),
  id: z.int().min(0),
});

export interface ConsoleServiceOptions extends SiteOptions {
  readonly hello: PageEvents["hello"];
  readonly session: ConsoleSession;
  readonly ensemble: EnsembleWatch;
  /** Returns the state of all servers, which is sent to a newly opened page. */
  readonly ensembleView: () => EnsembleView;
  readonly streams: PageStreams;
}

/** Ends a request with this HTTP status and message. */
class RequestError extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Handles the page's requests. They must have passed the checks in `guard.ts` first. */
export class ConsoleService {
  readonly #options: ConsoleServiceOptions;
  /** Recent writes, by the id that the page gave them. */
  readonly #writes = new Map<string, Promise<Written>>();

  constructor(options: ConsoleServiceOptions) {
    this.#options = options;
  }

  async answer(request: Request): Promise<Response> {
    const url = readRequestTarget(request);
    try {
      const reply = await this.#route(request, `${request.method} ${url.pathname}`, url.searchParams);
      return reply instanceof Response ? reply : Response.json(reply, { headers: safeHeaders });
    } catch (error) {
      if (error instanceof WriteError) return await this.#buildWriteFailure(error);
      if (error instanceof RequestError) return buildErrorResponse(error.status, error.message);
      if (error instanceof z.ZodError) {
        return buildErrorResponse(400, `Not understood: ${z.prettifyError(error)}`);
      }
      if (error instanceof ZkError) {
        return buildErrorResponse(error instanceof NoAuthError ? 403 : 409, await this.#describeError(error));
      }
      if (error instanceof CliError) {
        return buildErrorResponse(isWrongUsage(error) ? 400 : 409, error.message);
      }
      throw error;
    }
  }

  /** @returns The response of a stream, or a value to send as JSON. */
  async #route(request: Request, route: string, query: URLSearchParams): Promise<object> {
    const { session, ensemble, ask } = this.#options;
    const readPath = (name = "path") => znodePath.parse(query.get(name));
    switch (route) {
      case "GET /api/events":
        return this.#openStream();
      case "POST /api/rows": {
        const wanted = rowsRequest.parse(await readJsonBody(request));
        const { client, lists } = session.getOrOpen();
        return await readRows(client, lists, wanted);
      }
      case "GET /api/paths":
        return await listPathsWithPrefix(session.getOrOpen().lists, pathPrefix.parse(query.get("text")));
      case "GET /api/znode":
        return await this.#readZnode(readPath());
      case "GET /api/history":
        return await readHistory(session.getOrOpen().client, await this.#locateLogs(), readPath());
      case "GET /api/deleted":
        return await listDeletedZnodes(session.getOrOpen().client, await this.#locateLogs(), readPath());
      case "GET /api/session":
        return await readSession(ensemble.addresses, ask, sessionId.parse(query.get("id")));
      case "GET /api/watchers":
        return await this.#fetchWatchers(readPath());
      case "GET /api/recipes":
        return await findRecipes(session.getOrOpen().client, readPath("from"), request.signal);
      case "GET /api/search":
        return this.#search(query, request.signal);
      case "POST /api/preview":
      case "POST /api/write": {
        this.#checkWrite();
        const change = writeRequest.parse(await readJsonBody(request));
        const context: WriteContext = {
          client: session.getOrOpen().client,
          signal: request.signal,
          findLogs: () => this.#locateLogs(),
          hasLogs: this.#options.hello.hasHistory,
          loginAdvice: describeLogin(this.#options),
          readRights: () => session.readRights(),
        };
        if (route === "POST /api/preview") return await preview(context, change);
        return await this.#writeOnce(change.id, () => write(context, change));
      }
      case "POST /api/server":
        this.#checkWrite();
        return { done: await this.#runServerAction(serverRequest.parse(await readJsonBody(request))) };
    }
    throw new RequestError(404, `Unknown route: ${route}.`);
  }

  /** A browser sends a request again by itself if its connection breaks before the reply. */
  #writeOnce(id: string | undefined, run: () => Promise<Written>): Promise<Written> {
    if (id === undefined) return run();
    return this.#writes.getOrInsertComputed(
      id,
      () => run().finally(() => setTimeout(() => this.#writes.delete(id), outcomeKeptMs).unref()),
    );
  }

  async #buildWriteFailure({ cause, state, deletion }: WriteError): Promise<Response> {
    if (!(cause instanceof ZkError || cause instanceof CliError)) throw cause;
    const reason = cause instanceof ZkError ? await this.#describeError(cause) : cause.message;
    const problem = `${reason}\n${state}`.trimEnd();
    const body: Failure = { problem, written: { problem, deletion } };
    return Response.json(body, { status: cause instanceof NoAuthError ? 403 : 409, headers: safeHeaders });
  }

  #openStream(): Response {
    const { hello, session, ensembleView, streams } = this.#options;
    session.getOrOpen();
    const stream = streams.open(() => [
      formatEvent("hello", hello),
      formatEvent("session", session.view),
      formatEvent("ensemble", ensembleView()),
    ]);
    return streamResponse(stream, "text/event-stream");
  }

  async #readZnode(path: string): Promise<ZnodeDetails> {
    const { client, lists } = this.#options.session.getOrOpen();
    const details = await readDetails(client, path, describeLogin(this.#options), lists.watchZnode(path));
    if (details === null) throw new RequestError(404, `Node does not exist: ${path}`);
    return details;
  }

  /**
   * Sessions that watch a znode. The znode is read first, so that only a client that may read it gets them.
   */
  async #fetchWatchers(path: string): Promise<WatchersReply> {
    const { session, ensemble, ask, target } = this.#options;
    const { client } = session.getOrOpen();
    await client.getData(path);
    const serverPath = withChroot(target.chroot, path);
    return await readWatchers(ensemble.addresses, ask, serverPath, hex(client.sessionId));
  }

  async #locateLogs(): Promise<LogSource> {
    const { target: { chroot }, findFiles, session } = this.#options;
    const files = await findFiles?.();
    if (files) return { files, chroot, mayRead: await session.readRights() };
    throw new RequestError(409, "The console was not given any txn logs. Name them with --log-dir.");
  }

  #search(query: URLSearchParams, signal: AbortSignal): Response {
    const text = z.string().min(1).max(1_000).parse(query.get("text"));
    const from = znodePath.parse(query.get("from"));
    const { client } = this.#options.session.getOrOpen();
    const textOf = (error: ZkError) => this.#describeError(error);
    const cancelled = new AbortController();
    const encoder = new TextEncoder();
    const stream = new ReadableStream<Uint8Array>({
      async start(controller) {
        const send = (line: SearchLine) => {
          if (!cancelled.signal.aborted) controller.enqueue(encoder.encode(`${JSON.stringify(line)}\n`));
        };
        const until = AbortSignal.any([signal, cancelled.signal]);
        try {
          await search(client, { text, from, inData: query.has("data") }, until, send);
        } catch (error) {
          if (!(error instanceof ZkError)) throw error;
          send({ kind: "end", znodes: 0, unread: 0, limit: (await textOf(error)).replace(/\.$/, "") });
        }
        if (!cancelled.signal.aborted) controller.close();
      },
      cancel: () => cancelled.abort(),
    });
    return streamResponse(stream, "application/x-ndjson");
  }

  #describeError(error: ZkError): Promise<string> {
    return describeRefusalForPage(
      error,
      describeLogin(this.#options),
      this.#options.session.getOrOpen().client,
    );
  }

  #checkWrite(): void {
    if (this.#options.mayWrite) return;
    const way = this.#options.command === "server" ? "the server with --console-write" : "it with --write";
    throw new RequestError(403, `This console is read-only. Start ${way} to make changes.`);
  }

  /** @returns The launcher's description of the result. */
  async #runServerAction({ action, id }: z.infer<typeof serverRequest>): Promise<string> {
    const { ensembleDir, ensemble } = this.#options;
    if (ensembleDir === null) throw new RequestError(409, "These servers are not part of a local ensemble.");
    ensemble.pollFaster();
    ensemble.addEvent("You", `asked to ${action} server ${id}`, Stage.order);
    const reply = await askLauncher(ensembleDir, { command: action, servers: [String(id)] });
    if (reply === undefined) throw new RequestError(409, "The local ensemble is no longer running.");
    if (reply.kind === "refused") throw new RequestError(409, reply.message);
    const failed = reply.kind === "results" ? reply.results.find(({ done }) => !done) : undefined;
    if (failed !== undefined) throw new RequestError(409, failed.message);
    return reply.kind === "results" ? reply.results.map(({ message }) => message).join("; ") : "";
  }
}

async function readJsonBody(request: Request): Promise<unknown> {
  try {
    return await request.json();
  } catch {
    throw new RequestError(400, "The request is not JSON.");
  }
}

function streamResponse(stream: ReadableStream<Uint8Array>, type: string): Response {
  // Without the last header, nginx holds the stream back until its buffer is full.
  return new Response(stream, {
    headers: { ...safeHeaders, "content-type": type, "x-accel-buffering": "no" },
  });
}

/** @returns An error response. The page shows its message. */
export function buildErrorResponse(status: number, message: string): Response {
  return Response.json({ problem: message }, { status, headers: safeHeaders });
}
