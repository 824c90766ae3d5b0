import type { WatchersReply } from "../messages.ts";
import { formatInteger } from "./text.ts";
import { useReply } from "./use_reply.ts";

/**
 * Sessions that watch a znode. They are read on request only, because each server then lists all its watches.
 */
export function Watchers({ path }: { readonly path: string }) {
  const { reply, problem, ask } = useReply<WatchersReply>("watchers", { path });
  const note = problem ?? reply?.problem ?? null;
  return (
    <>
      {reply !== null && reply.watchers.length === 0 && note === null && "nobody "}
      {reply !== null && reply.watchers.length > 0 && (
        <ul class="plain">
          {reply.watchers.map(({ session, parts, isConsole, client, server }) => (
            <li key={`${server} ${session}`}>
              {isConsole ? "this console" : client ?? "a client"}{" "}
              <small>{parts.join(" and ")}, through {server}, session {session}</small>
            </li>
          ))}
          {reply.more > 0 && <li>and {formatInteger(reply.more)} more</li>}
        </ul>
      )}
      {note !== null && <small>{note}</small>}
      <button type="button" class="small" onClick={ask}>{reply === null ? "Who?" : "Now?"}</button>
    </>
  );
}
