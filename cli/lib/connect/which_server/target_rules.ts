/**
 * Decides the target of a command: its servers, and the local ensemble that owns them, if one does. Sessions
 * go to the servers. Faults, and files that the user has not named, come only from that ensemble.
 *
 *     the user names            servers                             local ensemble
 *     servers and a directory   those                               that one
 *     a directory               its servers                         that one
 *     servers                   those                               the one that has these addresses
 *     nothing                   of the first that runs: in          the one that gave the servers
 *                               ./zoon-ensemble, on the default
 *                               ports. Else the usual ones
 *
 * Either flag overrides both variables. `look_back/data_rules.ts` is stricter.
 *
 * These functions are pure: `target.ts` finds the facts, prints the notices and throws the refusals.
 */
import { type CliError, failure } from "../../kit/errors.ts";
import { describeSilentLauncher } from "./launcher_socket.ts";
import { ensembleDirInCwd } from "./default_directories.ts";
import type { FoundEnsemble } from "./running_ensemble.ts";

/** The values of `-s` and `--data-dir`, or of `ZOON_SERVER` and `ZOON_ENSEMBLE_DIR`. */
export interface TargetNames {
  readonly server?: string;
  readonly dataDir?: string;
}

/** Facts that take time to find are functions, so a command with `-s` pays for none of them. */
export interface Facts {
  readonly variables: TargetNames;
  /** True if the user wants to know of an ensemble in another directory, even if that is no surprise. */
  readonly isVerbose: boolean;
  exists(path: string): boolean;
  /** @returns Undefined if the directory holds no ensemble. */
  readEnsemble(dataDir: string): Promise<FoundEnsemble | undefined>;
  /** @returns This user's running ensemble on the default ports; "silent" if its launcher is suspended. */
  findDefaultEnsemble(): Promise<FoundEnsemble | "silent" | undefined>;
  isAnyPortUsed(ports: readonly number[]): Promise<boolean>;
  /** @returns The installed server, or else port 2181. */
  findUsualServers(): string | Promise<string>;
}

/** A line for stderr, or the directory of an ensemble that the user has not named and should know of. */
export type Notice = string | { readonly ensemble: string; readonly reason?: string };

export type Decision<Choice> =
  & (Choice | { readonly refusal: CliError })
  & { readonly notices: readonly Notice[] };

export interface Target {
  /** A connection string. */
  readonly servers: string;
  /** The directory of the local ensemble; undefined if none owns the servers. */
  readonly ensemble?: string;
}

/** @param flag The value of `-s`. @returns Undefined if the user names no servers. */
export function pickNamedServers(flag: string | undefined, { variables }: Facts) {
  if (flag !== undefined) return { servers: flag, source: "flag" } as const;
  return variables.server === undefined
    ? undefined
    : { servers: variables.server, source: "variable" } as const;
}

/** For a command that opens a session, and needs the ensemble, too. */
export async function decideTarget(flags: TargetNames, facts: Facts): Promise<Decision<Target>> {
  const { server, dataDir } = pickNames(flags, facts);
  if (server === undefined) return await decideServers(flags, facts);
  const owner = dataDir === undefined ? findOwner(server, facts) : checkOwner(server, dataDir, facts);
  return { servers: server, ...await owner };
}

/** For a command that only opens a session. It does not look for the ensemble of named servers. */
export async function decideServers(flags: TargetNames, facts: Facts): Promise<Decision<Target>> {
  const { server, dataDir } = pickNames(flags, facts);
  if (server !== undefined) return { servers: server, notices: [] };
  const found = await facts.readEnsemble(dataDir ?? ensembleDirInCwd);
  if (found?.isRunning) {
    // `ZOON_SERVER` may add a chroot, or choose one server.
    const { server: variable } = facts.variables;
    const servers = variable !== undefined && found.owns(variable) ? variable : found.servers;
    return { servers, ensemble: found.dataDir, notices: [] };
  }
  if (dataDir === undefined) return await decideElsewhere(found?.problem, facts);
  const problem = found?.problem ?? `there is no ensemble in ${dataDir}`;
  if (flags.dataDir === undefined) return await decideBeforeStart(found, problem, facts);
  return { refusal: failure(`${problem}: start it, or name the servers with -s`), notices: [] };
}

function pickNames(flags: TargetNames, { variables }: Facts): TargetNames {
  return flags.server !== undefined || flags.dataDir !== undefined ? flags : variables;
}

/** The user names nothing, and no ensemble runs in ./zoon-ensemble. @param problem Why not, if it has one. */
async function decideElsewhere(problem: string | undefined, facts: Facts): Promise<Decision<Target>> {
  const other = await facts.findDefaultEnsemble();
  if (typeof other === "object") {
    // A script may compare the first line of stderr, so it gets a notice only if the choice is surprising.
    const notices = problem !== undefined || facts.isVerbose
      ? [{ ensemble: other.dataDir, reason: problem }]
      : [];
    return { servers: other.servers, ensemble: other.dataDir, notices };
  }
  const servers = await facts.findUsualServers();
  const notices = problem === undefined ? [] : [`${problem}; using ${servers}`];
  return { servers, notices: [...notices, ...warnIfSilent(other)] };
}

