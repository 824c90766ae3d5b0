/**
 * Decides the target of a command: servers, a place, or both. Sessions go to the servers. Faults and files
 * come from the place.
 *
 *     the user names   servers                       place
 *     both             those                         that one, with a warning if the servers do not use it
 *     a place          those that the place names    that one
 *     servers          those                         the usual place that these servers use
 *     nothing          those of the place, else      the first usual place that runs. For a command without
 *                      the installed server's        a session, the first that exists
 *
 * The usual places are ./zoon-data, ./zoon-ensemble, this user's ensemble on the default ports, and the
 * installed server. A command that combines data with a session is stricter: see `#checkServers`.
 *
 * The rule is pure: `target.ts` finds the facts, prints the notices and throws the refusals.
 */
import { basename } from "node:path";
import { CliError, failure, wrongUsage } from "../../kit/errors.ts";
import { quoteForShell } from "../../kit/text/shell_word.ts";
import { ensembleDirInCwd, singleDataDir } from "./default_directories.ts";
import { describeSilentLauncher } from "./launcher_socket.ts";
import type { Place, Use } from "./place.ts";

/** What a command works on. One that has a session and wants an ensemble goes on without the ensemble. */
export interface Need {
  readonly session: boolean;
  readonly place?: "ensemble" | "data";
}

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
  readEnsemble(dataDir: string): Promise<Place | undefined>;
  /** @returns This user's running ensemble on the default ports; "silent" if its launcher is suspended. */
  findDefaultEnsemble(): Promise<Place | "silent" | undefined>;
  isAnyPortUsed(servers: string): Promise<boolean>;
  areOnLoopback(servers: string): Promise<boolean>;
  findInstalledZooCfg(): string | undefined;
  /** @returns The installed server, or else port 2181. */
  findUsualServers(): Promise<string>;
  /** Only a command that needs data has this. @throws {CliError} If there is no data at the path. */
  readData?(path: string): Place;
}

/** A line for stderr, or the directory of an ensemble that the user has not named and should know of. */
export type Notice = string | { readonly ensemble: string; readonly reason?: string };

/** Has what the command needs. */
export interface Target {
  /** A connection string. */
  readonly servers?: string;
  /** The path of the place. */
  readonly path?: string;
}

export type Decision = (Target | { readonly refusal: CliError }) & { readonly notices: readonly Notice[] };

export async function decideTarget(need: Need, flags: TargetNames, facts: Facts): Promise<Decision> {
  const search = new TargetSearch(need, flags, facts);
  try {
    return { ...await search.find(), notices: [...search.notices] };
  } catch (refusal) {
    if (!(refusal instanceof CliError)) throw refusal;
    return { refusal, notices: [...search.notices] };
  }
}

const silentText = describeSilentLauncher("on the default ports");

/** One decision. Its methods throw the refusal. */
class TargetSearch {
  readonly notices = new Set<Notice>();
  readonly #need: Need;
  readonly #flags: TargetNames;
  readonly #facts: Facts;
  #defaultEnsemble?: Promise<Place | "silent" | undefined>;

  constructor(need: Need, flags: TargetNames, facts: Facts) {
    this.#need = need;
    this.#flags = flags;
    this.#facts = facts;
  }

