/** Forms to create a znode, change its data, or restore an old version. */
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { isSameBytes } from "../../../../src/base/bytes.ts";
import { childPath } from "../../../../src/protocol/path.ts";
import { formatForDiff } from "../data_view.ts";
import { DiffText } from "../diff_text.tsx";
import { Path } from "../path.tsx";
import type { FormProps, Present } from "./change.ts";
import { dataDraft, DataField, type Draft } from "./data_field.tsx";
import { forgetDrafts, getDraft, hasUnsavedInput, storeDraft, useDraft } from "./drafts.ts";
import { mergeDraft } from "./merge_draft.ts";
import { Steps } from "./steps.tsx";
import { formatBytes, formatCount } from "../../../lib/kit/text/quantities.ts";

type Bytes = Uint8Array<ArrayBuffer>;
const nothing: Bytes = new Uint8Array();

export function EditForm({ change: { path }, now, ...events }: FormProps<"set">) {
  const form = `set ${path}`;
  /** The state that the edit started from. The form is opened only on a znode that exists. */
  const [base, setBase] = useState(getDraft<Present>(form, "base") ?? now!);
  const [data, setData] = useState<Bytes | null>(base.data);
  const [note, setNote] = useState("");
  const isNew = now !== null && isOtherVersion(now, base);
  // If the new version equals the typed data, this user has just saved it, so it is not somebody else's
  // change.
  const isForeign = isNew && hasUnsavedInput(form) && (data === null || !isSameBytes(now.data, data));
  const startFrom = (next: Present, text: string) => {
    if (hasUnsavedInput(form)) storeDraft(form, "base", next);
    setBase(next);
    setData(next.data);
    setNote(text);
  };
  const merge = async (next: Present) => {
    const draft = getDraft<Draft>(form, dataDraft);
    const merged = draft === undefined ? null : await mergeDraft(draft, base.data, next.data);
    if (merged !== null) storeDraft(form, dataDraft, merged.draft);
    startFrom(next, describeMerge(merged?.clashes ?? null));
  };
  useEffect(() => {
    if (isNew && !hasUnsavedInput(form)) startFrom(now, "");
  }, [now]);
  const isChanged = data !== null && !isSameBytes(data, base.data);
  return (
    <Steps
      // A merge resets the form to its first step, so that the user sees the merged text.
      key={`${base.czxid} ${base.version}`}
      form={form}
      title="Edit the data"
      notice={isForeign
        ? (
          <ForeignChange base={base} now={now}>
            <button type="button" class="main" onClick={() => merge(now)}>Merge it with my text</button>
            <button
              type="button"
              onClick={() => {
                forgetDrafts(form);
                startFrom(now, "");
              }}
            >
              Throw my text away
            </button>
          </ForeignChange>
        )
        : now === null
        ? <p class="notice" role="alert">Somebody else deleted the znode. Your text stays here.</p>
        : isNew && hasUnsavedInput(form)
        ? <p class="notice" role="status">Saved: version {now.version} has your text.</p>
        : note !== "" && <p class="notice" role="status">{note}</p>}
      ready={isChanged && !isNew && now !== null
        ? {
          request: { op: "set", path, data: data.toBase64(), czxid: base.czxid, version: base.version },
          verb: "Write",
          then: null,
        }
        : null}
      review={() => (
        <>
          <p>Write version {base.version + 1}, if nobody else has written since version {base.version}:</p>
          <DataDiff before={base.data} after={data ?? nothing} />
        </>
      )}
      {...events}
    >
      <DataField
        form={form}
        before={base.data}
        onChange={(next) => {
          setData(next);
          if (getDraft(form, dataDraft) === undefined) forgetDrafts(form);
          else storeDraft(form, "base", base);
        }}
      />
    </Steps>
  );
}

function isOtherVersion(now: Present, base: Present): boolean {
  return now.czxid !== base.czxid || now.version !== base.version;
}

