#!/usr/bin/env bun
/**
 * `npm run bench:sick`: what clients notice of a sick server, compared with Apache.
 */
import { Option } from "@commander-js/extra-typings";
import { formatMarkdownTable } from "../cli/bench/report/formats.ts";
import { ensureApache } from "../test/interop/apache_install.ts";
import { alike, createEnsemble, sampleCfg, startLedBy } from "../test/kit/processes/ensemble.ts";
import { othersThan } from "../test/kit/processes/leader_faults.ts";
import { benchCommand, runBench } from "./command.ts";
import type { Rig } from "./rig.ts";
import type { Side } from "./servers.ts";
import { Clients } from "./sick/clients.ts";
import { failures } from "./sick/failures.ts";
import { enterOwnNamespaces, preload, useHostNames } from "./sick/machine.ts";
import type { Failure } from "./sick/scene.ts";

/** Plays a failure on a new ensemble. @returns Its cell. */
async function cellOf(rig: Rig, side: Side, failure: Failure, showsLogs: boolean): Promise<string> {
  if (side === "apache" && failure.isZoonOnly) return "–";
  using cleanup = new DisposableStack();
  await using ensemble = await createEnsemble(alike(side === "zoon" ? side : "apache-3.9"), {
    ...{ dir: rig.directory(side), binary: rig.binary, heapMb: 1000, base: sampleCfg(), cfg: failure.cfg },
    onDeath: (what) => rig.say(`${side}: ${what}`),
  });
  useHostNames(ensemble);
  failure.prepare?.(ensemble, cleanup);
  let leader = await (failure.leader === "server 3" ? startLedBy(ensemble, 3) : ensemble.start());
  if (failure.leader === "not server 3" && leader.id === 3) {
    await leader.kill();
    await ensemble.settled();
    leader = await ensemble.start();
  }
  using clients = new Clients();
  for (const member of ensemble.members) await clients.add([member], failure.sessionMs);
  await Bun.sleep(1500);
  clients.beginRecord();
  const cell = await failure.play({ ensemble, leader, follower: othersThan(ensemble, leader)[0], clients });
  if (showsLogs) rig.say(await ensemble.describe(20_000));
  return cell;
}

const about =
  "Slows disks and name lookups, blocks ports and freezes servers of an ensemble of three, and says what clients notice. " +
  "It needs Linux with nftables and a C compiler, and runs in namespaces of its own. " +
  "The parts fsfreeze-* and hanging-device mount image files, which needs root.";
const options = benchCommand("bench:sick", about, Object.keys(failures))
  .addOption(
    new Option("--side <name>", "only this product").choices(["zoon", "apache"] as const).conflicts("write"),
  )
  .option("--logs", "print the servers' logs after each failure").parse().opts();
// Nothing can be downloaded in the new namespaces.
if (options.side !== "zoon") ensureApache("3.9");
enterOwnNamespaces();
await runBench("bench:sick", options, async (rig) => {
  preload(rig.directory("preload"));
  const sides = options.side === undefined ? ["zoon", "apache"] as const : [options.side];
  const rows: string[][] = [];
  for (const [name, failure] of Object.entries(failures).filter(([name]) => rig.wants(name))) {
    const row = [failure.text];
    for (const side of sides) {
      row.push(await cellOf(rig, side, failure, options.logs === true));
      rig.say(`${name}, ${side}: ${row.at(-1)}`);
    }
    rows.push(row);
  }
  const titles = ["failure", ...sides.map((side) => `clients of ${side === "zoon" ? "Zoon" : "Apache"}`)];
  const table = formatMarkdownTable(titles.map((title) => ({ title })), rows).join("\n");
  const surroundings = rig.surroundings(options.side === "zoon" ? undefined : "3.9");
  return { pages: { "measurements.md": `${table}\n\n${surroundings}` }, figures: rows };
});
