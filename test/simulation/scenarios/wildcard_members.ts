import type { ServerConfig } from "../../../src/config/server_config.ts";
import { noFaults } from "../parameters.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * Each server lists itself as 0.0.0.0, as in many a container. With `reconfigEnabled=true` a leader's list
 * replaces those of the others, which then could not connect to it again.
 */
export const wildcardMembers: Scenario = {
  name: "wildcard-members",
  summary: "Servers that list themselves as 0.0.0.0 find each other again after every failover",
  run(trace) {
    const stage = new Stage({ trace, tune: withOwnWildcard, faults: { ...noFaults, reconfig: 1 } }).start();
    for (let failover = 1; failover <= 4; failover++) {
      const { leader } = stage;
      leader.kill();
      stage.until("another leader", () => stage.ensemble.leader() !== undefined);
      stage.client(stage.leader).create(`/a${failover}`, "1");
      stage.start(leader);
    }
    stage.settle();
  },
};

/** Not where the list has been replaced by a leader's. */
function withOwnWildcard(id: number, config: ServerConfig): ServerConfig {
  const { ensemble } = config;
  if (ensemble === undefined || ensemble.membership.version > 0) return config;
  const servers = ensemble.membership.servers.map((server) => ({
    ...server,
    addresses: server.addresses.map((address) =>
      server.id === id ? { ...address, host: "0.0.0.0" } : address
    ),
  }));
  return { ...config, ensemble: { ...ensemble, membership: { ...ensemble.membership, servers } } };
}
