/** Four-letter words of ClickHouse Keeper. ClickHouse's table system.zookeeper_info uses some of them. */
import { computeKeeperApiVersion } from "../../protocol/keeper_features.ts";
import { epochOf, type Zxid } from "../../protocol/zxid.ts";
import type { FourLetterSettings } from "../command.ts";
import type { StatusView } from "../status_view.ts";

/** @returns The reply to `apiv`: the data of /keeper/api_version. */
export function apiv(view: StatusView): string {
  return String(computeKeeperApiVersion(view.keeperFeatures()));
}

/** @returns The reply to `ftfl`: a line for each feature, with 1 if the server has it. */
export function ftfl(view: StatusView): string {
  return view.keeperFeatures().map(([name, isOn]) => `${name}\t${isOn ? 1 : 0}\n`).join("");
}

/**
 * @returns The reply to `lgif`: positions in the txn log. The index of a txn is its zxid, and its term is the
 *   epoch.
 */
export function lgif(view: StatusView): string {
  const firstZxid = view.firstLoggedZxid();
  const { lastZxid } = view;
  const lines: (readonly [name: string, value: Zxid])[] = [
    ["first_log_idx", firstZxid],
    ["first_log_term", epochOf(firstZxid)],
    ["last_log_idx", lastZxid],
    ["last_log_term", epochOf(lastZxid)],
    ["last_committed_log_idx", lastZxid],
  ];
  // Only a leader or standalone server knows the leader's last committed zxid.
  if (view.mode === "leader" || view.mode === "standalone") {
    lines.push(["leader_committed_log_idx", lastZxid]);
  }
  lines.push(["last_snapshot_idx", view.lastSnapshot?.zxid ?? 0]);
  return lines.map(([name, value]) => `${name}\t${value}\n`).join("");
}

/**
 * `ydld`: the leader hands its leadership over to a follower. Other servers have nothing to do. Hooks for
 * Keeper send the word before they stop any server, and expect its first line from all.
 */
export function ydld(view: StatusView, { actions: { leadership } }: FourLetterSettings): string {
  const obstacle = view.mode === "leader" ? leadership?.yieldLeadership() : null;
  return `Sent yield leadership request to leader.\n${obstacle ? `The leader stays: ${obstacle}.\n` : ""}`;
}

/** `rqld`: a follower asks for the leadership. */
export function rqld(_view: StatusView, { actions: { leadership } }: FourLetterSettings): string {
  const obstacle = leadership ? leadership.askForLeadership() : "this server is not a member of an ensemble";
  // Scripts written for Keeper match the beginning of this reply.
  return obstacle === null
    ? "Sent leadership request to leader.\n"
    : `Failed to send leadership request to leader: ${obstacle}.\n`;
}
