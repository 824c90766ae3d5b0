import { expect, test } from "bun:test";
import { Random } from "../../differential/random.ts";
import { brokenBody, fuzzRoot, requestTypes, soundBody } from "../../fuzz/client_cases.ts";
import { type BenchClient, createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";
import { opcode } from "../../wire/codes.ts";
import { requestFrame } from "../../wire/frames.ts";
import { countCases } from "../../kit/runner/quick_run.ts";

const seeds = countCases(40);
const requestsEach = 150;

test(
  "no request, well-formed or not, causes an uncaught error or stops the service for others",
  () => {
    for (let seed = 1; seed <= seeds; seed++) {
      const random = new Random(seed);
      const bench = new HubBench(["maxClientCnxns=0"]);
      const other = bench.session();
      other.request(-1, opcode.create, createBody(fuzzRoot));
      let client = newClient(bench, random);
      for (let step = 0; step < requestsEach; step++) {
        const code = random.pick(requestTypes);
        const where = `seed ${seed}, step ${step}, operation ${code}`;
        try {
          const body = soundBody(random, code);
          client.sendRaw(requestFrame(step, code, random.chance(30) ? brokenBody(random, body) : body));
          if (random.chance(30)) bench.settle();
          if (random.chance(5)) {
            bench.clock.nowMs += 3000;
            bench.hub.tick();
            bench.fireTimers();
          }
        } catch (error) {
          throw new Error(`An uncaught error at ${where}`, { cause: error });
        }
        if (client.destroyed || client.ended || random.chance(2)) client = newClient(bench, random);
        other.request(step, opcode.exists, readBody("/"));
        bench.settle();
        expect(other.take().filter(({ xid }) => xid >= 0).map(({ xid, error }) => [xid, error]), where)
          .toEqual([[step, 0]]);
      }
      expect(bench.tree.digestMismatches, `seed ${seed}`).toBe(0);
    }
  },
);

/** Half of the clients begin as ClickHouse does. */
function newClient(bench: HubBench, random: Random): BenchClient {
  const client = bench.session();
  if (random.chance(50)) client.request(0, opcode.getData, readBody("/keeper/feature_flags"));
  return client;
}
