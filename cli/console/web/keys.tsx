import { useEffect, useRef } from "preact/hooks";

const keys: readonly (readonly [keys: string, does: string])[] = [
  ["↑ ↓ Page Up, Home, …", "select another znode"],
  ["→ ←", "expand or collapse the znode, or go to its parent"],
  ["Enter", "expand or collapse the znode"],
  ["a letter, or more", "go to the next name that starts with these letters"],
  ["Space", "mark the znode (if the console may write)"],
  ["/", "go to the search field"],
  ["Ctrl+Enter", "in a form: preview the change, then apply it"],
  ["Esc", "go back one step"],
  ["?", "show this list"],
];

/** The list of keyboard shortcuts, opened by a button or by the `?` key. */
export function Keys() {
  const box = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isTyping = (event.target as Element).closest?.("input, textarea, select") !== null;
      if (event.key !== "?" || isTyping) return;
      event.preventDefault();
      if (box.current?.open === true) box.current.close();
      else box.current?.showModal();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  return (
    <>
      <button
        type="button"
        class="small"
        aria-label="Keys"
        title="Keys (?)"
        onClick={() => box.current?.showModal()}
      >
        ?
      </button>
      <dialog ref={box} aria-label="Keys" onClick={() => box.current?.close()}>
        <dl>
          {keys.map(([key, does]) => (
            <div key={key}>
              <dt>{key}</dt>
              <dd>{does}</dd>
            </div>
          ))}
        </dl>
      </dialog>
    </>
  );
}
