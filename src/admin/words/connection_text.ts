import { formatHostAndPort } from "../../base/host.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { sessionIdToHex } from "../../protocol/session_id.ts";
import { zxidToHex } from "../../protocol/zxid.ts";
import type { ConnectionStatus } from "../status_view.ts";

/** Names of requests in `lop=` (FinalRequestProcessor). */
const lastOpNames: ReadonlyMap<number, string> = new Map([
  [OpCode.ping, "PING"],
  [OpCode.createSession, "SESS"],
  [OpCode.closeSession, "CLOS"],
  [OpCode.multi, "MULT"],
  [OpCode.multiRead, "MLTR"],
  [OpCode.create, "CREA"],
  [OpCode.create2, "CREA"],
  [OpCode.createTTL, "CREA"],
  [OpCode.createContainer, "CREA"],
  [OpCode.createIfNotExists, "CREA"],
  [OpCode.delete, "DELE"],
  [OpCode.tryRemove, "DELE"],
  [OpCode.removeRecursive, "DELE"],
  [OpCode.deleteContainer, "DELE"],
  [OpCode.setData, "SETD"],
  [OpCode.reconfig, "RECO"],
  [OpCode.setACL, "SETA"],
  [OpCode.sync, "SYNC"],
  [OpCode.check, "CHEC"],
  [OpCode.checkNotExists, "CHEC"],
  [OpCode.checkStat, "CHEC"],
  [OpCode.exists, "EXIS"],
  [OpCode.getData, "GETD"],
  [OpCode.setWatches, "SETW"],
  [OpCode.setWatches2, "STW2"],
  [OpCode.addWatch, "ADDW"],
  [OpCode.getACL, "GETA"],
  [OpCode.getChildren, "GETC"],
  [OpCode.getChildren2, "GETC"],
  [OpCode.filteredList, "GETC"],
  [OpCode.listWithStatAndData, "GETC"],
  [OpCode.getChildrenRecursive, "GETC"],
  [OpCode.getChildrenPart, "GETC"],
  [OpCode.getAllChildrenNumber, "GETACN"],
  [OpCode.checkWatches, "CHKW"],
  [OpCode.removeWatches, "REMW"],
  [OpCode.whoAmI, "HOMI"],
  [OpCode.getEphemerals, "GETE"],
]);

/** @returns The last completed request of a connection, such as `GETD`; `NA` before the first. */
export function formatLastOp({ lastOp }: ConnectionStatus): string {
  return lastOp === undefined ? "NA" : lastOpNames.get(lastOp) ?? "NA";
}

/** @returns `/127.0.0.1:44844`, like Java's socket addresses; IPv6 in brackets. */
export function formatRemoteAddress({ remoteAddress, remotePort }: ConnectionStatus): string {
  return `/${formatHostAndPort(remoteAddress, remotePort)}`;
}

/**
 * @param brief Leaves out the session, as `stat` does.
 * @returns The line of a connection, without a newline (ServerCnxn.dumpConnectionInfo).
 */
export function formatConnection(connection: ConnectionStatus, brief: boolean): string {
  const counts = `queued=${connection.queued},recved=${connection.received},sent=${connection.sent}`;
  const session = brief || connection.sessionId === 0n ? "" : formatSessionStats(connection);
  return ` ${formatRemoteAddress(connection)}[${connection.reading ? 1 : 0}](${counts}${session})`;
}

function formatSessionStats(connection: ConnectionStatus): string {
  const lastXid = connection.lastXid >= 0 ? `,lcxid=0x${connection.lastXid.toString(16)}` : "";
  return `,sid=${sessionIdToHex(connection.sessionId)},lop=${formatLastOp(connection)}` +
    `,est=${Math.floor(connection.establishedAtMs)},to=${connection.sessionTimeoutMs}` +
    `${lastXid},lzxid=0x${zxidToHex(connection.lastZxid)},lresp=${Math.floor(connection.lastResponseAtMs)}` +
    `,llat=${Math.floor(connection.lastLatencyMs)},minlat=${Math.floor(connection.minLatencyMs)}` +
    `,avglat=${Math.floor(connection.avgLatencyMs)},maxlat=${Math.floor(connection.maxLatencyMs)}`;
}
