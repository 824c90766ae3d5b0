#!/usr/bin/env bun
/** `npm run bench:tls`: Zoon compared with Apache ZooKeeper, with TLS for clients and between servers. */
import { join } from "node:path";
import { medianOf } from "../cli/bench/statistics.ts";
import { createWholeNumberParser } from "../cli/lib/kit/command_line/flags.ts";
import { CertificateFiles } from "../cli/lib/certificates/certificate_files.ts";
import { ensureApache } from "../test/interop/apache_install.ts";
import { benchCommand, runBench } from "./command.ts";
import {
  against,
  alternate,
  basicLoads,
  resultsOf,
  startBench,
  type Target,
  warmUp,
  warmUpLoad,
} from "./load.ts";
import { numberText, tableText } from "./markdown.ts";
import { cpuUsOf, rateRow, ratioCells, type Row } from "./ratio_table.ts";
import type { Rig } from "./rig.ts";
import { apacheVersion as version, loadedHeapMb, makeTlsCfg, startEnsemble } from "./servers.ts";

/** Large values come last, as they fill the page cache and Apache's heap. */
const loads = {
  ...basicLoads,
  "get of 100 KiB, 12 clients": "--mix get --connections 12 --value-size 100k --keys 20",
  "set of 100 KiB, 12 clients": "--mix set --connections 12 --value-size 100k --keys 20",
};

const about =
  `Compares three servers of dist/zoon with three of Apache ZooKeeper ${version}, which it installs if it is missing. ` +
  "Clients and servers connect by mutual TLS.";
const options = benchCommand("bench:tls", about)
  .option("--rounds <n>", "rounds of each load", createWholeNumberParser(2, 1000), 6).parse().opts();

await runBench("bench:tls", options, async (rig) => {
  ensureApache(version);
  const { cfg, tls } = await makeCertificates(rig);
  await using zoon = await startEnsemble(rig, "zoon", { cfg, hasSecurePorts: true });
  await using apache = await startEnsemble(rig, "apache", {
    cfg,
    hasSecurePorts: true,
    version,
    heapMb: loadedHeapMb,
  });
  rig.say("warming up");
  // A JVM needs seconds for its first handshakes, and clients that wait too long give up.
  for (const few of [3, 3, 16]) {
    await startBench(rig.binary, apache, `${tls} --connections ${few} --duration 1s`).report()
      .catch(({ message }) => rig.say(message));
  }
  await warmUp(rig, zoon, `${warmUpLoad} ${tls}`, { secondsMin: 15, stepSeconds: 1 });
  await warmUp(rig, apache, `${warmUpLoad} ${tls}`, { secondsMin: 60, stepSeconds: 6 });
  const plain = { servers: zoon.ensemble.members };
  const rows: Row[] = [];
  const costs: number[] = [];
  for (const [name, flags] of Object.entries(loads)) {
    const sides = await against(rig, [zoon, apache], `${flags} ${tls}`, options.rounds);
    rows.push({ ...rateRow(name, sides), measure: name });
    if (name.startsWith("get,")) {
      costs.push(await compareCpuTime(rig, [zoon, `${flags} ${tls}`], [plain, flags]));
    }
  }
  const table = tableText(
    ["three servers with TLS, per second", "Zoon", "Apache", "ratio"],
    rows.map((row) => [row.measure, ...ratioCells(row)]),
  );
  const [least, most] = [Math.min(...costs), Math.max(...costs)].map((cost) => numberText(cost));
  const cost =
    `With TLS, a get of 100 bytes costs Zoon's servers ${least} to ${most} times the CPU time of one without.`;
  const text = [rig.surroundings(version), table, cost].join("\n\n");
  return { pages: { "performance.md": text }, figures: { rows, costs } };
});

/** @returns The keys of zoo.cfg for both sides, and the flags of `zoon bench`. */
async function makeCertificates(rig: Rig): Promise<{ cfg: Record<string, string>; tls: string }> {
  const directory = rig.directory("certificates");
  const terms = { days: 1, renew: false };
  const files = await CertificateFiles.open(directory, terms);
  await files.ensureCertificate({ name: "server", hosts: ["localhost", "127.0.0.1"] }, terms);
  await files.ensureCertificate({ name: "client" }, terms);
  const [ca, server, client] = ["ca", "server", "client"].map((name) => join(directory, `${name}.pem`));
  const cfg = {
    ...makeTlsCfg(server, ca),
    sslQuorum: "true",
    "ssl.quorum.keyStore.location": server,
    "ssl.quorum.trustStore.location": ca,
  };
  return { cfg, tls: `--ca ${ca} --cert ${client}` };
}

/** @returns The servers' CPU time for a request of the first load, divided by that of the second. */
async function compareCpuTime(rig: Rig, ...sides: (readonly [Target, string])[]): Promise<number> {
  const [first, second] = await alternate(
    sides,
    rig.quick ? 1 : options.rounds,
    async ([target, flags]) =>
      cpuUsOf(await resultsOf(rig.binary, target, `${flags} --duration 1s --warmup 500ms`))[0],
  );
  return medianOf(first.map((cpuUs, round) => cpuUs / second[round]));
}
