/** The form for a znode's ACL. */
import { useEffect, useState } from "preact/hooks";
import { DiffText } from "../diff_text.tsx";
import { type AclEntry, formatAclEntry, mergeAcl, permissions, readAclText, schemes } from "./acl_entries.ts";
import type { FormProps, Present } from "./change.ts";
import { forgetDrafts, getDraft, hasUnsavedInput, storeDraft, useDraft } from "./drafts.ts";
import { Steps } from "./steps.tsx";

export function AclForm({ change: { path }, now, ...events }: FormProps<"setAcl">) {
  const form = `setAcl ${path}`;
  /** The state that the edit started from. The form is opened only on a znode that exists. */
  const [base, setBase] = useState(getDraft<Present>(form, "base") ?? now!);
  const [entries, setDraft] = useDraft<readonly AclEntry[]>(form, "entries", base.acl.map(readAclText));
  const [note, setNote] = useState("");
  const setEntries = (next: readonly AclEntry[]) => {
    setDraft(next);
    storeDraft(form, "base", base);
  };
  useEffect(() => {
    if (now === null || (now.czxid === base.czxid && now.aclVersion === base.aclVersion)) return;
    const theirs = now.acl.map(readAclText);
    const isMerged = now.czxid === base.czxid && hasUnsavedInput(form);
    setDraft(isMerged ? mergeAcl(base.acl.map(readAclText), entries, theirs) : theirs);
    storeDraft(form, "base", now);
    if (!isMerged) forgetDrafts(form);
    setBase(now);
    setNote(
      now.czxid !== base.czxid
        ? "Somebody else deleted the znode and created it anew. This is the ACL of the new znode."
        : isMerged && now.acl.join() === entries.map(formatAclEntry).join()
        ? "Saved: the znode has this ACL."
        : "Somebody else changed the ACL meanwhile." +
          (isMerged ? " Both changes were merged: review the entries." : ""),
    );
  }, [now?.czxid, now?.aclVersion]);
  const acl = entries.map(formatAclEntry);
  const isReady = acl.length > 0 && entries.every(({ scheme, id }) => id !== "" || scheme === "auth") &&
    acl.join() !== base.acl.join();
  const edit = (at: number, change: Partial<AclEntry>) =>
    setEntries(entries.map((entry, i) => i === at ? { ...entry, ...change } : entry));
  return (
    <Steps
      key={`${base.czxid} ${base.aclVersion}`}
      form={form}
      title="Change the ACL"
      notice={note !== "" && <p class="notice" role="alert">{note}</p>}
      ready={isReady
        ? {
          request: { op: "setAcl", path, acl, czxid: base.czxid, version: base.aclVersion },
          verb: "Set the ACL",
          isDangerous: !entries.some(({ perms }) => perms.includes("a")),
          then: null,
        }
        : null}
      review={() => (
        <>
          <p>Set this ACL, if nobody else has changed it meanwhile. Znodes below keep their own.</p>
          <DiffText texts={[base.acl.join("\n"), acl.join("\n")]} />
        </>
      )}
      {...events}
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
