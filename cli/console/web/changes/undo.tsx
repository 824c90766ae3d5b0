import { useState } from "preact/hooks";
import type { UndeletePlan } from "../../messages.ts";
import { get, post } from "../api.ts";
import { Path } from "../path.tsx";
import { goTo } from "../place.ts";
import { formatInteger } from "../text.ts";

/** Offers to restore the znodes that were just deleted. */
export function Undo({ paths, onDone }: { readonly paths: readonly string[]; readonly onDone: () => void }) {
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  // Keep only the topmost paths: restoring a znode also restores its descendants.
  const outer = paths.filter((path) => !paths.some((other) => path.startsWith(`${other}/`)));
  const putBack = async () => {
    setIsBusy(true);
    setProblem(null);
    try {
      for (const path of outer) {
        const { znodes } = await get<UndeletePlan>("undelete", { path });
        if (znodes > 0) await post("write", { op: "undelete", path, znodes });
      }
      onDone();
      goTo(outer[0]);
    } catch (error) {
      setProblem((error as Error).message);
      setIsBusy(false);
    }
  };
  return (
    <p class="undo" role="status">
      <span>
        {problem ?? (
          <>
            Deleted <Path path={outer[0]} />
            {outer.length > 1 && ` and ${formatInteger(outer.length - 1)} more`}
          </>
        )}
      </span>
      <button type="button" class="main" disabled={isBusy} onClick={putBack}>
        {isBusy ? "Putting back …" : "Put back"}
      </button>
      <button type="button" aria-label="Close" onClick={onDone}>×</button>
    </p>
  );
}
