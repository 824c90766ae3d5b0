/**
 * Reports digests that differ. A mismatch does not say which side is wrong, or that any is. So all servers
 * share one finding, and its advice deletes nothing.
 */
import { seeMismatchSteps } from "../kit/files/digest_mismatch.ts";
import type { Finding } from "./finding.ts";
import type { ServerEvidence } from "./server_evidence.ts";
import { parseDigestState } from "./server_report.ts";

export function findDigestMismatches(servers: readonly ServerEvidence[]): Finding[] {
  const { standalone = [], members = [] } = Object.groupBy(
    servers,
    ({ figures }) => figures?.get("server_state") === "standalone" ? "standalone" : "members",
  );
  const findings = [
    ...standalone.filter(reportsLastingMismatch).map(describeStandaloneMismatch),
    ...servers.flatMap(findWorkerMismatches),
  ];
  const sides = compareDigests(servers) ?? compareCounts(members);
  if (sides === undefined) return [...findings, ...findPastMismatches(servers)];
  return [...findings, {
    severity: "error",
    where: sides.where,
    seen: `${sides.seen}. The leader or the majority may be the wrong side`,
    advice:
      "save a backup of each side with zoon backup save, and compare the sides with zoon diff --stats at " +
      `one zxid. Until then, restart or empty no server. For the steps, ${seeMismatchSteps}`,
  }];
}

function describeStandaloneMismatch({ server, figures }: ServerEvidence): Finding {
  const count = figures!.get("digest_mismatches_count");
  return {
    severity: "error",
    seen: `its tree differed from the digest in its own txns ${count} times`,
    advice: "save its files with zoon backup save, and compare that backup with the running server by " +
      `zoon diff --stats. Then ${seeMismatchSteps}`,
    where: server,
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

/** Groups servers by their replies to `hash`, which has a digest only for every 128th txn. */
function compareDigests(servers: readonly ServerEvidence[]): Sides | undefined {
  const known = servers.filter(({ digests }) => (digests?.size ?? 0) > 0);
  const groupAt = (zxid: string) => Map.groupBy(known, ({ digests }) => digests!.get(zxid));
  const zxid = [...known[0]?.digests?.keys() ?? []]
    .findLast((each) => known.every(({ digests }) => digests!.has(each)) && groupAt(each).size > 1);
  if (zxid === undefined) return undefined;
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
function findPastMismatches(servers: readonly ServerEvidence[]): Finding[] {
  const past = servers.filter(({ figures }) => parseDigestState(figures).digestDiffers === false);
  return past.length === 0 ? [] : [{
    severity: "note",
    where: listNames(past),
    seen: "there was a digest mismatch at earlier txns, but there is none now",
    advice: `if you do not know its cause, ${seeMismatchSteps}`,
  }];
}

/** True if the server's main process has had a mismatch that is not known to have ended. */
function reportsLastingMismatch({ figures }: ServerEvidence): boolean {
  const { digestDiffers, differingWorkers } = parseDigestState(figures);
  if (digestDiffers !== undefined) return digestDiffers && differingWorkers === undefined;
  // Apache and earlier releases have only the count, which includes data that the server has replaced.
  const isReplaced = figures?.has("healing_reason") || figures?.has("healed_reason");
  return !isReplaced && Number(figures?.get("digest_mismatches_count")) > 0;
}

function listNames(servers: readonly ServerEvidence[], separator = ", "): string {
  return servers.map(({ server }) => server).join(separator);
}
