/**
 * Reports digests that differ. A mismatch does not say which side is wrong, or that any is. So all servers
 * share one finding, and its advice deletes nothing.
 */
import type { Finding } from "./finding.ts";
import type { ServerEvidence } from "./server_evidence.ts";

const guide = 'see "A digest mismatch" in zoon help guide damage';

export function findDigestMismatches(servers: readonly ServerEvidence[]): Finding[] {
  const { standalone = [], members = [] } = Object.groupBy(
    servers,
    ({ figures }) => figures?.get("server_state") === "standalone" ? "standalone" : "members",
  );
  const findings = standalone.filter(countMismatches).map((server): Finding => ({
    severity: "error",
    seen: `its tree differed from the digest in its own txns ${countMismatches(server)} times`,
    advice:
      "save its files with zoon backup save, and compare that backup with the running server by zoon diff. " +
      `Then ${guide}`,
    where: server.server,
  }));
  const sides = compareDigests(servers) ?? compareCounts(members);
  if (sides === undefined) return [...findings, ...findPastMismatches(servers)];
  return [...findings, {
    severity: "error",
    where: sides.where,
    seen: `${sides.seen}. The leader or the majority may be the wrong side`,
    advice:
      "save a backup of each side with zoon backup save, and compare the sides with zoon diff. If the " +
      `trees are equal, only the digests differ, and nothing is to be done. For the steps, ${guide}`,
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
  const differing = servers.filter(countMismatches);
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
  const past = servers.filter(({ figures }) => figures?.get("digest_differs") === "0");
  return past.length === 0 ? [] : [{
    severity: "note",
    where: listNames(past),
    seen: "there was a digest mismatch at earlier txns, but there is none now",
    advice: `if you do not know its cause, ${guide}`,
  }];
}

/** @returns 0 if the mismatches are known to have ended. */
function countMismatches({ figures }: ServerEvidence): number {
  // Apache and earlier releases have only the count, which includes data that the server has replaced.
  const hasEnded = figures?.has("digest_differs")
    ? figures.get("digest_differs") === "0"
    : figures?.has("healing_reason") || figures?.has("healed_reason");
  return hasEnded ? 0 : Number(figures?.get("digest_mismatches_count") ?? 0);
}

function listNames(servers: readonly ServerEvidence[], separator = ", "): string {
  return servers.map(({ server }) => server).join(separator);
}
