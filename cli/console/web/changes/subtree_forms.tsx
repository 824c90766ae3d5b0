/** Forms to copy, move and delete subtrees. */
import { useEffect, useState } from "preact/hooks";
import type { SubtreeSize } from "../../messages.ts";
import { post } from "../api.ts";
import { Path } from "../path.tsx";
import { parentOf } from "../place.ts";
import { formatInteger } from "../text.ts";
import type { FormProps } from "./change.ts";
import { useDraft } from "./drafts.ts";
import { PathList } from "./path_list.tsx";
import { Steps } from "./steps.tsx";
import { formatCount } from "../../../lib/kit/text/quantities.ts";

const listed = 12;

/** @returns The number of znodes that a change affects; null until they have been counted. */
function useSize(
  paths: readonly string[],
): { readonly znodes: number | null; readonly problem: string | null; readonly count: () => void } {
  const [znodes, setZnodes] = useState<number | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const count = () => {
    post<SubtreeSize>("size", { paths }).then((found) => setZnodes(found.znodes))
      .catch((error: Error) => setProblem(error.message));
  };
  useEffect(count, []);
  return { znodes, problem, count };
}

export function DeleteForm(
  { change: { paths }, now, onDone, onDeleted, onRefused }: FormProps<"deleteAll">,
) {
  const { znodes, problem, count } = useSize(paths);
  const below = (znodes ?? 0) - paths.length;
  return (
    <Steps
      title="Delete"
      ready={znodes === null ? null : {
        request: znodes === 1 && now !== null
          ? { op: "delete", path: paths[0], version: now.version }
          : { op: "deleteAll", paths, znodes },
        verb: znodes === 1 ? "Delete" : `Delete ${formatInteger(znodes)} znodes`,
        isDangerous: true,
        then: parentOf(paths[0]),
        onWritten: () => onDeleted(paths),
      }}
      review={
        <>
          <PathList paths={paths.slice(0, listed)} total={paths.length} />
          {znodes !== null && (
            <p>
              {below > 0
                ? (
                  <>
                    <b>{formatCount(below, "znode")} below</b> {paths.length === 1 ? "it" : "them"}{" "}
                    will be deleted, too.
                  </>
                )
                : "It has no children."} If somebody creates more meanwhile, nothing is deleted.
            </p>
          )}
          {problem !== null && <p class="problem" role="alert">{problem}</p>}
        </>
      }
      onDone={onDone}
      onRefused={() => {
        count();
        onRefused();
      }}
    />
  );
}

export function CopyForm({ change: { op, path }, onDone, onRefused }: FormProps<"copy" | "move">) {
  const form = `${op} ${path}`;
  const [to, setTo] = useDraft(form, "to", path);
  const { znodes, problem } = useSize([path]);
  const verb = op === "copy" ? "Copy" : "Move";
  const isReady = znodes !== null && to !== path && to.startsWith("/") && to.length > 1;
  return (
    <Steps
      form={form}
      title={`${verb} this znode and its subtree`}
      ready={isReady ? { request: { op, path, to }, verb, then: to } : null}
      review={
        <>
          <p>
            {verb} {formatCount(znodes ?? 0, "znode")} with data and ACLs from <Path path={path} /> to{" "}
            <Path path={to} />.
          </p>
          <p class="quiet">
            {op === "copy"
              ? "Ephemeral znodes are left out."
              : "Clients that watch the old path will see a deletion. Ephemeral znodes cannot be moved."}
          </p>
        </>
      }
      onDone={onDone}
      onRefused={onRefused}
    >
      <label class="field">
        New path
        <input value={to} required spellcheck={false} onInput={(event) => setTo(event.currentTarget.value)} />
      </label>
      {problem !== null && <p class="problem" role="alert">{problem}</p>}
    </Steps>
  );
}
