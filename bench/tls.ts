#!/usr/bin/env bun
/** `npm run bench:tls`: what mutual TLS costs, beside Apache ZooKeeper 3.9.5 with the same certificates. */
import { join } from "node:path";
import { CertificateFiles } from "../cli/server_files/certificate_files.ts";
import { ensureApache } from "../test/interop/apache_install.ts";
import { runBench } from "./command.ts";
import { alternate, type Figures, load, type Target } from "./load.ts";
import { numberText } from "./markdown.ts";
import { coresApart } from "./processes.ts";
import { javaVersion } from "./rig.ts";
import { startEnsemble, startServer, stopServer, targetOf } from "./servers.ts";
import { medianOf } from "./statistics.ts";
import { rateRow, targetsText } from "./targets.ts";

const version = "3.9.5";
/** Flags by load, and how many times Apache's rate Zoon must reach. */
const loads = {
  "gets, 32 in flight": ["--mix", "get", "--in-flight", "32"],
  "gets, closed loop": ["--mix", "get"],
};
const atLeast: Record<string, number> = { "gets, 32 in flight": 8, "gets, closed loop": 2 };
/** Limit for the CPU time of a request with TLS, as a multiple of one without. */
const costMax = 1.5;

await runBench({
  name: "bench:tls",
  page: "performance.md",
  about:
    `Reads by mutual TLS 1.3 from dist/zoon and from Apache ZooKeeper ${version}, one server and three, in alternating
rounds, and from the same Zoon without TLS. Installs Apache if it is missing.`,
  numbers: { rounds: [7, "rounds of each load"] },
  minutesMax: 20,
  async run({ rig, quick, numbers }) {
    ensureApache(version);
    const directory = rig.directory("certificates");
    const terms = { days: 1, renew: false };
    const files = await CertificateFiles.open(directory, terms);
    await files.ensure({ name: "server", hosts: ["localhost", "127.0.0.1"] }, terms);
    await files.ensure({ name: "client" }, terms);
    const pathOf = (name: string) => join(directory, `${name}.pem`);
    const flags = ["--ca", pathOf("ca"), "--cert", pathOf("client")];
    const cfg = {
      serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
      // One port accepts both, so that the same process is measured with TLS and without.
      "client.portUnification": "true",
      // Apache adds it by itself only for a port of its own.
      "authProvider.x509": "org.apache.zookeeper.server.auth.X509AuthenticationProvider",
      "ssl.keyStore.location": pathOf("server"),
      "ssl.trustStore.location": pathOf("ca"),
    };
    const rounds = { rounds: quick ? 2 : numbers.rounds, seconds: quick ? 2 : 3 };
    const measure = async (zoon: Target, apache: Target, command: readonly string[]) => {
      // A JVM needs seconds for its first handshakes, and clients that wait too long give up.
      for (const few of ["1", "1", "1", "4", "16"]) {
        const words = ["--connections", few, "--duration", "2s"];
        await load(rig.binary, { ...apache, flags }, words, command).catch((error: Error) =>
          rig.say(error.message)
        );
      }
      const targets = { zoon: { ...zoon, flags }, apache: { ...apache, flags }, "zoon without TLS": zoon };
      return await alternate(rig, targets, loads, { ...rounds, command });
    };

    const cores = coresApart();
    const options = { cfg, cores: cores.server, version } as const;
    const servers = [await startServer(rig, "zoon", options), await startServer(rig, "apache", options)];
    const one = await measure(targetOf(servers[0]), targetOf(servers[1]), cores.generator);
    for (const server of servers) await stopServer(server);
    const ensembles = [
      await startEnsemble(rig, "zoon", { cfg, voters: 3, version }),
      await startEnsemble(rig, "apache", { cfg, voters: 3, version }),
    ];
    const three = await measure(ensembles[0], ensembles[1], []);
    for (const ensemble of ensembles) await ensemble.close();

    const found = { "one server": one, "three servers": three };
    const each = Object.entries(found).flatMap(([shape, its]) =>
      Object.entries(its).map(([name, figures]) => ({
        name: `${shape}: ${name}`,
        atLeast: atLeast[name],
        figures,
      }))
    );
    const cpu = (all: readonly Figures[]) => medianOf(all.map(({ cpuUsPerOp }) => cpuUsPerOp));
    const costs = each.map(({ figures }) => cpu(figures.zoon) / cpu(figures["zoon without TLS"]));
    const text = [
      rig.surroundings(`Apache ZooKeeper ${version} on ${javaVersion()}`),
      targetsText(each.map(({ name, figures, atLeast }) => rateRow(name, figures, atLeast))),
      `With TLS a request costs Zoon's server ${numberText(Math.min(...costs))} to ${
        numberText(Math.max(...costs))
      } times the ` +
      `CPU time of one without. The limit is ${costMax} times.`,
    ].join("\n\n");
    return { text, figures: found, isMet: Math.max(...costs) <= costMax };
  },
});
