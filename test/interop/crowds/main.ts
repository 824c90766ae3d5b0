#!/usr/bin/env bun
/**
 * `bun test/interop/crowds/main.ts FLAVOR [CROWD…]` runs the crowds against servers with 256 MiB, and prints
 * a line for each.
 *
 * It runs in a network namespace whose loopback has Ethernet's segment size. With loopback's own, the kernel
 * takes a large reply in one write, and the server never has to hold it.
 */
import { spawnSync } from "node:child_process";
import { createEnsemble, sampleCfg } from "../../kit/ensemble.ts";
import { WireSession } from "../../wire/session.ts";
import { type Flavor, flavors } from "../target.ts";
import { type Crowd, crowds, type CrowdStage } from "./crowds.ts";

const insideVariable = "ZOON_INSIDE_ETHERNET";
const memoryMib = 256;

/** @returns "served", or what went wrong. */
async function runCrowd(flavor: Flavor, crowd: Crowd): Promise<string> {
  const base = { ...sampleCfg(), maxClientCnxns: "0", maxMemoryBytes: `${memoryMib}m`, silentLeaderMs: "0" };
  const ensemble = await createEnsemble([flavor, flavor, flavor], { base, heapMb: memoryMib });
  const sessions: WireSession[] = [];
  const open: CrowdStage["open"] = async ({ host, port }, fields) => {
    const session = await WireSession.open({ host, port, pingEveryMs: 10_000 }, fields);
    sessions.push(session);
    return session;
  };
  try {
    const leader = await ensemble.start();
    await crowd.run({ servers: [leader, ...ensemble.members.filter((member) => member !== leader)], open });
    return "served";
  } catch (error) {
    const warnings = ensemble.members.flatMap((member) =>
      member.log().match(/^.*(disconnected|refused):.*$/gm) ?? []
    );
    for (const line of warnings) console.error(line);
    return error instanceof Error ? error.message : String(error);
  } finally {
    for (const { connection } of sessions) connection.destroy();
    await ensemble.destroy();
  }
}

const [flavor, ...chosen] = process.argv.slice(2) as [Flavor, ...string[]];
if (!flavors.includes(flavor) || !chosen.every((name) => name in crowds)) {
  console.error(
    `Usage: bun test/interop/crowds/main.ts ${flavors.join("|")} [${Object.keys(crowds).join("|")}]…`,
  );
  process.exit(2);
}
if (process.env[insideVariable] === undefined) {
  const script = 'ip link set lo mtu 1500 up && exec "$@"';
  const { status } = spawnSync("unshare", [
    "--map-root-user",
    "--net",
    "sh",
    "-c",
    script,
    "sh",
    ...process.argv,
  ], {
    env: { ...process.env, [insideVariable]: "1" },
    stdio: "inherit",
  });
  process.exit(status ?? 1);
}
let areAllServed = true;
for (const name of chosen.length > 0 ? chosen : Object.keys(crowds)) {
  const outcome = await runCrowd(flavor, crowds[name]);
  console.log(`${crowds[name].about}: ${outcome}`);
  areAllServed &&= outcome === "served";
}
process.exit(areAllServed ? 0 : 1);
