/** Finds the facts for `target_rules.ts`, and carries out what it decides. */
import { existsSync } from "node:fs";
import { findInstalledZooCfg } from "./installed_config.ts";
import { isTerminal } from "../../../../src/io/process/is_terminal.ts";
import { ensembleDirFromEnv, ensembleDirWithoutFlag } from "./default_directories.ts";
import { writeErr } from "../../kit/output.ts";
import * as rules from "./target_rules.ts";

/** Modules are imported lazily, since a command with `-s` needs none of them. */
export const facts: rules.Facts = {
  variables: { server: process.env.ZOON_SERVER?.trim() || undefined, dataDir: ensembleDirFromEnv },
  isVerbose: isTerminal(2),
  exists: existsSync,
  async readEnsemble(dataDir) {
    return existsSync(dataDir)
      ? await (await import("./running_ensemble.ts")).readEnsemble(dataDir)
      : undefined;
  },
  findDefaultEnsemble: async () => await (await import("./default_ensemble.ts")).findDefaultEnsemble(),
  async isAnyPortUsed(ports) {
    const { isPortFree } = await import("../../../../src/local_ensemble/free_port.ts");
    return (await Promise.all(ports.map((port) => isPortFree(port)))).includes(false);
  },
  findUsualServers: () => findInstalledServer("127.0.0.1"),
};

export const findNamedServers = (flag?: string) => rules.pickNamedServers(flag, facts);

export async function chooseServers(flag?: string, changes?: Partial<rules.Facts>): Promise<string> {
  return (await follow(rules.decideServers({ server: flag }, { ...facts, ...changes }))).servers;
}

export const chooseTarget = (flags: rules.TargetNames) => follow(rules.decideTarget(flags, facts));

export async function chooseControlledEnsemble(): Promise<string> {
  return (await follow(rules.decideControlledEnsemble(facts))).ensemble;
}

export async function chooseShellEnsemble(servers: string, dataDir: string | undefined): Promise<string> {
  return (await follow(rules.decideShellEnsemble(servers, dataDir, facts))).ensemble;
}

/** Prints the notices of a decision. @returns Its choice. @throws {CliError} Its refusal. */
export async function follow<Choice extends object>(
  deciding: Promise<rules.Decision<Choice>>,
): Promise<Choice> {
  const decision = await deciding;
  for (const notice of decision.notices) {
    if (typeof notice === "string") writeErr(`zoon: ${notice}\n`);
    else printEnsembleNotice(notice.ensemble, notice.reason);
  }
  if ("refusal" in decision) throw decision.refusal;
  return decision;
}

/** The ensemble directory that was last printed to stderr. */
let toldDataDir: string | undefined;

/** Prints to stderr which ensemble is in use, once, unless it is in the default directory. */
export function printEnsembleNotice(dataDir: string, reason?: string): void {
  if (dataDir === ensembleDirWithoutFlag || dataDir === toldDataDir) return;
  toldDataDir = dataDir;
  writeErr(`zoon: ${reason === undefined ? "" : `${reason}; `}using the ensemble in ${dataDir}\n`);
}

/**
 * @param localHost Name of this machine in the result.
 * @returns The address of the server that is installed here, or else port 2181.
 */
export async function findInstalledServer(localHost: string): Promise<string> {
  const zooCfg = findInstalledZooCfg();
  if (zooCfg === undefined) return `${localHost}:2181`;
  const [{ readInstalledAddresses }, { getClientTls }] = await Promise.all([
    import("./installed_addresses.ts"),
    import("../client_tls.ts"),
  ]);
  const { own, all = "127.0.0.1:2181" } = readInstalledAddresses(zooCfg, getClientTls() !== undefined) ?? {};
  return own?.replace(/^127\.0\.0\.1:/, `${localHost}:`) ?? all;
}
