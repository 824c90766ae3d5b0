/** Shows locks, elections and services, with their holders, waiters and members, and when each joined. */
import type { RecipeKind, RecipeMember, RecipeView } from "../messages.ts";
import { toHref } from "./route.ts";
import { Session } from "./session.tsx";
import { escapeInvisible, formatDuration, formatInteger, formatTimeAgo } from "./text.ts";
import { useRecipes } from "./use_recipes.ts";
import { formatCount } from "../../lib/kit/text/quantities.ts";

const refreshMs = 2_000;

const groups: readonly (readonly [title: string, kinds: readonly RecipeKind[]])[] = [
  ["Leaders", ["election"]],
  ["Locks", ["lock", "lock or election", "read-write lock", "semaphore"]],
  ["Services", ["service"]],
  ["Groups", ["group"]],
];

export function Locks({ returns }: { readonly returns: number }) {
  const { reply, problem, staleMs } = useRecipes(returns, refreshMs);

  if (problem !== null) {
    return (
      <div class="page">
        <p class="problem" role="alert">{problem}</p>
      </div>
    );
  }
  if (reply === null) {
    return (
      <div class="page">
        <p class="quiet" role="status">Looking for locks and services …</p>
      </div>
    );
  }
  const { recipes, znodes, unread, limit } = reply;
  return (
    <div class="page">
      {staleMs !== null && <p class="notice">This is the state of {formatDuration(staleMs)} ago.</p>}
      {recipes.length === 0 && (
        <Empty isComplete={limit === null && unread === 0} isCurrent={staleMs === null} />
      )}
      {groups.map(([title, kinds]) => {
        const own = recipes.filter(({ kind }) => kinds.includes(kind));
        return own.length > 0 && (
          <section key={title} aria-label={title}>
            <h2 class="title">
              {title} <small>{formatInteger(own.length)}</small>
            </h2>
            <div class="cards">{own.map((recipe) => <Recipe key={recipe.path} recipe={recipe} />)}</div>
          </section>
        );
      })}
      <p class="quiet">
        Found in {formatCount(znodes, "znode")} by the naming conventions of Curator, kazoo, Zoon and others.
        {limit !== null && ` The list is incomplete: ${limit}.`}
        {unread > 0 && ` ${formatCount(unread, "znode")} could not be read, so the list may be incomplete.`}
      </p>
    </div>
  );
}

function Empty({ isComplete, isCurrent }: { readonly isComplete: boolean; readonly isCurrent: boolean }) {
  if (!isComplete) {
    return (
      <div class="empty">
        <h2>Only a part of the tree was searched</h2>
        <p>Locks, leaders and services may be in the rest.</p>
      </div>
    );
  }
  return (
    <div class="empty">
      <h2>No locks, leaders or services {isCurrent ? "at the moment" : "at that time"}</h2>
      <p>
        They appear here automatically. Try it: <code>zoon lock /locks/job -- sleep 60</code>
      </p>
    </div>
  );
}

function Recipe({ recipe: { path, kind, members, more, isMixed } }: { readonly recipe: RecipeView }) {
  return (
    <section class="card" aria-label={path}>
      <h2>
        <a href={toHref(path)}>
          <bdi>{escapeInvisible(path)}</bdi>
        </a>
        <span class="tag">{kind}</span>
      </h2>
      {isMixed && (
        <p class="notice">
          The layouts of kazoo and of another library are mixed. kazoo ignores the other layout, so both may
          hold it.
        </p>
      )}
      <ol class="plain">
        {members.map((member) => (
          <li key={member.name}>
            <span class={`state ${chooseMemberTone(member)}`}>{describeMemberState(kind, member)}</span>{" "}
            <bdi title={member.name}>
              {escapeInvisible(member.label ?? "") || (
                <span class="quiet">{member.label === null ? "no permission to read it" : "no name"}</span>
              )}
            </bdi>{" "}
            {member.sinceMs > 0 && <small>joined {formatTimeAgo(member.sinceMs)}</small>}
            <br />
            {member.session !== null && (
              <small>
                session <Session key={member.session} id={member.session} />
              </small>
            )}
          </li>
        ))}
      </ol>
      {more > 0 && <p class="quiet">and {formatInteger(more)} more</p>}
    </section>
  );
}

function chooseMemberTone({ state }: RecipeMember): string {
  return state === "waits" || state === "disabled" ? "warn" : state === "member" ? "good" : "lead";
}

function describeMemberState(kind: RecipeKind, { state }: RecipeMember): string {
  if (state === "holds") return kind === "election" ? "leader" : "holder";
  if (state === "may hold" && kind === "election") return "may lead";
  return kind === "service" && state === "member" ? "up" : state;
}
