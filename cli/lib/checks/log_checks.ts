import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { logTexts } from "../../../src/admin/log_texts.ts";
import { getSicknessRemedy, sicknessCauses } from "../../../src/admin/sickness_text.ts";
import { sequenceRemedy } from "../../../src/protocol/sequence_counter.ts";
import { detectForeignProtocol } from "../../../src/serving/foreign_protocol.ts";
import { wrongUsage } from "../kit/errors.ts";
import type { Finding } from "../status/finding.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { nounFor } from "../kit/text/quantities.ts";

/** At most this many bytes are read from the end of a log. */
const logBytesMax = 64 * 1024 * 1024;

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

/** Searches the log of a server for signs of trouble. @throws {CliError} If it cannot be read. */
export function checkLog(path: string): Finding[] {
  const counts = new Map<string, Finding & { count: number; readonly line: string }>();
  for (const line of readTail(path).split("\n")) {
    for (const { pattern, severity, seen, advice } of signs) {
      const match = pattern.exec(line);
      const text = match === null ? undefined : seen(match);
      if (text === undefined) continue;
      const found = counts.get(text) ?? { severity, where: path, seen: text, advice, count: 0, line };
      found.count++;
      counts.set(text, found);
    }
  }
  return [...counts.values()].map(({ severity, where, seen, advice, count, line }) => ({
    severity,
    where,
    seen: `${seen} (${count} ${nounFor(count, "line")}, such as "${line.trim().slice(0, 200)}")`,
    advice,
  }));
}

function readTail(path: string): string {
  try {
    const file = openSync(path, "r");
    try {
      const { size } = fstatSync(file);
      const bytes = Buffer.alloc(Math.min(size, logBytesMax));
      const count = readSync(file, bytes, 0, bytes.length, size - bytes.length);
      return bytes.toString("utf8", 0, count);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    throw wrongUsage(`cannot read the log ${path}: ${describeFileError(error)}`);
  }
}
