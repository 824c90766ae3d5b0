/**
 * Reports digests that differ. A mismatch does not say which side is wrong, or that any is. So all servers
 * share one finding, and its advice deletes nothing.
 */
import { seeMismatchSteps } from "../server_data/digest_mismatch.ts";
import type { Finding } from "./finding.ts";
import { hasOnlyCount } from "./mismatch_count.ts";
import type { ServerEvidence } from "./server_evidence.ts";
import { parseDigestState } from "./server_report.ts";
import { isServingLearner } from "./server_status.ts";
import { formatCount } from "../kit/text/quantities.ts";

const writesDecideAdvice = "writes will decide whether the mismatch has ended, as Apache also counts some " +
  "while it catches up. Ask again while a client changes a znode";
const nameAllAdvice =
  "a leader always matches its own digests, so only a follower's mntr can show that the " +
  "mismatch has ended. Ask again, and name all members";

/** @param all All servers that were asked, if the findings are wanted for only some of them. */
export function findDigestMismatches(asked: readonly ServerEvidence[], all = asked): Finding[] {
  const isLeaderAlone = asked.some(({ report }) => report?.mode === "leader") && !all.some(checksLeader);
  // A leader's count always stands still. Under a leader that writes no digests, every count does.
  const isUnchecked = isLeaderAlone ||
    asked.some((each) => each.report?.mode === "leader" && hasDigestsOff(each));
  const servers = isUnchecked ? asked.map((each) => ({ ...each, countTrend: undefined })) : asked;
  const { standalone = [], members = [] } = Object.groupBy(
    servers,
    ({ figures }) => figures?.get("server_state") === "standalone" ? "standalone" : "members",
  );
  const findings = [
    ...standalone.filter(reportsLastingMismatch).map(describeStandaloneMismatch),
    ...standalone.filter(reportsPastMismatch).map(describePastStandaloneMismatch),
    ...servers.flatMap(findWorkerMismatches),
  ];
  const sides = compareDigests(servers) ?? compareCounts(members);
  if (sides === undefined) return [...findings, ...findPastMismatches(members, isLeaderAlone)];
  const differing = members.filter(reportsLastingMismatch);
  const mayHaveEnded = differing.length > 0 &&
    differing.every(({ countTrend }) => countTrend?.hasGrown === false);
  const askAgain = isLeaderAlone && differing.length > 0 ? nameAllAdvice : mayHaveEnded && writesDecideAdvice;
  return [...findings, {
    severity: "error",
    where: sides.where,
    seen: `${sides.seen}. The leader or the majority may be the wrong side`,
    advice: (askAgain ? `${askAgain}. If the mismatch stays, ` : "") +
      "save a backup of each side with zoon backup save, and compare the sides with zoon diff --stats at " +
      `one zxid. Until then, restart or empty no server. For the steps, ${seeMismatchSteps}`,
  }];
}

function describeStandaloneMismatch({ server, figures }: ServerEvidence): Finding {
  const count = figures!.get("digest_mismatches_count");
  return {
    severity: "error",
    seen: `its tree differed from the digest in its own txns ${formatCount(Number(count), "time")}`,
    advice: "save its files with zoon backup save, and compare that backup with the running server by " +
      `zoon diff --stats. Then ${seeMismatchSteps}`,
    where: server,
  };
}

/** The digests of a standalone server's new txns build on the tree that it has loaded, right or wrong. */
function describePastStandaloneMismatch({ server }: ServerEvidence): Finding {
  return {
    severity: "warning",
    where: server,
    seen: "there was a digest mismatch at earlier txns, so it may serve wrong data: " +
      "a standalone server compares its new txns only with its own tree",
    advice:
      "do not restart it yet. Find the zxid of the mismatch in its log, and run zoon backup save --at " +
      `with that zxid. For the steps, ${seeMismatchSteps}`,
  };
}

