import { useState } from "preact/hooks";
import { formatInteger } from "./text.ts";

/** Browsers need seconds to lay out a megabyte of text. */
const shownMax = 100_000;

/** Text of any length. A very long text is cut until the user asks for the rest. */
export function LongText({ text }: { readonly text: string }) {
  const [isWhole, setIsWhole] = useState(false);
  const isCut = !isWhole && text.length > shownMax;
  return (
    <>
      <pre tabIndex={0}>{isCut ? text.slice(0, shownMax) : text}</pre>
      {isCut && (
        <p class="quiet">
          These are the first {formatInteger(shownMax)} of {formatInteger(text.length)} characters.{" "}
          <button type="button" class="small" onClick={() => setIsWhole(true)}>Show all</button>
        </p>
      )}
    </>
  );
}
