/** Asks servers for `traf`, and computes who sends which requests. */
import { z } from "zod";
import { saysNotInWhitelist } from "../../../src/admin/refusal_text.ts";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { sendFourLetterWord } from "../../lib/connect/four_letter_word.ts";
import type { ServerEvidence } from "../../lib/status/server_evidence.ts";
import { roundToTwoDecimals } from "../../lib/status/server_rates.ts";
import type { Measurement } from "./load.ts";

const replySchema = z.array(z.object({
  id: z.number(),
  countedMs: z.number(),
  rows: z.array(z.object({
    id: z.number(),
    client: z.string(),
    operation: z.string(),
    path: z.string(),
    requests: z.number(),
    bytes: z.number(),
    errors: z.number(),
    session: z.string().nullable(),
    sessionShare: z.number(),
  })),
}));

type ProcessTraffic = z.output<typeof replySchema>[number];

type Measure = "requests" | "bytes" | "errors";

/** The counts of each process of a server, or why there are none. */
export type ServerTraffic = readonly ProcessTraffic[] | "refused" | "unanswered";

/** Asks only a server that serves and knows the word. Others log it as too large a request. Never rejects. */
export async function askForTraffic(
  address: ServerAddress,
  { report }: ServerEvidence,
  timeoutMs: number,
): Promise<ServerTraffic> {
  if (!report?.version.includes("-zoon-")) return [];
  const answer = await sendFourLetterWord(address, "traf", timeoutMs);
  const text = answer.kind === "text" ? answer.text : "";
  if (saysNotInWhitelist(text, "traf")) return "refused";
  try {
    return replySchema.parse(JSON.parse(text));
  } catch {
    return "unanswered";
  }
}

/** @returns A line for each reason why the requests of some servers are missing. */
export function explainMissingTraffic(
  { servers, traffic }: Measurement,
): string[] {
  const listServers = (kind: ServerTraffic) => {
    const names = servers.filter((_, at) => traffic[at] === kind).map(({ server }) => server);
    return names.length > 1 && names.length === servers.length ? "each server" : names.join(", ");
  };
  const [refused, unanswered] = (["refused", "unanswered"] as const).map(listServers);
  return [
    refused && `To see paths, add traf to 4lw.commands.whitelist of ${refused}.`,
    unanswered && `Paths are missing: ${unanswered} did not answer traf.`,
  ].filter((line) => line !== "");
}

/**
 * A process that has begun to count anew, as after a restart, has a new id and adds nothing.
 *
 * @returns The rates of all servers, ordered by their share of the requests or bytes, whichever is larger.
 */
export function computeRequestLoads(earlier: readonly ServerTraffic[], now: readonly ServerTraffic[]) {
  const before = indexProcesses(earlier);
  const changes = indexProcesses(now).values().flatMap(({ id, countedMs, rows }) => {
    const start = before.get(id);
    if (start === undefined) return [];
    const seconds = (countedMs - start.countedMs) / 1000;
    const startRows = new Map(start.rows.map((row) => [row.id, row]));
    return rows.map((row) => ({ row, startRow: startRows.get(row.id), seconds }));
  }).filter(({ row, startRow }) => row.requests !== startRow?.requests);
  const groups = Map.groupBy(changes, ({ row }) => `${row.client}\n${row.operation}\n${row.path}`);
  const loads = Array.from(groups.values(), (group) => {
    const listRates = (name: Measure) =>
      group.map(({ row, startRow, seconds }) => (row[name] - (startRow?.[name] ?? 0)) / seconds);
    const sumRates = (name: Measure) => roundToTwoDecimals(Math.sumPrecise(listRates(name)));
    const sessionRates = listRates("bytes").map((rate, at) => rate * group[at].row.sessionShare);
    const { client, operation, path, session } = group[sessionRates.indexOf(Math.max(...sessionRates))].row;
    return {
      client,
      operation,
      path,
      requestsPerSecond: sumRates("requests"),
      bytesPerSecond: sumRates("bytes"),
      errorsPerSecond: sumRates("errors"),
      /** The session with the most bytes. */
      session,
    };
  });
  const requests = Math.sumPrecise(loads.map((load) => load.requestsPerSecond));
  const bytes = Math.sumPrecise(loads.map((load) => load.bytesPerSecond));
  const shareOf = (load: (typeof loads)[number]) =>
    Math.max(load.requestsPerSecond / requests, load.bytesPerSecond / bytes);
  return loads.sort((one, other) => shareOf(other) - shareOf(one));
}

/** By id, so that a server that is listed under two names counts once. */
function indexProcesses(servers: readonly ServerTraffic[]): ReadonlyMap<number, ProcessTraffic> {
  const processes = servers.flatMap((server) => typeof server === "string" ? [] : server);
  return new Map(processes.map((process) => [process.id, process]));
}
