import { planSync, type SyncState } from "../../consensus/sync_plan.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { LearnerFeature } from "../../protocol/peer_features.ts";
import { PacketType } from "../../protocol/quorum_packet.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { TreeSnapshotCursor } from "../../tree/tree_snapshot.ts";
import type { LeaderRole } from "./leader_role.ts";
import type { LearnerLink } from "./learner_link.ts";
import type { LeaderPeerOptions } from "./leader_peer_options.ts";

/** Minimum speed at which Apache's learners write a received snapshot to disk, before they answer. */
const writtenBytesPerMs = 50_000;
/** Bytes of a znode in a snapshot without its path and data. */
const znodeBytes = 76;

/**
 * Brings a learner to the leader's state: sends a snapshot (SNAP), or the txns that the learner lacks (DIFF),
 * or orders it to truncate txns that were never committed (TRUNC). Then sends all proposals that are not
 * applied yet, and then NEWLEADER. Every later proposal must follow on the same link.
 *
 * @param role Null while no quorum follows yet: then nothing is proposed.
 * @param onProgress Another piece of a snapshot, or of many txns, was sent.
 */
export function sendMissingTxns(
  { database, hub, logger, trace, metrics, host, membership }: LeaderPeerOptions,
  { link, progress, features }: LearnerLink,
  role: LeaderRole | null,
  newLeaderZxid: Zxid,
  onProgress: () => void,
): void {
  const txns = new JuteWriter(16 * 1024);
  const state: SyncState = {
    learnerZxid: progress.zxid,
    canTruncate: !progress.isApache,
    // An Apache learner does not report its limit. If its limit is too low, it cannot read a snapshot either.
    txnBytesMax: progress.isApache ? undefined : link.peerFieldBytesMax,
    lastCommitted: role?.lastCommitted ?? database.tree.lastProcessedZxid,
    committedLog: database.committedLog,
    openCatchUpLog(zxid) {
      host.announceWork?.(Infinity);
      return database.openCatchUpLog(zxid, (features & LearnerFeature.holdsClients) !== 0);
    },
  };
  const plan = planSync(state, txns, hub.budget.diffBytesMax);
  const isSnapshot = plan.how === "SNAP";
  progress.onProgress(hub.turn.nowMs);
  progress.isSentSnapshot = isSnapshot;
  // Apache's metrics count a TRUNC as a DIFF.
  (isSnapshot ? metrics.snapshotsSent : metrics.diffsSent).add(1);
  const sendNewLeader = () =>
    link.send(PacketType.newLeader, newLeaderZxid, new TextEncoder().encode(membership.configText()));

  let sentUpTo = plan.queuedUpTo;
  if (isSnapshot) {
    const cursor = new TreeSnapshotCursor(database.tree);
    const { store } = database.tree;
    const snapshotBytes = () => store.approximateBytes + store.size * znodeBytes;
    progress.snapshotFraction = 0;
    // Apache's learner must find this snapshot newer than its own txns: see `LeaderProtocol`.
    const isAhead = progress.isApache && progress.zxid > cursor.zxid;
    sentUpTo = isAhead ? Math.max(cursor.zxid, newLeaderZxid) : cursor.zxid;
    role?.onLearnerResynced(progress.serverId, sentUpTo);
    link.send(PacketType.snap, sentUpTo, null);
    // The snapshot is fuzzy: it includes some of the txns that are applied while it is sent. All of these
    // txns must arrive before NEWLEADER, or the learner would serve a state that never existed. So NEWLEADER
    // is sent only after the last piece of the snapshot.
    link.sendTree(cursor, {
      onPiece(bytes) {
        progress.snapshotFraction = Math.min(progress.snapshotFraction + bytes / snapshotBytes(), 1);
        progress.onProgress(hub.turn.nowMs);
        onProgress();
      },
      onSent() {
        progress.extendDeadlines(Math.floor(snapshotBytes() / writtenBytesPerMs));
        sendNewLeader();
      },
    });
  } else {
    role?.onLearnerResynced(progress.serverId, Math.min(plan.zxid, progress.zxid));
    link.send(plan.how === "DIFF" ? PacketType.diff : PacketType.trunc, plan.zxid, null);
    link.sendPackets(txns.view(), onProgress);
  }
  const zxid = isSnapshot ? sentUpTo : plan.zxid;
  trace?.({ kind: "sync", how: plan.how, zxid, peer: progress.serverId });
  logger.info("Synchronizing a learner", {
    server: progress.serverId,
    how: plan.how,
    learnerZxid: `0x${zxidToHex(progress.zxid)}`,
    zxid: `0x${zxidToHex(sentUpTo)}`,
  });
  sendUnapplied(sentUpTo);
  if (!isSnapshot) sendNewLeader();

  function sendUnapplied(after: Zxid): void {
    for (const { zxid, bytes, start, end } of role?.listUnapplied() ?? []) {
      if (zxid <= after) continue;
      const isCommitted = zxid <= role!.lastCommitted;
      // Observers get committed txns only.
      if (!isCommitted && progress.isObserver) break;
      link.sendEntry(PacketType.proposal, zxid, bytes, start, end);
      if (isCommitted) link.send(PacketType.commit, zxid, null);
    }
  }
}
