/** Implements the shell's `sessions` command. */
import { formatServer, type ServerAddress } from "../../../src/client/connection_string.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import { sendFourLetterWord } from "../../lib/connect/four_letter_word.ts";
import { expandServerNames, readConnectionString } from "../../lib/connect/server_addresses.ts";
import { formatDuration } from "../../lib/kit/text/quantities.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { formatTableLines } from "../../lib/kit/text/table.ts";
import {
  askForList,
  type AskWord,
  type ListReply,
  locateSessions,
  type SessionPlace,
} from "../../lib/status/connected_sessions.ts";
import { readSrvr } from "../../lib/status/server_report.ts";
import { collectForbidden, walk } from "../../lib/subtrees/walk.ts";
import type { Screen } from "../output/screen.ts";
import type { Answer, Shell } from "../session/shell_command.ts";
import { describeForbiddenPaths } from "./ls.ts";

const answerMsMax = 5_000;
/** Clients come and go, so a list counts as short only if it is short this many times in a row. */
const shortListsMax = 3;

/** One line: a session, and with a path one of its ephemeral znodes. */
interface Row {
  readonly id: string;
  readonly path?: string;
}

type Session = ReturnType<typeof describeSession>;

export async function runSessions(root: string | undefined, shell: Shell): Promise<Answer> {
  const forbidden: string[] = [];
  const owned = root === undefined ? undefined : await findEphemerals(root, forbidden, shell);
  const servers = await expandServerNames(readConnectionString(shell.session.servers).servers);
  const lists = await Promise.all(servers.map(listConnections));
  const places = locateSessions(lists.map(({ reply }) => reply));
  const rows: readonly Row[] = owned ?? [...places.keys()].map((id) => ({ id }));
  const [ownId, nowMs] = [sessionIdToHex(shell.client.sessionId), Date.now()];
  const describe = (id: string) => describeSession(id, places.get(id), ownId, nowMs);
  // With a path, other clients do not matter once each owner is found.
  const mayLackClients = owned === undefined || owned.some(({ id }) => !places.has(id));
  if (mayLackClients) await warnOfUnnamedMembers(servers.length, shell);
  const gaps = [
    ...lists.map(({ reply, unlisted }) => describeGap(reply, mayLackClients ? unlisted : 0)),
    describeForbiddenPaths(forbidden),
  ];
  return {
    text: rows.length === 0 ? null : formatRows(rows, describe, shell.screen),
    json: () => ({
      sessions: Array.from(Map.groupBy(rows, ({ id }) => id), ([id, own]) => ({
        ...describe(id),
        ...owned && { ephemerals: own.map(({ path }) => path!) },
      })),
    }),
    incomplete: gaps.filter(Boolean).join("\n") || undefined,
  };
}

function describeSession(id: string, place: SessionPlace | undefined, ownId: string, nowMs: number) {
  const { client = null, server = null, connectedAtMs = null, timeoutMs = null } = place ?? {};
  // The server's clock may be ahead of this machine's.
  const ageMs = connectedAtMs === null ? null : Math.max(0, nowMs - connectedAtMs);
  return { id, client, server, ageMs, timeoutMs, isOwn: id === ownId };
}

/** @param forbidden Gets the znodes that may not be read. @returns The oldest znode first. */
async function findEphemerals(root: string, forbidden: string[], { client, signal }: Shell): Promise<Row[]> {
  const found: (Row & { readonly czxid: number })[] = [];
  const options = { signal, readsData: true, onError: collectForbidden(forbidden) };
  for await (const batch of walk(client, root, options)) {
    for (const { path, stat } of batch) {
      if (stat?.ephemeralOwner) {
        found.push({ id: sessionIdToHex(stat.ephemeralOwner), path, czxid: stat.czxid });
      }
    }
  }
  return found.sort((one, other) => one.czxid - other.czxid);
}

const ask: AskWord = (address, word) => sendFourLetterWord(address, word, answerMsMax);

/**
 * An Apache server with a second port for TLS lists only the connections of the port that is asked, but
 * counts all of them.
 *
 * @returns The reply to `cons`, and the number of connections that it lacks.
 */
async function listConnections(address: ServerAddress): Promise<{ reply: ListReply; unlisted: number }> {
  const countAtApache = async () => {
    const finding = readSrvr((await askForList(address, ask, "srvr")).text);
    return finding.kind === "serving" && !finding.report.version.includes("zoon")
      ? finding.report.connections
      : 0;
  };
  for (let tries = 1;; tries++) {
    const reply = await askForList(address, ask, "cons");
    // The list has the connection that asks, and the count does not.
    const listed = reply.text.trim().split("\n").length - 1;
    const unlisted = reply.kind === "complete" ? Math.max(0, await countAtApache() - listed) : 0;
    if (unlisted === 0 || tries === shortListsMax) return { reply, unlisted };
  }
}

function describeGap(reply: ListReply, unlisted: number): string | undefined {
  const lead = `The list lacks clients of ${formatServer(reply.address)}`;
  if (reply.kind === "refused") return `${lead}: add cons to its 4lw.commands.whitelist`;
  if (reply.kind === "missing") return `${lead}: ${reply.problem}. Check that server with zoon status`;
  if (unlisted === 0) return undefined;
  return `${lead}: it counts ${unlisted} more than it lists. Apache lists only the clients of the port that ` +
    "is asked, so also ask its other port, with or without TLS";
}

async function warnOfUnnamedMembers(named: number, shell: Shell): Promise<void> {
  // Apache 3.4 has no such znode, and an operator may have protected it.
  const config = await shell.client.getConfig().catch(() => null);
  const members = new TextDecoder().decode(config?.data ?? undefined).match(/^server\.\d+=/gm)?.length ?? 0;
  if (members <= named) return;
  shell.warn(
    `Only ${named} of the ${members} servers were asked for their clients. Name all of them with -s`,
  );
}

function formatRows(rows: readonly Row[], describe: (id: string) => Session, screen: Screen | null): string {
  const formatTime = screen === null ? String : formatDuration;
  const cells = rows.map(({ id, path }) => {
    const { client, server, ageMs, timeoutMs, isOwn } = describe(id);
    return [
      id,
      showText(client ?? "-"),
      server ?? "-",
      ...[ageMs, timeoutMs].map((ms) => ms === null ? "-" : formatTime(ms)),
      ...path === undefined ? [] : [showText(path)],
      isOwn ? "(this shell)" : "",
    ];
  });
  if (screen === null) return cells.map((row) => row.filter(Boolean).join("\t")).join("\n");
  const columns = [
    { title: "session" },
    { title: "client" },
    { title: "server" },
    { title: "age", right: true },
    { title: "timeout", right: true },
    ...rows[0].path === undefined ? [] : [{ title: "znode" }],
    { title: "" },
  ] as const;
  return formatTableLines(columns, cells, { paint: screen.paint }).join("\n");
}
