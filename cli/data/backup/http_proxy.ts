/** Chooses the proxy of an HTTP request, by the variables that curl and the runtime read. */
import { BlockList, isIP } from "node:net";

export interface HttpProxy {
  readonly url: string;
  /** Names the proxy without its login, and says how to avoid it. */
  readonly notice: string;
}

/** @returns Null for a direct connection. Loopback never gets a proxy. */
export function findProxy(target: URL, env: NodeJS.ProcessEnv): HttpProxy | null {
  const findVariable = (...names: string[]) =>
    names.flatMap((name) => [name, name.toUpperCase()]).find((name) => /[^"']/.test(env[name] ?? ""));
  const variable = findVariable(target.protocol.replace(":", "_proxy"), "all_proxy");
  const host = target.hostname.replace(/^\[|[\].]$/g, "");
  const port = target.port || (target.protocol === "https:" ? "443" : "80");
  const exceptions = findVariable("no_proxy") ?? "no_proxy";
  const direct = [...loopbackHosts, ...env[exceptions]?.toLowerCase().split(/[\s,]+/) ?? []];
  if (variable === undefined || direct.some((entry) => matchesHost(entry, host, port))) return null;
  const url = env[variable]!.includes("://") ? env[variable]! : `http://${env[variable]}`;
  // ALL_PROXY often names a SOCKS proxy, which the runtime cannot use.
  if (/^all/i.test(variable) && !/^https?:/i.test(url)) return null;
  const shown = url.replace(/:\/\/.*@/s, "://");
  return {
    url: url.replace(/(?<=:\/\/).*(?=@)/s, escapeLogin),
    notice:
      `request goes through the proxy ${shown} (${variable}). For a direct connection, add ${host} to ${exceptions}`,
  };
}

/** Escapes the characters that a URL parser would misread in a login, as in `corp\bob`. Keeps `%5C`. */
function escapeLogin(login: string): string {
  return login.replace(/[\\/?#]|%(?![\da-f]{2})/gi, encodeURIComponent);
}

const loopbackHosts = ["localhost", "127.0.0.0/8", "::1", "0.0.0.0", "::"];

/** @param entry Of `no_proxy`: `*`, a domain, an address or a subnet, perhaps with a port. */
function matchesHost(entry: string, host: string, port: string): boolean {
  if (entry === "*") return true;
  const withoutPort = isIP(entry) ? entry : entry.replace(new RegExp(`:${port}$`), "");
  const [name, bits] = withoutPort.replace(/^\*?\.|\.$|[[\]]/g, "").split("/");
  if (!isIP(host)) return `.${host}`.endsWith(`.${name}`);
  const bitsMax = isIP(name) === 4 ? 32 : 128;
  if (!isIP(name) || !/^\d+$/.test(bits ?? "0") || Number(bits) > bitsMax) return false;
  const familyOf = (address: string) => isIP(address) === 4 ? "ipv4" : "ipv6";
  const subnet = new BlockList();
  subnet.addSubnet(name, Number(bits ?? bitsMax), familyOf(name));
  return subnet.check(host, familyOf(host));
}
