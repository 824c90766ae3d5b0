import type { ServerConfig } from "../../../src/config/server_config.ts";
import { filesReserved } from "../../../src/io/network/bun_network.ts";
import { processStatus } from "../../../src/io/process/process_info.ts";
import { failure } from "../kit/errors.ts";

/**
 * The file limit must leave room for this many clients, or health checks and commands could use up all
 * connections.
 */
const clientsMin = 8;

/** @returns A finding if the limit on open files is too low for a server; otherwise undefined. */
export function findOpenFileLimitProblem(
  { ensemble }: ServerConfig,
): { seen: string; advice: string } | undefined {
  const limit = processStatus.openFilesMax();
  // A leader has an election and a quorum connection for each member.
  const needed = filesReserved + 2 * (ensemble?.membership.servers.length ?? 0) + clientsMin;
  if (limit < 0 || limit >= needed) return undefined;
  return {
    seen: `the open file limit is ${limit}, and this server needs at least ${needed} to accept clients`,
    advice: "raise it with ulimit -n, systemd's LimitNOFILE, or Docker's --ulimit nofile",
  };
}

/** @throws {CliError} See {@link findOpenFileLimitProblem}. */
export function checkOpenFileLimit(config: ServerConfig): void {
  const problem = findOpenFileLimitProblem(config);
  if (problem !== undefined) throw failure(`${problem.seen}: ${problem.advice}`);
}
