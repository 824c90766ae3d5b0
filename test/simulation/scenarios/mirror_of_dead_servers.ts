import { ErrorCode } from "../../../src/protocol/error_code.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/** What clients may do at a mirror (`zoon mirror`), with and without the ensemble that it copies. */
export const mirrorOfDeadServers: Scenario = {
  name: "mirror-of-dead-servers",
  summary: "A mirror follows each leader, refuses writes, and answers reads when all members are dead",
  run(trace) {
    const stage = new Stage({ trace, observers: 1, hasMirror: true, readOnlyMode: true }).start();
    const [mirror, ...members] = stage.ensemble.servers.toReversed();
    mirror.kill();
    mirror.start();
    stage.expect(stage.leader.id === 3, "the mirror does not ask the leader last");
    stage.until("the mirror to ask all voters without a pause", () => mirror.isServing, 400);

    const writer = stage.client(members[0] === stage.leader ? members[1] : members[0]);
    writer.create("/a", "1");
    const left: unknown[] = [];
    stage.ensemble.listeners.push({
      onLog: (_server, _level, message, { leader }) => {
        if (message === "No longer connected to the leader") left.push(leader);
      },
    });
    const first = stage.leader;
    first.kill();
    writer.create("/b", "2");
    stage.until(
      "the mirror to have all",
      () => mirror.isServing && mirror.zxid === stage.ensemble.history.lastZxid,
    );
    stage.expect(
      left.length === 1 && `${left[0]}`.startsWith(`server ${first.id} `),
      `the mirror says that it has left: ${left.join(", ")}`,
    );

    stage.pass(11_000);
    mirror.diskFault = ({ operation }) => operation === "write" ? "ENOSPC" : null;
    writer.create("/c");
    stage.pass(900).expect(
      !mirror.isServing && left.length === 2,
      "the mirror makes no pause after its disk has failed",
    );
    mirror.diskFault = null;
    stage.until("the mirror to have all again", () => mirror.zxid === stage.ensemble.history.lastZxid);

    const reader = stage.client(mirror, { readOnlyAllowed: true });
    stage.expect(reader.read("/b") === "2", "the mirror lacks a znode");
    const { error } = reader.ask({ kind: "setData", path: "/b", data: "3", version: -1 });
    stage.expect(error === ErrorCode.notReadOnly, `a write at the mirror answers ${error}`);

    for (const member of members) member.kill();
    stage.until("the mirror to serve alone", () => mirror.isReadOnly);
    stage.expect(
      stage.client(mirror, { readOnlyAllowed: true }).read("/b") === "2",
      "the mirror lost a znode",
    );
    stage.settle();
  },
};
