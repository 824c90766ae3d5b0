import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { rmdir } from "node:fs/promises";
import { dirname } from "node:path";
import { ZkError } from "../../mod.ts";
import { formatHostAndPort } from "../../src/base/host.ts";
import { makeCommonServeOptions, readRequestTarget } from "../../src/io/network/http_request.ts";
import { watchParentPipe } from "../../src/io/process/parent_process.ts";
import { buildClientOptions } from "../lib/connect/client_session.ts";
import { getClientTls, readServerKey } from "../lib/connect/client_tls.ts";
import { requiresTls } from "../lib/connect/diagnosis.ts";
import { ExitCode, failure } from "../lib/kit/errors.ts";
import { dropForeignTls } from "../lib/connect/foreign_tls.ts";
import { sendFourLetterWord } from "../lib/connect/four_letter_word.ts";
import { writeOut } from "../lib/kit/output.ts";
import { describePortOwner, findPortOwner } from "../lib/kit/process/port_owner.ts";
import { expandServerNames, readConnectionString } from "../lib/connect/server_addresses.ts";
import { onStopRequest } from "../lib/kit/process/stop_signals.ts";
import { buildErrorResponse } from "./console_service.ts";
import { checkAccessAndReadPassword } from "./flags.ts";
import { findRefusal, tokenHeader } from "./guard.ts";
import { routeFourLetterWordsToSocket } from "./own_words.ts";
import { PageFiles } from "./page.ts";
import { createFileFinder, findServers } from "./find_servers.ts";
import { openSites } from "./sites.ts";
import { limits } from "../../src/base/limits.ts";
import type { ConsoleFlags } from "./command.ts";

/** Delay before answering a wrong password, so that guessing is slow. */
const wrongPasswordMs = 500;
/** Maximum size of a request body. It fits the largest znode that a client can read, encoded in base64. */
const bodyBytesMax = 1.5 * limits.clientReplyBytesMax;
/** Completes the address of a server that has started this console. */
const tlsIsMissing = "accepts only TLS, and this console has no TLS settings that work with it. " +
  "Set ZOON_CA, and ZOON_CERT for a client certificate, in the environment of the server, and restart it";

/**
 * Serves the console until a signal.
 *
 * @returns 0
 * @throws {CliError} Wrong flags, or the port cannot be opened.
 */
export async function runConsole(flags: ConsoleFlags): Promise<ExitCode> {
  const givenPassword = checkAccessAndReadPassword(flags);
  const tls = flags.https === undefined ? undefined : readServerKey(flags.https);
  const { hosts, ensembleDir } = await findServers(flags);
  // With a socket, this is the built-in console of these servers.
  if (flags.socket !== undefined) {
    watchParentPipe();
    // The logins in the environment of `zoon server --console` are meant for that server.
    await dropForeignTls(hosts, { keepsLogins: flags.words !== undefined });
  }
  const target = readConnectionString(hosts);
  const lacksTls = flags.words !== undefined && getClientTls() === undefined &&
    await requiresTls(target.servers[0]);
  // Nobody has asked for the console of a local ensemble, so it lends no login to the users of this machine.
  const client = flags.socket !== undefined && flags.words === undefined ? {} : buildClientOptions(flags);
  const hasLogin = Boolean(client.auth?.length || client.sasl || client.tls?.cert);
  const needsPassword = hasLogin && (givenPassword ?? flags.login ?? flags.socket) === undefined;
  const password = needsPassword ? randomBytes(12).toString("hex") : givenPassword;
  const sites = await openSites(flags, {
    hosts,
    target,
    servers: await expandServerNames(target.servers),
    client,
    connectProblem: lacksTls ? `${hosts} ${tlsIsMissing}` : undefined,
    command: flags.socket === undefined ? "console" : flags.words === undefined ? "ensemble" : "server",
    mayWrite: flags.write === true,
    user: null,
    ensembleDir,
    ask: flags.words === undefined
      ? sendFourLetterWord
      : routeFourLetterWordsToSocket(target.servers[0], flags.words),
    findFiles: createFileFinder(flags, ensembleDir),
  });
  const token = randomBytes(24).toString("base64url");
  const files = new PageFiles(token);
  const guard = { hostNames: [flags.host, ...flags.hostName ?? []], token, password };
  const answer = async (request: Request) => {
    const refusal = findRefusal(request, guard);
    if (refusal !== null && refusal.status !== 401) {
      return buildErrorResponse(refusal.status, refusal.message);
    }
    const { pathname } = readRequestTarget(request);
    const acceptsGzip = request.headers.get("accept-encoding")?.includes("gzip") === true;
    const file = files.answer(pathname, acceptsGzip);
    // Every browser gets the page: it has no data, and asks for the login. Programs learn at once that they
    // need one.
    const isForBrowser = pathname !== "/" || request.headers.get("accept")?.includes("text/html") === true;
    const needsLogin = password !== null || flags.login !== undefined;
    if (file !== null && needsLogin && isForBrowser) return file;
    if (refusal !== null) return await askForLogin(request, refusal.message);
    const site = await sites.findSiteForRequest(request);
    if (site === null) {
      return await askForLogin(
        request,
        "Log in as a ZooKeeper user who has access to this console.",
      );
    }
    if (pathname === "/") site.openSessionEarly();
    return file ?? await site.answer(request);
  };
  let server: Bun.Server<undefined>;
  try {
    server = listen(flags, tls, answer);
  } catch (error) {
    // An open client would keep the process alive.
    await sites.close();
    throw error;
  }

  const access = flags.write === true ? "may write" : "reads only";
  const scheme = tls === undefined ? "http" : "https";
  const url = `${scheme}://${formatHostAndPort(flags.host, server.port ?? flags.port)}/`;
  writeOut(`${url}  ${access}  ${hosts}\n${needsPassword ? `Password: ${password}\n` : ""}`);
  await new Promise<void>((done) => onStopRequest(flags.socket !== undefined, () => done()));
  await Promise.all([server.stop(true), sites.close()]);
  // Remove the sockets and their directory, in case the server that started this console was killed.
  if (flags.socket !== undefined) {
    for (const path of [flags.socket, flags.words ?? flags.socket]) rmSync(path, { force: true });
    await rmdir(dirname(flags.socket)).catch(() => {});
  }
  return ExitCode.done;
}

