import type { ServerConfig } from "../../../src/config/server_config.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/** One election in some hundred met the fault; each run has its own latencies. */
const runs = 120;
/** Ms between the starts of two servers, at most. */
const startMsMax = 400;

/**
 * Server 1 does not list server 3 yet, as in every rolling change. It elected server 2 again and again, each
 * time in a new round, and so kept servers 2 and 3 from agreeing.
 */
export const listsThatDiffer: Scenario = {
  name: "lists-that-differ",
  summary: "A server that does not list all members yet does not keep the others from electing a leader",
  run(trace) {
    for (let run = 1; run <= runs; run++) {
      const stage = new Stage({ trace, seed: run, jitterMs: run % 7, tune: withoutThree });
      const { ensemble } = stage;
      for (const id of [1, 3, 2]) {
        ensemble.server(id).start();
        stage.pass(ensemble.chance.between(0, startMsMax));
      }
      const { tickMs, initLimit } = ensemble.parameters;
      const serves = (id: number) => ensemble.server(id).isServing;
      stage.until("servers 2 and 3 to serve", () => serves(2) && serves(3), tickMs * initLimit * 0.6);
    }
  },
};

function withoutThree(id: number, config: ServerConfig): ServerConfig {
  const { ensemble } = config;
  if (id !== 1 || ensemble === undefined) return config;
  const servers = ensemble.membership.servers.filter((server) => server.id !== 3);
  return { ...config, ensemble: { ...ensemble, membership: { ...ensemble.membership, servers } } };
}
