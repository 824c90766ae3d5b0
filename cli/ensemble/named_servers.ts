import { findLeaderId } from "../../src/local_ensemble/server_state.ts";
import type { LocalServerView } from "../lib/local_ensemble/control_protocol.ts";

/**
 * Finds the servers for words on the command line: ids, or `leader`.
 *
 * @returns Their ids, each once; or a message that says what is wrong.
 */
export function findNamedServers(
  words: readonly string[],
  servers: readonly LocalServerView[],
): readonly number[] | string {
  const chosen = new Set<number>();
  for (const word of words) {
    if (word === "leader") {
      const leader = findLeaderId(servers);
      if (leader === undefined) return "there is no leader at the moment";
      chosen.add(leader);
      continue;
    }
    const server = servers.find(({ id }) => String(id) === word);
    if (server === undefined) {
      const ids = servers.map(({ id }) => id).join(", ");
      const known = servers.length === 1 ? "the only server is" : "the servers are";
      return `there is no server ${word}: ${known} ${ids}`;
    }
    chosen.add(server.id);
  }
  return [...chosen];
}
