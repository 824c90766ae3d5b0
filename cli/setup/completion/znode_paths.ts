import { homedir } from "node:os";
import { openClient, type ZooKeeper } from "../../../mod.ts";
import { parseConnectionString } from "../../../src/client/connection_string.ts";
import { childPath } from "../../../src/protocol/path.ts";
import { buildClientOptions, resolveServers } from "../../lib/connect/client_session.ts";
import { setTlsVariables } from "../../lib/connect/tls_flags.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { awaitWithTimeout } from "../../lib/kit/await_with_timeout.ts";
import type { GivenFlags } from "./read_words.ts";

/**
 * How long completion waits for unresponsive servers, in ms. It does not wait if all refuse the connection.
 */
const connectMsMax = 400;

/** How long Tab waits for the child lists once it has a session, and then for the session to close, in ms. */
const listMsMax = 2_000;
const closeMsMax = 100;

/**
 * Asks the servers of a command line for the paths that begin with `typed`. Never rejects: Tab has no place
 * for a message.
 */
export async function completePath(typed: string, flags: GivenFlags): Promise<string[]> {
  if (typed !== "" && !typed.startsWith("/")) return [];
  const zk = await connectBriefly(flags).catch(() => null);
  if (zk === null) return [];
  const paths = await awaitWithTimeout(findPaths(zk, typed).catch(() => []), listMsMax) ?? [];
  await awaitWithTimeout(zk.close(), closeMsMax);
  return paths.filter((path) => showText(path) === path).sort();
}

/** If only one path matches, its children are returned too, so that the shell does not append a space. */
async function findPaths(zk: ZooKeeper, typed: string): Promise<string[]> {
  const list = async (parent: string) =>
    (await zk.getChildren(parent)).children.map((name) => childPath(parent, name));
  const parent = typed.slice(0, Math.max(1, typed.lastIndexOf("/")));
  const matches = typed === "" ? ["/"] : (await list(parent)).filter((path) => path.startsWith(typed));
  return matches.length === 1 ? [...matches, ...await list(matches[0]).catch(() => [])] : matches;
}

/** @returns Null if no server grants a session quickly. */
async function connectBriefly(flags: GivenFlags): Promise<ZooKeeper | null> {
  const given = Object.fromEntries(
    Object.entries(flags).map(([name, values]) => [name, expandHomeAndVariables(values!.at(-1)!)]),
  );
  setTlsVariables({ ...given, tls: "tls" in given });
  const servers = await resolveServers(given);
  let untried = parseConnectionString(servers).servers.length;
  const allFailed = Promise.withResolvers<null>();
  const zk = openClient(servers, {
    ...buildClientOptions({
      ...given,
      auth: flags.auth?.map(expandHomeAndVariables),
      sessionTimeout: 10_000,
    }),
    readOnlyAllowed: true,
    onAttemptFailed() {
      if (--untried === 0) allFailed.resolve(null);
    },
  });
  return await awaitWithTimeout(
    Promise.race([zk.connected().then(() => zk), allFailed.promise]),
    connectMsMax,
  ) ?? null;
}

/** The shell has not expanded `-s $HOSTS` or `--auth-file ~/auth` yet. Only exported variables are known. */
function expandHomeAndVariables(value: string): string {
  return value.replace(/^~(?=\/)/, homedir)
    .replace(/\$(?:(\w+)|\{(\w+)\})/g, (text, plain, braced) => process.env[plain ?? braced] ?? text);
}
