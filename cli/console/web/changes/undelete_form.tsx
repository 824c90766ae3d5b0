/** The form to restore a deleted znode and its subtree. */
import type { FormProps } from "./change.ts";
import { PathList } from "./path_list.tsx";
import { Steps } from "./steps.tsx";
import { formatCount } from "../../../lib/kit/text/quantities.ts";

export function UndeleteForm({ change: { path }, ...events }: FormProps<"undelete">) {
  return (
    <Steps
      title="Restore deleted znodes"
      ready={{
        request: { op: "undelete", path },
        verb: ({ znodes }) => `Restore ${formatCount(znodes, "znode")}`,
        then: path,
      }}
      review={({ paths = [], znodes }) =>
        znodes === 0 ? <p>All of these znodes exist, so none is written.</p> : (
          <>
            <PathList paths={paths} total={znodes} />
            <p>
              They get the data and the ACLs that they had before they were deleted. Ephemeral znodes do not
              come back.
            </p>
          </>
        )}
      {...events}
    />
  );
}
