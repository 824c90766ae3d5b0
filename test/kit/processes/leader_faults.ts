/** The ways in which an ensemble loses its leader, and what clients notice of it. */
import type { Ensemble, Member } from "./ensemble.ts";
import { SteadyClient } from "../network/steady_client.ts";
import { until } from "../wait.ts";

/** Each takes the leadership from a leader. */
export const leaderFaults = {
  "is stopped": (leader) => leader.stop(),
  "is killed": (leader) => leader.kill(),
  "is frozen": (leader) => leader.pause(),
  "hands over": (leader) => leader.word("ydld"),
} satisfies Record<string, (leader: Member) => unknown>;

/** A key of {@linkcode leaderFaults}. */
export type LeaderFault = keyof typeof leaderFaults;

/** Causes a fault, and waits until another server leads. @returns That one. */
export async function depose(ensemble: Ensemble, leader: Member, fault: LeaderFault): Promise<Member> {
  await leaderFaults[fault](leader);
  return await until("another leader", async () => {
    const next = await ensemble.leader(othersThan(ensemble, leader));
    // A hand-over is cancelled if the successor is slow.
    if (next === undefined && fault === "hands over") await leaderFaults[fault](leader);
    return next;
  });
}

export function othersThan({ members }: Ensemble, one: Member): Member[] {
  return members.filter((member) => member !== one);
}

/**
 * Runs a {@linkcode SteadyClient} on each of these servers before, during and after `change`.
 * @returns What they noticed.
 */
export async function noticedOn(
  members: readonly Member[],
  change: () => Promise<unknown>,
): Promise<string[]> {
  const clients = await Promise.all(members.map((member) => SteadyClient.start(member)));
  const progress = () => Promise.all(clients.map((client) => client.progress()));
  await progress();
  await change();
  await progress();
  return (await Promise.all(clients.map((client) => client.finish()))).flat();
}
