/** The tree as a virtual list: only visible lines are rendered, and others are fetched on demand. */
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { childPath, parentPath } from "../../../src/protocol/path.ts";
import type { RowsReply, RowsRequest, TreeRow } from "../messages.ts";
import { listAncestorPaths } from "../../lib/subtrees/nested_paths.ts";
import { get, isUnanswered, post } from "./api.ts";
import { goTo, parseRoute } from "./route.ts";
import { escapeInvisible, formatInteger } from "./text.ts";
import { Waiting } from "./waiting.tsx";
import { readWhileVisible } from "./while_visible.ts";
import { formatBytes } from "../../lib/kit/text/quantities.ts";

const rowHeight = 25;
/** Number of lines that are loaded above and below the visible ones. */
const margin = 60;
/** Maximum list height in pixels, as browsers limit element heights. Longer lists use scaled scrolling. */
const heightMax = 8_000_000;
/** Interval at which the child counts and sizes in the visible lines are refreshed, in ms. */
const refreshMs = 3_000;

/** Keys pressed within this time of each other count as one typed name. */
const typingMs = 800;

/** The znodes that the user has marked for a bulk change. */
export interface Marks {
  readonly paths: ReadonlySet<string>;
  readonly toggle: (path: string) => void;
  readonly remove: (paths: readonly string[]) => void;
}

const nothing: RowsReply = { total: 1, from: 0, rows: [], found: null, missing: [] };

/** True if the list exceeds the maximum height, so that scrolling is scaled. */
function isScaled({ total }: RowsReply): boolean {
  return total * rowHeight > heightMax;
}

/** Reads lines of the tree, one request at a time, and draws them. */
class Loader {
  readonly open = new Set<string>();
  marks: Marks | null = null;
  #wanted: RowsRequest | null = null;
  #isBusy = false;
  readonly #show: (reply: RowsReply) => void;
  readonly #showProblem: (message: string) => void;

  constructor(show: (reply: RowsReply) => void, showProblem: (message: string) => void) {
    this.#show = show;
    this.#showProblem = showProblem;
  }

