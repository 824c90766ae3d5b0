import { useState } from "preact/hooks";
import type { Deletion, Written } from "../../messages.ts";
import { Path } from "../path.tsx";
import { goTo } from "../route.ts";
import { formatInteger } from "../text.ts";
import { sendWrite } from "./send_write.ts";

/** Says what the last write could not do, and offers to restore the znodes that it deleted. */
export function Undo({ written: { problem, deletion, losses = [] }, onDone }: {
  readonly written: Written;
  readonly onDone: () => void;
}) {
  const [isBusy, setIsBusy] = useState(false);
  const [text, setText] = useState(problem ?? joinSentences(losses));
  /** The subtrees that can still be put back. */
  const [paths, setPaths] = useState(deletion?.restorable ?? []);
  const putBack = async (deletion: Deletion) => {
    setIsBusy(true);
    const written = await sendWrite({ op: "undo", deletion: { ...deletion, restorable: paths } }, undefined)
      .catch((error: Error): Written => ({ problem: error.message }));
    const failed = written.problem === undefined ? [] : written.deletion?.restorable ?? paths;
    if (failed.length < paths.length) goTo(paths.find((path) => !failed.includes(path))!);
    const found = [deletion.warnings, written.losses ?? [], written.problem ?? []].flat();
    if (found.length === 0) return onDone();
    setText(joinSentences(found));
    setPaths(failed);
    setIsBusy(false);
  };
  return (
    <p class="undo" role="status">
      <span>
        {text !== "" || deletion === undefined ? text : (
          <>
            Deleted <Path path={deletion.paths[0]} />
            {deletion.paths.length > 1 && ` and ${formatInteger(deletion.paths.length - 1)} more`}
          </>
        )}
      </span>
      {deletion !== undefined && paths.length > 0 && (
        <button type="button" class="main" disabled={isBusy} onClick={() => putBack(deletion)}>
          {isBusy ? "Putting back …" : "Put back"}
        </button>
      )}
      <button type="button" aria-label="Close" onClick={onDone}>×</button>
    </p>
  );
}

function joinSentences(sentences: readonly string[]): string {
  return sentences.map((each) => each.replace(/\.?$/, ".")).join(" ");
}
