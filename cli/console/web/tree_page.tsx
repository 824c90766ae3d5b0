import { useState } from "preact/hooks";
import type { EnsembleView } from "../ensemble_messages.ts";
import type { Written } from "../messages.ts";
import { ChangeForm } from "./changes/change_form.tsx";
import { listDrafts } from "./changes/drafts.ts";
import { Path } from "./path.tsx";
import { toHref } from "./route.ts";
import { Greeting } from "./greeting.tsx";
import { Undo } from "./changes/undo.tsx";
import { Search } from "./search.tsx";
import { formatInteger } from "./text.ts";
import { type Marks, Tree } from "./tree.tsx";
import { type Abilities, ZnodePanel } from "./znode_panel.tsx";

const nothing: ReadonlySet<string> = new Set();

/** The tree and the selected znode, side by side or one above the other. */
export function TreePage({ path, isShown, abilities, treeChanges, znodeChange, returns, ensemble }: {
  readonly path: string;
  /** False while another view is shown. */
  readonly isShown: boolean;
  readonly abilities: Abilities;
  readonly treeChanges: number;
  readonly znodeChange: { readonly path: string; readonly count: number };
  readonly ensemble: EnsembleView;
  /** Incremented each time the page reconnects. */
  readonly returns: number;
}) {
  const [isSearching, setIsSearching] = useState(false);
  const [marked, setMarked] = useState(nothing);
  /** True while the form to delete the marked znodes is open. */
  const [isDeleting, setIsDeleting] = useState(false);
  /** The last write that can be undone, or has failed or lost something; null once it is dismissed. */
  const [written, setWritten] = useState<Written | null>(null);
  const onWritten = (next: Written) => {
    if (next.problem || next.losses?.length || (next.deletion && abilities.hasHistory)) setWritten(next);
  };
  if (isDeleting && marked.size === 0) setIsDeleting(false);
  const { mayWrite, isLocal } = abilities;
  const marks: Marks = {
    paths: marked,
    toggle: (each) => setMarked((before) => before.symmetricDifference(new Set([each]))),
    remove: (paths) => setMarked((before) => before.difference(new Set(paths))),
  };
  // The tree may no longer lead to a draft: its znode can be deleted.
  const drafts = new Set(listDrafts().map((draft) => draft.path).filter((each) => each !== path));
  return (
    <div class="split" hidden={!isShown}>
      <section class="side" aria-label="Tree">
        <Search onSearch={setIsSearching} />
        {/* Not removed during a search: it keeps its place. */}
        <div class="fill" hidden={isSearching}>
          <Tree
            selected={path}
            isShown={isShown}
            changes={treeChanges}
            marks={mayWrite ? marks : null}
          />
        </div>
        {drafts.size > 0 && (
          <p class="marked drafts">
            Unsaved edits: {[...drafts].map((each) => (
              <a key={each} href={toHref(each)}>
                <Path path={each} />
              </a>
            ))}
          </p>
        )}
        {marked.size > 0 && (
          <p class="marked" role="status">
            <b>{formatInteger(marked.size)} marked</b>
            <button type="button" onClick={() => setIsDeleting(true)}>
              Delete …
            </button>
            <button type="button" onClick={() => setMarked(nothing)}>Clear</button>
          </p>
        )}
      </section>
      {isDeleting && marked.size > 0
        ? (
          <article class="znode">
            <ChangeForm
              change={{ op: "deleteAll", paths: [...marked] }}
              now={null}
              onDone={() => setIsDeleting(false)}
              onWritten={(next) => {
                if (next.deletion !== undefined) marks.remove([...marked]);
                onWritten(next);
              }}
              onRefused={() => {}}
            />
          </article>
        )
        : (
          <ZnodePanel
            key={path}
            path={path}
            onWritten={onWritten}
            abilities={abilities}
            changes={returns + (znodeChange.path === path ? znodeChange.count : 0)}
          >
            {path === "/" && isShown && (
              <Greeting key="greeting" ensemble={ensemble} isLocal={isLocal} returns={returns} />
            )}
          </ZnodePanel>
        )}
      {written !== null && (
        <Undo
          key={written}
          written={written}
          onDone={() => setWritten(null)}
        />
      )}
    </div>
  );
}
