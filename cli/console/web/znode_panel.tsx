/** The selected znode. */
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { PageEvents, Written, ZnodeDetails } from "../messages.ts";
import { get, Refused } from "./api.ts";
import { formatAclEntry } from "./changes/acl_entries.ts";
import type { Change, Present } from "./changes/change.ts";
import { ChangeForm } from "./changes/change_form.tsx";
import { listDrafts } from "./changes/drafts.ts";
import { buildDataViews, type DataForm, type ReadableData } from "./data_view.ts";
import { Deleted } from "./deleted.tsx";
import { History } from "./history.tsx";
import { LongText } from "./long_text.tsx";
import { toHref } from "./route.ts";
import { escapeInvisible } from "./text.ts";
import { Waiting } from "./waiting.tsx";
import { readWhileVisible } from "./while_visible.ts";
import { ZnodeFacts } from "./znode_facts.tsx";
import { formatBytes } from "../../lib/kit/text/quantities.ts";

type Bytes = Uint8Array<ArrayBuffer>;

/** No watch reports a change of the ACL, so the znode is read again after this time. */
const refreshMs = 10_000;

interface Shown {
  readonly details: ZnodeDetails;
  readonly bytes: Bytes;
  readonly data: ReadableData;
}

export type Abilities = Pick<PageEvents["hello"], "mayWrite" | "hasHistory" | "isLocal">;

export function ZnodePanel(
  { path, abilities: { mayWrite, hasHistory }, changes, onWritten, children }: {
    readonly path: string;
    readonly abilities: Abilities;
    /** Incremented when the znode changes. */
    readonly changes: number;
    readonly onWritten: (written: Written) => void;
    /** Content shown above the data. */
    readonly children?: ComponentChildren;
  },
) {
  const [shown, setShown] = useState<Shown | null>(null);
  const [problem, setProblem] = useState<Error | null>(null);
  const [change, setChange] = useState<Change | null>(null);
  const [reads, setReads] = useState(0);
  const [writes, setWrites] = useState(0);
  useEffect(() => {
    const own = new AbortController();
    let timer: ReturnType<typeof setTimeout>;
    (async () => {
      try {
        const details = await readWhileVisible(
          (signal) => get<ZnodeDetails>("znode", { path }, signal),
          own.signal,
        );
        const bytes = Uint8Array.fromBase64(details.data ?? "");
        const data = await buildDataViews(bytes);
        if (own.signal.aborted) return;
        setShown({ details, bytes, data });
        setProblem(null);
      } catch (error) {
        // Any other error keeps the current content. A banner reports the lost connection.
        const isGone = error instanceof Refused && [403, 404].includes(error.status);
        if (!own.signal.aborted && (isGone || shown === null)) setProblem(error as Error);
      }
      if (!own.signal.aborted) timer = setTimeout(() => setReads((count) => count + 1), refreshMs);
    })();
    return () => {
      own.abort();
      clearTimeout(timer);
    };
  }, [path, changes, reads]);
  // Unsaved edits are never hidden.
  const isLoaded = problem !== null || shown !== null;
  useEffect(() => {
    if (!isLoaded || change !== null) return;
    // An effect runs late, so a click may have opened a form meanwhile.
    setChange((open) => open ?? listDrafts().find((draft) => draft.path === path)?.change ?? null);
  }, [isLoaded, change]);

  const form = change !== null && (
    <ChangeForm
      key={change}
      change={change}
      now={shown === null || problem !== null ? null : toCurrentState(shown)}
      onDone={() => {
        setChange(null);
        setReads((count) => count + 1);
      }}
      onWritten={(written) => {
        setWrites((count) => count + 1);
        onWritten(written);
      }}
      onRefused={() => setReads((count) => count + 1)}
    />
  );
  const undelete = mayWrite ? (path: string) => setChange({ op: "undelete", path }) : null;
  if (problem !== null) {
    const isMissing = problem instanceof Refused && problem.status === 404;
    return (
      <article class="znode">
        <Head path={path} />
        {isMissing
          ? (
            <div class="empty">
              <h2>This znode does not exist</h2>
              <p>It was deleted, or never existed.</p>
              {hasHistory && undelete !== null && (
                <button type="button" onClick={() => undelete(path)}>Restore it and its subtree …</button>
              )}
            </div>
          )
          : <p class="problem" role="alert">{problem.message}</p>}
        {form}
        {isMissing && hasHistory && (
          <>
            <History path={path} isOpen onPutBack={null} />
            <Deleted path={path} onPutBack={undelete} />
          </>
        )}
      </article>
    );
  }
  if (shown === null) {
    return (
      <article class="znode" aria-busy="true">
        <Head path={path} />
        {children}
        <Waiting />
      </article>
    );
  }
  const { details } = shown;
  return (
    <article class="znode">
      <Head path={path}>
        {mayWrite && <Actions details={details} onChange={setChange} />}
      </Head>
      {form}
      {children}
      <Data shown={shown} />
      <section aria-label="Details">
        <h2>Details</h2>
        <ZnodeFacts key={details.stat.czxid} details={details} />
      </section>
      {hasHistory && (
        <History
          key={details.stat.czxid}
          path={path}
          version={details.stat.version}
          writes={writes}
          onPutBack={mayWrite ? (data) => setChange({ op: "putBack", path, data }) : null}
        />
      )}
      {hasHistory && (details.stat.numChildren > 0 || details.stat.cversion > 0) && (
        <Deleted path={path} onPutBack={undelete} />
      )}
    </article>
  );
}