  async find(): Promise<Target> {
    const { session, place } = this.#need;
    const hasFlag = this.#flags.server !== undefined || this.#flags.dataDir !== undefined;
    const { server, dataDir } = hasFlag ? this.#flags : this.#facts.variables;
    if (server !== undefined && place === undefined) return { servers: server };
    if (server === undefined && !session) return { path: dataDir ?? await this.#findExistingPlace() };
    if (dataDir !== undefined && (hasFlag || server !== undefined)) {
      return await this.#takeNamedPlace(dataDir, server);
    }

    const { servers, path } = server === undefined
      ? await this.#findServers(dataDir)
      : { servers: server, path: (await this.#findEnsembleOf(server))?.path };
    if (session && place !== "data") return { servers, path };
    if (path !== undefined) this.notices.add({ ensemble: path });
    return {
      servers,
      path: path ??
        await (place === "data" ? this.#findDataOf(servers) : this.#findStoppedEnsembleOf(servers)),
    };
  }

  /** The user names a place, and perhaps servers. */
  async #takeNamedPlace(path: string, server: string | undefined): Promise<Target> {
    const isStrict = this.#need.session && this.#need.place === "data";
    const data = isStrict ? this.#facts.readData!(path) : undefined;
    const ensemble = data === undefined ? path : data.ensemble;
    const place = ensemble === undefined ? data : await this.#facts.readEnsemble(ensemble);
    if (server !== undefined && (this.#flags.server !== undefined || !isStrict)) {
      // No refusal, since the servers may be a proxy for the place.
      if (place !== undefined && await this.#judge(place, server) === "no") {
        this.notices.add(`warning: ${describeMismatch(place, server)}`);
      }
      return { servers: server, path };
    }
    if (place === undefined || (ensemble !== undefined && !place.isRunning)) {
      throw failure(`${describeStopped(ensemble!, place)}: start it, or name the servers with -s`);
    }
    if (isStrict) return { servers: await this.#checkServers(place, path), path };
    // `ZOON_SERVER` may add a chroot, or choose one server.
    const variable = this.#facts.variables.server;
    return {
      servers: variable !== undefined && await place.lists(variable) ? variable : place.servers,
      path,
    };
  }

  /**
   * Finds the servers for named data, without `-s`. `undelete` writes the data to them, so servers with other
   * data are refused, and servers that cannot be checked get a notice. Only a data directory that no server
   * uses, such as a copy, goes to any servers that `ZOON_SERVER` names.
   *
   * @param path As the user has named the data. It may be one server's directory in an ensemble.
   */
  async #checkServers(place: Place, path: string): Promise<string> {
    const { server: variable, dataDir } = this.#facts.variables;
    const named = variable ?? place.servers;
    const servers = named ?? (await this.#findServers(dataDir)).servers;
    const use = await this.#judge(place, servers);
    if (use === "yes" && named !== undefined) return servers;
    const refuse = (problem: string) => wrongUsage(`${problem}: name the servers to write to with -s`);
    if (place.servers !== undefined && !await place.lists(servers)) {
      throw refuse(`ZOON_SERVER is ${variable}, but ${path} belongs to ${place.servers}`);
    }
    const isCopy = place.servers === undefined && !place.isRunning;
    if (use === "no" && !(isCopy && variable !== undefined)) throw refuse(describeMismatch(place, servers));
    this.notices.add(`using ${servers} for the data in ${path}. Use -s to choose other servers`);
    return servers;
  }

  /** The servers of a local ensemble use no other place, whatever a zoo.cfg says. */
  async #judge(place: Place, servers: string): Promise<Use> {
    const isOtherEnsemble = place.ensemble === undefined && await this.#findEnsembleOf(servers) !== undefined;
    return isOtherEnsemble ? "no" : await place.isUsedBy(servers);
  }

  /** The user names no servers. @param named The value of `ZOON_ENSEMBLE_DIR`. */
  async #findServers(named: string | undefined): Promise<{ servers: string; path?: string }> {
    const near = await this.#facts.readEnsemble(named ?? ensembleDirInCwd);
    if (near?.isRunning) return { servers: near.servers!, path: near.path };
    const other = await this.#findDefaultEnsemble();
    if (named !== undefined) {
      // That ensemble may be about to start. A server that already has its address is another one.
      const problem = describeStopped(named, near);
      const servers = near?.servers ?? await this.#facts.findUsualServers();
      const isTaken = near === undefined
        ? other !== undefined
        : near.servers !== undefined && await this.#facts.isAnyPortUsed(servers);
      if (isTaken) {
        throw failure(`ZOON_ENSEMBLE_DIR: ${problem}, and another server has the address ${servers}`);
      }
      this.notices.add(`${problem}; using ${servers}`);
      return { servers };
    }
    const reason = near && describeStopped(near.path, near);
    const servers = other?.servers ?? await this.#facts.findUsualServers();
    // A script may compare the first line of stderr, so it gets a notice only if the choice is surprising.
    if (other !== undefined && (reason !== undefined || this.#facts.isVerbose)) {
      this.notices.add({ ensemble: other.path, reason });
    } else if (reason !== undefined) this.notices.add(`${reason}; using ${servers}`);
    return { servers, path: other?.path };
  }

  /** @returns The running ensemble that these servers use. */
  async #findEnsembleOf(servers: string): Promise<Place | undefined> {
    for (const dataDir of new Set([this.#facts.variables.dataDir ?? ensembleDirInCwd, ensembleDirInCwd])) {
      const near = await this.#facts.readEnsemble(dataDir);
      if (await near?.isUsedBy(servers) === "yes") return near;
    }
    const other = await this.#findDefaultEnsemble();
    return await other?.isUsedBy(servers) === "yes" ? other : undefined;
  }

  /** The command then says why that ensemble cannot take a fault. */
  async #findStoppedEnsembleOf(servers: string): Promise<string> {
    const near = await this.#facts.readEnsemble(this.#facts.variables.dataDir ?? ensembleDirInCwd);
    if (near !== undefined && (near.servers === undefined || await near.lists(servers))) return near.path;
    throw failure(
      this.#flags.server === undefined
        ? `cannot find a local ensemble for ZOON_SERVER=${servers}: name its directory with --data-dir`
        : `Cannot find a local ensemble for ${servers}, which this shell uses. Name its directory with --data-dir`,
    );
  }

  /** For servers that are no local ensemble. They may be stopped, if the command opens no session. */
  async #findDataOf(servers: string): Promise<string> {
    try {
      for (const path of [singleDataDir, this.#facts.findInstalledZooCfg()]) {
        if (path === undefined || !this.#facts.exists(path)) continue;
        if (await this.#facts.readData!(path).isUsedBy(servers) === "yes") return path;
      }
      throw wrongUsage(
        `cannot find the data of ${servers} here. ` +
          "Name the data directory of one of these servers, or its zoo.cfg, with --data-dir",
      );
    } catch (error) {
      const mayBeStopped = error instanceof CliError && !this.#need.session;
      const path = mayBeStopped ? await this.#findStoppedDataOf(servers) : undefined;
      if (path === undefined) throw error;
      return path;
    }
  }

  /** Nothing shows which data a stopped server has used. Only on loopback can it be the data here. */
  async #findStoppedDataOf(servers: string): Promise<string | undefined> {
    const facts = this.#facts;
    if (!await facts.areOnLoopback(servers) || await facts.isAnyPortUsed(servers)) return undefined;
    const near = await facts.readEnsemble(ensembleDirInCwd);
    return await near?.lists(servers) ? ensembleDirInCwd : await this.#findDataInCwd();
  }

  /** If no usual place exists, the command itself says that the first one is missing. */
  async #findExistingPlace(): Promise<string> {
    const needsData = this.#need.place === "data";
    const near = needsData ? await this.#findDataInCwd() : [ensembleDirInCwd].find(this.#facts.exists);
    if (near !== undefined) return near;
    const other = await this.#askDefaultLauncher();
    if (other === "silent") throw failure(silentText);
    if (other === undefined) {
      return needsData ? this.#facts.findInstalledZooCfg() ?? singleDataDir : ensembleDirInCwd;
    }
    this.notices.add({ ensemble: other.path });
    return other.path;
  }

  /** The data in the current directory may be old. Says so if an ensemble with other data is running. */
  async #findDataInCwd(): Promise<string | undefined> {
    const path = [singleDataDir, ensembleDirInCwd].find(this.#facts.exists);
    if (path === undefined) return undefined;
    const near = await this.#facts.readEnsemble(ensembleDirInCwd);
    const running = near?.isRunning ? near : await this.#askDefaultLauncher();
    if (typeof running === "object" && running.path !== path) {
      const flag = `--data-dir ${quoteForShell(running.path)}`;
      this.notices.add(`reading ./${basename(path)}. For the data of the running ensemble, add ${flag}`);
    }
    return path;
  }

  async #findDefaultEnsemble(): Promise<Place | undefined> {
    const found = await this.#askDefaultLauncher();
    if (found !== "silent") return found;
    this.notices.add(`warning: ${silentText}`);
  }

  /** Asks only once, since a suspended launcher takes a whole timeout. */
  #askDefaultLauncher(): Promise<Place | "silent" | undefined> {
    return this.#defaultEnsemble ??= this.#facts.findDefaultEnsemble();
  }
}

/** @param place What the directory holds. */
function describeStopped(dataDir: string, place: Place | undefined): string {
  if (place === undefined) return `there is no ensemble in ${dataDir}`;
  const state = place.servers === undefined ? "belongs to another user" : "is not running";
  return `the ensemble in ${dataDir} ${state}`;
}

function describeMismatch({ path, ensemble }: Place, servers: string): string {
  return ensemble === undefined
    ? `${servers} is not the server of ${path}`
    : `${servers} is not served by the ensemble in ${ensemble}`;
}