/** Asks for user and password, and slows down guessing. */
async function askForLogin(request: Request, message: string): Promise<Response> {
  if (request.headers.has("authorization")) await Bun.sleep(wrongPasswordMs);
  const response = buildErrorResponse(401, message);
  // The page has its own login form. Omit this header for its requests, or the browser would prompt, too.
  if (!request.headers.has(tokenHeader)) {
    response.headers.set("www-authenticate", 'Basic realm="Zoon console", charset="UTF-8"');
  }
  return response;
}

function errorResponse(error: unknown): Response {
  if (error instanceof ZkError) return buildErrorResponse(503, `No server is available: ${error.reason}.`);
  return buildErrorResponse(500, `This is a bug in zoon: ${(error as Error).message}`);
}

/** A browser navigation gets a refusal as plain text; the page's own requests get it as JSON. */
async function toReadableRefusal(request: Request, response: Response): Promise<Response> {
  if (response.ok || request.headers.get("accept")?.includes("text/html") !== true) return response;
  const { problem } = await response.json() as { problem: string };
  const headers = new Headers(response.headers);
  headers.set("content-type", "text/plain; charset=utf-8");
  return new Response(`${problem}\n`, { status: response.status, headers });
}

function listen(
  { host, port, socket }: ConsoleFlags,
  tls: Bun.TLSOptions | undefined,
  answer: (request: Request) => Promise<Response>,
): Bun.Server<undefined> {
  const options = {
    ...makeCommonServeOptions(errorResponse),
    maxRequestBodySize: bodyBytesMax,
    async fetch(request: Request, server: Bun.Server<undefined>) {
      // An event stream may send nothing for a long time.
      server.timeout(request, 0);
      return await toReadableRefusal(request, await answer(request).catch(errorResponse));
    },
  };
  if (socket !== undefined) return Bun.serve({ ...options, unix: socket });
  try {
    return Bun.serve({ ...options, hostname: host, port, tls });
  } catch (error) {
    throw failure(`cannot listen on ${formatHostAndPort(host, port)}: ${explainListenError(error, port)}`);
  }
}

function explainListenError(error: unknown, port: number): string {
  const { code, message } = error as NodeJS.ErrnoException;
  switch (code) {
    case "EADDRINUSE":
      return `${describePortOwner(findPortOwner(port))} uses it; ` +
        "choose another with --port, or leave it out for a free one";
    case "EACCES":
      return "ports below 1024 need privileges";
    case "EADDRNOTAVAIL":
    case "EINVAL":
      return "this machine has no such address; correct --host";
    default:
      return message;
  }
}
