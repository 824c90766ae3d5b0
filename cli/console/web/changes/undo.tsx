import { useState } from "preact/hooks";
import type { Preview, Written } from "../../messages.ts";
import { post } from "../api.ts";
import { Path } from "../path.tsx";
import { goTo } from "../place.ts";
import { formatInteger } from "../text.ts";

/** Says what the last write could not do, or offers to restore the znodes that it deleted. */
export function Undo(
  { written: { deletion, losses = [] }, onDone }: { readonly written: Written; readonly onDone: () => void },
) {
  const [isBusy, setIsBusy] = useState(false);
  const [problems, setProblems] = useState(losses);
  /** The subtrees that can still be put back. */
  const [paths, setPaths] = useState(deletion?.paths ?? []);
  const putBack = async () => {
    setIsBusy(true);
    const found = [...deletion?.warnings ?? []];
    const failed: string[] = [];
    for (const path of paths) {
      try {
        const request = { op: "undelete", path, at: deletion?.at };
        const { seen, warnings = [] } = await post<Preview>("preview", request);
        const { losses = [] } = await post<Written>("write", { ...request, seen });
        found.push(...warnings, ...losses);
      } catch (error) {
        found.push((error as Error).message.replace(/\.$/, ""));
        failed.push(path);
      }
    }
    if (failed.length < paths.length) goTo(paths.find((path) => !failed.includes(path))!);
    if (found.length === 0) return onDone();
    setProblems(found);
    setPaths(failed);
    setIsBusy(false);
  };
  return (
    <p class="undo" role="status">
      <span>
        {problems.length > 0 ? `${problems.join(". ")}.` : (
          <>
            Deleted <Path path={paths[0]} />
            {paths.length > 1 && ` and ${formatInteger(paths.length - 1)} more`}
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
