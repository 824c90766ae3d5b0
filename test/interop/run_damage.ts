#!/usr/bin/env bun
/**
 * `npm run damage`: damages the files of stopped servers in 20 ways, starts them again, and prints what
 * became of the data: with Zoon, and beside it with Apache ZooKeeper.
 */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { withSection } from "../kit/doc_section.ts";
import { runProcessSync } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { type Damage, damages } from "./damages.ts";
import { alike, createEnsemble, type Member, testCfg } from "../kit/processes/ensemble.ts";
import { type Flavor, startServer } from "../kit/processes/server.ts";
import { flavors } from "./target.ts";
import type { Target } from "../wire/connection.ts";
import { WireSession } from "../wire/session.ts";
import { bin, root } from "../../packaging/repository.ts";
import type { Mode } from "../../src/local_ensemble/local_server.ts";

const page = "docs/internals/damage.md";
const help = `Usage: npm run damage [-- [--only WORD] [--with FLAVOR]… [--write]]

Needs dist/zoon. Takes about 5 minutes on an idle machine with 2 cores.

  --only WORD    only the kinds with this word in their name
  --with FLAVOR  damage only servers of this kind: ${flavors.join(", ")} (default: zoon and apache-3.9)
  --write        put the table into ${page}`;

const { values } = parseArgs({
  options: {
    only: { type: "string", default: "" },
    with: { type: "string", multiple: true, default: ["zoon", "apache-3.9"] },
    write: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const chosen = flavors.filter((flavor) => values.with.includes(flavor));
if (values.help || chosen.length < values.with.length) {
  (values.help ? console.log : console.error)(help);
  process.exit(values.help ? 0 : 2);
}

/** After this time without a leader nobody serves. It is long, as the machine may be busy. */
const settleMs = 60_000;
/** A member of Zoon's logs this if it waits for an operator. */
const waits = /all voters are connected, but none/;
/** Three epochs, and so three logs. A snapshot is written in the first one, and starts write their own. */
const writesOfEpochs = [24, 3, 3];
const cfg = { ...testCfg, snapCount: "20" };
const quorum = 2;

const templates = makeTempDir();

/** Servers of one kind, whose files have been written. */
interface Prepared {
  readonly flavor: Flavor;
  /** Where the files of each member are, by its id. */
  readonly files: string;
  /** Znodes that the damaged servers must still have. */
  readonly names: readonly string[];
}

async function prepare(flavor: Flavor): Promise<Prepared> {
  await using ensemble = await createEnsemble(alike(flavor), { cfg });
  const files = join(templates, flavor);
  const names: string[] = [];
  for (const [epoch, writes] of writesOfEpochs.entries()) {
    const session = await WireSession.open(await ensemble.start());
    for (let write = 0; write < writes; write++) {
      names.push(`e${epoch}-${write}`);
      const { err } = await session.create(`/${names.at(-1)}`, { data: "x".repeat(100) });
      if (err !== 0) throw new Error(`create failed: ${err}`);
    }
    await session.close();
    // The followers get the last commit by a ping.
    await Bun.sleep(1000);
    await Promise.all(ensemble.members.map((member) => member.stop()));
    // Snapshots come at random. A later one would make the result depend on chance.
    ensemble.configure({ snapCount: "100000" });
  }
  for (const { id, versionDir } of ensemble.members) {
    cpSync(versionDir, join(files, String(id)), { recursive: true });
  }
  return { flavor, files, names };
}

/** Damages the same files of the first servers of three. @returns What became of the data. */
async function damageEnsemble(
  { flavor, files, names }: Prepared,
  damage: Damage,
  count: number,
): Promise<string> {
  await using ensemble = await createEnsemble(alike(flavor), { cfg });
  for (const { id, versionDir } of ensemble.members) {
    cpSync(join(files, String(id)), versionDir, { recursive: true });
    if (id <= count) damage(versionDir);
  }
  for (const member of ensemble.members) member.start();
  const modes = await modesOf(ensemble.members);
  const serving = ensemble.members.filter((_, index) => modes[index] !== undefined);
  if (serving.length === 0) return "nobody serves";
  const lost = await Promise.all(serving.map((member) => lostOn(member, names)));
  const most = Math.max(...lost);
  const missing = serving.length < 3 ? `, ${3 - serving.length} down` : "";
  if (most === 0) return `whole${missing}`;
  return `${most} lost${lost.every((each) => each === most) ? "" : ", servers differ"}${missing}`;
}

/** Waits until all serve that have not ended, or until they had the time for it. */
async function modesOf(members: readonly Member[]) {
  let modes: (Mode | undefined)[] = [];
  const isOver = async () => {
    modes = await Promise.all(members.map((member) => member.mode()));
    return members.filter((member) => member.isRunning).length < quorum ||
      members.every((member, index) => modes[index] !== undefined || !member.isRunning) ||
      members.some((member) => waits.test(member.log()));
  };
  // Servers that do not serve in time are a result, too.
  await until("the servers to settle", isOver, settleMs).catch(() => {});
  return modes;
}

async function lostOn(target: Target, names: readonly string[]): Promise<number> {
  const session = await WireSession.open(target);
  await session.sync("/");
  const { body } = await session.getChildren("/");
  await session.close();
  return names.filter((name) => !body.children?.includes(name)).length;
}

/** Damages a standalone server. If Zoon does not start, the data is repaired. */
async function damageAlone({ flavor, files, names }: Prepared, damage: Damage): Promise<string> {
  const dataDir = makeTempDir();
  const directory = join(dataDir, "version-2");
  cpSync(join(files, "1"), directory, { recursive: true });
  damage(directory);
  const start = async () => {
    const server = await startServer({ flavor, dataDir, cfg });
    try {
      return await lostOn({ host: server.host, port: server.port }, names);
    } finally {
      await server.kill();
    }
  };
  try {
    const lost = await start();
    return lost === 0 ? "whole" : `${lost} lost`;
  } catch {
    if (flavor !== "zoon") return "refuses";
  }
  await runZoon(["backup", "repair", dataDir]);
  const lost = await start().catch(() => "all");
  return `refuses; a repair loses ${lost}`;
}

const kinds = Object.entries(damages).filter(([name]) => name.includes(values.only));
const rows = new Map(kinds.map(([name]) => [name, [name]]));
for (const flavor of chosen) {
  const prepared = await prepare(flavor);
  for (const [name, damage] of kinds) {
    const cells = await Promise.all([
      damageAlone(prepared, damage),
      ...[1, 2, 3].map((count) => damageEnsemble(prepared, damage, count)),
    ]);
    rows.get(name)!.push(...cells);
    console.error(`${flavor}, ${name}: ${cells.join(" | ")}`);
  }
}
const head = [
  "damage",
  ...chosen.flatMap((flavor) =>
    ["alone", "1 of 3", "2 of 3", "3 of 3"].map((servers) => `${flavor}: ${servers}`)
  ),
];
const table = [head, head.map(() => "---"), ...rows.values()]
  .map((cells) => `| ${cells.join(" | ")} |`).join("\n");
if (values.write) {
  const path = join(root, page);
  writeFileSync(path, withSection(readFileSync(path, "utf8"), "npm run damage", table));
  runProcessSync([bin("deno"), "fmt", "--quiet", path]);
} else {
  console.log(table);
}
process.exit(0);
