/** Shows a znode's history: who changed it, when, and what its earlier data was. */
import { useEffect, useState } from "preact/hooks";
import type { HistoryEntry, HistoryReply } from "../messages.ts";
import { formatForDiff } from "./data_view.ts";
import { SideBySide } from "./diff_text.tsx";
import { Session } from "./session.tsx";
import { formatDateTime, formatInteger, formatTimeAgo } from "./text.ts";
import { useReply } from "./use_reply.ts";

const kindNames: Readonly<Record<HistoryEntry["kind"], string>> = {
  create: "created",
  delete: "deleted",
  setData: "written",
  setACL: "ACL changed",
};

type Bytes = Uint8Array<ArrayBuffer>;

export function History({ path, isOpen = false, version, writes = 0, onPutBack }: {
  readonly path: string;
  /** True to search the logs immediately, without a click. */
  readonly isOpen?: boolean;
  /** The version of the znode's current data; absent if the znode does not exist. */
  readonly version?: number;
  /** Incremented when the user has changed the znode. A list that is shown is then read again. */
  readonly writes?: number;
  /** Called to restore an old version; null if the page is read-only. */
  readonly onPutBack: ((data: Bytes | null) => void) | null;
}) {
  const [selected, setSelected] = useState(0);
  const { reply, problem, isBusy, ask } = useReply<HistoryReply>("history", { path }, ({ changes }) => {
    // For a deleted znode, select the last version that has data.
    setSelected(isOpen ? changes.findIndex(({ data }) => data !== null) : 0);
  });
  useEffect(() => {
    if (isOpen || reply !== null) void ask();
  }, [writes]);
  const changes = reply?.changes ?? [];
  const newest = changes.findIndex(({ kind }) => kind !== "setACL");
  /** Index of the change that produced the znode's current data; -1 if the list lacks it. */
  const present = changes[newest]?.version === version ? newest : -1;
  return (
    <section aria-label="History">
      <div class="bar">
        <h2>History</h2>
        {reply === null && <small>Every version, and who wrote it, from the txn logs</small>}
        <button type="button" disabled={isBusy} onClick={ask}>
          {isBusy ? "Searching …" : reply === null ? "Search the logs" : "Search again"}
        </button>
      </div>
      {problem !== null && <p class="problem" role="alert">{problem}</p>}
      {reply !== null && (reply.note !== null || changes.length === 0) && (
        <p class="quiet">{reply.note ?? "The logs of this server show no change to this znode."}</p>
      )}
      {changes.length > 0 && (
        <ol class="plain versions">
          {changes.map((entry, i) => (
            <li key={changes.length - i}>
              <button
                type="button"
                aria-expanded={i === selected}
                onClick={() => setSelected(i === selected ? -1 : i)}
              >
                <b>{entry.version === null ? "–" : `v${entry.version}`}</b>
                <span>{kindNames[entry.kind]}</span>
                <time>{formatDateTime(entry.atMs)}</time>
                <small>{formatTimeAgo(entry.atMs)}</small>
              </button>
              {i === selected && (
                <Entry
                  entry={entry}
                  before={findPreviousData(changes, i)}
                  onPutBack={i === present ? null : onPutBack}
                />
              )}
            </li>
          ))}
        </ol>
      )}
      {reply !== null && reply.older > 0 && (
        <p class="quiet">and {formatInteger(reply.older)} older changes</p>
      )}
    </section>
  );
}

/** @returns The data before a change; null if there was none. */
function findPreviousData(changes: readonly HistoryEntry[], at: number): string | null {
  return changes.slice(at + 1).find(({ kind }) => kind !== "setACL")?.data ?? null;
}

function Entry({ entry: { session, kind, data, isNull }, before, onPutBack }: {
  readonly entry: HistoryEntry;
  readonly before: string | null;
  readonly onPutBack: ((data: Bytes | null) => void) | null;
}) {
  const [texts, setTexts] = useState<readonly [string, string] | null>(null);
  useEffect(() => {
    void formatForDiff(Uint8Array.fromBase64(before ?? ""), Uint8Array.fromBase64(data ?? "")).then(setTexts);
  }, [before, data]);
  const hasData = kind === "create" || kind === "setData";
  return (
    <div class="version">
      <p>
        {/^0x0+$/.test(session) ? "By the server" : (
          <>
            By session <Session key={session} id={session} />
          </>
        )}
      </p>
      {data === null
        ? (
          <p class="quiet">
            {hasData ? "The ACL at that time does not allow you to read this version." : "No data to show."}
          </p>
        )
        : texts !== null && <SideBySide texts={texts} />}
      {data !== null && onPutBack !== null && (
        <button
          type="button"
          onClick={() => onPutBack(isNull ? null : Uint8Array.fromBase64(data))}
        >
          Put this version back …
        </button>
      )}
    </div>
  );
}
