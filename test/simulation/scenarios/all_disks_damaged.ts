import { DiskDamage } from "../disk_damage.ts";
import { type Scenario, ScenarioFailure } from "./scenario.ts";
import { Stage } from "./stage.ts";

const runs = 40;
const writes = 30;

/** What is lost on one disk may be whole on another one. If it is lost on all, a person has to decide. */
export const allDisksDamaged: Scenario = {
  name: "all-disks-damaged",
  summary: "If all disks are damaged, the servers have all acknowledged writes, or they serve nobody",
  run(trace) {
    let served = 0;
    for (let seed = 1; seed <= runs; seed++) {
      // The checkers would report a server that does not start, or a lost txn. Here both are judged below.
      const stage = new Stage({ trace, seed, snapCount: 10, hasOneHistory: false }).start();
      const { ensemble } = stage;
      const damage = new DiskDamage(ensemble, ensemble.chance.fork());
      const client = stage.client(stage.leader);
      for (let number = 0; number < writes; number++) client.create(`/${number}`);
      stage.pass(500);
      damage.strikeAll(5 + seed % 8);
      ensemble.startAll();
      stage.pass(8000);
      const leader = ensemble.leader();
      if (leader === undefined) continue;
      served++;
      const reader = stage.client(leader);
      for (let number = 0; number < writes; number++) {
        stage.expect(reader.read(`/${number}`) !== null, `run ${seed}: an acknowledged write is lost`);
      }
    }
    if (served === 0 || served === runs) {
      throw new ScenarioFailure(`the servers serve in ${served} of ${runs} runs`);
    }
  },
};
