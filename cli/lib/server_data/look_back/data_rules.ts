/**
 * Decides which data a command reads, if it reads earlier states. Besides that of a local ensemble, it may be
 * the data of a single server in ./zoon-data, or of the installed server.
 *
 * `undelete` writes that data to servers, so it must never guess them. Without `-s`, the directory and
 * `ZOON_SERVER` can each name servers. A local ensemble and a zoo.cfg do; a bare data directory does not.
 *
 *     -s     directory   ZOON_SERVER   servers
 *     yes    any         any           those of -s, with a warning if they have other data
 *     no     names some  not set       the directory's
 *     no     names some  set           the variable's if one is the directory's; else refused
 *     no     names none  set           the variable's
 *     no     names none  not set       the usual ones, with a notice
 *
 * Without `-s`, servers that have other data are refused, and servers that cannot be checked get a notice.
 * Only a bare directory that no server uses, such as a copy, goes to any servers that `ZOON_SERVER` names.
 *
 * These functions are pure: `target_data.ts` finds the facts.
 */
import { basename } from "node:path";
import {
  decideEnsemble,
  decideTarget,
  type Decision,
  type Facts,
  type TargetNames,
} from "../../connect/which_server/target_rules.ts";
import { CliError, wrongUsage } from "../../kit/errors.ts";
import { ensembleDirInCwd } from "../../connect/which_server/default_directories.ts";
import { quoteForShell } from "../../kit/text/shell_word.ts";

export const singleDataDir = "zoon-data";

export interface DataFacts extends Facts {
  readonly installedZooCfg: string | undefined;
  /** @param path A data directory, a zoo.cfg or a local ensemble. @throws {CliError} If there is none. */
  readData(path: string): Data;
}

export interface Data {
  /** The directory of the local ensemble that the data belongs to. */
  readonly ensemble?: string;
  /** The servers that its zoo.cfg lists. */
  readonly listed?: string;
  /** The one among them that has this data. */
  readonly own?: string;
  readonly isMember: boolean;
  /** True if a running server can be seen to use the data. */
  readonly isInUse: boolean;
  /** True if its zoo.cfg lists one of these servers, under any name. */
  lists(servers: string): Promise<boolean>;
  /** Tells by the processes that have their ports whether these servers use the data. */
  isUsedBy(servers: string): Promise<Answer>;
}

/** "unknown" if the servers are on another machine, or are another user's. */
export type Answer = "yes" | "no" | "unknown";

/** A connection string, and the path of its data. */
export interface TargetData {
  readonly servers: string;
  readonly path: string;
}

/** For a command that opens no session, and has no `--data-dir`. */
export async function decideData(facts: DataFacts): Promise<Decision<{ readonly path: string }>> {
  const { server, dataDir } = facts.variables;
  // The data in the current directory may be a leftover, so the data that `ZOON_SERVER` uses comes first.
  if (server !== undefined && dataDir === undefined && [singleDataDir, ensembleDirInCwd].some(facts.exists)) {
    const used = await decideTargetData({ server }, facts).catch((error) => {
      if (!(error instanceof CliError)) throw error;
    });
    if (used !== undefined && !("refusal" in used)) return used;
  }
  if (dataDir === undefined && facts.exists(singleDataDir)) return await takeDataInCwd(singleDataDir, facts);
  const found = await decideEnsemble(facts);
  if ("refusal" in found) return found;
  const { ensemble, notices } = found;
  if (dataDir === undefined && ensemble === ensembleDirInCwd) return await takeDataInCwd(ensemble, facts);
  if (ensemble !== undefined) return { path: ensemble, notices };
  if (server === undefined) return { path: facts.installedZooCfg ?? singleDataDir, notices };
  return { ...await findSingleData(server, facts), notices };
}

