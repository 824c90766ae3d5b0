import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { getSicknessRemedy, sicknessCauses } from "../../../src/admin/sickness_text.ts";
import { sequenceRemedy } from "../../../src/protocol/sequence_counter.ts";
import { detectForeignProtocol } from "../../../src/serving/foreign_protocol.ts";
import { wrongUsage } from "../kit/errors.ts";
import type { Finding } from "../servers/finding.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { nounFor } from "../kit/text/quantities.ts";

/** At most this many bytes are read from the end of a log. */
const logBytesMax = 64 * 1024 * 1024;

/** For each cause of sickness: the text that identifies it in the log, and the finding to report. */
const sicknesses = {
  disk: { sign: "an fsync in", seen: "an fsync took more than 1 s" },
  standstill: { sign: "stood still", seen: "the process stood still" },
  port: { sign: "its quorum port", seen: "the server was elected, but its quorum port could not be reached" },
};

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
    pattern: /it speaks (HTTP|TLS), and this port is/,
    severity: "warning",
    seen: ([, protocol]) => `clients speak ${protocol} to a port that expects the ZooKeeper protocol`,
    advice:
      "find the client by the address in that log line: HTTP must go to admin.serverPort, and TLS to secureClientPort",
  },
  {
    pattern: /fsync-ing the write ahead log .* took \d+ ?ms|Slow fsync of the txn log/,
    severity: "warning",
    seen: () => "fsyncs of the txn log were slow",
    advice: "give the log a device of its own with dataLogDir",
  },
  ...sicknessCauses.map((cause) => ({
    pattern: new RegExp(`This server is sick.*${sicknesses[cause].sign}`),
    severity: "warning" as const,
    seen: () => sicknesses[cause].seen,
    advice: getSicknessRemedy({ cause }),
  })),
  {
    pattern: /The disk does not take writes|No space left on device/,
    severity: "error",
    seen: () => "the disk was full or failing, and writes were refused",
    advice: "make room; never delete the newest snapshot or the logs since the snapshot before it",
  },
  {
    pattern: /Write refused: the tree is full/,
    severity: "error",
    seen: () => "the tree had reached maxTreeBytes, and writes were refused",
    advice: "delete znodes in the subtree that the line names, or add memory and raise maxTreeBytes",
  },
  {
    pattern: /Sequential create refused/,
    severity: "error",
    seen: () => "a znode had no sequence numbers left, and sequential creates were refused",
    advice: sequenceRemedy,
  },
  {
    pattern: /TLS connection (?:of another server )?refused/,
    severity: "warning",
    seen: () => "TLS connections were refused",
    advice: "fix the cause that the log line gives, on the machine with that address",
  },
  {
    pattern: /Too many connections from|Connection refused.*maxClientCnxns/,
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
