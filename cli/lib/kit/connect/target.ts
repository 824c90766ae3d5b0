/**
 * The target of a command: its servers, and the local ensemble that owns them, if one does. Sessions go to
 * the servers. Faults, and files that the user has not named, come only from that ensemble.
 *
 *     the user names            servers                             local ensemble
 *     servers and a directory   those                               that one
 *     a directory               its servers                         that one
 *     servers                   those                               the one that has these addresses
 *     nothing                   of the first that runs: in          the one that gave the servers
 *                               ./zoon-ensemble, on the default
 *                               ports. Else the installed server,
 *                               or port 2181
 *
 * A flag beats a variable: `-s` overrides `ZOON_ENSEMBLE_DIR`, and `--data-dir` overrides `ZOON_SERVER`.
 */
import { existsSync } from "node:fs";
import { isatty } from "node:tty";
import { failure } from "../errors.ts";
import { findInstalledZooCfg } from "../files/installed_config.ts";
import { describeSilentLauncher } from "../launcher_socket.ts";
import { defaultDataDir, namedDataDir, usualDataDir } from "../local_ensemble.ts";
import { writeErr } from "../output.ts";
import type { FoundEnsemble } from "../running_ensemble.ts";
import { readServersVariable } from "./named_servers.ts";

export interface TargetFlags {
  /** The value of `-s`. */
  readonly server?: string;
  /** The directory of a local ensemble. */
  readonly dataDir?: string;
}

export interface TargetOptions {
  /** True for `zkCli.sh`, which does not search other directories for an ensemble. */
  readonly isZkCli?: boolean;
  /** True to print a notice about an ensemble in another directory even if stderr is not a terminal. */
  readonly isVerbose?: boolean;
  /** Finds the servers to use if there is no local ensemble. Default: {@link findInstalledServer}. */
  readonly findOthers?: () => string | Promise<string>;
}

export interface Target {
  /** A connection string. */
  readonly servers: string;
  /**
   * Looks only when it is called, since most commands need no ensemble.
   * @returns The directory of the local ensemble; undefined if none owns the servers.
   */
  findEnsemble(): Promise<string | undefined>;
}

/** Chooses the servers to use. @throws {CliError} If the ensemble in the given directory is not running. */
export async function chooseTarget(flags: TargetFlags, options: TargetOptions = {}): Promise<Target> {
  const hasFlag = flags.server !== undefined || flags.dataDir !== undefined;
  const { server, dataDir } = hasFlag ? flags : { server: readServersVariable(), dataDir: namedDataDir };
  if (server !== undefined) {
    return {
      servers: server,
      findEnsemble: () => dataDir === undefined ? findOwner(server) : checkOwner(server, dataDir),
    };
  }
  const here = await readEnsemble(dataDir ?? usualDataDir);
  if (here?.isRunning) {
    // `ZOON_SERVER` may add a chroot, or choose one server.
    const variable = readServersVariable();
    const servers = variable !== undefined && here.owns(variable) ? variable : here.servers;
    return toTarget({ ...here, servers });
  }
  const problem = here === undefined ? `there is no ensemble in ${dataDir}` : here.problem;
  if (flags.dataDir !== undefined) throw failure(`${problem}: start it, or name the servers with -s`);
  const other = options.isZkCli ? undefined : await findDefaultEnsemble();
  if (dataDir === undefined && typeof other === "object") {
    // A script may compare the first line of stderr, so it gets a notice only if the choice is surprising.
    if (here !== undefined || options.isVerbose || isatty(2)) {
      printEnsembleNotice(other.dataDir, here?.problem);
    }
    return toTarget(other);
  }
  const servers = (dataDir && here?.servers) || await (options.findOthers ?? findInstalledServer)();
  // The named ensemble may be about to start. But if a server already listens on its address, that server
  // belongs to something else.
  if (dataDir !== undefined && (here === undefined ? typeof other === "object" : await isPortUsed(here))) {
    throw failure(`ZOON_ENSEMBLE_DIR: ${problem}, and another server has the address ${servers}`);
  }
  if (dataDir !== undefined || here !== undefined) writeErr(`zoon: ${problem}; using ${servers}\n`);
  if (other === "silent") writeErr(`zoon: warning: ${silentDefaultText}\n`);
  return { servers, findEnsemble: () => Promise.resolve(undefined) };
}

