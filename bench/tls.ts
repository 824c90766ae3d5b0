#!/usr/bin/env bun
/** `npm run bench:tls`: what mutual TLS costs, compared with Apache ZooKeeper with the same certificates. */
import { join } from "node:path";
import { medianOf } from "../cli/bench/statistics.ts";
import { createWholeNumberParser } from "../cli/lib/kit/flags.ts";
import { CertificateFiles } from "../cli/lib/server_files/certificate_files.ts";
import { ensureApache } from "../test/interop/apache_install.ts";
import { benchCommand, runBench } from "./command.ts";
import { against, resultsOf, startBench, warmUp } from "./load.ts";
import { numberText } from "./markdown.ts";
import { apacheVersion as version, start } from "./servers.ts";
import { cpuUsOf, rateRow, ratioTable, type Row } from "./ratio_table.ts";

/** Name, and flags of `zoon bench`. */
const loads = [["gets, 32 in flight", "--mix get --in-flight 32"], [
  "gets, closed loop",
  "--mix get",
]] as const;

const about =
  `Reads by mutual TLS 1.3 from dist/zoon and from Apache ZooKeeper ${version}, one server and three, in turns, ` +
  "and from the same Zoon without TLS. Installs Apache if it is missing.";
const options = benchCommand("bench:tls", about).option(
  "--rounds <n>",
  "rounds of each load",
  createWholeNumberParser(1, 1000),
  7,
).parse().opts();

await runBench("bench:tls", options, async (rig) => {
  ensureApache(version);
  const directory = rig.directory("certificates");
  const terms = { days: 1, renew: false };
  const files = await CertificateFiles.open(directory, terms);
  await files.ensureCertificate({ name: "server", hosts: ["localhost", "127.0.0.1"] }, terms);
  await files.ensureCertificate({ name: "client" }, terms);
  const pathOf = (name: string) => join(directory, `${name}.pem`);
  const tls = `--ca ${pathOf("ca")} --cert ${pathOf("client")}`;
  const cfg = {
    serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
    // One port accepts both, so that the same process is measured with TLS and without.
    "client.portUnification": "true",
    // Apache adds it by itself only for a port of its own.
    "authProvider.x509": "org.apache.zookeeper.server.auth.X509AuthenticationProvider",
    "ssl.keyStore.location": pathOf("server"),
    "ssl.trustStore.location": pathOf("ca"),
  };
  const rows: Row[] = [];
  const costs: number[] = [];
  for (const [shape, voters] of [["one server", 1], ["three servers", 3]] as const) {
    await using zoon = await start(rig, "zoon", { cfg, voters });
    await using apache = await start(rig, "apache", { cfg, voters, version });
    // A JVM needs seconds for its first handshakes, and clients that wait too long give up.
    for (const few of [1, 1, 4, 16]) {
      await startBench(rig.binary, apache, `${tls} --connections ${few} --duration 1s`).report().catch((
        { message },
      ) => rig.say(message));
    }
    await warmUp(rig, apache, `--mix get ${tls}`, { secondsMin: 20, stepSeconds: 2 });
    for (const [name, flags] of loads) {
      const sides = await against(rig, [zoon, apache], `${flags} ${tls}`, options.rounds);
      rows.push(rateRow(`${shape}: ${name}`, sides));
      // In turns, as the speed of the machine changes.
      const cpuUs = async (more: string) =>
        cpuUsOf(await resultsOf(rig.binary, zoon, `${flags} ${more} --duration 1s --warmup 500ms`))[0];
      const ratios: number[] = [];
      while (ratios.length < sides[0].length) ratios.push(await cpuUs(tls) / await cpuUs(""));
      costs.push(medianOf(ratios));
    }
  }
  const [least, most] = [Math.min(...costs), Math.max(...costs)];
  const cost = `With TLS a request costs Zoon's server ${numberText(least)} to ${numberText(most)} times ` +
    "the CPU time of one without.";
  const text = [rig.surroundings(version), ratioTable("Apache", rows), cost].join("\n\n");
  return { pages: { "": text }, figures: { rows, costs } };
});
