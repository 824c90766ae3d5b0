import type { Mutation } from "./mutation.ts";

const removal = "src/pipeline/ops/remove_recursive.ts";
const removed = "src/pipeline/removed_subtrees.ts";
const conditions = "src/pipeline/ops/conditions.ts";
const translated = "src/replication/learner/translated_writes.ts";
const writesTest = "test/unit/pipeline/keeper_writes_test.ts";
const translatedTest = "test/unit/replication/translated_writes_test.ts";
const readsTest = "test/unit/serving/clickhouse_test.ts";

/** Requests of ClickHouse Keeper, and lists that come in parts. */
export const clickHouse: readonly Mutation[] = [
  {
    bug: "a removeRecursive ignores its limit",
    file: removal,
    from: "if (znodes.length > countMax) error = ErrorCode.notEmpty;\n    else if",
    to: "if",
    noticedBy: [writesTest],
  },
  {
    bug: "a removeRecursive needs no permission below its znode",
    file: removal,
    from: "      if (!access.allows(acl, Perms.delete, authIds)) error = ErrorCode.noAuth;\n",
    to: "",
    noticedBy: [writesTest],
  },
  {
    bug: "a removeRecursive leaves what pending txns create",
    file: removal,
    from: "if (changed.length > 0) {",
    to: "if (changed.length < 0) {",
    noticedBy: [writesTest],
  },
  {
    bug: "a removeRecursive deletes parents before their children",
    file: removal,
    from: "const znode = znodes[index];",
    to: "const znode = znodes[znodes.length - 1 - index];",
    noticedBy: [writesTest],
  },
  {
    bug: "a removeRecursive makes a txn that is too large",
    file: removal,
    from: "        if (preparation.roomBytes < 0) return ErrorCode.notEmpty;\n",
    to: "",
    noticedBy: [writesTest],
  },
  {
    bug: "a removed subtree has the znodes whose paths begin alike",
    file: removed,
    from: "if (length < top || (length > top && view.getUint8(start + top) !== slash)) continue;",
    to: "if (length < top) continue;",
    noticedBy: [writesTest],
  },
  {
    bug: "a subtree that a failed multi removed stays removed",
    file: removed,
    from: "    this.#removed.length = count;\n",
    to: "",
    noticedBy: [writesTest],
  },
  {
    bug: "a removed subtree stays removed for ever",
    file: removed,
    from: "this.#removed[0].zxid <= zxid",
    to: "this.#removed[0].zxid < zxid",
    noticedBy: [writesTest],
  },
  {
    bug: "a createIfNotExists fails if the znode exists",
    file: "src/pipeline/ops/create.ts",
    from: "return error === ErrorCode.nodeExists ? preparation.writeNoChange(createdVersion) : error;",
    to: "return error;",
    noticedBy: [writesTest],
  },
  {
    bug: "a tryRemove hides a missing permission",
    file: "src/pipeline/ops/delete.ts",
    from: "const isExpected = error === ErrorCode.noNode ||",
    to: "const isExpected = error === ErrorCode.noAuth || error === ErrorCode.noNode ||",
    noticedBy: [writesTest],
  },
  {
    bug: "a checkNotExists ignores the version",
    file: conditions,
    from: "stat !== null && (version === -1 || version === stat.version);",
    to: "stat !== null;",
    noticedBy: [writesTest],
  },
  {
    bug: "a checkStat compares only the version",
    file: conditions,
    from: "Number(expected[field]) === -1 || expected[field] === stat[field]",
    to: "expected[field] !== null",
    noticedBy: [writesTest],
  },
  {
    bug: "a condition in a multi needs no permission",
    file: conditions,
    from:
      "      if (znode !== null && !access.allows(znode.acl, Perms.read, authIds)) return ErrorCode.noAuth;\n",
    to: "",
    noticedBy: [writesTest],
  },
  {
    bug: "a condition that stands alone needs no permission",
    file: conditions,
    from: "      if (!mayRead(context, ref, Perms.read)) return ErrorCode.noAuth;\n",
    to: "",
    noticedBy: ["test/unit/serving/keeper_writes_test.ts"],
  },
  {
    bug: "a translated write fails if another client was faster",
    file: translated,
    from: "    if (failure !== null && waiting.rounds < roundsMax) return this.#sync(connection, waiting);\n",
    to: "",
    noticedBy: [translatedTest],
  },
  {
    bug: "later writes of a client overtake a translated one",
    file: translated,
    from: "    if (line === undefined && !isTranslated) return null;\n",
    to: "    if (!isTranslated) return null;\n",
    noticedBy: [translatedTest],
  },
  {
    bug: "what a translated multi found may have changed when the leader gets it",
    file: "src/pipeline/plain_multi.ts",
    from: "count = this.#isMulti ? this.#writeGuards(preparation, type) : 0;",
    to: "count = 0;",
    noticedBy: [translatedTest],
  },
  {
    bug: "a recursive list shows what the client may not read",
    file: "src/pipeline/ops/get_children_recursive.ts",
    from: "if (mayRead(context, child, Perms.read)) found.push(child);",
    to: "found.push(child);",
    noticedBy: [readsTest],
  },
  {
    bug: "a filtered list tells of children that the client may not read",
    file: "src/pipeline/ops/filtered_list.ts",
    from: "    if (!mayRead(context, child, Perms.read)) return null;\n",
    to: "",
    noticedBy: [readsTest],
  },
  {
    bug: "a part of a long list lacks some children",
    file: "src/pipeline/ops/get_children_part.ts",
    from: "store.pathCrcOf(child) % parts !== part",
    to: "store.pathCrcOf(child) % (parts + 1) !== part",
    noticedBy: ["test/unit/serving/long_lists_test.ts"],
  },
];
