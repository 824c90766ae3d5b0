/** The form to restore a deleted znode and its subtree. */
import { useEffect, useState } from "preact/hooks";
import type { UndeletePlan } from "../../messages.ts";
import { get } from "../api.ts";
import { formatInteger } from "../text.ts";
import type { FormProps } from "./change.ts";
import { PathList } from "./path_list.tsx";
import { Steps } from "./steps.tsx";
import { formatCount } from "../../../lib/kit/text/quantities.ts";

export function UndeleteForm({ change: { path }, onDone, onRefused }: FormProps<"undelete">) {
  const [refusals, setRefusals] = useState(0);
  const [plan, setPlan] = useState<UndeletePlan | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  useEffect(() => {
    const own = new AbortController();
    get<UndeletePlan>("undelete", { path }, own.signal).then(setPlan, (error: Error) => {
      if (!own.signal.aborted) setProblem(error.message);
    });
    return () => own.abort();
  }, [refusals]);
  return (
    <Steps
      title="Restore deleted znodes"
      ready={plan === null || plan.znodes === 0 ? null : {
        request: { op: "undelete", path, znodes: plan.znodes },
        verb: `Create ${formatCount(plan.znodes, "znode")}`,
        then: path,
      }}
      review={
        <>
          {plan === null && problem === null && (
            <p class="quiet" role="status">Reading the files of the server …</p>
          )}
          {problem !== null && <p class="problem" role="alert">{problem}</p>}
          {plan !== null && (
            <>
              <PathList paths={plan.paths} total={plan.znodes} />
              <p>
                They get the data and the ACLs that they had before they were deleted. Ephemeral znodes do not
                come back.
                {plan.kept > 0 && ` ${formatInteger(plan.kept)} already exist and will not be changed.`}
              </p>
            </>
          )}
        </>
      }
      onDone={onDone}
      onRefused={() => {
        setRefusals(refusals + 1);
        onRefused();
      }}
    />
  );
}