/**
 * Chooses the ensemble for a command that opens no session. Such a command takes the default directory if it
 * exists, even if that ensemble is stopped or `ZOON_SERVER` names other servers. A command that starts an
 * ensemble or deletes its data must use only {@link defaultDataDir}.
 *
 * @returns The directory; undefined if no local ensemble owns the servers.
 * @throws {CliError} If the launcher on the default ports does not answer.
 */
export async function chooseEnsemble(): Promise<string | undefined> {
  const servers = readServersVariable();
  if (namedDataDir !== undefined && servers !== undefined) return await checkOwner(servers, namedDataDir);
  if (namedDataDir !== undefined || existsSync(defaultDataDir)) return defaultDataDir;
  const other = await findDefaultEnsemble();
  if (other === undefined) return undefined;
  if (other === "silent") throw failure(silentDefaultText);
  if (servers !== undefined && !other.owns(servers)) return undefined;
  printEnsembleNotice(other.dataDir);
  return other.dataDir;
}

/** The ensemble directory that was last printed to stderr. */
let toldDataDir: string | undefined;

/** Prints to stderr which ensemble is in use, once, unless it is in the default directory. */
export function printEnsembleNotice(dataDir: string, reason?: string): void {
  if (dataDir === defaultDataDir || dataDir === toldDataDir) return;
  toldDataDir = dataDir;
  writeErr(`zoon: ${reason === undefined ? "" : `${reason}; `}using the ensemble in ${dataDir}\n`);
}

/**
 * @param localHost Name of this machine in the result.
 * @returns The address of the server that is installed here, or else port 2181.
 */
export async function findInstalledServer(localHost = "127.0.0.1"): Promise<string> {
  const zooCfg = findInstalledZooCfg();
  if (zooCfg === undefined) return `${localHost}:2181`;
  const [{ readInstalledAddresses: installedAddresses }, { getClientTls: clientTls }] = await Promise.all([
    import("./installed_addresses.ts"),
    import("./client_tls.ts"),
  ]);
  const { own, all = "127.0.0.1:2181" } = installedAddresses(zooCfg, clientTls() !== undefined) ?? {};
  return own?.replace(/^127\.0\.0\.1:/, `${localHost}:`) ?? all;
}

function toTarget({ servers, dataDir }: FoundEnsemble): Target {
  return { servers, findEnsemble: () => Promise.resolve(dataDir) };
}

/** @returns The directory of the running ensemble that owns these addresses; undefined if there is none. */
async function findOwner(servers: string): Promise<string | undefined> {
  for (const dataDir of new Set([defaultDataDir, usualDataDir])) {
    const ensemble = await readEnsemble(dataDir);
    if (ensemble?.isRunning && ensemble.owns(servers)) return dataDir;
  }
  const other = await findDefaultEnsemble();
  if (other === "silent") writeErr(`zoon: warning: ${silentDefaultText}\n`);
  return typeof other === "object" && other.owns(servers) ? other.dataDir : undefined;
}

/** Warns, but does not fail, if the servers are not in the ensemble: they may be a proxy for it. */
async function checkOwner(servers: string, dataDir: string): Promise<string> {
  const ensemble = await readEnsemble(dataDir);
  if (ensemble !== undefined && !(ensemble.isRunning && ensemble.owns(servers))) {
    writeErr(`zoon: warning: ${servers} is not served by the ensemble in ${dataDir}\n`);
  }
  return dataDir;
}

const silentDefaultText = describeSilentLauncher("on the default ports");

// These functions import their modules lazily, since a command with `-s` does not need them.
async function readEnsemble(dataDir: string): Promise<FoundEnsemble | undefined> {
  return existsSync(dataDir)
    ? await (await import("../running_ensemble.ts")).readEnsemble(dataDir)
    : undefined;
}

async function isPortUsed({ ports }: FoundEnsemble): Promise<boolean> {
  const { isPortFree } = await import("../../../../local_ensemble/free_port.ts");
  return (await Promise.all(ports.map((port) => isPortFree(port)))).includes(false);
}

async function findDefaultEnsemble(): Promise<FoundEnsemble | "silent" | undefined> {
  return await (await import("../default_ensemble.ts")).findDefaultEnsemble();
}
