/**
 * Followers must not leave an Apache leader that is slow, as with a large database. The simulator has no
 * Apache, so one server is changed to act like it.
 */
import { expect, test } from "bun:test";
import { ElectedLeader } from "../../src/consensus/elected_leader.ts";
import { ElectionDriver } from "../../src/consensus/election_driver.ts";
import { LeaderPeer } from "../../src/replication/leader/leader_peer.ts";
import { Lifecycle } from "../../src/server/member/lifecycle.ts";
import { Member } from "../../src/server/member/member.ts";
import { Stage } from "./scenarios/stage.ts";
import { usualTimes } from "./scenarios/unnoticed_elections.ts";

const apache = 5;

/** Replaces a method until the stack is disposed. `replacement` gets the object, and the original method. */
function replace(
  stack: DisposableStack,
  prototype: object,
  name: string,
  // eslint-disable-next-line @typescript-eslint/no-explicit-any
  replacement: (self: any, original: (...args: unknown[]) => unknown, ...args: any[]) => unknown,
): void {
  const original = Reflect.get(prototype, name);
  stack.defer(() => void Reflect.set(prototype, name, original));
  Reflect.set(prototype, name, function (this: object, ...args: unknown[]) {
    return replacement(this, original.bind(this), ...args);
  });
}

/** After each victory, the server accepts no learner for `loadMs`. It never steps down before `initLimit`. */
function actAsApache(loadMs: number): DisposableStack {
  const stack = new DisposableStack();
  let loading: { readonly member: Member; readonly untilMs: number } | undefined;
  const isApache = (peer: LeaderPeer) => loading?.member.peer === peer;
  replace(stack, ElectionDriver.prototype, "runsZoon", (_, runsZoon, id) => id !== apache && runsZoon(id));
  replace(
    stack,
    ElectedLeader.prototype,
    "hasLostQuorum",
    (_, hasLost, from, vote, members) => members.self !== apache && hasLost(from, vote, members),
  );
  replace(
    stack,
    Lifecycle.prototype,
    "handle",
    (_, handle, event, facts) => handle(event, { ...facts, hadQuorum: true }),
  );
  replace(stack, Member.prototype, "onElected", (member, onElected, leader) => {
    const untilMs = member.core.world.clock.monotonicMs() + loadMs;
    if (leader === apache && member.options.self === apache) loading = { member, untilMs };
    onElected(leader);
  });
  replace(stack, LeaderPeer.prototype, "start", (peer, start) => {
    if (isApache(peer)) peer.onPause(loadMs);
    start();
  });
  replace(stack, LeaderPeer.prototype, "accept", (peer, accept, link) => {
    if (!isApache(peer)) return accept(link);
    const { clock } = loading!.member.core.world;
    clock.setTimer(Math.max(0, loading!.untilMs - clock.monotonicMs()), () => {
      if (peer.hasEnded) link.close("the leadership has ended");
      else if (!link.isClosed) accept(link);
    });
  });
  replace(
    stack,
    LeaderPeer.prototype,
    "onPeerLooking",
    (peer, onLooking, ...args) => isApache(peer) || onLooking(...args),
  );
  return stack;
}

test.each([3000, 15_000])(
  "a bare quorum waits %d ms for an Apache leader, after a failed attempt and beside a voter in a crash loop",
  (loadMs) => {
    const stage = new Stage({
      ...usualTimes,
      voters: 5,
      loginSteps: 0,
      hasHandshakes: false,
      tune: (id, config) => id === apache ? { ...config, silentLeaderMs: 0 } : config,
    });
    stage.start().client(stage.leader).create("/a");
    stage.pass(500);
    const { servers } = stage.ensemble;
    const [crashing, , first, second, leader] = servers;
    for (const server of servers) server.kill();
    stage.ensemble.wipe(crashing);

    using _apache = actAsApache(loadMs);
    const elect = () => stage.until("the election", () => leader.state === "LEADING");
    for (const server of [first, second, leader]) server.start();
    elect().pass(1500);
    leader.kill();
    stage.pass(1000);
    leader.start();
    elect();
    for (let ms = 0; ms < loadMs + 1000; ms += 2000) {
      crashing.start();
      stage.pass(300);
      crashing.kill();
      stage.pass(1700);
    }
    expect([first.isServing, second.isServing]).toEqual([true, true]);
  },
);
