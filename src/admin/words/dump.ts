import type { CommandContext, CommandFields } from "../command.ts";
import { sessionIdToHex } from "../../protocol/session_id.ts";
import { formatJavaDate } from "../java_text.ts";
import type { ConnectionStatus, ExpirySet, StatusView } from "../status_view.ts";
import { formatRemoteAddress } from "./connection_text.ts";

/**
 * The reply to `dump` in pieces: sessions, ephemerals and connections (DumpCommand, ExpiryQueue.dump,
 * LeaderSessionTracker, LearnerSessionTracker).
 */
export function* dump(view: StatusView): Iterable<string> {
  yield `SessionTracker dump:\n${formatSessions(view)}`;
  yield "ephemeral nodes dump:\n";
  yield* listEphemerals(view);
  const connections = formatExpirySets(view.connectionExpirySets(), formatDumpedConnection);
  yield `Connections dump:\nConnections ${connections}`;
}

function formatSessions(view: StatusView): string {
  const local = view.localSessionExpirySets();
  const localText = local === undefined ? "" : `Local Session ${formatExpirySets(local, sessionIdToHex)}`;
  // Only the leader knows when a global session expires.
  if (view.mode !== "leader" && view.mode !== "standalone") return localText + formatGlobalSessions(view);
  const globalText = `Session ${formatExpirySets(view.sessionExpirySets(), sessionIdToHex)}`;
  return local === undefined ? globalText : `${localText}Global ${globalText}`;
}

function formatGlobalSessions(view: StatusView): string {
  const all = [...view.globalSessions()].sort(([one], [other]) => one < other ? -1 : 1);
  let text = `Global Sessions(${all.length}):\n`;
  for (const [id, timeoutMs] of all) text += `${sessionIdToHex(id)}\t${timeoutMs}ms\n`;
  return text;
}

function formatDumpedConnection(connection: ConnectionStatus): string {
  return `ip: ${formatRemoteAddress(connection)} sessionId: ${sessionIdToHex(connection.sessionId)}`;
}

function formatExpirySets<Member>(
  sets: readonly ExpirySet<Member>[],
  textOf: (member: Member) => string,
): string {
  const total = sets.reduce((sum, [, members]) => sum + members.length, 0);
  let text = `Sets (${sets.length})/(${total}):\n`;
  for (const [expiresAtMs, members] of sets) {
    text += `${members.length} expire at ${formatJavaDate(expiresAtMs)}:\n`;
    for (const member of members) text += `\t${textOf(member)}\n`;
  }
  return text;
}

function* listEphemerals(view: StatusView): Iterable<string> {
  // Collect the sessions first, because their count is printed before the list.
  const owners = [...view.ephemeralsBySession()];
  yield `Sessions with Ephemerals (${owners.length}):\n`;
  for (const [owner, paths] of owners) {
    yield `${sessionIdToHex(owner)}:\n`;
    for (const path of paths) yield `\t${path}\n`;
  }
}

/** @returns Sessions and ephemerals for HTTP. */
export function makeDumpFields({ view, mayName }: CommandContext): CommandFields {
  const expiries = new Map(view.sessionExpirySets().map(([atMs, ids]) => [String(Math.floor(atMs)), ids]));
  const owned = new Map(
    Array.from(view.ephemeralsBySession(), ([id, paths]) => [String(id), [...paths].filter(mayName)]),
  );
  return { expiry_time_to_session_ids: expiries, session_id_to_ephemeral_paths: owned };
}
