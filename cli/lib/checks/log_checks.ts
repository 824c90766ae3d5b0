import { logTexts } from "../../../src/admin/log_texts.ts";
import { getSicknessRemedy, sicknessCauses } from "../../../src/admin/sickness_text.ts";
import { sequenceRemedy } from "../../../src/protocol/sequence_counter.ts";
import { detectForeignProtocol } from "../../../src/serving/foreign_protocol.ts";
import type { Finding } from "../status/finding.ts";
import { nounFor } from "../kit/text/quantities.ts";
import { showText } from "../kit/text/show.ts";
import { type LogLevel, readLogLevel, readLogLines } from "./log_lines.ts";

/** A finding quotes at most this many characters of a line. */
const quotedMax = 400;

/** For each cause of sickness: the finding to report. */
const sicknesses = {
  disk: "an fsync took more than 1 s",
  standstill: "the process stood still",
  port: "the server was elected, but its quorum port could not be reached",
};

function matchAnyOf(...patterns: readonly string[]): RegExp {
  return new RegExp(patterns.join("|"));
}

/** Log lines that indicate a fault, as Apache's servers and Zoon write them. */
const signs: readonly {
  readonly pattern: RegExp;
  readonly severity: Finding["severity"];
  /** @returns The text of the finding; undefined if the line means something else. */
  seen(match: RegExpExecArray): string | undefined;
  readonly advice: string;
}[] = [
  {
    // The first four bytes of another protocol were misread as a length.
    pattern: /(?:advertised length of|Len error) (\d{9,10})/,
    severity: "warning",
    seen: ([, length]) => {
      const protocol = detectForeignProtocol(Number(length));
      return protocol && `clients speak ${protocol} to a port that expects the ZooKeeper protocol`;
    },
    advice:
      "find the client by the address in that log line: HTTP must go to admin.serverPort, and TLS to secureClientPort",
  },
  {
    pattern: new RegExp(logTexts.foreignProtocol("(HTTP|TLS)")),
    severity: "warning",
    seen: ([, protocol]) => `clients speak ${protocol} to a port that expects the ZooKeeper protocol`,
    advice:
      "find the client by the address in that log line: HTTP must go to admin.serverPort, and TLS to secureClientPort",
  },
  {
    pattern: matchAnyOf(logTexts.slowFsync, "fsync-ing the write ahead log .* took \\d+ ?ms"),
    severity: "warning",
    seen: () => "fsyncs of the txn log were slow",
    advice: "give the log a device of its own with dataLogDir",
  },
  ...sicknessCauses.map((cause) => ({
    pattern: new RegExp(`${logTexts.sick}.*${logTexts.sickBecause[cause]}`),
    severity: "warning" as const,
    seen: () => sicknesses[cause],
    advice: getSicknessRemedy({ cause }),
  })),
  {
    pattern: matchAnyOf(logTexts.diskRefuses, "No space left on device"),
    severity: "error",
    seen: () => "the disk was full or failing, and writes were refused",
    advice: "make room; never delete the newest snapshot or the logs since the snapshot before it",
  },
  {
    pattern: new RegExp(logTexts.treeFull),
    severity: "error",
    seen: () => "the tree had reached maxTreeBytes, and writes were refused",
    advice: "delete znodes in the subtree that the line names, or add memory and raise maxTreeBytes",
  },
  {
    pattern: new RegExp(logTexts.noSequenceNumbers),
    severity: "error",
    seen: () => "a znode had no sequence numbers left, and sequential creates were refused",
    advice: sequenceRemedy,
  },
  {
    pattern: matchAnyOf(logTexts.tlsClientRefused, logTexts.tlsServerRefused),
    severity: "warning",
    seen: () => "TLS connections were refused",
    advice: "fix the cause that the log line gives, on the machine with that address",
  },
  {
    pattern: matchAnyOf(`${logTexts.connectionRefused}.*maxClientCnxns`, "Too many connections from"),
    severity: "warning",
    seen: () => "clients were refused: too many connections from one address",
    advice: "look for a client that leaks connections; behind a NAT, raise maxClientCnxns",
  },
];

/** Most lines have no sign, and one search tells that. */
const anySign = matchAnyOf(...signs.map(({ pattern }) => pattern.source));

/** What is reported of the errors and warnings in a log that no sign explains. */
const otherLines: Partial<Record<LogLevel, Omit<Finding, "where">>> = {
  error: {
    severity: "warning",
    seen: "the server logged errors",
    advice: "read those lines. For a server that does not start, run zoon doctor with its zoo.cfg",
  },
  warn: {
    severity: "note",
    seen: "the server logged warnings",
    advice: "read those lines; zoon status shows whether the server serves now",
  },
};

/** @param file `-` for standard input. @throws {CliError} If the log cannot be read. */
export async function checkLog(file: string): Promise<Finding[]> {
  const where = file === "-" ? "standard input" : file;
  const found = new Map<string, Omit<Finding, "where"> & { count: number; line: string }>();
  let isLog = false;
  for await (const line of readLogLines(file)) {
    const level = readLogLevel(line);
    isLog ||= level !== undefined;
    const explained = anySign.test(line) ? findSigns(line) : [];
    const other = level && otherLines[level];
    for (const finding of explained.length === 0 && other ? [other] : explained) {
      found.set(finding.seen, { ...finding, count: (found.get(finding.seen)?.count ?? 0) + 1, line });
    }
  }
  if (!isLog && found.size === 0) {
    const advice =
      "name the server's own log, as text or as a .gz file. For a service: journalctl -u zoon | zoon doctor --log -";
    return [{ severity: "warning", where, seen: "no line of a server's log was read", advice }];
  }
  return found.values().map(({ severity, seen, advice, count, line }) => {
    const quoted = showText(line.trim().slice(0, quotedMax));
    return {
      severity,
      where,
      seen: `${seen} (${count} ${nounFor(count, "line")}, such as "${quoted}")`,
      advice,
    };
  }).toArray();
}

function findSigns(line: string): Omit<Finding, "where">[] {
  return signs.flatMap(({ pattern, severity, seen, advice }) => {
    const match = pattern.exec(line);
    const text = match === null ? undefined : seen(match);
    return text === undefined ? [] : [{ severity, seen: text, advice }];
  });
}