/** Shows what somebody else wrote after the form was opened. @param children The ways to go on. */
function ForeignChange({ base, now, children }: {
  readonly base: Present;
  readonly now: Present;
  readonly children: ComponentChildren;
}) {
  return (
    <div class="notice" role="alert">
      <p>
        <b>
          Somebody else {now.czxid === base.czxid ? `wrote version ${now.version}` : "created the znode anew"}
        </b>{" "}
        while you were editing version {base.version}. They changed:
      </p>
      <DataDiff before={base.data} after={now.data} />
      <p class="actions">{children}</p>
    </div>
  );
}

/** @param clashes Number of conflicts; null if the data is not mergeable text. */
function describeMerge(clashes: number | null): string {
  if (clashes === 0) return "Both changes were merged.";
  const mine = "The next step shows which of their changes you would overwrite.";
  return clashes === null
    ? `This data cannot be merged, so the field shows your version. ${mine}`
    : `Both of you changed the same or neighbouring lines in ${formatCount(clashes, "place")}. ` +
      `Your lines were kept. ${mine}`;
}

export function CreateForm({ change: { parent }, ...events }: FormProps<"create">) {
  const form = `create ${parent}`;
  const [name, setName] = useDraft(form, "name", "");
  const [data, setData] = useState<Bytes | null>(nothing);
  const path = childPath(parent, name.replace(/^\/+/, ""));
  const isReady = name !== "" && data !== null;
  return (
    <Steps
      form={form}
      title={
        <>
          Create a child of <Path path={parent} />
        </>
      }
      ready={isReady
        ? { request: { op: "create", path, data: data.toBase64() }, verb: "Create", then: path }
        : null}
      review={({ warnings }) => (
        <>
          <p>
            Create <Path path={path} />, persistent{warnings?.length ? "" : " and open to everybody"}, with
            {" "}
            {formatBytes(data?.length ?? 0)} of data:
          </p>
          <DataDiff before={nothing} after={data ?? nothing} />
        </>
      )}
      {...events}
    >
      <label class="field">
        Name
        <input
          value={name}
          required
          spellcheck={false}
          onInput={(event) => setName(event.currentTarget.value)}
        />
      </label>
      <DataField form={form} before={nothing} onChange={setData} />
    </Steps>
  );
}

export function PutBackForm({ change: { path, data }, now, ...events }: FormProps<"putBack">) {
  /** The state that the user reviews. The form is opened only on a znode that exists. */
  const [base, setBase] = useState(now!);
  const { czxid, version } = base;
  const isNew = now !== null && isOtherVersion(now, base);
  return (
    <Steps
      key={`${czxid} ${version}`}
      title="Restore an old version"
      ready={now === null || isNew ? null : {
        request: { op: "set", path, data: data && data.toBase64(), czxid, version },
        verb: "Write",
        then: null,
      }}
      notice={now === null
        ? <p>Somebody else deleted the znode.</p>
        : isNew && (data !== null && isSameBytes(now.data, data)
          ? <p class="notice" role="status">Saved: version {now.version} has this data.</p>
          : (
            <ForeignChange base={base} now={now}>
              <button
                type="button"
                onClick={() => setBase(now)}
              >
                Compare with their version
              </button>
            </ForeignChange>
          ))}
      review={() => (
        <>
          <p>
            Write version {version + 1}
            {data === null && " with null as its data"}, if nobody else has written since version {version}:
          </p>
          <DataDiff before={base.data} after={data ?? nothing} />
        </>
      )}
      {...events}
    />
  );
}

/** Shows the difference between two versions of the data, in their most readable form. */
function DataDiff({ before, after }: { readonly before: Bytes; readonly after: Bytes }) {
  const [texts, setTexts] = useState<readonly [string, string] | null>(null);
  useEffect(() => void formatForDiff(before, after).then(setTexts), [before, after]);
  return texts === null ? null : <DiffText texts={texts} />;
}
