/** Shows a znode's metadata: everything except its data. */
import type { ComponentChildren } from "preact";
import type { ZnodeDetails } from "../messages.ts";
import { formatPermissions } from "./changes/acl_entries.ts";
import { Session } from "./session.tsx";
import { escapeInvisible, formatDateTime, formatDuration, formatInteger, formatTimeAgo } from "./text.ts";
import { Watchers } from "./watchers.tsx";

export function ZnodeFacts({ details }: { readonly details: ZnodeDetails }) {
  const { stat, kind, ttlMs, acl, aclProblem, path } = details;
  const rows: readonly (readonly [string, ComponentChildren])[] = [
    ["Kind", describeKind(kind, ttlMs)],
    ...(kind === "ephemeral"
      ? [["Session", <Session key="session" id={stat.ephemeralOwner} />] as const]
      : []),
    ["Written", <Time key="written" atMs={stat.mtime} zxid={stat.mzxid} />],
    ["Created", <Time key="created" atMs={stat.ctime} zxid={stat.czxid} />],
    [
      "Versions",
      `data ${formatInteger(stat.version)}, children ${formatInteger(stat.cversion)}, ` +
      `ACL ${formatInteger(stat.aversion)}`,
    ],
    [
      "Children",
      <span key="children">
        {formatInteger(stat.numChildren)} <small>last change {stat.pzxid}</small>
      </span>,
    ],
    ["Watched by", <Watchers key="watchers" path={path} />],
    [
      "Who may",
      aclProblem ?? (
        <ul class="plain">
          {acl.map(({ scheme, id, perms }, i) => (
            <li key={i}>
              <code>{escapeInvisible(`${scheme}:${id}`)}</code> {formatPermissions(perms)}
            </li>
          ))}
        </ul>
      ),
    ],
  ];
  return (
    <dl>
      {rows.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

function Time({ atMs, zxid }: { readonly atMs: number; readonly zxid: string }) {
  return atMs === 0 ? <>never</> : (
    <>
      {formatTimeAgo(atMs)} <small>{formatDateTime(atMs)}, zxid {zxid}</small>
    </>
  );
}

function describeKind(kind: ZnodeDetails["kind"], ttlMs: number | null): string {
  switch (kind) {
    case "lasting":
      return "persistent, container or TTL: this server does not report which";
    case "persistent":
      return "persistent";
    case "ephemeral":
      return "ephemeral: deleted when its session ends";
    case "container":
      return "container: deleted some time after its last child is deleted";
    case "ttl":
      return `TTL: deleted ${formatDuration(ttlMs ?? 0)} after its last change, if it has no children`;
  }
}
