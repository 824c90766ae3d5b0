/** An operator ends a session with `close_session`. */
import { askToExpire } from "../clients/ask_to_expire.ts";
import { reconnect } from "../clients/bare_reconnect.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

const answerWaitsForTheCommit: Scenario = {
  name: "close-session-waits-for-the-commit",
  summary: "Two operators end the same session while all disks stall. Both are answered after the commit",
  run(trace) {
    const stage = new Stage({ trace, syncLimit: 50 }).start();
    const { leader, others: [follower], ensemble } = stage;
    const client = stage.client(follower);
    client.create("/lock", "", true);
    // A client that has abandoned its session trusts it no longer, so the checkers allow its early end.
    client.session.abandon();
    const { id } = client.session;
    const atFollower = askToExpire(follower, id);
    for (const { diskTimes } of ensemble.servers) diskTimes.nextSyncMs = 300;
    const outcomes = [askToExpire(leader, id), askToExpire(leader, id)];
    stage.pass(200).expect(outcomes.every(({ end }) => end === undefined), "an answer precedes the commit");
    stage.pass(200).expect(outcomes.every(({ end }) => end === "committed"), "an answer is missing");
    stage.expect(atFollower.end === "not the leader", "a follower ends a session");
    stage.expect(stage.client(follower).read("/lock") === null, "the lock outlives its session");
    const again = askToExpire(leader, id);
    stage.pass(1).expect(again.end === "unknown session", "the session is ended twice").settle();
  },
};

const leaderIsCutOff: Scenario = {
  name: "close-session-at-a-cut-off-leader",
  summary: "A leader logs the end of a session, but has no quorum. It must not report that end as committed",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const { leader } = stage;
    const { session } = stage.client(leader);
    session.abandon();
    stage.cut(leader);
    const outcome = askToExpire(leader, session.id);
    stage.until("an answer", () => outcome.end !== undefined);
    stage.expect(outcome.end === "interrupted", `the answer is ${outcome.end}`).settle();
  },
};

const endedWhileHeld: Scenario = {
  name: "session-ends-while-held",
  summary: "An upgraded local session ends while its follower holds the connection. The session stays ended",
  run(trace) {
    const stage = new Stage({ trace, localSessions: true, syncLimit: 50 }).start();
    const { leader, others: [follower] } = stage;
    const client = stage.client(follower, { ticks: 20 });
    client.create("/lock", "", true);
    client.session.hang();
    stage.at(event(follower, "hold"), () => askToExpire(leader, client.session.id));
    stage.cut(follower).resetLink(leader, follower).pass(50);
    stage.client(leader).create("/lock", "", true);
    stage.heal(follower).until("the follower to serve", () => follower.isServing, 500).pass(10);
    const outcome = reconnect(stage, client.session, follower);
    stage.pass(50).expect(!outcome.isResumed, "the ended session is valid again").settle();
  },
};

export const endedSessions: readonly Scenario[] = [answerWaitsForTheCommit, leaderIsCutOff, endedWhileHeld];
