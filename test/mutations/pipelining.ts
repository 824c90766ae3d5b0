import type { Mutation } from "./mutation.ts";

const byTable = "test/unit/pipeline/pending_state_test.ts";
const bySeeds = "test/unit/serving/pipelining_test.ts";

/** A txn that does not leave a part of its change for the requests behind it. */
function forget(what: string, file: string, from: string, noticedBy = [byTable, bySeeds]): Mutation {
  return {
    bug: `a pipelined request does not see ${what}`,
    file: `src/pipeline/${file}`,
    from,
    to: "",
    noticedBy,
  };
}

/** Requests that follow a pending txn. */
export const pipelining: readonly Mutation[] = [
  forget("the new ACL", "ops/set_acl.ts", "znode.acl = stored;"),
  forget("the new aversion", "ops/set_acl.ts", "znode.aversion = aversion;"),
  forget("the ACL of a new znode", "ops/create.ts", "znode.acl = stored;"),
  forget("a new child", "ops/create.ts", "parent.numChildren++;"),
  forget("the next sequence number", "ops/create.ts", "parent.cversion = cversion;"),
  forget("the new version", "ops/set_data.ts", "znode.version = version;"),
  forget("the new length of the data", "pending_changes.ts", "znode.dataLength = length;", [bySeeds]),
  forget("that a child is deleted", "pending_changes.ts", "parent.numChildren--;"),
  forget(
    "the owner of a new ephemeral",
    "pending_znode.ts",
    "if (owner !== 0n) view.setBigInt64(statAt.owner, owner);",
  ),
  forget("that a session is closed", "pending_changes.ts", "this.#closing.add(session, zxid, parents);"),
  forget(
    "that a closed session's ephemerals are no children",
    "pending_changes.ts",
    "znode.numChildren -= lost.count;",
  ),
  forget("that a subtree is removed", "pending_changes.ts", "this.#removed.add(path, zxid);"),
  forget("the ACL after a failed multi", "pending_znode.ts", "this.acl = other.acl;", [byTable]),
];