/** The data in the current directory may be old. Says so if an ensemble with other data is running. */
async function takeDataInCwd(path: string, facts: DataFacts): Promise<Decision<{ readonly path: string }>> {
  const near = await facts.readEnsemble(ensembleDirInCwd);
  const running = near?.isRunning ? near : await facts.findDefaultEnsemble();
  if (typeof running !== "object" || running.dataDir === path) return { path, notices: [] };
  const notice = `reading ./${basename(path)}. ` +
    `For the data of the running ensemble, add --data-dir ${quoteForShell(running.dataDir)}`;
  return { path, notices: [notice] };
}

/** For a command that combines the data with a session. */
export async function decideTargetData(flags: TargetNames, facts: DataFacts): Promise<Decision<TargetData>> {
  const { variables } = facts;
  // The two variables are checked against each other, as if a flag named the directory.
  const hasBothVariables = flags.server === undefined && variables.server !== undefined;
  const path = flags.dataDir ?? (hasBothVariables ? variables.dataDir : undefined);
  if (path !== undefined) return await decideServersOfData(path, flags.server, facts);
  const target = await decideTarget(flags, { ...facts, isVerbose: true });
  if ("refusal" in target) return target;
  const { servers, ensemble, notices } = target;
  if (ensemble === undefined) return { servers, ...await findSingleData(servers, facts), notices };
  return { servers, path: ensemble, notices: [...notices, { ensemble }] };
}

/** The table at the top of this file. @param flag The value of `-s`. */
async function decideServersOfData(
  path: string,
  flag: string | undefined,
  facts: DataFacts,
): Promise<Decision<TargetData>> {
  const data = facts.readData(path);
  const variable = flag === undefined ? facts.variables.server : undefined;
  const names = data.ensemble === undefined
    ? { server: flag ?? variable ?? data.listed }
    : { server: flag, dataDir: data.ensemble };
  const target = await decideTarget(names, facts);
  if ("refusal" in target) return target;
  const { servers, notices } = target;
  const take = (...more: string[]) => ({ servers, path, notices: [...notices, ...more] });
  const refuse = (problem: string) => ({
    refusal: wrongUsage(`${problem}: name the servers to write to with -s`),
    notices,
  });
  const refuseBoth = (own: string) => refuse(`ZOON_SERVER is ${variable}, but ${path} belongs to ${own}`);

  if (data.ensemble !== undefined) return (variable ?? servers) === servers ? take() : refuseBoth(servers);

  const answer = target.ensemble === undefined ? await isServedBy(data, servers) : "no";
  const problem = `${servers} is not the server of ${path}`;
  const notice = `using ${servers} for the data in ${path}. Use -s to choose other servers`;
  if (flag !== undefined) return answer === "no" ? take(`warning: ${problem}`) : take();
  if (answer === "yes") return names.server === undefined ? take(notice) : take();
  if (data.listed !== undefined && !await data.lists(servers)) return refuseBoth(data.listed);
  const isCopy = data.listed === undefined && !data.isInUse;
  return answer === "unknown" || (isCopy && variable !== undefined) ? take(notice) : refuse(problem);
}

/** Finds the data of servers that are no local ensemble: ./zoon-data, or that of the installed server. */
async function findSingleData(servers: string, facts: DataFacts) {
  for (const path of [singleDataDir, facts.installedZooCfg]) {
    if (path === undefined || !facts.exists(path)) continue;
    if (await isServedBy(facts.readData(path), servers) === "yes") return { path };
  }
  const problem = `cannot find the data of ${servers} here. ` +
    "Name the data directory of one of these servers, or its zoo.cfg, with --data-dir";
  return { refusal: wrongUsage(problem) };
}

/**
 * Asks the zoo.cfg, and then the processes. A zoo.cfg does not count if it is that of a stopped standalone
 * server, or if its server does not have the port that it names: another server may be using that port.
 */
async function isServedBy(data: Data, servers: string): Promise<Answer> {
  const isListed = (data.isInUse || data.isMember) && await data.lists(servers);
  const isCurrent = isListed && (data.own === undefined || await data.isUsedBy(data.own) !== "no");
  return isCurrent ? "yes" : await data.isUsedBy(servers);
}
