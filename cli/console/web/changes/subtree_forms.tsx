/** Forms to copy, move and delete subtrees. */
import { parentPath } from "../../../../src/protocol/path.ts";
import { Path } from "../path.tsx";
import { formatInteger } from "../text.ts";
import type { FormProps } from "./change.ts";
import { useDraft } from "./drafts.ts";
import { PathList } from "./path_list.tsx";
import { Steps } from "./steps.tsx";
import { formatCount } from "../../../lib/kit/text/quantities.ts";

const listed = 12;

export function DeleteForm({ change: { paths }, ...events }: FormProps<"deleteAll">) {
  return (
    <Steps
      title="Delete"
      ready={{
        request: { op: "deleteAll", paths },
        verb: ({ znodes }) => znodes === 1 ? "Delete" : `Delete ${formatInteger(znodes)} znodes`,
        isDangerous: true,
        then: parentPath(paths[0]),
      }}
      review={({ znodes }) => (
        <>
          <PathList paths={paths.slice(0, listed)} total={paths.length} />
          <p>
            {znodes > paths.length
              ? (
                <>
                  <b>{formatCount(znodes - paths.length, "znode")} below</b>{" "}
                  {paths.length === 1 ? "it" : "them"} will be deleted, too.
                </>
              )
              : paths.length === 1
              ? "It has no children."
              : "No other znode is below them."}{" "}
            If somebody creates more before you confirm, nothing is deleted.
            {znodes > 1 && " What is created while the delete runs may be deleted, too."}
          </p>
        </>
      )}
      {...events}
    />
  );
}

export function CopyForm({ change: { op, path }, ...events }: FormProps<"copy" | "move">) {
  const form = `${op} ${path}`;
  const [to, setTo] = useDraft(form, "to", path);
  const verb = op === "copy" ? "Copy" : "Move";
  const isReady = to !== path && to !== "";
  return (
    <Steps
      form={form}
      title={`${verb} this znode and its subtree`}
      ready={isReady ? { request: { op, path, to }, verb, then: to } : null}
      review={({ znodes }) => (
        <>
          <p>
            {verb} {formatCount(znodes, "znode")} with data and ACLs from <Path path={path} /> to{" "}
            <Path path={to} />.
          </p>
          {op === "move" && <p class="quiet">Clients that watch the old path will see a deletion.</p>}
        </>
      )}
      {...events}
    >
      <label class="field">
        New path
        <input value={to} required spellcheck={false} onInput={(event) => setTo(event.currentTarget.value)} />
      </label>
    </Steps>
  );
}
