/**
 * Members of an ensemble that changes while it runs: their lines in the membership, their files, and what
 * they know.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { connect, ConnectionLossError, type NodeData, type ZooKeeper } from "../../mod.ts";
import { freePorts } from "../../src/local_ensemble/local_ensemble.ts";
import { type Ensemble, type Member, planOf } from "../kit/processes/ensemble.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { until } from "../kit/wait.ts";

type Role = "participant" | "observer";

/** The client port is part of the membership. */
export const reconfigCfg = { reconfigEnabled: "true", clientPort: undefined, clientPortAddress: undefined };

/** What follows `server.N=`. */
export function lineOf({ host, ports }: Member, role: Role = "participant"): string {
  return `${host}:${ports.quorum}:${ports.election}:${role};${host}:${ports.client}`;
}

/** The `server.N` lines of voters. */
export function listOf(members: readonly Member[]): Record<string, string> {
  return Object.fromEntries(members.map((member) => [`server.${member.id}`, lineOf(member)]));
}

/**
 * Starts a server that lists the running members and itself, and waits until it serves. It is no member yet.
 */
export async function startJoining(ensemble: Ensemble, flavor: Flavor, role: Role): Promise<Member> {
  const server = ensemble.add(planOf(flavor), await freePorts(), listOf(ensemble.running));
  server.configure({ [`server.${server.id}`]: lineOf(server, role) });
  // An observer without a log needs a snapshot when it becomes a voter, also from an Apache leader.
  const isMixed = ensemble.members.some((member) => member.flavor !== "zoon");
  if (flavor === "zoon" && isMixed) server.configure({ syncEnabled: "false" });
  server.start();
  await server.serves();
  return server;
}

/** A client that may change the ensemble. */
export function superClient(members: readonly Member[]): Promise<ZooKeeper> {
  return connect(members.map(({ address }) => address).join(","), {
    auth: [{ scheme: "digest", auth: "super:test" }],
    // Longer than initLimit, because a designated Apache leader may wait that long before it gives up.
    sessionTimeoutMs: 30_000,
  });
}

/** Text in /zookeeper/config as this very server has it. */
export async function configAt({ address }: Member): Promise<string> {
  await using client = await connect(address);
  return textOf(await client.getConfig());
}

/** Waits until a server knows the configuration. */
export function knows(member: Member, config: string): Promise<true> {
  return until(`server ${member.id} to know ${config}`, async () => {
    if (await member.mode() === undefined) return undefined;
    try {
      return sorted(await configAt(member)) === sorted(config);
    } catch (error) {
      // The server may be changing its role.
      if (!(error instanceof ConnectionLossError)) throw error;
    }
  });
}

/** Names and contents of a server's zoo.cfg and of the configuration files beside it. */
export function filesOf({ home }: Member): Record<string, string> {
  const names = readdirSync(home).filter((name) => name.startsWith("zoo.cfg") && !name.endsWith(".tmp"));
  // The server may remove the proposed membership at any moment.
  const read = (name: string) => name.endsWith(".next") ? "" : readFileSync(join(home, name), "utf8");
  return Object.fromEntries(names.map((name) => [name, read(name)]));
}

/**
 * Waits until a server's files name the configuration, and no proposed one. It writes them in the background.
 *
 * @returns What {@linkcode filesOf} finds then.
 */
export function filesOnceStored(member: Member, config: string): Promise<Record<string, string>> {
  return until(`server ${member.id} to store ${config}`, () => {
    const files = filesOf(member);
    const isCommitted = files["zoo.cfg"].includes(`zoo.cfg.dynamic.${versionOf(config)}\n`);
    return isCommitted && !("zoo.cfg.dynamic.next" in files) && files;
  });
}

export function textOf({ data }: NodeData): string {
  return new TextDecoder().decode(data ?? new Uint8Array());
}

/** Lines in one order, as servers are free to choose theirs. */
export function sorted(config: string): string {
  return config.split("\n").sort().join("\n");
}

/** @returns The version at the end of a configuration, in hexadecimal. */
export function versionOf(config: string): string {
  return /^version=([0-9a-f]+)$/m.exec(config)?.[1] ?? "none";
}
