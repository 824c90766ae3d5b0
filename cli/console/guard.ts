/**
 * Decides whether the console answers a request.
 *
 * A page from elsewhere can make a browser send requests to 127.0.0.1. It cannot read the answers, unless its
 * own host name resolves to 127.0.0.1 (DNS rebinding): then the Host header has that name. Nor can it set
 * headers or know the token that the console's page has.
 */
import { createHash, timingSafeEqual } from "node:crypto";

export interface GuardSettings {
  /** Allowed names in the Host header, in addition to loopback names. */
  readonly hostNames: readonly string[];
  /** The token that the page sends with each POST. */
  readonly token: string;
  /** The required password; null if no password is required. */
  readonly password: string | null;
}

/** The part of a request that the guard looks at. */
export interface GuardedRequest {
  readonly method: string;
  readonly headers: Pick<Headers, "get">;
}

/** The HTTP status and message with which a request is rejected. */
export interface Refusal {
  readonly status: 401 | 403 | 405 | 421;
  readonly message: string;
}

/** Header with the page's token. */
export const tokenHeader = "x-zoon-token";

const loopbackNames: readonly string[] = ["127.0.0.1", "localhost", "::1"];

/** @returns True if only programs on this machine reach the address. */
export function isLoopback(host: string): boolean {
  return loopbackNames.includes(host) || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(host);
}

/** @returns Why the request must be rejected; null if it is allowed. */
export function findRefusal({ method, headers }: GuardedRequest, settings: GuardSettings): Refusal | null {
  const host = headers.get("host") ?? "";
  const name = parseHostName(host);
  if (!loopbackNames.includes(name) && !settings.hostNames.some((each) => each.toLowerCase() === name)) {
    return {
      status: 421,
      message: `This console does not answer to the host name ${JSON.stringify(name)}. ` +
        'Open it at 127.0.0.1, or start "zoon console" with this name as --host-name.',
    };
  }
  if (settings.password !== null && !hasPassword(parseBasicAuth(headers), settings.password)) {
    return { status: 401, message: "Log in with the password of this console. Any user name will do." };
  }
  if (method === "GET" || method === "HEAD") return null;
  if (method !== "POST") return { status: 405, message: `${method} is not supported.` };
  const origin = headers.get("origin");
  if (origin === null || !URL.canParse(origin) || new URL(origin).host !== host.toLowerCase()) {
    return {
      status: 403,
      message: "Changes are accepted only from the console's own page. " +
        `The Host header ${JSON.stringify(host)} does not match ` +
        `the Origin header ${JSON.stringify(origin ?? "")}. ` +
        'A proxy must pass on the Host header of the browser: in nginx, add "proxy_set_header Host $http_host;".',
    };
  }
  if (!isSameSecret(headers.get(tokenHeader) ?? "", settings.token)) {
    return { status: 403, message: "The console was restarted. Reload the page." };
  }
  return null;
}

/** @returns The name in a Host header, in lower case, without port and brackets. */
function parseHostName(host: string): string {
  return host.toLowerCase().replace(/:\d*$/, "").replace(/^\[(.*)\]$/, "$1");
}

/** A user and a password. */
export interface Login {
  readonly user: string;
  readonly password: string;
}

/** Parses an HTTP Basic `Authorization` header. @returns Null if the header is missing or malformed. */
export function parseBasicAuth(headers: GuardedRequest["headers"]): Login | null {
  const [, encoded] = /^Basic ([\w+/=]+)$/i.exec(headers.get("authorization") ?? "") ?? [];
  if (encoded === undefined) return null;
  const text = Buffer.from(encoded, "base64").toString("utf8");
  const colon = text.indexOf(":");
  return colon < 0 ? null : { user: text.slice(0, colon), password: text.slice(colon + 1) };
}

/** Both parts of a login may have colons. So the password is what the login ends with. */
function hasPassword(login: Login | null, password: string): boolean {
  return isSameSecret(`:${login?.password ?? ""}`.slice(-password.length - 1), `:${password}`);
}

/** Compares secrets in constant time. */
function isSameSecret(one: string, other: string): boolean {
  const digest = (text: string) => createHash("sha256").update(text).digest();
  return timingSafeEqual(digest(one), digest(other));
}