  /** If called several times during a request, only the last call is carried out. */
  load(from: number, count: number, find?: string): void {
    const pending = this.#wanted?.find;
    const marked = [...this.marks?.paths ?? []];
    this.#wanted = { open: [...this.open], from, count, find: find ?? pending, marked };
    if (!this.#isBusy) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isBusy = true;
    while (this.#wanted !== null) {
      const wanted = this.#wanted;
      this.#wanted = null;
      try {
        const reply = await readWhileVisible((signal) => post<RowsReply>("rows", wanted, signal));
        if (reply.missing.length > 0) this.marks?.remove(reply.missing);
        this.#show(reply);
      } catch (error) {
        // The banner reports a console that does not respond. The next refresh tries again.
        if (!isUnanswered(error)) this.#showProblem((error as Error).message);
      }
    }
    this.#isBusy = false;
  }
}

export function Tree({ selected, isShown, changes, marks }: {
  readonly selected: string;
  /** While the tree is hidden, it loads nothing. */
  readonly isShown: boolean;
  readonly changes: number;
  /** The marked znodes; null if the page is read-only. */
  readonly marks: Marks | null;
}) {
  const box = useRef<HTMLDivElement>(null);
  const [reply, setReply] = useState(nothing);
  const [problem, setProblem] = useState<string | null>(null);
  const [, redraw] = useState(0);
  const latest = useRef(reply);
  /** Line to select as soon as it is loaded. */
  const lineToSelect = useRef<number | null>(null);
  const loader = useRef<Loader>(null);
  /** Letters of a name that is being typed. */
  const typed = useRef("");
  const typing = useRef<ReturnType<typeof setTimeout>>(undefined);

  loader.current ??= new Loader((next) => {
    latest.current = next;
    setReply(next);
    setProblem(null);
    if (next.found !== null) showLine(next.found);
    const wanted = lineToSelect.current;
    const row = wanted === null ? undefined : next.rows[wanted - next.from];
    if (row === undefined) return;
    lineToSelect.current = null;
    goTo(row.path);
  }, setProblem);
  loader.current.marks = marks;

  const viewHeight = () => box.current?.clientHeight || 600;
  const visibleCount = () => Math.ceil(viewHeight() / rowHeight);
  const heightOf = (total: number) => Math.min(total * rowHeight, heightMax);
  /** Index of the top line; may be fractional. */
  const topLine = () => {
    const { total } = latest.current;
    const way = heightOf(total) - viewHeight();
    if (way <= 0) return 0;
    return Math.min(1, (box.current?.scrollTop ?? 0) / way) * (total - viewHeight() / rowHeight);
  };
  const loadVisible = (find?: string) => {
    const from = Math.max(0, Math.floor(topLine()) - margin);
    loader.current?.load(from, Math.min(500, visibleCount() + 2 * margin), find);
  };

  /** Scrolls a line into view. A line that is far away is centred. */
  function showLine(line: number): void {
    const element = box.current;
    if (element === null) return;
    const top = topLine();
    const count = viewHeight() / rowHeight;
    if (line >= top && line + 1 <= top + count) return;
    const { total } = latest.current;
    const target = line < top ? line : line + 1 - count;
    const isFar = Math.abs(target - top) > count;
    const start = isFar ? line - count / 2 : target;
    // The latest reply may have made the list longer, and has not been rendered yet, so set the height now.
    (element.firstElementChild as HTMLElement).style.height = `${heightOf(total)}px`;
    element.scrollTop = start / (total - count) * (heightOf(total) - viewHeight());
  }

  // Layout effects do not wait for the first paint, so the lines come sooner.
  useLayoutEffect(() => {
    if (isShown) loadVisible();
  }, [changes, isShown]);
  useLayoutEffect(() => {
    const isShown = latest.current.rows.some(({ path }) => path === selected);
    for (const path of listAncestorPaths(selected)) loader.current?.open.add(path);
    if (isShown) {
      showLine(latest.current.rows.findIndex(({ path }) => path === selected) + latest.current.from);
    } else loadVisible(selected);
  }, [selected]);
  useEffect(() => {
    const timer = setInterval(() => {
      if (isShown && document.visibilityState === "visible") loadVisible();
    }, refreshMs);
    return () => clearInterval(timer);
  }, [isShown]);

  const onScroll = () => {
    if (isScaled(latest.current)) redraw((count) => count + 1);
    const first = topLine();
    const { from, rows, total } = latest.current;
    const last = Math.min(total, first + visibleCount() + 1);
    if (
      first - margin / 3 < from && from > 0 ||
      last + margin / 3 > from + rows.length && from + rows.length < total
    ) {
      loadVisible();
    }
  };
  const toggle = (path: string, isOpen: boolean) => {
    if (path === "/") return;
    if (isOpen) loader.current?.open.delete(path);
    else loader.current?.open.add(path);
    loadVisible();
  };
  const selectLine = (line: number) => {
    const { from, rows, total } = latest.current;
    const wanted = Math.min(total - 1, Math.max(0, line));
    const row = rows[wanted - from];
    if (row !== undefined) return goTo(row.path);
    lineToSelect.current = wanted;
    showLine(wanted);
    loadVisible();
  };
  /** Type-ahead: selects the next znode whose name starts with the letters just typed. */
  const jump = async (letter: string, current: string) => {
    clearTimeout(typing.current);
    typing.current = setTimeout(() => typed.current = "", typingMs);
    const isFirst = typed.current === "";
    const start = typed.current += letter.toLowerCase();
    const { rows } = latest.current;
    const at = rows.findIndex(({ path }) => path === current) + (isFirst ? 1 : 0);
    const row = [...rows.slice(at), ...rows.slice(0, at)].find(({ name }) =>
      name.toLowerCase().startsWith(start)
    );
    if (row !== undefined) return goTo(row.path);
    // The name may be among the lines that are not loaded.
    const text = childPath(parentPath(current), start);
    const [found] = await get<string[]>("paths", { text }).catch(() => []);
    if (found !== undefined && typed.current === start) goTo(found);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const { from, rows } = latest.current;
    // Read the selection from the URL, since the page may not have re-rendered since the last key press.
    const { path: current } = parseRoute(location.hash);
    const at = rows.findIndex(({ path }) => path === current);
    const row = rows[at];
    const line = at < 0 ? Math.floor(topLine()) : from + at;
    const lineOfKey: Record<string, number> = {
      ArrowDown: line + 1,
      ArrowUp: line - 1,
      PageDown: line + visibleCount() - 1,
      PageUp: line - visibleCount() + 1,
      Home: 0,
      End: latest.current.total - 1,
    };
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key in lineOfKey) selectLine(lineOfKey[event.key]);
    else if (event.key === "ArrowRight" && row !== undefined) {
      if (row.isOpen) selectLine(line + 1);
      else toggle(row.path, false);
    } else if (event.key === "ArrowLeft") {
      // After a jump, the selected znode's row may not be loaded yet.
      if (row?.isOpen === true && row.path !== "/") toggle(row.path, true);
      else goTo(parentPath(current));
    } else if (event.key === " " && marks !== null && typed.current.length === 0) marks.toggle(current);
    else if ((event.key === "Enter" || event.key === " ") && row !== undefined) toggle(row.path, row.isOpen);
    else if (event.key.length === 1 && !"/?".includes(event.key)) jump(event.key, current);
    else return;
    event.preventDefault();
  };

