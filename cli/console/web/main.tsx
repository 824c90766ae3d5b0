/** The console's page. */
import { render } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { EnsembleView } from "../ensemble_messages.ts";
import type { ConnectionView, PageEvents } from "../messages.ts";
import { type Contact, listen } from "./api.ts";
import { forgetAllDrafts, hasDrafts } from "./changes/drafts.ts";
import { Keys } from "./keys.tsx";
import { hasLogin, logOut } from "./login.ts";
import { LoginPage } from "./login_page.tsx";
import { Locks } from "./locks.tsx";
import { parseRoute, toHref, type View } from "./route.ts";
import { EnsemblePage } from "./ensemble_page.tsx";
import { applyUpdate, nothingKnown, summarizeEnsemble } from "./ensemble_state.ts";
import { escapeInvisible } from "./text.ts";
import { TreePage } from "./tree_page.tsx";

const views: readonly (readonly [View, string])[] = [
  ["tree", "Znodes"],
  ["servers", "Servers"],
  ["locks", "Locks & services"],
];

function App() {
  const [route, setRoute] = useState(parseRoute(location.hash));
  const [hello, setHello] = useState<PageEvents["hello"] | null>(null);
  const [session, setSession] = useState<ConnectionView | null>(null);
  const [ensemble, setEnsemble] = useState<EnsembleView>(nothingKnown);
  const [contact, setContact] = useState<Contact>("open");
  /** Why the console refused the event stream; empty if it did not. */
  const [reason, setReason] = useState("");
  /** True from a refused login until the console has accepted the next. Nothing is shown meanwhile. */
  const [isLockedOut, setIsLockedOut] = useState(false);
  const listening = useRef(() => {});
  /** Counts changes of the tree and of the selected znode. */
  const [treeChanges, setTreeChanges] = useState(0);
  const [znodeChange, setZnodeChange] = useState({ path: "", count: 0 });
  /** Counts reconnects. Changes during an interruption were not reported. */
  const [returns, setReturns] = useState(0);

  useEffect(() => {
    addEventListener("hashchange", () => {
      const next = parseRoute(location.hash);
      // The other views remember the selected znode, so that the user can return to it.
      setRoute((before) => next.view === "tree" ? next : { ...next, path: before.path });
    });
    let last: PageEvents["hello"] | null = null;
    let wasLost = false;
    const onContact = (next: Contact, why: string) => {
      setContact(next);
      setReason(why);
      if (next !== "refused") return;
      setIsLockedOut(true);
      setHello(null);
      setSession(null);
      setEnsemble(nothingKnown);
    };
    const comeBack = () => setReturns((count) => count + 1);
    listening.current = () =>
      listen({
        hello(next) {
          const before = last;
          // Only its own user gets back what was typed, and the place in the tree.
          if (before !== null && before.user !== next.user) {
            forgetAllDrafts();
            setIsLockedOut(true);
            history.replaceState(null, "", location.pathname);
            return location.reload();
          }
          last = next;
          // If the console's version has changed, reload to get the matching page.
          if (before !== null && before.version !== next.version && !hasDrafts()) return location.reload();
          // What the page read before this stream began may have changed since.
          comeBack();
          setHello(next);
          setIsLockedOut(false);
          // The title tells browser tabs apart.
          document.title = `Zoon console · ${formatEnsembleName(next)}`;
        },
        session(next) {
          if (next.state === "connected" && wasLost) comeBack();
          wasLost = next.state === "disconnected" || next.state === "expired" ||
            (wasLost && next.state !== "connected");
          setSession(next);
        },
        ensemble: (next) => setEnsemble((before) => applyUpdate(before, next)),
        tree: () => setTreeChanges((count) => count + 1),
        znode: ({ path }) => setZnodeChange(({ count }) => ({ path, count: count + 1 })),
      }, onContact);
    listening.current();
  }, []);

  const wasInTree = useRef(false);
  wasInTree.current ||= route.view === "tree";
  const abilities = hello ?? { mayWrite: false, hasHistory: false, isLocal: false };
  const summary = summarizeEnsemble(ensemble);
  const problem = findConnectionProblem(contact, reason, session);
  return (
    <>
      <header>
        <span class="brand">
          <img src="/icon.svg" alt="" /> Zoon
        </span>
        <nav aria-label="Views">
          {views.map(([view, name]) => (
            <a
              key={view}
              href={view === "tree" ? toHref(route.path) : `#${view}`}
              aria-current={route.view === view ? "page" : undefined}
            >
              {name}
            </a>
          ))}
        </nav>
        {hello !== null && <span class="where" title={hello.servers}>{formatEnsembleName(hello)}</span>}
        <a class={`health ${summary.tone}`} href="#servers">
          <span role="status">{summary.text}</span>
        </a>
        <span class="mode">
          {hello !== null && hello.user !== null && `${escapeInvisible(hello.user)}, `}
          {hello === null ? "" : hello.mayWrite ? "may write" : "read-only"}
        </span>
        {hasLogin() && contact !== "refused" && (
          <button
            type="button"
            class="small"
            onClick={() => {
              // Log out only when the page unloads: if something was typed, the browser first asks the user.
              addEventListener("pagehide", logOut, { once: true });
              // The next user must not get this one's place in the tree.
              location.replace(location.pathname);
            }}
          >
            Log out
          </button>
        )}
        <Keys />
      </header>
      {problem === null ? null : <p class="banner" role="alert">{problem}</p>}
      {contact === "refused" && (
        <LoginPage
          reason={reason}
          onLogin={() => {
            setContact("open");
            listening.current();
          }}
        />
      )}
      {!isLockedOut && (
        <main>
          {/* Only hidden in other views: open znodes and begun changes stay. */}
          {wasInTree.current && (
            <TreePage
              path={route.path}
              isShown={route.view === "tree"}
              abilities={abilities}
              treeChanges={treeChanges + returns}
              znodeChange={znodeChange}
              returns={returns}
              ensemble={ensemble}
            />
          )}
          {route.view === "servers" && <EnsemblePage ensemble={ensemble} abilities={abilities} />}
          {route.view === "locks" && <Locks returns={returns} />}
        </main>
      )}
    </>
  );
}

/** @returns A short label for the ensemble. */
function formatEnsembleName({ servers, chroot, isLocal }: PageEvents["hello"]): string {
  const [first, ...more] = servers.split(",");
  return (isLocal ? "local ensemble" : first + (more.length > 0 ? ` +${more.length}` : "")) +
    escapeInvisible(chroot);
}

/** @returns What is wrong with the connections; null if nothing is. */
function findConnectionProblem(
  contact: Contact,
  refusal: string,
  session: ConnectionView | null,
): string | null {
  if (contact === "refused") return null;
  if (contact === "lost") {
    return (refusal || "The console has stopped, or cannot be reached.") +
      " This page will reconnect automatically.";
  }
  if (session === null || session.state === "connected" || session.state === "closed") return null;
  if (session.state === "connectedReadOnly") return "The server has no quorum: what you see may be stale.";
  const reason = session.reason === null ? "" : ` ${session.reason}.`;
  if (session.state === "authFailed") return `The servers refuse the credentials of this console.${reason}`;
  return `No server answers at the moment.${reason} Trying again.`;
}

// The first click of a double click may put another button under the pointer, such as one that writes.
addEventListener("click", (event) => {
  if (event.detail < 2 || (event.target as Element).closest("button") === null) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });

document.body.replaceChildren();
render(<App />, document.body);
