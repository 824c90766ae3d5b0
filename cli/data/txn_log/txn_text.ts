import type { Acl } from "../../../src/protocol/acl.ts";
import { OpCode, opCodeNames } from "../../../src/protocol/op_code.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import type { TxnBody, TxnHeader } from "../../../src/protocol/txn.ts";
import { lookUpTxnType } from "../../../src/protocol/txn_types.ts";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { showData, showText } from "../../lib/kit/text/show.ts";

const times = new Intl.DateTimeFormat("en-US", { dateStyle: "short", timeStyle: "long" });

/**
 * @returns The line that Apache's TxnLogToolkit prints for a txn. An ACL has a newline in it, there and here.
 *   Characters that a terminal would act on are escaped.
 */
export function formatTxnLine(header: TxnHeader, txn: TxnBody): string {
  const { timeMs, clientId, cxid, zxid, type } = header;
  const cxidHex = (cxid >>> 0).toString(16);
  const ids = `session ${sessionIdToHex(clientId)} cxid 0x${cxidHex} zxid 0x${zxidToHex(zxid)}`;
  const time = times.format(timeMs).replaceAll("\u202f", " ");
  return `${time} ${ids} ${formatTxnType(type)} ${formatTxnBody(txn)}`;
}

function formatTxnType(type: number): string {
  return opCodeNames.get(type) ?? `unknown ${type}`;
}

/** Apache prints these txn types as Jute records, and the others in a custom format. */
const records: ReadonlySet<number> = new Set([
  OpCode.delete,
  OpCode.deleteContainer,
  OpCode.setACL,
  OpCode.closeSession,
]);

function formatTxnBody(txn: TxnBody): string {
  // Apache prints the raw bytes of each part.
  if (txn.type === OpCode.multi) {
    return txn.txns.map((part) => `${formatTxnType(part.type)}:${formatTxnBody(part)}`).join(";");
  }
  const values = txn as unknown as Readonly<Record<string, Parameters<typeof formatFieldValue>[0]>>;
  const isRecord = records.has(txn.type);
  return lookUpTxnType(txn.type)!.fields.map(([name]) => formatFieldValue(values[name], isRecord)).join(",");
}

function formatFieldValue(
  value: string | number | boolean | null | Uint8Array | readonly unknown[],
  isRecord: boolean,
): string {
  if (typeof value === "string") return isRecord ? formatJuteString(value) : showText(value);
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  // A null value is null data, or the missing path list of a closeSession.
  if (value === null) return isRecord ? "v{}" : "";
  if (value instanceof Uint8Array) return showData(value);
  if (!isRecord) return formatAclEntries(value as readonly Acl[]);
  const items = value.map((each) =>
    isAcl(each) ? `s{${formatAclFields(each)}}` : formatJuteString(each as string | null)
  );
  return `v{${items.join(",")}}`;
}

function isAcl(value: unknown): value is Acl {
  return typeof value === "object" && value !== null;
}

function formatAclEntries(list: readonly Acl[]): string {
  return `[${list.map((acl) => `${formatAclFields(acl)}\n`).join(", ")}]`;
}

function formatAclFields({ perms, scheme, id }: Acl): string {
  return `${perms},s{${formatJuteString(scheme)},${formatJuteString(id)}}`;
}

/** A string as Jute's records print it (ToStringOutputArchive). */
function formatJuteString(text: string | null): string {
  const escaped = (text ?? "").replace(
    /[\0\n\r%,}]/g,
    (unit) => `%${unit.charCodeAt(0).toString(16).padStart(2, "0").toUpperCase()}`,
  );
  return `'${showText(escaped)}`;
}