function toCurrentState({ details: { stat, acl }, bytes }: Shown): Present {
  return {
    czxid: stat.czxid,
    data: bytes,
    version: stat.version,
    acl: acl.map(formatAclEntry),
    aclVersion: stat.aversion,
  };
}

function Head({ path, children }: { readonly path: string; readonly children?: ComponentChildren }) {
  const names = path === "/" ? [] : path.slice(1).split("/");
  return (
    <div class="head">
      <h1>
        <a href="#/" aria-label="Root">/</a>
        {names.map((name, i) => (
          <span key={i}>
            {i > 0 && <i>/</i>}
            <a href={toHref(`/${names.slice(0, i + 1).join("/")}`)}>
              <bdi>{escapeInvisible(name)}</bdi>
            </a>
          </span>
        ))}
      </h1>
      {children}
    </div>
  );
}

function Actions({ details, onChange }: {
  readonly details: ZnodeDetails;
  readonly onChange: (change: Change) => void;
}) {
  const { path, dataProblem, aclProblem } = details;
  const isRoot = path === "/";
  const begin = (change: Change) => () => onChange(change);
  return (
    <p class="actions">
      <button
        type="button"
        disabled={dataProblem !== null}
        onClick={begin({ op: "set", path })}
      >
        Edit
      </button>
      <button type="button" onClick={begin({ op: "create", parent: path })}>New child</button>
      <button type="button" disabled={isRoot} onClick={begin({ op: "copy", path })}>Copy</button>
      <button type="button" disabled={isRoot} onClick={begin({ op: "move", path })}>Move</button>
      <button
        type="button"
        disabled={aclProblem !== null}
        onClick={begin({ op: "setAcl", path })}
      >
        ACL
      </button>
      <button type="button" disabled={isRoot} onClick={begin({ op: "deleteAll", paths: [path] })}>
        Delete
      </button>
    </p>
  );
}

const formNames: Readonly<Record<DataForm, string>> = {
  json: "JSON",
  text: "Text",
  number: "Number",
  hex: "Hex",
};

function Data({ shown: { details, data } }: { readonly shown: Shown }) {
  const [form, setForm] = useState<DataForm | null>(null);
  const view = data.views.find((each) => each.form === form) ?? data.views[0];
  const { stat: { dataLength }, dataProblem } = details;
  const isShown = dataProblem === null && dataLength > 0;
  return (
    <section aria-label="Data">
      <div class="bar">
        <h2>Data</h2>
        <small>
          {formatBytes(dataLength)}
          {data.packing !== null &&
            `, ${data.packing}, ${data.isCut ? "more than " : ""}${formatBytes(data.bytes)} unpacked`}
        </small>
        {isShown && (
          <span class="choice" role="group" aria-label="Form">
            {data.views.map((each) => (
              <button
                key={each.form}
                type="button"
                aria-pressed={each === view}
                onClick={() => setForm(each.form)}
              >
                {formNames[each.form]}
              </button>
            ))}
          </span>
        )}
      </div>
      {dataProblem !== null && <p class="problem">{dataProblem}</p>}
      {dataProblem === null && dataLength === 0 && <p class="quiet">No data.</p>}
      {isShown && <LongText key={view.form} text={view.text} />}
    </section>
  );
}
