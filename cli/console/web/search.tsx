import { useEffect, useRef, useState } from "preact/hooks";
import type { SearchLine } from "../messages.ts";
import { get, search } from "./api.ts";
import { goTo } from "./route.ts";
import { escapeInvisible, formatInteger } from "./text.ts";

type Found = Extract<SearchLine, { kind: "found" }>;

/** The search field, which also jumps to a path, and its results. */
export function Search({ onSearch }: { readonly onSearch: (isSearching: boolean) => void }) {
  const box = useRef<HTMLDivElement>(null);
  const field = useRef<HTMLInputElement>(null);
  const [found, setFound] = useState<readonly Found[] | null>(null);
  const [paths, setPaths] = useState<readonly string[]>([]);
  const [status, setStatus] = useState("");
  const running = useRef<AbortController>(null);

  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isTyping = (event.target as Element).closest?.("input, textarea, select") !== null;
      if (event.key === "Escape" && box.current?.contains(event.target as Element) === true) {
        close();
        // The tree is hidden until the next frame.
        requestAnimationFrame(() => document.querySelector<HTMLElement>(".tree")?.focus());
      }
      if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey) return;
      event.preventDefault();
      field.current?.select();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  const complete = async (text: string) => {
    const next = text.startsWith("/") ? await get<string[]>("paths", { text }).catch(() => []) : [];
    // Replies may arrive out of order.
    if (field.current?.value === text) setPaths(next);
  };
  const close = () => {
    running.current?.abort();
    setFound(null);
    onSearch(false);
  };
  const start = async (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const text = String(form.get("text"));
    close();
    if (text === "") return;
    const isInData = form.has("data");
    if (text.startsWith("/") && !isInData) return goTo(text.length > 1 ? text.replace(/\/+$/, "") : text);
    const own = new AbortController();
    running.current = own;
    onSearch(true);
    const all: Found[] = [];
    setFound([]);
    setStatus("Searching …");
    try {
      const query = { text, from: "/", ...(isInData ? { data: "" } : {}) };
      await search(query, own.signal, (line) => {
        if (line.kind === "found") {
          all.push(line);
          setFound([...all]);
        } else if (line.kind === "progress") {
          setStatus(`Searching … ${formatInteger(line.znodes)} znodes so far`);
        } else {
          const unread = line.unread > 0 ? ` ${formatInteger(line.unread)} could not be read.` : "";
          const end = line.limit === null ? "" : ` The results are incomplete: ${line.limit}.`;
          setStatus(
            `${formatInteger(all.length)} found in ${formatInteger(line.znodes)} znodes.${end}${unread}`,
          );
        }
      });
    } catch (error) {
      if (!own.signal.aborted) setStatus((error as Error).message);
    }
  };

  return (
    <div class="find" ref={box}>
      <form class="search" role="search" onSubmit={start}>
        <input
          ref={field}
          name="text"
          list="paths"
          onInput={(event) => complete(event.currentTarget.value)}
          type="search"
          placeholder="/path, or text to search for"
          title="Press / to focus this field"
          aria-label="Path or text to search for"
          autocomplete="off"
          spellcheck={false}
        />
        <datalist id="paths">{paths.map((path) => <option key={path} value={path} />)}</datalist>
        <label>
          <input
            type="checkbox"
            name="data"
            onChange={({ currentTarget: { form } }) => found !== null && form?.requestSubmit()}
          />{" "}
          in data
        </label>
      </form>
      {found !== null && (
        <div class="results">
          <p role="status">
            {status} <button type="button" onClick={close}>Back to the tree</button>
          </p>
          <ul class="plain">
            {found.map((each) => (
              <li key={`${each.in} ${each.path}`}>
                <button
                  type="button"
                  onClick={() => {
                    close();
                    goTo(each.path);
                  }}
                >
                  <bdi>{escapeInvisible(each.path)}</bdi>
                  {each.in === "data" && <small>{escapeInvisible(each.excerpt)}</small>}
                </button>
              </li>
            ))}
          </ul>
        </div>
      )}
    </div>
  );
}
