import type { Mutation } from "./mutation.ts";

const eligibility = "src/consensus/eligibility.ts";
const database = "src/storage/database.ts";
const truncAndSnap = "src/storage/trunc_and_snap.ts";
const mirror = "src/server/member/mirror.ts";
const eligibilityTest = "test/unit/consensus/eligibility_test.ts";
const damagedTest = "test/unit/storage/damaged_data_test.ts";
const databaseTest = "test/unit/storage/database_test.ts";
const recoveryTest = "test/e2e/recover_quorum_test.ts";

/**
 * Servers that have lost data and take it from others, copies of an ensemble, and ensembles that lost most of
 * their servers.
 */
export const damage: readonly Mutation[] = [
  {
    bug: "a server without data helps to elect one that may lack writes",
    file: eligibility,
    from: "const isSafe = !membership.quorums.some((quorum) => quorum.contains(mayHaveHadMore));",
    to: "const isSafe = mayHaveHadMore.size > 0;",
    noticedBy: [eligibilityTest, "weak-servers-wait"],
  },
  {
    bug: "a server that may have forgotten an epoch votes before all others are there",
    file: "src/consensus/election.ts",
    from: "this.#agreedSinceMs + waitMs, this.#awaitsUntilMs",
    to: "this.#agreedSinceMs + waitMs",
    noticedBy: ["test/unit/consensus/election_test.ts"],
  },
  {
    bug: "a server without data votes before it has heard all of this round",
    file: eligibility,
    from: "vote.electionEpoch !== best.electionEpoch",
    to: "vote.electionEpoch < 0",
    noticedBy: [eligibilityTest],
  },
  {
    bug: "a server votes for a candidate without txns that another voter knows were committed",
    file: eligibility,
    from: "[data, ...contained].some(",
    to: "[data].some(",
    noticedBy: [eligibilityTest],
  },
  {
    bug: "a restored server leads although more voters could follow another one",
    file: eligibility,
    from: "refusals(other) < refusals(data)",
    to: "false",
    noticedBy: [eligibilityTest],
  },
  {
    bug: "a currentEpoch that is cut short passes for Apache's",
    file: "src/storage/recovery/verdict.ts",
    from: "current.isPlain === true && !hasChecksum(accepted)",
    to: "current.isPlain === true",
    noticedBy: [damagedTest],
  },
  {
    bug: "an emptied server votes like one that has all data",
    file: eligibility,
    from: 'if (data.state !== "whole") return "lacks data";',
    to: 'if (data.state !== "whole") return data.zxid > 0 ? "lacks data" : "bootstraps";',
    noticedBy: ["weak-servers-wait"],
  },
  {
    bug: "a damaged server trusts what it knows of an earlier epoch",
    file: "src/storage/recovery/verdict.ts",
    from: " && epochOf(had) === lastEpochs.currentEpoch",
    to: "",
    noticedBy: ["test/unit/storage/verdict_test.ts"],
  },
  {
    bug: "damaged epoch files are forgotten at the next start",
    file: database,
    from: "this.#damage === null && isAcceptedKnown",
    to: "this.#damage === null",
    noticedBy: [damagedTest],
  },
  {
    bug: "a crash while a leader's data arrives leaves files that look whole",
    file: truncAndSnap,
    from: "yield* writeSyncMarker(dirs, !leader.replaces",
    to: "if (leader.replaces) yield* writeSyncMarker(dirs, !leader.replaces",
    noticedBy: [databaseTest],
  },
  {
    bug: "a crash between a leader's snapshot and the log after it counts as damage",
    file: "src/storage/log/log_reader.ts",
    from: "options.pendingLog ?? []",
    to: "[]",
    noticedBy: [`${databaseTest}#with txns that follow the tree`],
  },
  {
    bug: "a healed server heals again at each start",
    file: truncAndSnap,
    from: "    yield* removeSyncMarker(dirs);\n",
    to: "",
    noticedBy: [databaseTest],
  },
  {
    bug: "a server does not notice that its last log is lost",
    file: "src/storage/recovery/verdict.ts",
    from: "newest.zxid > loadedZxid",
    to: "newest.zxid < 0",
    noticedBy: [damagedTest],
  },
  {
    bug: "a server does not notice that the end of an epoch is lost, if no znode changed there",
    file: "src/storage/log/log_reader.ts",
    from: "  return before < zxidBefore && zxidBefore < zxid;\n",
    to: "  return zxidBefore < 0;\n",
    noticedBy: ["test/unit/storage/log_reader_test.ts", "lost-end-of-an-epoch"],
  },
  {
    bug: "a server without data follows its leader only when that has given up",
    file: "src/consensus/election.ts",
    from: "this.#round)) {\n      return this.#decideIfQuorumAgrees(nowMs);",
    to: "this.#round)) {\n      return;",
    noticedBy: ["test/unit/consensus/election_test.ts", "most-disks-empty"],
  },
  {
    bug: "a server that cut off txns for its leader misses them later",
    file: "src/storage/recovery/epoch_record.ts",
    from: '    yield* writeEpoch(this.#options.dirs.snapshots, "currentEpoch", currentEpoch);\n',
    to: "",
    noticedBy: [damagedTest, "zookeeper-5094"],
  },
  {
    bug: "an ensemble goes on with damaged data although whole data is left",
    file: "src/consensus/data_order.ts",
    from: '["empty", "damaged", "whole"].indexOf(data.state)',
    to: "1",
    noticedBy: ["test/unit/consensus/data_order_test.ts"],
  },
  {
    bug: "a server takes data that lacks a committed txn",
    file: "src/consensus/history.ts",
    from: "  return zxid <= lastZxidInEpoch(other, epochOf(zxid));",
    to: "  return true;",
    noticedBy: ["test/unit/consensus/history_test.ts"],
  },
  {
    bug: "a leader does not ask whether the ensemble has gone on without it",
    file: "src/server/member/member_election.ts",
    from: "this.#voter.election.announce(voter);",
    to: "continue;",
    noticedBy: ["test/simulation/operator_test.ts#a restore on both sides"],
  },
  {
    bug: "recover-quorum goes on although other members may be alive",
    file: "cli/data/recover_quorum/run.ts",
    from: "  if (alive.length === 0) return;\n",
    to: "  if (alive.length >= 0) return;\n",
    noticedBy: [recoveryTest],
  },
  {
    bug: "recover-quorum makes a new ensemble although a quorum is left",
    file: "cli/data/recover_quorum/run.ts",
    from: "  if (!makeQuorum(membership).contains(new Set(whole))) return;\n",
    to: "  if (whole.length >= 0) return;\n",
    noticedBy: [recoveryTest],
  },
  {
    bug: "a mirror follows as a follower",
    file: mirror,
    from: "      isObserver: true,\n",
    to: "      isObserver: false,\n",
    noticedBy: ["mirror-of-dead-servers"],
  },
  {
    bug: "a mirror has no time left to reach the voter that it asks after a pause",
    file: mirror,
    from: "    core.hub.turn.begin();\n",
    to: "",
    noticedBy: ["mirror-after-a-pause"],
  },
  {
    bug: "a server that has lost its history erases the txns of earlier epochs",
    file: "src/storage/recovery/verdict.ts",
    from: "snapshotEpoch === 0 || (",
    to: "snapshotEpoch >= 0 || (",
    noticedBy: [damagedTest],
  },
  {
    bug: "an empty server forgets that a voter has told of data",
    file: eligibility,
    from: "return highestZxidSeen(input) > 0 && ",
    to: "return highestZxidSeen(input) < 0 && ",
    noticedBy: [eligibilityTest],
  },
  {
    bug: "a server with a wrong tree asks for a snapshot only once",
    file: "src/server/member/member.ts",
    from: '    const isObserver = state === "OBSERVING";\n',
    to: '    const isObserver = state === "OBSERVING";\n    this.wantsSnapshot = false;\n',
    noticedBy: ["wrong-tree-asks-again"],
  },
  {
    bug: "a server that has lost acceptedEpoch accepts that epoch from a second leader",
    file: "src/server/member/member_election.ts",
    from: "this.#voter.newestAcceptedEpoch",
    to: "0",
    noticedBy: ["forgotten-epoch"],
  },
  {
    bug: "a server with an empty disk accepts an epoch from a second leader",
    file: "src/server/member/member_election.ts",
    from: ' || (state === "empty" && result.zxid > 0 && this.hasVouched)',
    to: "",
    noticedBy: ["epoch-of-an-emptied-disk"],
  },
  {
    bug: "a server forgets in an election that its tree is wrong",
    file: "src/server/member/member_facts.ts",
    from: "member.wantsSnapshot",
    to: "false",
    noticedBy: ["wrong-tree-stands-back"],
  },
  {
    bug: "a server with a wrong tree is a candidate",
    file: "src/server/member/lifecycle.ts",
    from: '    if (hasWrongTree) return "wrong tree";\n',
    to: "",
    noticedBy: ["test/unit/server/lifecycle_test.ts"],
  },
  {
    bug: "a leader proposes a digest of its changed memory",
    file: "src/pipeline/pending_changes.ts",
    from: "    this.#tree.verify(znode.ref);\n",
    to: "",
    noticedBy: ["bad-memory-in-each-role"],
  },
  {
    bug: "a znode with changed memory gets a new CRC",
    file: "src/tree/derived_state.ts",
    from: "    this.verify(ref);\n",
    to: "",
    noticedBy: ["bad-memory-in-each-role"],
  },
  {
    bug: "changed memory gets into a snapshot",
    file: "src/tree/tree_snapshot.ts",
    from: "    this.tree.verify(ref);\n    if (ref === store.root)",
    to: "    if (ref === store.root)",
    noticedBy: ["bad-memory-is-not-sent"],
  },
  {
    bug: "every digest mismatch at a start is damage",
    file: "src/storage/recovery/recovery.ts",
    from: "  if (problem !== null) report(options, problem);",
    to:
      '  if (problem ?? tree.digestAudit.contradiction) report(options, problem ?? new RecoveryError("digest"));',
    noticedBy: ["wrong-digests-in-all-logs"],
  },
  {
    bug: "mismatches after a leader's snapshot are ignored until a digest matches",
    file: "src/tree/digest_audit.ts",
    from: "    this.#completeZxid = zxid;\n",
    to: "",
    noticedBy: ["wrong-copy-is-reported"],
  },
  {
    bug: "files whose digest differed count as redundant",
    file: "src/storage/trunc_and_snap.ts",
    from: "digestMismatches === 0 && ",
    to: "",
    noticedBy: ["differing-files-stay"],
  },
  {
    bug: "a mirror asks the same dead server for ever",
    file: mirror,
    from: "voters[(at + 1) % voters.length]",
    to: "voters[Math.max(at, 0)]",
    noticedBy: ["mirror-of-dead-servers"],
  },
  {
    bug: "a mirror replaces its copy by the data of another ensemble",
    file: "cli/data/mirror/same_ensemble.ts",
    from: "    (source.mzxid <= newest && source.mzxid !== copy.mzxid) ||\n",
    to: "",
    noticedBy: ["test/unit/cli/data/mirror/same_ensemble_test.ts"],
  },
];
