import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * An observer that finds no leader takes part in the election: a change that it has missed may have given it
 * a vote.
 */
export const observerHelps: Scenario = {
  name: "observer-helps",
  summary: "An observer that took part in an election, and has no vote, serves as an observer",
  run(trace) {
    const stage = new Stage({ trace, observers: 1 }).start();
    const [observer, ...voters] = stage.ensemble.servers.toReversed();
    for (const voter of voters) voter.kill();
    stage.pass(3000);
    let stateAtSync = "";
    stage.at(event(observer, "receive", "NEWLEADER"), () => stateAtSync = observer.state);
    stage.start().pass(100);
    stage.expect(stateAtSync === "FOLLOWING", `the observer joined as ${stateAtSync}`);
    stage.expect(observer.state === "OBSERVING", `the observer is ${observer.state}`);
    stage.client(observer).create("/a");
    stage.settle();
  },
};
