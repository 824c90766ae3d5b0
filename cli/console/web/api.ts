/** Talks to the console's server. */
import type { Failure, PageEvents, SearchLine, Written } from "../messages.ts";
import { buildLoginHeaders } from "./login.ts";
import { shareStream } from "./shared_stream.ts";

let token = document.querySelector<HTMLMetaElement>('meta[name="zoon-token"]')?.content ?? "";

/** Adopts the new token after the console has restarted. @returns The token. */
async function renewToken(): Promise<string> {
  const page = new DOMParser().parseFromString(
    await (await send("/", { headers: { accept: "text/html" } })).text(),
    "text/html",
  );
  return token = page.querySelector<HTMLMetaElement>('meta[name="zoon-token"]')?.content ?? token;
}

/** An error response from the console's server. The status is 0 if the server did not respond. */
export class Refused extends Error {
  readonly status: number;
  readonly written: Written | undefined;
  constructor(status: number, message: string, written?: Written) {
    super(message);
    this.written = written;
    this.status = status;
  }
}

export function isUnanswered(error: unknown): boolean {
  return error instanceof Refused && error.status === 0;
}

/** Sends a GET request. @throws {Error} If it fails, with the server's explanation. */
export function get<T>(path: string, query: Record<string, string> = {}, signal?: AbortSignal): Promise<T> {
  return readResponse(send(`/api/${path}?${new URLSearchParams(query)}`, { signal }));
}

/** Sends a POST request. @throws {Error} If it fails, with the server's explanation. */
export async function post<T>(path: string, body: unknown, signal?: AbortSignal): Promise<T> {
  const headers = { "content-type": "application/json" };
  const ask = () => send(`/api/${path}`, { method: "POST", headers, body: JSON.stringify(body), signal });
  const sentToken = token;
  const sent = ask();
  // A console that has restarted refuses the old token before it does anything.
  const isStale = (await sent).status === 403 && await renewToken() !== sentToken;
  return await readResponse(isStale ? ask() : sent);
}

/** Like `fetch`, but fails with a readable message if there is no answer. */
async function send(
  url: string,
  init?: RequestInit & { readonly headers?: Record<string, string> },
): Promise<Response> {
  try {
    const headers = { ...init?.headers, ...buildLoginHeaders(), "x-zoon-token": token };
    // With its cache, Firefox holds a request back for 20 s while another tab still reads the same URL.
    return await fetch(url, { ...init, headers, cache: "no-store" });
  } catch (error) {
    if (init?.signal?.aborted === true) throw error;
    throw new Refused(0, "The console is not responding. Try again once the page is connected.");
  }
}

async function readResponse<T>(sent: Promise<Response>): Promise<T> {
  const response = await sent;
  const body = await response.json().catch((error: Error) => {
    if (error.name === "AbortError") throw error;
    return {};
  });
  if (!response.ok) {
    const { problem = `The console responded with HTTP status ${response.status}.`, written }: Failure = body;
    throw new Refused(response.status, problem, written);
  }
  return body;
}

/** Runs a search, and calls `onLine` for each result line as it arrives. */
export async function search(
  query: Record<string, string>,
  signal: AbortSignal,
  onLine: (line: SearchLine) => void,
): Promise<void> {
  const response = await send(`/api/search?${new URLSearchParams(query)}`, { signal });
  if (!response.ok || response.body === null) return await readResponse(Promise.resolve(response));
  await readParts(response.body, "\n", (line) => onLine(JSON.parse(line)));
}

/** Receivers of the server's events. */
export type Listeners = { readonly [Name in keyof PageEvents]: (data: PageEvents[Name]) => void };

/**
 * State of the page's connection to the console. "refused" means that the login is missing or was rejected.
 */
export type Contact = "open" | "lost" | "refused";

/** An event from the console, or a change of the connection to it. */
type StreamEvent =
  | { readonly name: string; readonly json: string }
  | { readonly contact: Exclude<Contact, "refused">; readonly reason: string };

const retryMs = 2_000;

/**
 * Listens until the page is closed, and connects again. It ends if the console wants a login.
 *
 * @param onContact Gets what the console said, too, if it refused.
 */
export function listen(listeners: Listeners, onContact: (contact: Contact, reason: string) => void): void {
  shareStream<StreamEvent>(
    // Each login has its own events.
    JSON.stringify(buildLoginHeaders()),
    (signal, emit) => readEvents(signal, emit, (reason) => onContact("refused", reason)),
    (event) => {
      if ("contact" in event) onContact(event.contact, event.reason);
      else if (event.name in listeners) listeners[event.name as keyof PageEvents](JSON.parse(event.json));
    },
  );
}

/** Reads one stream after another, until the signal aborts or the console wants a login. */
async function readEvents(
  signal: AbortSignal,
  emit: (event: StreamEvent) => void,
  onLoginNeeded: (reason: string) => void,
): Promise<void> {
  while (!signal.aborted) {
    let reason = "";
    try {
      // Use fetch, because an EventSource cannot send the login header.
      const response = await send("/api/events", { signal });
      if (response.ok && response.body !== null) {
        emit({ contact: "open", reason });
        await readParts(response.body, "\n\n", (text) => {
          const [, name, json] = /^event: (\w+)\ndata: (.*)$/s.exec(text) ?? [];
          if (name !== undefined) emit({ name, json });
        });
      } else {
        reason = (await response.json()).problem ?? "";
        if (response.status === 401) return onLoginNeeded(reason);
      }
    } catch {
      // The stream has ended. The next attempt shows whether the console is still running.
    }
    emit({ contact: "lost", reason });
    await new Promise((done) => setTimeout(done, retryMs));
  }
}

/** Splits a response stream into parts, each terminated by `end`. */
async function readParts(
  body: ReadableStream<Uint8Array<ArrayBuffer>>,
  end: string,
  onPart: (text: string) => void,
): Promise<void> {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const parts = (rest + value).split(end);
    rest = parts.pop() ?? "";
    parts.forEach(onPart);
  }
}
