import { noFaults } from "../parameters.ts";
import { serverLine } from "../sim_config.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

type Trace = ((line: string) => void) | undefined;

/**
 * A server that is being added cannot lead, and the next leader needs it for a quorum of the new membership.
 * If it has a txn that the old voters lack, that must not keep them from going on.
 */
export const joinerAhead: Scenario = {
  name: "joiner-ahead",
  summary: "The leader dies for good while it adds a voter, which alone has got its last proposal",
  run(trace) {
    const { stage } = dieWhileAdding(1, trace);
    stage.until("another leader", () => stage.ensemble.leader() !== undefined, 3000);
    stage.settle();
  },
};

/** The joiners and the dead leader are a quorum of the new membership, so they may have committed more. */
export const joinersMayHaveCommitted: Scenario = {
  name: "joiners-may-have-committed",
  summary: "The leader dies while it adds two voters, which alone have its last proposal; both keep that",
  run(trace) {
    const { stage, joiners } = dieWhileAdding(2, trace);
    const [{ zxid }] = joiners;
    stage.pass(5000);
    stage.expect(stage.ensemble.leader() === undefined, "a leader serves without the joiners' txn");
    stage.settle();
    stage.expect(stage.ensemble.leader()!.zxid > zxid, "no new epoch has begun");
  },
};

/** All servers get the change of three voters. Only the joiners get the next txn. Then the leader dies. */
function dieWhileAdding(count: number, trace: Trace) {
  const stage = new Stage({ trace, voters: 3 + count, faults: { ...noFaults, reconfig: 1 } }).start();
  const { ensemble, leader } = stage;
  const joiners = stage.others.slice(0, count);
  const old = stage.others.slice(count);
  const lines = joiners.map(({ id }) => serverLine(id, "participant"));
  const client = stage.client(leader);
  const leaving = joiners.map(({ id }) => id).join();
  stage.expect(client.ask({ kind: "reconfig", path: "", joining: null, leaving }).error === 0, "no removal");
  for (const joiner of joiners) {
    joiner.kill();
    ensemble.writeIn(joiner, ...lines);
  }
  stage.start(...joiners);
  const writer = stage.client(leader);

  for (const server of stage.others) ensemble.network.cut(server.host, leader.host);
  client.send({ kind: "reconfig", path: "", joining: lines.join(), leaving: null });
  stage.pass(10).cut(leader, ...old);
  writer.send({ kind: "create", path: "/a", data: "", ephemeral: false, sequential: false });
  stage.pass(10);
  leader.kill();
  return { stage, joiners };
}
