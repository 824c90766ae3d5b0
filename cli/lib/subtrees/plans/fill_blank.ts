/** What an undelete does with a znode that exists. A blank one gets the old data and ACL. Any other stays. */
import { isOpenAcl } from "../../kit/text/acl_text.ts";
import { isOpenAndEmpty } from "../../server_data/look_back/blank_znodes.ts";
import { isSameAcl } from "../acls.ts";
import { isSameData } from "../subtree.ts";
import { hasOwnEntries, withoutOwnEntries } from "./limited_parents.ts";
import type { TargetZnode } from "./pending_writes.ts";
import type { AclChange, Change, SourceZnode } from "./plan.ts";

/** @param old The znode that exists, with its data. */
export function planFill(
  source: SourceZnode,
  old: TargetZnode,
  { oldAcl, aclVersion }: Pick<AclChange, "oldAcl" | "aclVersion">,
): Change[] {
  const { path, znode } = source;
  const wasNeverDeleted = old.czxid === znode.czxid;
  const hasSameData = isSameData(old.data ?? null, znode.data, true);
  const hasSameAcl = isSameAcl(znode.acl, oldAcl, null);
  // An interrupted run leaves a temporary ACL, before or after it has written the data.
  const isTemporary = hasOwnEntries(oldAcl);
  const isUnfinished = isTemporary && isSameAcl(znode.acl, withoutOwnEntries(oldAcl), null);
  // The servers' own root has no czxid.
  const isBlank = old.czxid !== 0 && !wasNeverDeleted && !old.isEphemeral &&
    old.version === 0 && !old.data?.length && (isOpenAcl(oldAcl) || isTemporary);
  const hasNewData = isBlank && !hasSameData;
  const hasNewAcl = !hasSameAcl && (isBlank || isUnfinished || (isTemporary && hasSameData));
  const isBack = wasNeverDeleted || isOpenAndEmpty(znode) ||
    (!old.isEphemeral && (hasSameData || hasNewData) && (hasSameAcl || hasNewAcl));
  const changes: Change[] = [];
  if (!isBack) changes.push({ action: "keep", path, reason: old.isEphemeral ? "ephemeral" : "differs" });
  if (hasNewData) changes.push({ action: "setData", path, znode, old: { ...old, acl: oldAcl } });
  if (hasNewAcl) changes.push({ action: "setAcl", ...source, oldAcl, aclVersion, hasNewData, isUnfinished });
  return changes.length > 0 ? changes : [{ action: "keep", path }];
}
