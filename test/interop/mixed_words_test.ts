/**
 * Four-letter words in a mixed ensemble: Zoon's follower, leader and server without a leader reply in the
 * same format as Apache's.
 */
import { expect, test } from "bun:test";
import { limitNames } from "../../src/admin/limit_table.ts";
import { readOwnMetrics } from "../../src/admin/own_metrics.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { statusWithAllMetrics } from "../kit/serving/status.ts";
import { createFlags } from "../wire/codes.ts";
import { WireSession } from "../wire/session.ts";
import { isLooking, type Member, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { until } from "../kit/wait.ts";
import { target } from "./target.ts";
import { caughtUp } from "./ensemble_checks.ts";

const apache: Flavor = "apache-3.10";

/**
 * Words with replies of one shape everywhere. `envi` describes the runtime, `mntr` has a test of its own, and
 * `dirs` has two more lines for ClickHouse.
 */
const words = [
  "conf",
  "srvr",
  "stat",
  "cons",
  "dump",
  "wchs",
  "wchc",
  "wchp",
  "ruok",
  "isro",
  "gtmk",
];

/** The lines of a reply, with a placeholder for each number, name and time, without repeats and sorted. */
function shapeOf(answer: string): string[] {
  // Zoon adds a line while its disk is slow.
  const lines = answer.replace(/^Sickness: .*\n/m, "").split("\n").map((line) =>
    line.replace(/^(Zookeeper version: ).*/, "$1").replace(/expire at .*:$/, "expire at #:")
      .replace(/(=|: )\/.*version-2/, "$1#").replace(/0x[0-9a-f]+/g, "0x#").replace(/\d+(\.\d+)?/g, "#")
      .replace(/lop=\w+/, "lop=#")
  );
  return [...new Set(lines)].sort();
}

/** The same few requests at every member, then what each says of itself. */
async function answersOf(flavors: Flavor[]): Promise<{ member: Member; answers: Record<string, string> }[]> {
  return await withEnsemble(flavors, {}, async (ensemble) => {
    const { members } = ensemble;
    await startLedBy(ensemble, 3);
    for (const member of members) {
      const session = await WireSession.open(member);
      await session.create(`/of-${member.id}`);
      await session.getData(`/of-${member.id}`, true);
      await session.create(`/of-${member.id}/e`, { flags: createFlags.ephemeral });
      await session.createTTL(`/of-${member.id}/t`, 3_600_000n);
      await session.delete(`/of-${member.id}/t`);
      const moving = await WireSession.open(member);
      await moving.vanish();
      await (await WireSession.open(member, moving.ticket)).close();
    }
    await caughtUp(ensemble);
    const all = [];
    for (const member of members) {
      const answers: Record<string, string> = {};
      for (const word of [...words, "mntr"]) answers[word] = await member.word(word);
      // Apache's dump misses a session that a ping moves to a later expiry time while the dump is written.
      answers.dump = await until("a dump that lists a session", async () => {
        const dump = await member.word("dump");
        return (!dump.includes("Session Sets") || /^\t0x/m.test(dump)) && dump;
      });
      all.push({ member, answers });
    }
    return all;
  });
}

/** Keys of `mntr`, without those that name a namespace or a learner. */
function keysOf(mntr: string): string[] {
  return mntr.split("\n").map((line) => line.split("\t")[0])
    .filter((key) => key !== "" && !/_per_namespace$|_\d+_learner_handler_/.test(key));
}

/** Keys of `mntr` about the ensemble, which monitoring relies on. */
const ensembleKeys: Record<"follower" | "leader", string[]> = {
  follower: ["zk_server_state", "zk_peer_state", "zk_quorum_size", "zk_global_sessions", "zk_local_sessions"],
  leader: [
    "zk_server_state",
    "zk_peer_state",
    "zk_quorum_size",
    "zk_learners",
    "zk_synced_followers",
    "zk_synced_non_voting_followers",
    "zk_synced_observers",
    "zk_pending_syncs",
    "zk_leader_uptime",
    "zk_last_proposal_size",
    "zk_max_proposal_size",
    "zk_min_proposal_size",
    "zk_proposal_count",
    "zk_commit_count",
  ],
};

/** Those that have the same value on every server. */
const equalKeys = [
  "zk_quorum_size",
  "zk_learners",
  "zk_synced_followers",
  "zk_global_sessions",
  "zk_proposal_count",
  "zk_commit_count",
  "zk_learner_proposal_received_count",
  "zk_learner_commit_received_count",
  "zk_connection_request_count",
  "zk_connection_revalidate_count",
  "zk_revalidate_count",
  "zk_op_count_create",
  "zk_op_count_get_data",
  "zk_op_count_create_session",
  "zk_op_count_close_session",
  "zk_ttl_node_created_count",
  "zk_ttl_node_deleted_count",
];

/**
 * Those that are either 0 on both servers or on neither. The values may differ: on a busy machine one may
 * hold two elections.
 */
const alikeKeys = [
  "zk_looking_count",
  "zk_cnt_election_time",
  "zk_cnt_unavailable_time",
  "zk_cnt_leader_unavailable_time",
  "zk_cnt_follower_sync_time",
  "zk_cnt_observer_sync_time",
];

const limits = limitNames.map((name) => ({ name, used: 0, max: 1, refusals: 0 }));

/** Those that only Zoon has: its table of metrics, and the fields that `mntr` adds to that table. */
const ownKeys = [
  ...readOwnMetrics({ ...statusWithAllMetrics(), limits }).flatMap(({ mntr }) => mntr ?? []),
  "followers",
  "sick",
  "recent_elections",
  "recent_fsync_ms",
  "recent_looking_count",
].map((name) => `zk_${name}`);

/** Zoon's keys that explain an election, or that a busy machine can cause. */
const occasionalKeys = /^zk_(elected_by|vote_of|sick|late_ack_ms|blocked_quorum_port)_/;

const valueOf = (mntr: string, key: string) => new RegExp(`^${key}\t(.*)$`, "m").exec(mntr)?.[1];

test(`a follower and a leader reply in the format of ${apache}'s`, async () => {
  const beside = await answersOf([target, apache, apache]);
  const led = await answersOf([apache, apache, target]);
  for (
    const [mode, ours, theirs] of [["follower", beside[0], beside[1]], ["leader", led[2], beside[2]]] as const
  ) {
    expect([mode, ours.member.flavor]).toEqual([mode, target]);
    for (const word of words) {
      expect([mode, word, ...shapeOf(ours.answers[word])]).toEqual([
        mode,
        word,
        ...shapeOf(theirs.answers[word]),
      ]);
    }
    const [our, their] = [ours.answers.mntr, theirs.answers.mntr];
    const known = new Set([...keysOf(their), ...ownKeys]);
    expect(keysOf(our).filter((key) => !known.has(key) && !occasionalKeys.test(key))).toEqual([]);
    for (const key of ensembleKeys[mode]) {
      expect([key, valueOf(our, key)?.replace(/\d+/g, "#")]).toEqual([
        key,
        valueOf(their, key)?.replace(/\d+/g, "#"),
      ]);
    }
    for (const key of equalKeys) {
      // Zoon's leader writes a txn for each session that moves, and one has moved at each member.
      const hasMarks = target === "zoon" && mode === "leader" && /^zk_(proposal|commit)_count$/.test(key);
      // Apache's leader also counts the REVALIDATEs by which Zoon's follower renews its sessions. Zoon's
      // leader has seen only the one session that moved to each of its followers.
      const hasRenewals = target === "zoon" && mode === "leader" && key === "zk_revalidate_count";
      const theirValue = valueOf(their, key);
      const expected = hasRenewals ? "2" : hasMarks ? String(Number(theirValue) + 3) : theirValue;
      expect([mode, key, valueOf(our, key)]).toEqual([mode, key, expected]);
    }
    for (const key of alikeKeys) {
      expect([mode, key, Number(valueOf(our, key)) > 0]).toEqual([
        mode,
        key,
        Number(valueOf(their, key)) > 0,
      ]);
    }
  }
});

test(`a server without a leader answers as ${apache} does`, async () => {
  const flavors: Flavor[] = [target, apache, "apache-3.8", apache, apache, apache, apache];
  await withEnsemble(flavors, {}, async (ensemble) => {
    const [ours, ...others] = ensemble.members.slice(0, 3);
    for (const member of [ours, ...others]) {
      member.start();
      await member.logs(isLooking);
    }
    for (const word of [...words, "mntr", "crst", "srst"]) {
      // Zoon adds for whom a server waits, who votes, and the newest txn, for `zoon recover-quorum`.
      const answer = (await ours.word(word)).replace(
        /^zk_(healing_|waiting_|(last_zxid|voters|is_voter)\t).*\n/gm,
        "",
      );
      for (const other of others) expect([word, await other.word(word)]).toEqual([word, answer]);
    }
  });
});
