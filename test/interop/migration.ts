/**
 * Rolling migration: the servers of an ensemble are replaced by another implementation one at a time,
 * followers first and the leader last, while a stock client keeps writing.
 */
import type { Flavor } from "../kit/processes/server.ts";
import { lastSync, type SyncKind } from "./ensemble_checks.ts";
import { checkReplies } from "./check_replies.ts";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import type { Mode } from "../../src/local_ensemble/local_server.ts";
import { alike, createEnsemble, type Ensemble, type Member } from "../kit/processes/ensemble.ts";
import { quorumSaslCfg, quorumTlsCfg, securedEnsemble } from "./secured_ensemble.ts";
import { figuresOf, type LoadFigures, type StockClient, StockLoad } from "./stock_load.ts";

/** What to do. */
export interface MigrationPlan {
  from: Flavor;
  to: Flavor;
  /** Each new server starts with an empty data directory, instead of that of the old server. */
  fresh: boolean;
  /** Afterwards replace the new servers by the old implementation in the same way. */
  back: boolean;
  /** The client that writes. Its sessions must not expire. With Apache 3.4 it must be kazoo. */
  client: StockClient;
  /** Clients have certificates, and servers a password. The client must be Java's. */
  secured?: boolean;
  /** Protects only the connections between servers. */
  between?: "SASL" | "TLS";
}

/** One server that was replaced. */
export interface MigrationStep {
  id: number;
  from: Flavor;
  to: Flavor;
  /** What the old server was. */
  role: Mode;
  /** How the new one caught up, if the log of an Apache server says so. */
  sync: SyncKind | undefined;
  /** What the new one became. */
  became: Mode;
  /** Time from the end of the old one until the new one serves, in ms. */
  downMs: number;
}

/** Result of a migration. */
export interface MigrationReport {
  steps: MigrationStep[];
  load: LoadFigures;
  /** Faults in words: acknowledged writes that are lost, expired sessions, and trees that differ. */
  broken: string[];
}

/** How many writes must be acknowledged between two steps. */
const progressWrites = 60;

/** Runs a migration of three servers on this machine, and checks the result. */
export async function migrate(plan: MigrationPlan, say: (line: string) => void): Promise<MigrationReport> {
  const secured = plan.secured === true ? securedEnsemble() : undefined;
  const ports = secured && await Promise.all([freePort(), freePort(), freePort()]);
  const cfg = secured?.cfg ?? (plan.between && { SASL: quorumSaslCfg, TLS: quorumTlsCfg }[plan.between]());
  await using ensemble = await createEnsemble(alike(plan.from), { cfg });
  ports?.forEach((port, index) => ensemble.members[index].configure({ secureClientPort: String(port) }));
  const leader = await ensemble.start();
  say(`three ${plan.from} servers serve at ${ensemble.connectString}; ${leader.id} leads`);
  const hosts = ports?.map((port) => `127.0.0.1:${port}`).join(",") ?? ensemble.connectString;
  const flags = plan.from.startsWith("apache-3.4") ? ["--without-create2"] : secured?.clientFlags;
  using load = await StockLoad.start(hosts, plan.client, flags);
  await load.progress(progressWrites);
  say(`${plan.client} writes through ${figuresOf(load.lines()).sessions} sessions`);
  const steps: MigrationStep[] = [];
  const broken: string[] = [];
  try {
    const ways = plan.back ? [plan.to, plan.from] : [plan.to];
    for (const to of ways) {
      steps.push(...await replaceAll(ensemble, load, { to, fresh: plan.fresh }, say));
      broken.push(...await checkReplies(ensemble, load));
      say(broken.length === 0 ? "all trees are equal, no acknowledged write is lost" : broken.join("\n"));
    }
    const journal = await load.finish();
    broken.push(...journal.filter((line) => line.kind === "violation").map((line) => `${line.what}`));
    return { steps, load: figuresOf(journal), broken: [...new Set(broken)] };
  } catch (error) {
    say(await ensemble.describe());
    throw error;
  }
}

/** Replaces every member, one at a time. Each must have caught up before the next one is stopped. */
async function replaceAll(
  ensemble: Ensemble,
  load: StockLoad,
  how: { to: Flavor; fresh: boolean },
  say: (line: string) => void,
): Promise<MigrationStep[]> {
  const leader = await ensemble.settled();
  const order = [...ensemble.members.filter((member) => member !== leader), leader];
  const steps: MigrationStep[] = [];
  for (const member of order) {
    const role = await member.serves();
    const step = await replace(ensemble, member, role, how);
    steps.push(step);
    await load.progress(progressWrites);
    say(
      `server ${step.id}, ${step.role}: ${step.from} → ${step.to} as ${step.became} ` +
        `after ${step.downMs} ms${step.sync === undefined ? "" : `, caught up by ${step.sync}`}`,
    );
  }
  return steps;
}

async function replace(
  ensemble: Ensemble,
  member: Member,
  role: Mode,
  how: { to: Flavor; fresh: boolean },
): Promise<MigrationStep> {
  const from = member.flavor;
  const start = performance.now();
  await member.stop();
  member.flavor = how.to;
  // As the guide says: a young server of 3.4 has no snapshot.
  member.configure({ "snapshot.trust.empty": from.startsWith("apache-3.4") ? "true" : undefined });
  if (how.fresh) member.wipe();
  // A member with an empty directory must not vote before the others have a leader among them.
  await ensemble.settled();
  member.start();
  const became = await member.serves();
  const downMs = Math.round(performance.now() - start);
  const leader = await ensemble.settled();
  const sync = leader === member ? undefined : lastSync(member, leader);
  return { id: member.id, from, to: how.to, role, sync, became, downMs };
}
