import type { Finding } from "../status/finding.ts";
import type { ServerEvidence } from "../status/server_evidence.ts";

/** With fewer clients per server than this, an imbalance is due to chance, and harmless. */
const clientsPerServerMin = 10;

/**
 * Finds an uneven spread of clients, as after a rolling restart. Observers are left out: they have their own
 * clients.
 */
export function checkBalance(servers: readonly ServerEvidence[]): Finding[] {
  const voters = servers.flatMap(({ server, report }) =>
    report?.mode === "leader" || report?.mode === "follower" ? [{ server, count: report.connections }] : []
  );
  const counts = voters.map(({ count }) => count);
  const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length;
  const fewest = Math.min(...counts);
  if (!(mean >= clientsPerServerMin && fewest < mean / 3)) return [];
  // A client whose connection is shed reconnects to any other server, not always to the emptiest.
  const percentage = Math.min(
    100,
    Math.round(100 * (1 - fewest / mean) * (voters.length - 1) / voters.length),
  );
  const busiest = voters.filter(({ count }) => count > mean).map(({ server }) => server).join(" and ");
  return [{
    severity: "note",
    where: voters.map(({ server }) => server).join(", "),
    seen: `clients are spread unevenly: ${counts.join(", ")}`,
    advice: `unless that is intended, run this for the AdminServer of ${busiest}: ` +
      `curl -H "Authorization: digest super:PASSWORD" -d '{"percentage": ${percentage}}' ` +
      "http://HOST:8080/commands/shed_connections",
  }];
}
