import type { Mutation } from "./mutation.ts";

const planSync = "src/consensus/sync_plan.ts";

/** Bugs that ZooKeeper has or had, with their numbers. */
export const knownBugs: readonly Mutation[] = [
  {
    bug: "a server with txns of a later epoch than its epoch file refuses to start (1653, 2354, 4283)",
    file: "src/storage/recovery/verdict.ts",
    from: "  const oldest = Math.max(current ?? 0, epochOf(zxid));\n",
    to:
      '  if (epochOf(zxid) > (current ?? Infinity)) throw new Error("The epoch is older than the txns");\n' +
      "  const oldest = Math.max(current ?? 0, epochOf(zxid));\n",
    noticedBy: ["zookeeper-1653", "zookeeper-2354"],
  },
  {
    bug: "a server goes on with an epoch that it could not write (2307, 4781)",
    file: "src/storage/log/server_log.ts",
    from: "if (error !== null) this.#refuseQueue(error);",
    to: "if (error === undefined) this.#refuseQueue(error);",
    noticedBy: ["zookeeper-4781"],
  },
  {
    bug: "a learner keeps a txn that its leader does not have (2832, 5010)",
    file: planSync,
    from: `return { how: "TRUNC", zxid: max, queuedUpTo: max };`,
    to: `return { how: "DIFF", zxid: max, queuedUpTo: max };`,
    noticedBy: ["zookeeper-2832", "zookeeper-5010"],
  },
  {
    bug: "a learner is synchronized across a hole between two epochs of the log (2846)",
    file: "src/storage/log/catch_up_log.ts",
    from: "    if (gapEnd > this.#learnerZxid ||",
    to: "    if (gapEnd < -1 ||",
    noticedBy: ["test/unit/storage/database_test.ts#ends at a gap"],
  },
  {
    bug: "a learner is synchronized from memory that begins after its txns (2846)",
    file: planSync,
    from: "  if (walk.last >= 0 && walk.last < committedLog.base) walk.needsSnapshot = true;\n",
    to: "",
    noticedBy: ["test/unit/consensus/sync_plan_test.ts"],
  },
  {
    bug: "txns after a TRUNC are applied and not logged (5094, 2846)",
    file: "src/replication/learner/follower_sync.ts",
    from: "logAndApply(entries: readonly LoggedEntry[]): void {",
    to:
      "logAndApply(entries: readonly LoggedEntry[]): void {\n    return entries.forEach((entry) => this.#apply(entry));",
    noticedBy: ["zookeeper-5094", "zookeeper-2846-after-cut"],
  },
  {
    bug: "a follower that has accepted a later epoch cannot join (3481, 4040)",
    file: "src/consensus/leader_protocol.ts",
    from: "    if (!this.#isVoter(learner) || info.acceptedEpoch <= this.epoch) return false;\n",
    to: "    if (info.acceptedEpoch >= 0) return false;\n",
    noticedBy: ["zookeeper-4040", "test/unit/consensus/leader_protocol_test.ts"],
  },
  {
    bug: "an observer misses a write that was proposed before it was synchronized (5088)",
    file: "src/replication/leader/learner_sync.ts",
    from: "      if (!isCommitted && progress.isObserver) break;\n",
    to: "      if (!isCommitted && progress.isObserver) {\n" +
      "        const send = link.sendEntry.bind(link);\n" +
      "        link.sendEntry = (type, of, ...entry) => of === zxid ? undefined : send(type, of, ...entry);\n" +
      "        break;\n      }\n",
    noticedBy: ["zookeeper-5088"],
  },
];
