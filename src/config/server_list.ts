import { parseMemberLines } from "../quorum/member_lines.ts";
import { type Membership, normalizeHost } from "../quorum/membership.ts";
import type { ConfigProblem } from "./config_error.ts";
import type { ConfigInput } from "./config_input.ts";
import type { ConfigEntry } from "./entries.ts";
import { findMistake } from "./mistakes.ts";

/** Reads the lines server.N, group.N and weight.N. */
export function readServerList(
  { serverList: { entries, version }, values, problems }: ConfigInput,
): Membership {
  const read = parseMemberLines(entries, { version, multiAddress: values["multiAddress.enabled"] });
  for (const { line, rule } of read.problems) {
    problems.push({ ...line, rule: findMistake(line, { isPath: false, isWindows: undefined }) ?? rule });
  }
  problems.push(...findDuplicateAddresses(read.membership, entries));
  return read.membership;
}

/**
 * Finds servers with the same address. That happens if a line is copied and not changed, and then a server is
 * missing.
 */
function findDuplicateAddresses({ servers }: Membership, lines: readonly ConfigEntry[]): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const owners = new Map<string, ConfigEntry>();
  for (const { id, addresses } of servers) {
    const line = lines.find(({ key }) =>
      key.startsWith("server.") && Number(key.slice("server.".length)) === id
    )!;
    for (const { host, quorumPort, electionPort } of addresses) {
      for (const port of [quorumPort, electionPort]) {
        const address = `${normalizeHost(host)}:${port}`;
        const owner = owners.get(address);
        if (owner !== undefined && owner !== line) {
          problems.push({
            ...line,
            rule: `has ${host}:${port}, which ${owner.key} already uses (${owner.where})`,
          });
          break;
        }
        owners.set(address, line);
      }
    }
  }
  return problems;
}
