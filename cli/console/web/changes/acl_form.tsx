/** The form for a znode's ACL. */
import { useEffect, useState } from "preact/hooks";
import { DiffText } from "../diff_text.tsx";
import { type AclEntry, formatAclEntry, mergeAcl, permissions, readAclText, schemes } from "./acl_entries.ts";
import type { FormProps } from "./change.ts";
import { forgetDrafts, getDraft, hasUnsavedInput, storeDraft, useDraft } from "./drafts.ts";
import { Steps } from "./steps.tsx";

interface Base {
  readonly acl: readonly string[];
  readonly version: number;
}

export function AclForm({ change: { path, before, version }, now, onDone, onRefused }: FormProps<"setAcl">) {
  const form = `setAcl ${path}`;
  /** The ACL and version that the edit started from. */
  const [base, setBase] = useState(getDraft<Base>(form, "base") ?? { acl: before, version });
  const [entries, setDraft] = useDraft<readonly AclEntry[]>(form, "entries", base.acl.map(readAclText));
  const [note, setNote] = useState("");
  const setEntries = (next: readonly AclEntry[]) => {
    setDraft(next);
    storeDraft(form, "base", base);
  };
  useEffect(() => {
    if (now === null || now.aclVersion === base.version) return;
    const next = { acl: now.acl, version: now.aclVersion };
    const merged = mergeAcl(base.acl, entries.map(formatAclEntry), now.acl);
    const wasTyped = hasUnsavedInput(form);
    setDraft(merged.map(readAclText));
    storeDraft(form, "base", next);
    if (!wasTyped) forgetDrafts(form);
    setBase(next);
    setNote("Somebody else changed the ACL meanwhile. Both changes were merged: review the entries.");
  }, [now?.aclVersion]);
  const acl = entries.map(formatAclEntry);
  const isReady = acl.length > 0 && entries.every(({ scheme, id }) => id !== "" || scheme === "auth") &&
    acl.join() !== base.acl.join();
  const edit = (at: number, change: Partial<AclEntry>) =>
    setEntries(entries.map((entry, i) => i === at ? { ...entry, ...change } : entry));
  const losesAdmin = !entries.some(({ perms }) => perms.includes("a"));
  return (
    <Steps
      key={base.version}
      form={form}
      title="Change the ACL"
      notice={note !== "" && <p class="notice" role="alert">{note}</p>}
      ready={isReady
        ? {
          request: { op: "setAcl", path, acl, version: base.version },
          verb: "Set the ACL",
          isDangerous: losesAdmin,
          then: null,
        }
        : null}
      review={
        <>
          <p>Set this ACL, if nobody else has changed it meanwhile. Znodes below keep their own.</p>
          <DiffText texts={[base.acl.join("\n"), acl.join("\n")]} />
          {losesAdmin && (
            <p>
              <b>Nobody could change the ACL afterwards</b>, except the super user.
            </p>
          )}
        </>
      }
      onDone={onDone}
      onRefused={onRefused}
    >
      <ul class="plain acl">
        {entries.map(({ scheme, id, perms }, at) => (
          <li key={at}>
            <select
              aria-label="Scheme"
              value={scheme}
              onChange={({ currentTarget: { value } }) =>
                edit(at, { scheme: value, id: schemes[value]?.id ?? "" })}
            >
              {[...new Set([...Object.keys(schemes), scheme])].map((each) => (
                <option key={each}>{each}</option>
              ))}
            </select>
            <input
              aria-label="Id"
              value={id}
              placeholder={schemes[scheme]?.hint}
              readOnly={schemes[scheme]?.id !== undefined}
              spellcheck={false}
              onInput={(event) => edit(at, { id: event.currentTarget.value })}
            />
            <button
              type="button"
              class="small"
              onClick={() => setEntries(entries.filter((_, i) => i !== at))}
            >
              Remove
            </button>
            <span class="perms">
              {permissions.map(([letter, name]) => (
                <label key={letter}>
                  <input
                    type="checkbox"
                    checked={perms.includes(letter)}
                    onChange={() => edit(at, { perms: togglePermission(perms, letter) })}
                  />
                  {name}
                </label>
              ))}
              {schemes[scheme]?.help !== undefined && <small>{schemes[scheme].help}</small>}
            </span>
          </li>
        ))}
      </ul>
      <p>
        <button
          type="button"
          onClick={() => setEntries([...entries, { scheme: "digest", id: "", perms: "r" }])}
        >
          Add somebody
        </button>
      </p>
    </Steps>
  );
}

function togglePermission(perms: string, letter: string): string {
  return permissions.map(([each]) => each)
    .filter((each) => perms.includes(each) !== (each === letter)).join("");
}
