/** Talks to the console's server. */
import type { PageEvents, SearchLine } from "../messages.ts";
import { buildLoginHeaders } from "./login.ts";

let token = document.querySelector<HTMLMetaElement>('meta[name="zoon-token"]')?.content ?? "";

/** Adopts the new token after the console has restarted. */
export async function renewToken(): Promise<void> {
  const page = new DOMParser().parseFromString(
    await (await send("/", { headers: { accept: "text/html" } })).text(),
    "text/html",
  );
  token = page.querySelector<HTMLMetaElement>('meta[name="zoon-token"]')?.content ?? token;
}

/** An error response from the console's server. The status is 0 if the server did not respond. */
export class Refused extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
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
export function post<T>(path: string, body: unknown): Promise<T> {
  const headers = { "content-type": "application/json" };
  return readResponse(send(`/api/${path}`, { method: "POST", headers, body: JSON.stringify(body) }));
}

/** Like `fetch`, but fails with a readable message if there is no answer. */
async function send(
  url: string,
  init?: {
    readonly method?: string;
    readonly headers?: Record<string, string>;
    readonly body?: string;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<Response> {
  try {
    const headers = { ...init?.headers, ...buildLoginHeaders(), "x-zoon-token": token };
    return await fetch(url, { ...init, headers });
  } catch (error) {
    if (init?.signal?.aborted === true) throw error;
    throw new Refused(0, "The console is not responding. Try again once the page is connected.");
  }
}

async function readResponse<T>(sent: Promise<Response>): Promise<T> {
  const response = await sent;
  const body = await response.json().catch(() => ({}));
  if (!response.ok) {
    throw new Refused(
      response.status,
      body.problem ?? `The console responded with HTTP status ${response.status}.`,
    );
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

const retryMs = 2_000;

/**
 * Listens until the page is closed, and connects again. It ends if the console wants a login.
 *
 * @param onContact Gets what the console said, too, if it refused.
 */
export async function listen(
  listeners: Listeners,
  onContact: (contact: Contact, reason: string) => void,
): Promise<void> {
  for (;;) {
    try {
      // Use fetch, because an EventSource cannot send the login header.
      const response = await send("/api/events");
      if (response.status === 401) return onContact("refused", (await response.json()).problem);
      if (response.ok && response.body !== null) {
        onContact("open", "");
        await readParts(response.body, "\n\n", (text) => {
          const [, name, data] = /^event: (\w+)\ndata: (.*)$/.exec(text) ?? [];
          if (name in listeners) listeners[name as keyof PageEvents](JSON.parse(data));
        });
      }
    } catch {
      // The stream has ended. The next attempt shows whether the console is still running.
    }
    onContact("lost", "");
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
