#!/usr/bin/env bun
/** Shows whether a server's memory levels off under TLS sessions, changes of leader and snapshots. */
import { Command, Option } from "@commander-js/extra-typings";
import { copyFileSync, existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createWholeNumberParser } from "../cli/lib/kit/command_line/flags.ts";
import { CertificateFiles } from "../cli/lib/certificates/certificate_files.ts";
import { freePort } from "../src/local_ensemble/free_port.ts";
import { connect } from "../mod.ts";
import { binary } from "../packaging/executable/build.ts";
import { onCleanUp } from "../test/kit/runner/clean_up.ts";
import { alike, createEnsemble, type Member, sampleCfg } from "../test/kit/processes/ensemble.ts";
import { makeTempDir } from "../test/kit/processes/temporary.ts";
import { until } from "../test/kit/wait.ts";
import { memoryMb } from "./servers.ts";

const loads = ["sessions", "elections", "snapshots"] as const;
const { minutes, only, ...options } = new Command("bun bench/soak.ts")
  .description(
    "Runs three servers with TLS, and prints up to 12 samples of one of them as JSON. Needs Linux.",
  )
  .option("--binary <file>", "Zoon's executable", binary)
  .option("--minutes <n>", "length of the run", createWholeNumberParser(1, 100_000), 120)
  .addOption(new Option("--only <load>", "one load alone, at full speed").choices(loads))
  .parse().opts();

// The servers run from copies, so that a build or an edit during the run changes nothing.
const dir = makeTempDir();
copyFileSync(options.binary, join(dir, "zoon"));
copyFileSync(join(import.meta.dirname, "memory", "heap_probe.ts"), join(dir, "heap_probe.ts"));
process.env.BUN_OPTIONS = `--preload ${join(dir, "heap_probe.ts")}`;

const terms = { days: 365, renew: false };
const certificates = await CertificateFiles.open(dir, terms);
await certificates.ensureCertificate({ name: "server", hosts: ["localhost", "127.0.0.1"] }, terms);
await certificates.ensureCertificate({ name: "client" }, terms);
const [ca, server, client] = ["ca", "server", "client"].map((name) => join(dir, `${name}.pem`));
const [caText, clientText] = [ca, client].map((file) => readFileSync(file, "utf8"));
const clientOptions = { tls: { ca: caText, cert: clientText, key: clientText }, onAttemptFailed() {} };

const ensemble = await createEnsemble(alike("zoon"), {
  dir,
  binary: join(dir, "zoon"),
  base: sampleCfg(),
  cfg: {
    sslQuorum: "true",
    "ssl.quorum.keyStore.location": server,
    "ssl.quorum.trustStore.location": ca,
    "ssl.keyStore.location": server,
    "ssl.trustStore.location": ca,
    preAllocSize: "64",
    "autopurge.purgeInterval": "1m",
    snapCount: only === undefined ? "10000" : only === "snapshots" ? "100" : "100000",
  },
  onDeath: (what) => console.error(what),
});
onCleanUp(() => void ensemble.destroy());
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(130));
const tlsPorts = await Promise.all(ensemble.members.map(() => freePort()));
for (const member of ensemble.members) member.configure({ secureClientPort: `${tlsPorts[member.id - 1]}` });
await ensemble.start();

/** This server is never killed. With its id it wins some elections and loses others. */
const observed = ensemble.member(2);
const counts = { sessions: 0, elections: 0, electionsWon: 0, requests: 0, failures: 0 };
const data = new Uint8Array(100);
const paths = Array.from({ length: 100 }, (_, index) => `/soak-${index}`);
{
  await using zk = await connectTo(ensemble.members);
  await Promise.all(paths.map((path) => zk.create(path, data)));
}

if (only === undefined) {
  void repeat(useShortSession, 100);
  void repeat(changeLeader, 60_000);
  void repeat(() => writeAndRead(800));
} else if (only === "sessions") {
  for (let count = 0; count < 4; count++) void repeat(useShortSession);
} else void repeat(only === "elections" ? changeLeader : () => writeAndRead(0));

const samples = Math.min(minutes, 12);
const beganMs = performance.now();
for (let sample = 1; sample <= samples; sample++) {
  const minute = minutes * sample / samples;
  const rssAnon: number[] = [];
  do {
    rssAnon.push(memoryMb(observed.pid!, "RssAnon"));
    await Bun.sleep(1000);
  } while (performance.now() - beganMs < minute * 60_000);
  const snapshots = observed.log().split("Snapshot written").length - 1;
  const descriptors = readdirSync(`/proc/${observed.pid}/fd`).length;
  const [lowMb, highMb] = [Math.min(...rssAnon), Math.max(...rssAnon)];
  console.log(
    JSON.stringify({ minute, ...counts, snapshots, descriptors, lowMb, highMb, ...await probeHeap() }),
  );
}
process.exit(0);

function connectTo(members: readonly Member[]) {
  return connect(members.map(({ host, id }) => `${host}:${tlsPorts[id - 1]}`).join(), clientOptions);
}

async function useShortSession(): Promise<void> {
  await using zk = await connectTo([observed]);
  const { path } = await zk.create("/session-", data, { mode: "ephemeral", sequential: true });
  await zk.addWatch(path, "persistent", () => {});
  await zk.getData(path);
  counts.sessions++;
}

/** Kills the leader. If the observed server leads, it loses both followers instead. */
async function changeLeader(): Promise<void> {
  const leader = await ensemble.start();
  const victims = leader === observed ? ensemble.members.filter((member) => member !== observed) : [leader];
  await Promise.all(victims.map((member) => member.kill()));
  await (leader === observed ? observed.ceases() : ensemble.settled());
  if (await ensemble.start() === observed) counts.electionsWon++;
  counts.elections++;
}

async function writeAndRead(pauseMs: number): Promise<void> {
  await using zk = await connectTo(ensemble.members);
  for (let round = 0; round < 100; round++) {
    await Promise.all(paths.flatMap((path) => [zk.setData(path, data), zk.getData(path)]));
    counts.requests += 2 * paths.length;
    await Bun.sleep(pauseMs);
  }
}

/** A step may fail, as its server may be killed. */
async function repeat(step: () => Promise<void>, pauseMs = 0): Promise<never> {
  for (;;) {
    await Bun.sleep(pauseMs);
    await step().catch((error) => {
      counts.failures++;
      console.error(error.message.split("\n")[0]);
      return Bun.sleep(500);
    });
  }
}

async function probeHeap(): Promise<object> {
  const file = join(observed.home, "heap.json");
  rmSync(file, { force: true });
  process.kill(observed.pid!, "SIGUSR2");
  await until("the server to describe its heap", () => existsSync(file), 600_000);
  return JSON.parse(readFileSync(file, "utf8"));
}
