import { useState } from "preact/hooks";
import type { Preview, Written } from "../../messages.ts";
import { post } from "../api.ts";
import { Path } from "../path.tsx";
import { goTo } from "../route.ts";
import { formatInteger } from "../text.ts";
import { sendWrite } from "./send_write.ts";

/** Says what the last write could not do, and offers to restore the znodes that it deleted. */
export function Undo({ written: { problem, deletion, losses = [] }, hasHistory, onDone }: {
  readonly written: Written;
  readonly hasHistory: boolean;
  readonly onDone: () => void;
}) {
  const [isBusy, setIsBusy] = useState(false);
  const [text, setText] = useState(problem ?? joinSentences(losses));
  /** The subtrees that can still be put back. */
  const [paths, setPaths] = useState(hasHistory ? deletion?.restorable ?? [] : []);
  const putBack = async () => {
    setIsBusy(true);
    const found = [...deletion?.warnings ?? []];
    const failed: string[] = [];
    for (const path of paths) {
      try {
        const request = { op: "undelete", path, at: deletion?.at } as const;
        const { seen, warnings = [] } = await post<Preview>("preview", request);
        const { problem, losses = [] } = await sendWrite(request, seen);
        if (problem !== undefined) throw new Error(problem);
        found.push(...warnings, ...losses);
      } catch (error) {
        found.push((error as Error).message);
        failed.push(path);
      }
    }
    if (failed.length < paths.length) goTo(paths.find((path) => !failed.includes(path))!);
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
      {paths.length > 0 && (
        <button type="button" class="main" disabled={isBusy} onClick={putBack}>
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
