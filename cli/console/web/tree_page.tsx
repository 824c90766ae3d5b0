import { useState } from "preact/hooks";
import type { EnsembleView } from "../ensemble_messages.ts";
import type { Change } from "./changes/change.ts";
import { ChangeForm } from "./changes/change_form.tsx";
import { Greeting } from "./greeting.tsx";
import { Undo } from "./changes/undo.tsx";
import { Search } from "./search.tsx";
import { formatInteger } from "./text.ts";
import { type Marks, Tree } from "./tree.tsx";
import { type Abilities, ZnodePanel } from "./znode_panel.tsx";

const nothing: ReadonlySet<string> = new Set();

/** The tree and the selected znode, side by side or one above the other. */
export function TreePage({ path, isShown, abilities, treeChanges, znodeChange, returns, ensemble, isLocal }: {
  readonly path: string;
  /** False while another view is shown. */
  readonly isShown: boolean;
  readonly abilities: Abilities;
  readonly treeChanges: number;
  readonly znodeChange: { readonly path: string; readonly count: number };
  readonly ensemble: EnsembleView;
  readonly isLocal: boolean;
  /** Incremented each time the page reconnects. */
  readonly returns: number;
}) {
  const [isSearching, setIsSearching] = useState(false);
  const [marked, setMarked] = useState(nothing);
  /** The bulk change that the user has begun for the marked znodes. */
  const [change, setChange] = useState<Change | null>(null);
  /** The paths that were deleted last; null once they are restored or the user has dismissed the offer. */
  const [deleted, setDeleted] = useState<readonly string[] | null>(null);
  const onDeleted = (paths: readonly string[]) => setDeleted(abilities.hasHistory ? paths : null);
  const marks: Marks = {
    paths: marked,
    toggle: (each) => setMarked((before) => before.symmetricDifference(new Set([each]))),
  };
  const clear = () => {
    setMarked(nothing);
    setChange(null);
  };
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
            marks={abilities.mayWrite ? marks : null}
          />
        </div>
        {marked.size > 0 && (
          <p class="marked" role="status">
            <b>{formatInteger(marked.size)} marked</b>
            <button type="button" onClick={() => setChange({ op: "deleteAll", paths: [...marked] })}>
              Delete …
            </button>
            <button type="button" onClick={clear}>Clear</button>
          </p>
        )}
      </section>
      {change !== null
        ? (
          <article class="znode">
            <ChangeForm
              change={change}
              now={null}
              onDone={clear}
              onDeleted={onDeleted}
              onRefused={() => {}}
            />
          </article>
        )
        : (
          <ZnodePanel
            key={path}
            path={path}
            onDeleted={onDeleted}
            abilities={abilities}
            changes={returns + (znodeChange.path === path ? znodeChange.count : 0)}
          >
            {path === "/" && isShown && <Greeting key="greeting" ensemble={ensemble} isLocal={isLocal} />}
          </ZnodePanel>
        )}
      {deleted !== null && <Undo key={deleted.join()} paths={deleted} onDone={() => setDeleted(null)} />}
    </div>
  );
}
