/** Finds the facts for `target_rule.ts`, and carries out what it decides. */
import { existsSync } from "node:fs";
import { findInstalledZooCfg } from "./installed_config.ts";
import { isTerminal } from "../../../../src/io/process/is_terminal.ts";
import { ensembleDirFromEnv, ensembleDirWithoutFlag, readServersVariable } from "./default_directories.ts";
import { writeErr } from "../../kit/output.ts";
import { decideTarget, type Facts, type Need, type Target, type TargetNames } from "./target_rule.ts";

/** Modules are imported lazily, since a command with `-s` needs none of them. */
export const facts: Facts = {
  variables: { server: readServersVariable(), dataDir: ensembleDirFromEnv },
  isVerbose: isTerminal(2),
  exists: existsSync,
  async readEnsemble(dataDir) {
    return existsSync(dataDir)
      ? await (await import("./running_ensemble.ts")).readEnsemble(dataDir)
      : undefined;
  },
  findDefaultEnsemble: async () => await (await import("./default_ensemble.ts")).findDefaultEnsemble(),
  async isAnyPortUsed(servers) {
    const { isPortFree } = await import("../../../../src/local_ensemble/free_port.ts");
    const addresses = await readAddresses(servers);
    return (await Promise.all(addresses.map(({ port }) => isPortFree(port)))).includes(false);
  },
  async areOnLoopback(servers) {
    const { isLoopback } = await import("../../../../src/base/host.ts");
    return (await readAddresses(servers)).every(({ host }) => isLoopback(host.toLowerCase()));
  },
  findInstalledZooCfg,
  findUsualServers: () => findInstalledServer("127.0.0.1"),
};

async function readAddresses(servers: string) {
  return (await import("../server_addresses.ts")).readConnectionString(servers).servers;
}

/** @param flag The value of `-s`. @returns Undefined if the user names no servers. */
export function findNamedServers(flag?: string) {
  const servers = flag ?? facts.variables.server;
  return servers === undefined
    ? undefined
    : { servers, source: flag === undefined ? "variable" : "flag" } as const;
}

/** For a command that only opens a session. */
export async function chooseServers(flag?: string, changes?: Partial<Facts>): Promise<string> {
  return (await followRule({ session: true }, { server: flag }, changes)).servers!;
}

/** For a command that opens a session, and can do more with the local ensemble of its servers. */
export async function chooseTarget(flags: TargetNames): Promise<{ servers: string; ensemble?: string }> {
  const { servers, path } = await followRule({ session: true, place: "ensemble" }, flags);
  return { servers: servers!, ensemble: path };
}

/**
 * For `ensemble kill` and its like. If the fault went to other servers than the named ones, a test of a
 * failover would pass without a failover.
 *
 * @param flags In a shell, `server` is the servers of its session.
 */
export async function chooseEnsemble(flags: TargetNames): Promise<string> {
  return (await followRule({ session: false, place: "ensemble" }, flags)).path!;
}

/** Decides, and prints the notices. @throws {CliError} The refusal. */
export async function followRule(need: Need, flags: TargetNames, changes?: Partial<Facts>): Promise<Target> {
  const decision = await decideTarget(need, flags, { ...facts, ...changes });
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
