import { imageOf, readImage, setBack } from "../operator/machines.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";
import { writeSnapshotNow } from "../../kit/storage/log_files.ts";
import type { SimServer } from "../machine/sim_server.ts";

/** @returns A former leader, which is off. Its only snapshot has a txn that was never committed. */
function deposeWithLateSnapshot(stage: Stage): SimServer {
  const { ensemble, leader: old, others } = stage;
  const client = stage.client(old);
  client.create("/a", "1");
  stage.cut(old);
  client.send({ kind: "create", path: "/lost", data: "", ephemeral: false, sequential: false });
  stage.pass(20);
  old.kill();
  // Apache writes such a snapshot at its start, with txns that are not committed.
  const [{ disk }, { tree }, directory] = [old, readImage(imageOf(old)), "/data/version-2"];
  writeSnapshotNow({ disk, directory, tree, compression: "none", packer: null, withLastZxid: true });
  disk.lose(`${directory}/snapshot.0`);
  stage.until("the others to elect", () => others.includes(ensemble.leader()!));
  return old;
}

/** A leader cannot know which snapshots a learner has. So such an order breaks no rule of the protocol. */
export const truncationWithoutASnapshot: Scenario = {
  name: "truncation-without-a-snapshot",
  summary: "A server must cut its log back to before its oldest snapshot; it asks for the leader's tree",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const old = deposeWithLateSnapshot(stage);
    const received: string[] = [];
    for (const packet of ["TRUNC", "SNAP"]) {
      stage.at(event(old, "receive", packet), () => received.push(packet));
    }
    stage.settle();
    stage.expect(received.join() === "TRUNC,SNAP", `the old leader has received ${received}`);
    const reader = stage.client(old);
    stage.expect(reader.read("/a") === "1", "the old leader lacks what was committed");
    stage.expect(reader.read("/lost") === null, "the old leader still has what was never committed");
  },
};

export const wrongTreeAsksAgain: Scenario = {
  name: "wrong-tree-asks-again",
  summary: "A server that could not truncate its log asks for a snapshot until it has got one",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const old = deposeWithLateSnapshot(stage);
    let truncations = 0;
    stage.at(event(old, "receive", "TRUNC"), () => {
      truncations++;
      stage.at(event(old, "receive", "LEADERINFO"), () => stage.resetLink(old, stage.leader));
      stage.ifEver(event(old, "receive", "TRUNC"), () => truncations++);
    });
    stage.settle().expect(truncations === 1, `it was told ${truncations} times to truncate its log`);
  },
};

/** Rule 8 of docs/internals/eligibility.md. */
export const wrongTreeStandsBack: Scenario = {
  name: "wrong-tree-stands-back",
  summary: "If its leader dies before that, it helps to elect a server with equal data and a lower id",
  run(trace) {
    const stage = new Stage({ trace, hasOneHistory: false }).start();
    const old = deposeWithLateSnapshot(stage);
    const { leader } = stage;
    const other = stage.others.find((server) => server !== old)!;
    const image = imageOf(old);
    stage.expect(old.id > other.id, "the old leader would lose the election by its id");
    stage.at(event(old, "receive", "TRUNC"), () => {
      stage.at(event(old, "receive", "LEADERINFO"), () => leader.kill());
    });
    old.start();
    stage.heal(old).until("the leader's death", () => !leader.isOn);
    // With its newer data, the other server would win in any case.
    other.kill();
    setBack(other, image);
    stage.start(old, other).expect(stage.leader === other, "the server with the wrong tree leads");
  },
};
