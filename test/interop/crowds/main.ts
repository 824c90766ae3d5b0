#!/usr/bin/env bun
/**
 * `bun test/interop/crowds/main.ts FLAVOR [CROWD…]` runs the crowds, and prints a line for each.
 *
 * It runs in a network namespace whose loopback has Ethernet's segment size. With loopback's own, the kernel
 * takes a large reply in one write, and the server never has to hold it.
 */
import { writeFileSync } from "node:fs";
import { alike, createEnsemble, type Member, sampleCfg } from "../../kit/processes/ensemble.ts";
import { runProcessSync } from "../../kit/processes/process.ts";
import { apacheVersionOf, type Flavor } from "../../kit/processes/server.ts";
import { WireSession } from "../../wire/session.ts";
import { ensureApache } from "../apache_install.ts";
import { flavors } from "../target.ts";
import { crowds } from "./crowds.ts";
import type { Crowd, CrowdStage } from "./stage.ts";
import { unshare } from "../../kit/processes/namespaces.ts";

const insideVariable = "ZOON_INSIDE_ETHERNET";
const memoryMib = 256;
const apacheDefaultHeapMib = 1000;
/** Clients that connect to this address are behind the slow link. */
const remoteHost = "127.0.0.2";

/** Limits each direction of the slow link, with a queue of 200 ms. @returns What removes the limit. */
function shapeLink(mbits: number): () => void {
  // If the sender's own queue drops a segment, Linux tries again every 500 ms, and by default ends the
  // connection after 15 tries. After drops on a real link it backs off, and waits for minutes.
  writeFileSync("/proc/sys/net/ipv4/tcp_retries2", "255");
  const tc = (...lines: string[]) =>
    void runProcessSync(["tc", "-batch", "-"], { input: lines.join("\n"), mustSucceed: true });
  tc(
    "qdisc add dev lo root handle 1: htb",
    ...["src", "dst"].flatMap((side, index) => [
      `class add dev lo parent 1: classid 1:${index + 1} htb rate ${mbits}mbit quantum 1514`,
      `qdisc add dev lo parent 1:${index + 1} bfifo limit ${mbits * 25_000}`,
      `filter add dev lo parent 1: protocol ip u32 match ip ${side} ${remoteHost} flowid 1:${index + 1}`,
    ]),
  );
  return () => tc("qdisc del dev lo root");
}

async function startAlone(server: Member): Promise<Member> {
  server.start();
  await server.serves("standalone");
  return server;
}

/** @returns "served", or what went wrong. */
async function runCrowd(flavor: Flavor, crowd: Crowd): Promise<string> {
  const ensemble = await createEnsemble(alike(flavor, crowd.isStandalone ? 1 : 3), {
    base: {
      ...sampleCfg(),
      syncLimit: "15",
      clientPortAddress: "0.0.0.0",
      maxClientCnxns: "0",
      silentLeaderMs: "0",
      ...!crowd.hasDefaultMemory && { maxMemoryBytes: `${memoryMib}m` },
    },
    heapMb: crowd.hasDefaultMemory ? apacheDefaultHeapMib : memoryMib,
    flags: ["--faults-by-stdin"],
  });
  const unshapeLink = crowd.linkMbits === undefined ? undefined : shapeLink(crowd.linkMbits);
  const sessions: WireSession[] = [];
  const open: CrowdStage["open"] = async ({ host, port }, fields) => {
    const pingEveryMs = Math.min((fields?.timeoutMs ?? Infinity) / 3, 10_000);
    const session = await WireSession.open({ host, port, pingEveryMs }, fields);
    sessions.push(session);
    return session;
  };
  try {
    const leader = await (crowd.isStandalone ? startAlone(ensemble.members[0]) : ensemble.start());
    const servers = [leader, ...ensemble.members.filter((member) => member !== leader)];
    await crowd.run({ servers, remote: { host: remoteHost, port: leader.port }, open });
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
    unshapeLink?.();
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
  // Nothing can be downloaded in the new namespace.
  if (flavor !== "zoon") ensureApache(apacheVersionOf(flavor));
  const script = 'ip link set lo mtu 1500 up && exec "$@"';
  const command = [...unshare("--net"), "sh", "-c", script, "sh", ...process.argv];
  process.exit(runProcessSync(command, { env: { [insideVariable]: "1" }, output: "inherit" }).code);
}
let areAllServed = true;
for (const name of chosen.length > 0 ? chosen : Object.keys(crowds)) {
  const outcome = await runCrowd(flavor, crowds[name]);
  console.log(`${crowds[name].about}: ${outcome}`);
  areAllServed &&= outcome === "served";
}
process.exit(areAllServed ? 0 : 1);
