/** What a crowd is, and the steps that several crowds share. */
import assert from "node:assert/strict";
import type { Member } from "../../kit/processes/ensemble.ts";
import type { Target } from "../../wire/connection.ts";
import { type ConnectFields, subOps } from "../../wire/frames.ts";
import type { Reply, WireSession } from "../../wire/session.ts";

export interface CrowdStage {
  /** The leader comes first. */
  readonly servers: readonly Member[];
  /** The leader's address behind the slow link, if the crowd has one. */
  readonly remote: Target;
  /** Opens a session on a fresh connection, or continues one. It is closed when the crowd has ended. */
  open(server: Target, fields?: ConnectFields): Promise<WireSession>;
}

export interface Crowd {
  readonly about: string;
  /** Apache does not serve it in the same memory, or lacks the fault that it needs. */
  readonly isForZoonOnly?: true;
  /** Speed of the slow link in each direction, Mbit/s. */
  readonly linkMbits?: number;
  /** Default: 256 MiB. */
  readonly hasDefaultMemory?: true;
  /** Default: three servers. */
  readonly isStandalone?: true;
  /** @throws {Error} If a client is refused or disconnected. */
  run(stage: CrowdStage): Promise<void>;
}

export const times = <T>(count: number, make: (index: number) => T) =>
  Array.from({ length: count }, (_, index) => make(index));

/** In steps, since a listening socket has a backlog of 50 in Apache. */
export async function openMany(
  { open, servers }: CrowdStage,
  count: number,
  server: Target = servers[0],
  fields?: ConnectFields,
): Promise<WireSession[]> {
  const sessions: WireSession[] = [];
  while (sessions.length < count) {
    const step = Math.min(count - sessions.length, 50);
    sessions.push(...await Promise.all(times(step, () => open(server, fields))));
  }
  return sessions;
}

export async function expectAllServed(requests: readonly Promise<Reply>[]): Promise<void> {
  const failures = (await Promise.all(requests)).map(({ name }) => name).filter((name) => name !== "OK");
  assert(failures.length === 0, `${failures.length} of ${requests.length}: ${[...new Set(failures)]}`);
}

/** Expects that requests are served. No write is committed until they have all arrived. */
export async function sendDuringOneCommit(
  { servers: [, ...followers] }: CrowdStage,
  ...steps: (() => Promise<Reply>[])[]
): Promise<void> {
  const requests: Promise<Reply>[] = [];
  for (const follower of followers) follower.pause();
  for (const send of steps) {
    requests.push(...send());
    await Bun.sleep(200);
  }
  for (const follower of followers) follower.resume();
  await expectAllServed(requests);
}

export async function createMany(session: WireSession, paths: readonly string[], data = ""): Promise<void> {
  for (let at = 0; at < paths.length; at += 50) {
    await expectAllServed([session.multi(paths.slice(at, at + 50).map((path) => subOps.create(path, data)))]);
  }
}

/** Creates 56 znodes of 900 kB. A tree of this size lends little of 256 MiB. @returns Their paths. */
export async function fillTree(session: WireSession): Promise<string[]> {
  const paths = times(56, (index) => `/filler-${index}`);
  const data = new Uint8Array(900_000);
  for (const path of paths) await expectAllServed([session.create(path, { data })]);
  return paths;
}