  const shift = (box.current?.scrollTop ?? 0) - topLine() * rowHeight;
  const active = reply.rows.findIndex(({ path }) => path === selected);
  return (
    <>
      {problem !== null && <p class="problem late" role="alert">{problem}</p>}
      <div
        class="tree"
        ref={box}
        role="tree"
        aria-label="Znodes"
        tabIndex={0}
        aria-activedescendant={active < 0 ? undefined : `line-${reply.from + active}`}
        onScroll={onScroll}
        onKeyDown={onKeyDown}
      >
        {reply === nothing && problem === null && <Waiting />}
        <div class="lines" style={{ height: `${heightOf(reply.total)}px` }}>
          {reply.rows.map((row, i) => (
            <Line
              key={row.path}
              row={row}
              line={reply.from + i}
              top={(reply.from + i) * rowHeight + (isScaled(reply) ? shift : 0)}
              isSelected={row.path === selected}
              marks={marks}
              onToggle={toggle}
            />
          ))}
        </div>
      </div>
    </>
  );
}

/**
 * Shows a znode's name. A name that does not fit is truncated in the middle to keep its sequence number,
 * which distinguishes the children of a lock.
 */
function Name({ text }: { readonly text: string }) {
  const at = text.search(/(?:[a-z]{1,6}-|__[a-z]{4,5}__)?\d{10}$/i);
  if (at <= 0) return <bdi class="name" title={text}>{text}</bdi>;
  return (
    <bdi class="name numbered" title={text}>
      <span>{text.slice(0, at)}</span>
      {text.slice(at)}
    </bdi>
  );
}

/** The deepest levels are indented less, to leave room for names. */
function computeIndent(depth: number): string {
  return `min(${6 + Math.min(depth, 8) * 16 + Math.max(0, depth - 8) * 5}px, 55%)`;
}

function Line({ row, line, top, isSelected, marks, onToggle }: {
  readonly row: TreeRow;
  readonly line: number;
  readonly top: number;
  readonly isSelected: boolean;
  readonly marks: Marks | null;
  readonly onToggle: (path: string, isOpen: boolean) => void;
}) {
  const { path, name, depth, isOpen, info } = row;
  const hasChildren = info !== null && info.children > 0;
  return (
    <div
      id={`line-${line}`}
      class={isSelected ? "line selected" : "line"}
      role="treeitem"
      aria-level={depth + 1}
      aria-selected={isSelected}
      aria-expanded={hasChildren ? isOpen : undefined}
      style={{ top: `${top}px`, paddingLeft: computeIndent(depth) }}
      onClick={(event) => {
        // Ignore the second click of a double-click, which would collapse the znode again.
        if (event.detail > 1) return;
        if (hasChildren && (isSelected || !isOpen)) onToggle(path, isOpen);
        goTo(path);
      }}
    >
      <span
        class="knob"
        aria-hidden="true"
        onClick={(event) => {
          event.stopPropagation();
          onToggle(path, isOpen);
        }}
      >
        {hasChildren ? isOpen ? "▾" : "▸" : ""}
      </span>
      <Name text={escapeInvisible(name)} />
      {info !== null && info.kind !== "persistent" && info.kind !== "lasting" && (
        <span class="tag">{info.kind}</span>
      )}
      {info?.isHidden === true && <span class="tag">no access</span>}
      <span class="facts">
        {hasChildren
          ? formatInteger(info.children)
          : info !== null && info.dataBytes > 0
          ? formatBytes(info.dataBytes)
          : ""}
      </span>
      {marks !== null && (
        <input
          type="checkbox"
          tabIndex={-1}
          disabled={path === "/"}
          aria-label={`Mark ${name}`}
          title="Mark this znode (Space) to delete several at once"
          checked={marks.paths.has(path)}
          onClick={(event) => event.stopPropagation()}
          onChange={() => marks.toggle(path)}
        />
      )}
    </div>
  );
}
