import { setTimeout } from "node:timers/promises";
import { LimitedLog } from "../../base/limited_log.ts";
import type { Logger } from "../../base/log.ts";
import { ListenError } from "../../base/network.ts";
import type { AdminReply, AdminRequest } from "../../admin/http/admin_service.ts";
import type { ByteStream } from "../../admin/http/snapshot_command.ts";
import { SystemClock } from "../system_clock.ts";
import { normalizeAddress } from "./address.ts";
import { makeCommonServeOptions, readRequestTarget } from "./http_request.ts";
import { listensOnIpv6 } from "./system_names.ts";

/** Answers requests. `done` is called once, before `answer` returns or later. */
export interface HttpService {
  answer(request: AdminRequest, done: (reply: AdminReply) => void): void;
}

/**
 * @returns A service that replies with status 500 if `service` throws. It logs the error at a limited rate,
 *   since a probe repeats its request.
 */
export function logErrorsOf(service: HttpService, logger: Logger): HttpService {
  const log = new LimitedLog(logger, new SystemClock());
  return {
    answer(request, done) {
      try {
        service.answer(request, done);
      } catch (error) {
        log.warn("An HTTP request failed", { path: request.path, error: String(error) });
        done({ status: 500, headers: {}, body: "The request failed. The server's log says why.\n" });
      }
    },
  };
}

type HttpClient = Pick<AdminRequest, "address" | "certificate">;

/** An HTTP port that is open. */
export interface HttpListener {
  readonly port: number;
  close(): void;
}

/** A silent connection is closed after this time, unless its client waits for the server. */
const idleSeconds = 30;
/**
 * Pause after each chunk of a streamed response, so that clients are still served. Producing a chunk takes
 * about 0.3 ms.
 */
const pauseMs = 1;

/**
 * Opens an HTTP port for a service.
 *
 * @param host "" listens on every address.
 * @throws {ListenError} If the port cannot be opened.
 */
export function listenHttp(host: string, port: number, service: HttpService): HttpListener {
  if (host !== "") return listenAt(host, port, service);
  try {
    // "::" takes IPv4 connections, too.
    return listenAt(listensOnIpv6() ? "::" : "0.0.0.0", port, service);
  } catch {
    // A machine without IPv6 does not have the address "::".
    return listenAt("0.0.0.0", port, service);
  }
}

function listenAt(hostname: string, port: number, service: HttpService): HttpListener {
  try {
    const server = Bun.serve({ ...makeServeOptions(service), hostname, port });
    return { port: server.port ?? port, close: () => void server.stop(true) };
  } catch (error) {
    const { code = "EADDRINUSE", message } = error as Error & { code?: string };
    throw new ListenError(code, message, { host: hostname, port });
  }
}

/**
 * Serves HTTP on a Unix socket.
 *
 * @param client The client whose requests arrive there; undefined if several clients share the socket.
 * @returns A function that stops accepting connections. The open ones are served until they end.
 */
export function serveHttpOnUnixSocket(
  path: string,
  service: HttpService,
  client?: HttpClient,
): () => void {
  const server = Bun.serve({ ...makeServeOptions(service, client), unix: path });
  return () => void server.stop();
}

function makeServeOptions(service: HttpService, client?: HttpClient) {
  return {
    ...makeCommonServeOptions(() => new Response(null, { status: 500 })),
    // Only a restore has a large body. It is not held in memory, but written to the disk as it arrives.
    maxRequestBodySize: Number.MAX_SAFE_INTEGER,
    idleTimeout: idleSeconds,
    fetch: (request: Request, server: Bun.Server<undefined>) =>
      answer(
        service,
        request,
        (isOn) => server.timeout(request, isOn ? idleSeconds : 0),
        client ?? { address: readAddress(server.requestIP(request)) },
      ),
  };
}

function readAddress(peer: Bun.SocketAddress | null): string | undefined {
  return peer === null ? undefined : normalizeAddress(peer.address);
}

/** Starts or stops the idle timer of a request's connection. */
type SetIdleTimer = (isOn: boolean) => void;

/**
 * Runs the idle timer only while the server waits for the next chunk. A slow disk is not the client's fault.
 */
async function* readBody(body: AsyncIterable<Uint8Array>, setIdleTimer: SetIdleTimer) {
  setIdleTimer(true);
  for await (const chunk of body) {
    setIdleTimer(false);
    yield chunk;
    setIdleTimer(true);
  }
  setIdleTimer(false);
}

function answer(
  service: HttpService,
  request: Request,
  setIdleTimer: SetIdleTimer,
  client: HttpClient,
): Promise<Response> {
  setIdleTimer(false);
  const url = readRequestTarget(request);
  const { promise, resolve } = Promise.withResolvers<Response>();
  service.answer({
    method: request.method,
    path: url.pathname,
    parameter: (name) => url.searchParams.get(name) ?? undefined,
    header: (name) => request.headers.get(name) ?? undefined,
    body: request.body && readBody(request.body, setIdleTimer),
    ...client,
  }, ({ status, headers, body, stream }) => {
    setIdleTimer(true);
    const isHead = request.method === "HEAD";
    if (isHead) stream?.stop();
    const content = isHead ? null : stream === undefined ? body : paceStream(stream);
    resolve(new Response(content, { status, headers }));
  });
  return promise;
}

/** @returns The stream, with pauses in which clients are served. */
function paceStream(stream: ByteStream): ReadableStream<Uint8Array> {
  let isFirst = true;
  return new ReadableStream({
    async pull(controller) {
      for (;;) {
        if (!isFirst) await setTimeout(pauseMs);
        isFirst = false;
        const bytes = stream.next();
        if (bytes === null) {
          if (stream.isWhole) return controller.close();
          // Breaks the connection off, so that the client notices that the end is missing. No reason, as Bun
          // would print it.
          return controller.error();
        }
        if (bytes.length > 0) return controller.enqueue(bytes);
      }
    },
    cancel: () => stream.stop(),
  });
}