/**
 * The ensemble of `ZOON_ENSEMBLE_DIR` does not run, but may be about to start. If a server already listens on
 * its address, that server belongs to something else.
 */
async function decideBeforeStart(
  named: FoundEnsemble | undefined,
  problem: string,
  facts: Facts,
): Promise<Decision<Target>> {
  const other = await facts.findDefaultEnsemble();
  const servers = named?.servers || await facts.findUsualServers();
  const isTaken = named === undefined ? typeof other === "object" : await facts.isAnyPortUsed(named.ports);
  if (!isTaken) return { servers, notices: [`${problem}; using ${servers}`, ...warnIfSilent(other)] };
  const refusal = failure(`ZOON_ENSEMBLE_DIR: ${problem}, and another server has the address ${servers}`);
  return { refusal, notices: [] };
}

/**
 * For a command that opens no session, and has no `--data-dir`. It takes ./zoon-ensemble if that exists, even
 * if that ensemble is stopped or `ZOON_SERVER` names other servers.
 */
export async function decideEnsemble(facts: Facts): Promise<Decision<{ readonly ensemble?: string }>> {
  const { server, dataDir } = facts.variables;
  if (dataDir !== undefined && server !== undefined) return await checkOwner(server, dataDir, facts);
  if (dataDir !== undefined) return { ensemble: dataDir, notices: [] };
  if (facts.exists(ensembleDirInCwd)) return { ensemble: ensembleDirInCwd, notices: [] };
  const other = await facts.findDefaultEnsemble();
  if (other === "silent") return { refusal: failure(silentText), notices: [] };
  if (other === undefined || (server !== undefined && !other.owns(server))) return { notices: [] };
  return { ensemble: other.dataDir, notices: [{ ensemble: other.dataDir }] };
}

/** For `zoon ensemble kill` and its like, without `--data-dir`. */
export async function decideControlledEnsemble(
  facts: Facts,
): Promise<Decision<{ readonly ensemble: string }>> {
  const found = await decideEnsemble(facts);
  if ("refusal" in found) return found;
  const { ensemble, notices } = found;
  const { server } = facts.variables;
  if (ensemble !== undefined || server === undefined) {
    return { ensemble: ensemble ?? ensembleDirInCwd, notices };
  }
  const problem =
    `cannot find a local ensemble for ZOON_SERVER=${server}: name its directory with --data-dir`;
  return { refusal: failure(problem), notices };
}

/**
 * For `ensemble kill` and its like in a shell. If the fault went to other servers than the shell's, a test of
 * a failover would pass without a failover.
 */
export async function decideShellEnsemble(
  server: string,
  dataDir: string | undefined,
  facts: Facts,
): Promise<Decision<{ readonly ensemble: string }>> {
  if (dataDir !== undefined) return await checkOwner(server, dataDir, facts);
  // If the default directory holds a stopped ensemble, use that one, as `zoon ensemble kill` does.
  const near = await facts.readEnsemble(facts.variables.dataDir ?? ensembleDirInCwd);
  if (near?.isRunning === false) return { ensemble: near.dataDir, notices: [] };
  const { ensemble, notices } = await findOwner(server, facts);
  if (ensemble !== undefined) return { ensemble, notices: [{ ensemble }] };
  const problem =
    `Cannot find a local ensemble for ${server}, which this shell uses. Name its directory with --data-dir`;
  return { refusal: failure(problem), notices };
}

/** Finds the running ensemble that owns these addresses. */
async function findOwner(servers: string, facts: Facts): Promise<{ ensemble?: string; notices: Notice[] }> {
  for (const dataDir of new Set([facts.variables.dataDir ?? ensembleDirInCwd, ensembleDirInCwd])) {
    const found = await facts.readEnsemble(dataDir);
    if (found?.isRunning && found.owns(servers)) return { ensemble: dataDir, notices: [] };
  }
  const other = await facts.findDefaultEnsemble();
  const ensemble = typeof other === "object" && other.owns(servers) ? other.dataDir : undefined;
  return { ensemble, notices: warnIfSilent(other) };
}

/** Warns, but does not refuse, if the servers are not in the ensemble: they may be a proxy for it. */
async function checkOwner(servers: string, ensemble: string, facts: Facts) {
  const found = await facts.readEnsemble(ensemble);
  const isOther = found !== undefined && !(found.isRunning && found.owns(servers));
  return {
    ensemble,
    notices: isOther ? [`warning: ${servers} is not served by the ensemble in ${ensemble}`] : [],
  };
}

const silentText = describeSilentLauncher("on the default ports");

function warnIfSilent(other: FoundEnsemble | "silent" | undefined): Notice[] {
  return other === "silent" ? [`warning: ${silentText}`] : [];
}
