/** What a row of the table consists of, and how its cell is written. */
import type { Ensemble, Member } from "../../test/kit/processes/ensemble.ts";
import type { Target } from "../../test/wire/connection.ts";
import { othersThan } from "../../test/kit/processes/leader_faults.ts";
import type { Clients } from "./clients.ts";

/** Three servers that serve, each with a writer and a reader that know no other server. */
export interface Scene {
  readonly ensemble: Ensemble;
  readonly leader: Member;
  /** The follower with the lower id. */
  readonly follower: Member;
  readonly clients: Clients;
}

export interface Failure {
  /** The first cell of its row. */
  readonly text: string;
  /** Keys of zoo.cfg. */
  readonly cfg?: Record<string, string>;
  /** Session timeout of the clients (default: 30,000). */
  readonly sessionMs?: number;
  /** True if it needs a word or key that Apache does not have. */
  readonly isZoonOnly?: true;
  /** Who leads at the start (default: any server). Server 3 wins an election among equals. */
  readonly leader?: "server 3" | "not server 3";
  /** Runs before the servers start. @param cleanup Is disposed when they have ended. */
  prepare?(ensemble: Ensemble, cleanup: DisposableStack): void;
  /** @returns The cell of its row. */
  play(scene: Scene): Promise<string>;
}

/** Longer than any row. */
export const hangMs = 60_000;

export const seconds = (ms: number) => `${(ms / 1000).toFixed(ms < 950 ? 2 : ms < 9950 ? 1 : 0)} s`;

/** Lets time pass. @returns What the clients have noticed that began at these servers. */
export async function after(
  ms: number,
  scene: Scene,
  servers: readonly Target[] = scene.ensemble.members,
): Promise<string> {
  await Bun.sleep(ms);
  const { longestWaitMs, longestReadMs, isStillWaiting, oldestReadMs, clients, disconnected, expired } = scene
    .clients.noticedAt(servers);
  const isLong = longestWaitMs > 1000;
  const wait = `${isStillWaiting && isLong ? "still waiting after" : "wait"} ${seconds(longestWaitMs)}`;
  return [
    isLong && longestReadMs < 0.9 * longestWaitMs ? `writes ${wait}, reads ${seconds(longestReadMs)}` : wait,
    ...oldestReadMs > 500 ? [`reads ${seconds(oldestReadMs)} old`] : [],
    ...disconnected > 0 ? [`${disconnected} of ${clients} disconnected`] : [],
    ...expired > 0 ? [`${expired} expired`] : [],
  ].join("; ");
}

/** As {@link after}, and says whether the leader has changed. */
export async function afterWithLeader(ms: number, scene: Scene): Promise<string> {
  const noticed = await after(ms, scene);
  const { newEpochs } = scene.clients;
  if (newEpochs > 0) return `${noticed}; ${newEpochs} ${newEpochs === 1 ? "change" : "changes"} of leader`;
  return `${noticed}; the leader ${await scene.leader.mode() === "leader" ? "stays" : "steps down"}`;
}

/** Adds clients that begin at this server and know all others. @returns Their target for {@link after}. */
export async function addMovingClients(
  { ensemble, clients }: Scene,
  server: Member,
  sessionMs?: number,
): Promise<Target> {
  const first = { host: server.host, port: server.port };
  await clients.add([first, ...othersThan(ensemble, server)], sessionMs);
  clients.beginRecord();
  return first;
}

export async function pauseFor(server: Member, ms: number): Promise<void> {
  server.pause();
  await Bun.sleep(ms);
  server.resume();
}
