#!/usr/bin/env bun
/**
 * `npm run bench:sick`: what clients notice of a sick server, beside Apache. It makes a table of the guide.
 */
import { Option } from "@commander-js/extra-typings";
import { markdownTable } from "../cli/bench/report/formats.ts";
import { othersThan } from "../test/kit/leader_faults.ts";
import { benchCommand, runBench } from "./command.ts";
import type { Rig } from "./rig.ts";
import { type Side, startEnsemble } from "./servers.ts";
import { Clients } from "./sick/clients.ts";
import { type Failure, failures } from "./sick/failures.ts";
import { enterOwnNetwork } from "./sick/machine.ts";

/** Plays a failure on a new ensemble. @returns Its cell. */
async function cellOf(rig: Rig, side: Side, failure: Failure, showsLogs: boolean): Promise<string> {
  if (side === "apache" && failure.isZoonOnly) return "–";
  await using started = await startEnsemble(rig, side, { cfg: failure.cfg });
  const { ensemble } = started;
  let leader = await ensemble.settled();
  if (failure.isLedByAnother && leader.id === 3) {
    await leader.kill();
    await ensemble.settled();
    leader = await ensemble.start();
  }
  using clients = new Clients();
  for (const member of ensemble.members) await clients.add([member]);
  await Bun.sleep(1500);
  clients.beginRecord();
  const cell = await failure.play({ ensemble, leader, follower: othersThan(ensemble, leader)[0], clients });
  if (showsLogs) rig.say(await ensemble.describe(20_000));
  return cell;
}

const about =
  "Slows disks, blocks ports and freezes servers of an ensemble of three, and says what clients notice. " +
  "It needs Linux with strace and nftables, and runs in a network namespace of its own.";
const options = benchCommand("bench:sick", about, Object.keys(failures))
  .addOption(
    new Option("--side <name>", "only this product").choices(["zoon", "apache"] as const).conflicts("write"),
  )
  .option("--logs", "print the servers' logs after each failure").parse().opts();
enterOwnNetwork();
await runBench("bench:sick", options, async (rig) => {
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
  const table = markdownTable(titles.map((title) => ({ title })), rows).join("\n");
  const surroundings = rig.surroundings(options.side === "zoon" ? undefined : "3.8");
  return { pages: { "guide/failover.md": `${table}\n\n${surroundings}` }, figures: rows };
});
