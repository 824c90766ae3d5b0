/**
 * A follower that has joined without its disk loses its link, and joins again. The writes of its first role
 * still wait for the disk, and the second role builds on them. Then one of them fails.
 */
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";
import { usualTimes } from "./unnoticed_elections.ts";

function failRename(file: "acceptedEpoch" | "currentEpoch"): Scenario {
  return {
    name: `late-failure-of-${file.replace("E", "-e")}`,
    summary: `A follower's write of ${file} fails when its next role has begun. It joins once more`,
    run(trace) {
      const stage = new Stage({ ...usualTimes, trace }).start().pass(2000);
      const { ensemble, leader: first, others: [follower] } = stage;
      const untilMs = ensemble.nowMs + 5000;
      follower.diskTimes.hung = { calls: "changes", untilMs };
      first.kill();
      stage.pass(100).start(first).until("the follower to join without its disk", () => follower.isServing);

      const { leader } = stage.pass(untilMs - 400 - ensemble.nowMs);
      follower.diskFault = ({ operation, path }) => {
        if (operation !== "rename" || !path.includes(file)) return null;
        follower.diskFault = null;
        return "EIO";
      };
      stage.resetLink(leader, follower).until("the follower to leave", () => follower.state === "LOOKING");
      stage.until("its next role", () => follower.state === "FOLLOWING");
      leader.process!.pause();
      stage.pass(450).expect(follower.sawDiskFault, "the rename has not failed");
      leader.process!.resume();
      stage.pass(100).settle();
      stage.expect(follower.currentEpoch === stage.leader.currentEpoch, "the epoch is not on the disk");
    },
  };
}

export const inheritedWrites: readonly Scenario[] = [failRename("acceptedEpoch"), failRename("currentEpoch")];
