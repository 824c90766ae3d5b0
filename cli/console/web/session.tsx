import type { SessionView } from "../messages.ts";
import { formatDuration } from "./text.ts";
import { useReply } from "./use_reply.ts";
import { formatCount } from "../../lib/kit/text/quantities.ts";

/** Shows a session and, on request, its client. */
export function Session({ id }: { readonly id: string }) {
  const { reply: view, problem, isBusy, ask } = useReply<SessionView>("session", { id });
  return (
    <span class="session">
      <code>{id}</code> <span role="status">{problem ?? (view !== null && describeSession(view))}</span>{" "}
      <button type="button" class="small" disabled={isBusy} onClick={ask}>
        {view === null ? "Whose?" : "Now?"}
      </button>
    </span>
  );
}

/** @returns Which client owns a session, and how long the session will live. */
export function describeSession(
  { client, server, timeoutMs, expiresInMs, ephemerals, problem, note }: SessionView,
): string {
  const place = client === null ? problem ?? "" : `${client}, connected to ${server}`;
  const life = expiresInMs !== null
    ? client === null
      ? `expires in ${formatDuration(expiresInMs)}`
      : `expires in ${formatDuration(expiresInMs)} if the client stays silent`
    : timeoutMs !== null
    ? `expires after ${formatDuration(timeoutMs)} of silence`
    : "";
  const owned = ephemerals > 0 ? `owns ${formatCount(ephemerals, "ephemeral znode")}` : "";
  const known = [place, life, owned].filter((part) => part !== "").join("; ");
  return note === null ? known : `${known}. ${note}`;
}
