/** Reads everything about one znode. */
import { NoAuthError, type Stat, ZkError, type ZooKeeper } from "../../mod.ts";
import { hex } from "../lib/kit/text/hex.ts";
import { formatPerms } from "../lib/kit/text/acl_text.ts";
import { kindOf } from "../lib/subtrees/znode_kind.ts";
import { describeRefusalForPage } from "./refusal_text.ts";
import type { ZnodeDetails, ZnodeStat } from "./messages.ts";

/** @returns The znode's kind and TTL, as far as the server reports them. */
export async function readKind(
  client: ZooKeeper,
  path: string,
  { ephemeralOwner }: Stat,
): Promise<Pick<ZnodeDetails, "kind" | "ttlMs">> {
  if (ephemeralOwner !== 0n) return { kind: "ephemeral", ttlMs: null };
  const kind = await kindOf(client, path).catch((error: unknown) => {
    if (!(error instanceof NoAuthError)) throw error;
  }) ?? "lasting";
  return typeof kind === "string" ? { kind, ttlMs: null } : { kind: "ttl", ttlMs: kind.ttlMs };
}

/**
 * @param loginAdvice For a znode that may not be read.
 * @param watched The reply to an `exists` of the znode that was sent just now.
 * @returns Null if there is no such znode.
 */
export async function readDetails(
  client: ZooKeeper,
  path: string,
  loginAdvice: string,
  watched: Promise<Stat | null>,
): Promise<ZnodeDetails | null> {
  const problemOf = async (error: unknown): Promise<{ readonly problem: string }> => {
    if (error instanceof ZkError) {
      return { problem: await describeRefusalForPage(error, loginAdvice, client) };
    }
    throw error;
  };
  const aclReply = client.getAcl(path);
  const [stat, content, acl] = await Promise.all([
    // Without the read permission, the admin permission still gives the Stat and the ACL.
    watched.catch(async (error: unknown) => {
      const stat = error instanceof NoAuthError && await aclReply.then(({ stat }) => stat, () => null);
      if (!stat) throw error;
      return stat;
    }),
    client.getData(path).catch(problemOf),
    aclReply.catch(problemOf),
  ]);
  if (stat === null) return null;
  const newest = "problem" in content ? stat : content.stat;
  return {
    path,
    ...await readKind(client, path, newest),
    data: "problem" in content || content.data === null ? null : content.data.toBase64(),
    dataProblem: "problem" in content ? content.problem : null,
    stat: toStatView(newest),
    acl: "problem" in acl ? [] : acl.acl.map(({ scheme, id, perms }) => ({
      scheme: scheme ?? "",
      id: id ?? "",
      perms: formatPerms(perms),
    })),
    aclProblem: "problem" in acl ? acl.problem : null,
  };
}

function toStatView(stat: Stat): ZnodeStat {
  return {
    ...stat,
    czxid: hex(stat.czxid),
    mzxid: hex(stat.mzxid),
    pzxid: hex(stat.pzxid),
    ephemeralOwner: hex(stat.ephemeralOwner),
  };
}
