import type { DeletedReply } from "../messages.ts";
import { toHref } from "./route.ts";
import { escapeInvisible, formatDateTime, formatInteger, formatTimeAgo } from "./text.ts";
import { useReply } from "./use_reply.ts";

/** Lists the deleted descendants of a znode. Each links to a page that shows its former content. */
export function Deleted({ path, onPutBack }: {
  readonly path: string;
  /** Called to restore a deleted znode; null if the page is read-only. */
  readonly onPutBack: ((path: string) => void) | null;
}) {
  const { reply, problem, isBusy, ask } = useReply<DeletedReply>("deleted", { path });
  return (
    <section aria-label="Deleted znodes">
      <div class="bar">
        <h2>Deleted below</h2>
        {reply === null && (
          <small>
            Znodes that no longer exist{onPutBack === null
              ? ""
              : ". They can be restored with their subtrees"}
          </small>
        )}
        <button type="button" disabled={isBusy} onClick={ask}>
          {isBusy ? "Searching …" : reply === null ? "Find deleted znodes" : "Search again"}
        </button>
      </div>
      {problem !== null && <p class="problem" role="alert">{problem}</p>}
      {reply !== null && (reply.note !== null || reply.znodes.length === 0) && (
        <p class="quiet">{reply.note ?? "This server's logs show no deletions below this znode."}</p>
      )}
      <ul class="plain deleted">
        {reply?.znodes.map((znode) => (
          <li key={znode.path}>
            <a href={toHref(znode.path)}>
              <bdi>{escapeInvisible(znode.path)}</bdi>
            </a>{" "}
            <small title={formatDateTime(znode.atMs)}>
              {formatTimeAgo(znode.atMs)}
              {znode.below > 0 && `, with ${formatInteger(znode.below)} more below it`}
            </small>
            {onPutBack !== null && (
              <button type="button" class="small" onClick={() => onPutBack(znode.path)}>Put back …</button>
            )}
          </li>
        ))}
      </ul>
      {reply?.more === true && <p class="quiet">Older ones are left out.</p>}
    </section>
  );
}