function findWorkerMismatches({ server, figures }: ServerEvidence): Finding[] {
  const { differingWorkers: workers } = parseDigestState(figures);
  if (workers === undefined) return [];
  const names = workers.map((index) => `worker ${index}`).join(" and ");
  return [{
    severity: "error",
    where: server,
    seen: `the tree of ${names} differs from the digest in a txn, so its clients may read different data`,
    advice:
      "save a backup with zoon backup save. If no other server differs, restart this one, and test its " +
      `machine's memory. For the steps, ${seeMismatchSteps}`,
  }];
}

type Sides = Pick<Finding, "where" | "seen">;

/** With `digest.enabled=false`, each digest in Apache's reply to `hash` is 0. */
function hasDigestsOff({ digests }: ServerEvidence): boolean {
  return digests?.values().next().value === "0";
}

/** True for a learner that compares its tree with the leader's digests, and has reported the result. */
function checksLeader(server: ServerEvidence): boolean {
  return isServingLearner(server) && server.figures !== undefined && !hasDigestsOff(server);
}

/** Groups servers by the newest zxid that all their replies to `hash` have. Those list every 128th txn. */
function compareDigests(servers: readonly ServerEvidence[]): Sides | undefined {
  const known = servers.filter((each) => (each.digests?.size ?? 0) > 0 && !hasDigestsOff(each));
  const groupAt = (zxid: string) => Map.groupBy(known, ({ digests }) => digests!.get(zxid));
  const zxid = [...known[0]?.digests?.keys() ?? []]
    .findLast((each) => known.every(({ digests }) => digests!.has(each)));
  if (zxid === undefined || groupAt(zxid).size === 1) return undefined;
  const sides = Array.from(
    groupAt(zxid).values(),
    (side) => `${listNames(side, " and ")} ${side.length > 1 ? "agree with each other" : "is alone"}`,
  );
  return { where: listNames(known), seen: `their digests differ at zxid 0x${zxid}: ${sides.join("; ")}` };
}

/** Servers that count mismatches need not agree with each other, and may have had another leader. */
function compareCounts(servers: readonly ServerEvidence[]): Sides | undefined {
  const differing = servers.filter(reportsLastingMismatch);
  if (differing.length === 0) return undefined;
  const others = servers.filter(({ figures }) =>
    (figures?.get("digest_differs") ?? figures?.get("digest_mismatches_count")) === "0"
  );
  return {
    where: listNames(differing),
    seen:
      `${differing.length > 1 ? "their digests have" : "its digest has"} differed from the digest in a txn` +
      (others.length > 0 ? `; there is no mismatch on ${listNames(others, " and ")}` : ""),
  };
}

/** A server that rejoins a wrong leader may get its tree. So a mismatch that has ended still gets a note. */
function findPastMismatches(servers: readonly ServerEvidence[], isLeaderAlone: boolean): Finding[] {
  const past = servers.filter(reportsPastMismatch);
  return past.length === 0 ? [] : [{
    severity: "note",
    where: listNames(past),
    seen: "there was a digest mismatch at earlier txns, but there is none now",
    advice: (isLeaderAlone ? `${nameAllAdvice}. If` : "if") +
      ` you do not know its cause, ${seeMismatchSteps}`,
  }];
}

function reportsPastMismatch({ figures, countTrend }: ServerEvidence): boolean {
  return parseDigestState(figures).digestDiffers === false || countTrend?.step === "ended";
}

/** True if the server's main process has had a mismatch that is not known to have ended. */
function reportsLastingMismatch(server: ServerEvidence): boolean {
  if (hasOnlyCount(server)) return server.countTrend?.step !== "ended";
  const { digestDiffers, differingWorkers } = parseDigestState(server.figures);
  return digestDiffers === true && differingWorkers === undefined;
}

function listNames(servers: readonly ServerEvidence[], separator = ", "): string {
  return servers.map(({ server }) => server).join(separator);
}
