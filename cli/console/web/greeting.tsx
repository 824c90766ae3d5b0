/** The overview that a visitor sees first: the leader, changes in the last hour, and lock waiters. */
import { useEffect, useState } from "preact/hooks";
import type { EnsembleView } from "../ensemble_messages.ts";
import type { DeletedReply, RecentChange, RecipeView } from "../messages.ts";
import { get } from "./api.ts";
import { describeQuorum, summarizeEnsemble } from "./ensemble_state.ts";
import { toHref } from "./route.ts";
import { escapeInvisible, formatDuration, formatTimeAgo } from "./text.ts";
import { useRecipes } from "./use_recipes.ts";
import { readWhileVisible } from "./while_visible.ts";
import { formatCount } from "../../lib/kit/text/quantities.ts";

const refreshMs = 10_000;
/** Delay that lets the tree load first. */
const delayMs = 300;
const hourMs = 60 * 60_000;
const listed = 8;

export function Greeting({ ensemble, isLocal, returns }: {
  readonly ensemble: EnsembleView;
  readonly isLocal: boolean;
  readonly returns: number;
}) {
  const { reply, problem, staleMs } = useRecipes(returns, refreshMs, delayMs);
  const deleted = useDeleted(isLocal);
  const { text, tone } = summarizeEnsemble(ensemble);
  const changes = [...reply?.changes ?? [], ...deleted].sort((one, other) => other.atMs - one.atMs);
  const waiting = (reply?.recipes ?? []).filter(({ kind, members }) =>
    kind !== "election" && members.some(({ state }) => state === "waits")
  );
  const gap = reply?.limit ??
    (reply?.unread ? `${formatCount(reply.unread, "znode")} could not be read` : null);
  const isComplete = reply !== null && gap === null;
  const incomplete = (
    <>
      {staleMs !== null && <p class="quiet">This is the state of {formatDuration(staleMs)} ago.</p>}
      {gap && <p class="quiet">The list is incomplete: {gap}.</p>}
    </>
  );
  return (
    <section class="greeting" aria-label="At a glance">
      <div class="quorum">
        <h2 class={tone}>{text}</h2>
        <p class="quiet">{describeQuorum(ensemble)}</p>
      </div>
      <div>
        <h2>Changed in the last hour</h2>
        {problem !== null && <p class="quiet">{problem}</p>}
        {incomplete}
        {isComplete && changes.length === 0 && <p class="quiet">Nothing.</p>}
        <ul class="plain">
          {changes.slice(0, listed).map((each) => <Changed key={each.path} change={each} />)}
        </ul>
      </div>
      <div>
        <h2>Waiting for a lock</h2>
        {incomplete}
        {isComplete && waiting.length === 0 && <p class="quiet">Nobody.</p>}
        <ul class="plain">
          {waiting.slice(0, listed).map((each) => <Waiting key={each.path} recipe={each} />)}
        </ul>
        {waiting.length > listed && <a href="#locks">{formatCount(waiting.length - listed, "more lock")}</a>}
      </div>
    </section>
  );
}

/** Znodes deleted in the last hour. Only for a local ensemble, whose logs are short and on this machine. */
function useDeleted(isLocal: boolean): readonly RecentChange[] {
  const [deleted, setDeleted] = useState<readonly RecentChange[]>([]);
  useEffect(() => {
    if (!isLocal) return;
    const own = new AbortController();
    const timer = setTimeout(() => {
      const read = (signal: AbortSignal) => get<DeletedReply>("deleted", { path: "/" }, signal);
      readWhileVisible(read, own.signal).then(({ znodes }) => {
        const recent = znodes.filter(({ atMs }) => Date.now() - atMs < hourMs);
        setDeleted(recent.map(({ path, atMs }) => ({ path, atMs, kind: "deleted" })));
      }, () => {});
    }, delayMs);
    return () => {
      clearTimeout(timer);
      own.abort();
    };
  }, [isLocal]);
  return deleted;
}

function Changed({ change: { path, atMs, kind } }: { readonly change: RecentChange }) {
  return (
    <li>
      <a href={toHref(path)}>
        <bdi>{escapeInvisible(path)}</bdi>
      </a>{" "}
      <small>{kind} {formatTimeAgo(atMs)}</small>
    </li>
  );
}

function Waiting({ recipe: { path, members, more } }: { readonly recipe: RecipeView }) {
  const waiting = members.filter(({ state }) => state === "waits");
  const holder = members.find(({ state }) => state === "holds");
  const since = waiting[0].sinceMs;
  return (
    <li>
      <a href="#locks">
        <bdi>{escapeInvisible(path)}</bdi>
      </a>{" "}
      <small>
        {formatCount(waiting.length + more, "client")}
        {since > 0 && `, for up to ${formatDuration(Date.now() - since)}`}
        {holder?.label && `; holder: ${escapeInvisible(holder.label)}`}
      </small>
    </li>
  );
}
