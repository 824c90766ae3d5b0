import { formatHostAndPort } from "../base/host.ts";
import { type Random, randomBelow } from "../base/random.ts";
import { findPathProblem } from "../protocol/path.ts";
import { type BadArgumentsError, makeBadArgumentsError } from "./errors.ts";

/** Where a server listens for clients. */
export interface ServerAddress {
  /** Name or numeric address; IPv6 without brackets. */
  readonly host: string;
  readonly port: number;
  /** Set for `dns-srv://NAME`: `host` is the name of the SRV records, and `port` is 0. */
  readonly isSrv?: true;
}

/** The parts of a connection string. */
export interface ConnectionTarget {
  readonly servers: ServerAddress[];
  /** The chroot: a valid path, or "" for none. */
  readonly chroot: string;
}

const defaultPort = 2181;

/** The prefix of a connection string that refers to DNS SRV records. */
export const srvScheme = "dns-srv://";

/**
 * Reads `h1:2181,h2,[::1]:2183/chroot`: servers separated by commas, whose default port is 2181, and an
 * optional path that is put before all paths. `dns-srv://NAME` may stand in place of the servers.
 *
 * @throws {BadArgumentsError} Names what is wrong and where.
 * @see Apache's ConnectStringParser, NetUtils
 */
export function parseConnectionString(text: string): ConnectionTarget {
  if (typeof text !== "string") {
    throw refuse(String(text), "it must be a string such as host:2181,host:2181/chroot");
  }
  const scheme = /^[a-z][a-z0-9+.-]*:\/\//i.exec(text)?.[0];
  if (/,\s*dns-srv:\/\//i.test(text)) throw refuse(text, `${srvScheme}NAME cannot be part of a list`);
  const isSrv = scheme?.toLowerCase() === srvScheme;
  if (scheme !== undefined && !isSrv) {
    const forms = `host:port[,host:port…][/chroot], or ${srvScheme}NAME for SRV records`;
    throw refuse(text, `leave out "${scheme}": the format is ${forms}`);
  }
  const [, list, path = "/"] = /^([^/]*)(\/.*)?$/s.exec(text.slice(scheme?.length))!;
  if (!isSrv) refuseRepeatedChroot(text);
  const problem = findPathProblem(path);
  if (problem !== null) throw refuse(text, `the chroot is not a valid path: ${problem}`);
  const chroot = path === "/" ? "" : path;
  if (isSrv) return { servers: [parseSrvName(text, list.trim())], chroot };
  const servers: ServerAddress[] = [];
  for (const part of list.split(",")) {
    const trimmed = part.trim();
    if (trimmed !== "") servers.push(parseServer(text, trimmed));
  }
  if (servers.length === 0) {
    throw refuse(text, "it names no server; expected host:port[,host:port…][/chroot]");
  }
  return { servers, chroot };
}

function parseSrvName(text: string, name: string): ServerAddress {
  if (/^(?:[\w-]{1,63}\.)*[\w-]{1,63}\.?$/.test(name)) return { host: name, port: 0, isSrv: true };
  throw refuse(text, `${srvScheme} takes one DNS name without a port, such as _zookeeper._tcp.example.org`);
}

/**
 * Refuses `h1/app,h2/app` and `h1/app,h2:2181`. ZooKeeper would treat everything after the first slash as the
 * chroot, which cannot exist.
 */
function refuseRepeatedChroot(text: string): void {
  const parts = text.split(",").map((part) => part.trim());
  const [, chroot] = /^[^/]+(\/.*)$/.exec(parts[0]) ?? [];
  if (chroot === undefined || parts.length === 1) return;
  const hosts = parts.map((part) => part.endsWith(chroot) ? part.slice(0, -chroot.length) : part);
  const isServer = (host: string, index: number) =>
    host !== "" && !host.includes("/") && (host !== parts[index] || /:\d+$/.test(host));
  if (!hosts.every(isServer)) {
    if (!parts.slice(1).every((part) => /^[^/]+:\d+\//.test(part))) return;
    throw refuse(text, "it has several different chroots; write only one, after the last server");
  }
  throw refuse(text, `write the chroot once, after the last server: ${hosts.join(",")}${chroot}`);
}

function parseServer(text: string, part: string): ServerAddress {
  const separator = /[;\s|]/.exec(part)?.[0];
  if (separator !== undefined) {
    throw refuse(
      text,
      `servers must be separated by commas, not by ${separator.trim() === "" ? "spaces" : `"${separator}"`}`,
    );
  }
  let host = part;
  let port = "";
  if (part.startsWith("[")) {
    const end = part.indexOf("]");
    if (end === -1) throw refuse(text, `"${part}" is missing the closing bracket`);
    host = part.slice(1, end);
    const rest = part.slice(end + 1);
    if (rest !== "" && !rest.startsWith(":")) {
      throw refuse(text, `"${part}" has unexpected text after the bracket`);
    }
    port = rest.slice(1);
  } else {
    const colon = part.indexOf(":");
    if (colon !== part.lastIndexOf(":")) {
      throw refuse(text, `"${part}" is ambiguous; write an IPv6 address as [address]:port`);
    }
    if (colon !== -1) {
      host = part.slice(0, colon);
      port = part.slice(colon + 1);
      if (port === "") throw refuse(text, `"${part}" has no port after the colon`);
    }
  }
  if (host === "") throw refuse(text, `"${part}" has no host`);
  if (port === "") return { host, port: defaultPort };
  const number = /^\d{1,5}$/.test(port) ? Number(port) : 0;
  if (number < 1 || number > 65535) throw refuse(text, `"${port}" is not a port from 1 to 65535`);
  return { host, port: number };
}

function refuse(text: string, reason: string): BadArgumentsError {
  return makeBadArgumentsError(
    "connect",
    null,
    `cannot use the connection string ${JSON.stringify(text)}: ${reason}`,
  );
}

/** @returns `host:port`, with brackets around an IPv6 address. */
export function formatServer({ host, port, isSrv }: ServerAddress): string {
  return isSrv ? srvScheme + host : formatHostAndPort(host, port);
}

/**
 * @returns The same items in random order, so that many clients spread over the servers (Fisher and Yates).
 */
export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const result = items.slice();
  for (let last = result.length - 1; last > 0; last--) {
    const pick = randomBelow(random, last + 1);
    const item = result[last];
    result[last] = result[pick];
    result[pick] = item;
  }
  return result;
}

/** @returns The server-side path: `path` prefixed with the chroot. */
export function withChroot(chroot: string, path: string): string {
  if (chroot === "") return path;
  return path === "/" ? chroot : chroot + path;
}

/** Strips the chroot from a path. A path outside the chroot, such as `/zookeeper/config`, is unchanged. */
export function withoutChroot(chroot: string, path: string): string {
  if (chroot === "" || !path.startsWith(chroot)) return path;
  if (path.length === chroot.length) return "/";
  return path.charCodeAt(chroot.length) === 0x2f ? path.slice(chroot.length) : path;
}
