import { spawn } from "node:child_process";
import { existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { isProcessRunning } from "../../../src/io/process/is_running.ts";
import { readProcessStat } from "../../../src/io/process/system_file.ts";
import { userName } from "../../../src/io/process/process_info.ts";
import { zookeeperVersion } from "../../../src/admin/version.ts";
import { envFilesVariable } from "../../../src/config/env_files.ts";
import { apacheVariables } from "../../../src/config/java_flags.ts";
import { isWildcard } from "../../../src/quorum/membership.ts";
import { formatHostAndPort } from "../../../src/base/host.ts";
import { decodeLeniently } from "../../../src/base/text_files.ts";
import { getClientTls } from "../../lib/connect/client_tls.ts";
import { sendFourLetterWord, type WordAnswer } from "../../lib/connect/four_letter_word.ts";
import { readInstalledAddresses } from "../../lib/connect/which_server/installed_addresses.ts";
import { getOwnCommand } from "../../lib/kit/self.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { CliError, ExitCode, failure } from "../../lib/kit/errors.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import { parseSrvrAnswer } from "../../lib/status/server_report.ts";
import { refuseDataNearConfig } from "../../lib/server_data/data_near_config.ts";
import {
  findLockHolderPid,
  findRunningServerPid,
  findServerZooCfg,
  isLockedHere,
  realPath,
  refuseOtherServer,
} from "../../lib/server_data/data_user.ts";
import { loadOwnTls } from "../../lib/server_config/own_server.ts";
import {
  findInstallationRoot,
  hasOwnConf,
  loadZooCfg,
  readDataDirLeniently,
  readDataDirSetting,
  readEnvFileVariable,
  readZooCfgValues,
  resolveConfigPath,
  toAbsolutePath,
} from "../../lib/server_config/installation.ts";

const usage =
  "Usage: zkServer.sh [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}\n";
/** Watchdogs look for Apache's main class in the list of processes. */
const mainClass = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
const serverFlags = { logLevel: "info", logFormat: "text", mainClass } as const;

/** How long a server may take to stop, and how long it must run to count as started, in ms. */
const stopMs = 30_000;
const startMs = 1_000;
/** How long a server may take to report its status, in ms. */
const statusMs = 5_000;

/** Does what ZooKeeper's zkServer.sh does. The output is the same, since scripts search it. */
export async function runZkServer(
  action: string | undefined,
  file: string | undefined,
): Promise<ExitCode> {
  if (action === "version") return printAndSucceed(`Apache ZooKeeper, version ${zookeeperVersion}\n`);
  const zooCfg = resolveConfigPath(file);
  writeErr(`Using config: ${zooCfg}\n`);
  switch (action) {
    case "start-foreground":
      if (process.platform !== "win32") {
        process.execve?.(process.execPath, buildServerCommand(zooCfg), process.env as Record<string, string>);
      }
      await (await import("../../lib/server_start/run_server.ts")).runServer(zooCfg, serverFlags);
      return ExitCode.done;
    case "start":
      return await start(zooCfg);
    case "stop":
      return await stop(zooCfg);
    case "restart":
      // Check zoo.cfg first, so that a server that could not start again is not stopped.
      refuseDataNearConfig(loadZooCfg(zooCfg));
      await stop(zooCfg);
      return await start(zooCfg);
    case "status":
      return await printStatus(zooCfg);
    case "print-cmd":
      return printAndSucceed(formatStartCommand(zooCfg));
    default:
      writeErr(usage);
      return ExitCode.done;
  }
}

function buildServerCommand(zooCfg: string): string[] {
  return [...getOwnCommand(), "server", `--main-class=${mainClass}`, zooCfg];
}

/** @returns A line for a shell that starts the server with the flags that it would get from this script. */
function formatStartCommand(zooCfg: string): string {
  const { env } = process;
  const flags = [...apacheVariables, "ZOO_DATADIR_AUTOCREATE_DISABLE"].filter((name) => env[name]);
  const variables = [...flags, "ZOOCFGDIR", envFilesVariable].map((name) =>
    `${name}=${quoteForShell(env[name] ?? "")}`
  );
  const command = [...getOwnCommand().map((word) => `"${word}"`), "server", `"${zooCfg}"`];
  return `${(flags.length === 0 ? command : ["env", ...variables, ...command]).join(" ")}\n`;
}

function resolvePidFilePath(zooCfg: string): string {
  return toAbsolutePath(
    readEnvFileVariable("ZOOPIDFILE", zooCfg) ?? join(readDataDirSetting(zooCfg), "zookeeper_server.pid"),
  );
}

/** @returns The number in a pid file; undefined if there is no file. @throws If it cannot be read. */
function readPidFile(path: string): number | undefined {
  try {
    return Number(decodeLeniently(readFileSync(path)));
  } catch (error) {
    if (!["ENOENT", "ENOTDIR"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    return undefined;
  }
}

/**
 * The lock of the data comes first, since a pid file may name a process around the server: a shell, `su`, or
 * the command from npm. But with `ZOOPIDFILE` the lock may be another server's, as when a relative `dataDir`
 * is read in that server's directory.
 *
 * @param pid The number in the pid file.
 * @returns The process of the server; undefined if it does not run.
 */
function findServerPid(pid: number, zooCfg: string, pidFile: string): number | undefined {
  // With `ZOOPIDFILE`, `stop` works without a readable zoo.cfg.
  const dataDir = readDataDirLeniently(zooCfg);
  if (dataDir !== undefined && isLockedHere(dataDir)) {
    const holder = findLockHolderPid(dataDir);
    if (realPath(dirname(pidFile)) === realPath(dataDir) || descendsFrom(holder, pid)) return holder;
  }
  return isServerRunning(pid, zooCfg, pidFile) ? pid : undefined;
}

/** False on a system without /proc. */
function descendsFrom(pid: number | undefined, ancestor: number): boolean {
  const parent = pid === undefined ? 0 : Number(readProcessStat(pid)[1]);
  return parent > 0 && (parent === ancestor || descendsFrom(parent, ancestor));
}

/**
 * True if the process in a pid file is still the server of that file. After a restart of the machine or the
 * container, its id may belong to any other process, also to another server.
 */
function isServerRunning(pid: number, zooCfg: string, pidFile: string): boolean {
  if (!isProcessRunning(pid)) return false;
  // Without /proc, or without permission to look there, only the id is known.
  if (readProcessStat(pid).length === 0) return true;
  const itsZooCfg = findServerZooCfg(pid);
  try {
    if (pid === findLockHolderPid(readDataDirSetting(zooCfg))) return true;
    return itsZooCfg !== undefined && realPath(resolvePidFilePath(itsZooCfg)) === realPath(pidFile);
  } catch (error) {
    // A zoo.cfg can no longer be read, so the pid file decides.
    if (error instanceof CliError) return true;
    throw error;
  }
}

async function start(zooCfg: string): Promise<ExitCode> {
  const config = loadZooCfg(zooCfg);
  const { dataDir, dataLogDir, createDirectories } = config.storage;
  // The server makes these checks too, but by then writing the pid file would have created the directory.
  refuseDataNearConfig(config);
  const missing = [dataDir, dataLogDir].find((each) =>
    !createDirectories && !existsSync(join(each, "version-2"))
  );
  if (missing !== undefined) {
    throw failure(
      `ZooKeeper data directory is missing at ${missing}, and must not be created automatically. ` +
        "Correct the path, or for a new server run zkServer-initialize.sh",
    );
  }
  const path = resolvePidFilePath(zooCfg);
  const noted = readPidFile(path);
  const pid = noted === undefined ? undefined : findServerPid(noted, zooCfg, path);
  if (pid === undefined) await refuseOtherServer(config, true);
  writeOut("Starting zookeeper ... ");
  if (pid !== undefined) {
    writeOut(`already running as process ${pid}.\n`);
    return ExitCode.failed;
  }
  const { log, output } = openLog(zooCfg, config);
  // Create the pid file before the server starts, so that "stop" can always find a running server.
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, "");
  const child = spawn(process.execPath, buildServerCommand(zooCfg).slice(1), {
    env: process.env,
    detached: true,
    stdio: ["ignore", output, output],
  });
  writeFileSync(path, String(child.pid ?? ""));
  const ended = new Promise<boolean>((done) =>
    child.once("exit", () => done(true)).once("error", () => done(true))
  );
  const failed = await Promise.race([ended, Bun.sleep(startMs).then(() => false)]);
  if (failed || child.pid === undefined) {
    rmSync(path, { force: true });
    writeOut(`FAILED TO START\n`);
    writeErr(`See ${log}\n`);
    return ExitCode.failed;
  }
  child.unref();
  return printAndSucceed("STARTED\n");
}

/**
 * Opens the file for the server's output. Without `ZOO_LOG_DIR` it is in the first of these that this user
 * may write to: `logs` next to `bin` and `conf`, the current directory, the data directory.
 */
function openLog(
  zooCfg: string,
  { storage }: ServerConfig,
): { readonly log: string; readonly output: number } {
  const given = readEnvFileVariable("ZOO_LOG_DIR", zooCfg);
  const name = `zookeeper-${userName()}-server-${hostname()}.out`;
  const open = (directory: string) => {
    const log = join(toAbsolutePath(directory), name);
    mkdirSync(dirname(log), { recursive: true });
    return { log, output: openSync(log, "a") };
  };
  if (given !== undefined) return open(given);
  for (
    const directory of hasOwnConf() ? [join(findInstallationRoot(), "logs"), "."] : ["."]
  ) {
    try {
      return open(directory);
    } catch {
      continue;
    }
  }
  return open(storage.dataDir);
}

async function stop(zooCfg: string): Promise<ExitCode> {
  const path = resolvePidFilePath(zooCfg);
  const noted = readPidFile(path);
  writeOut("Stopping zookeeper ... ");
  if (noted === undefined) {
    writeOut(`no zookeeper to stop (could not find file ${path})\n`);
    const dataDir = readDataDirLeniently(zooCfg) ?? "/";
    if (!isAbsolute(dataDir)) {
      writeErr(`dataDir=${dataDir} is relative: stop a server from the directory of its start\n`);
    }
    return ExitCode.done;
  }
  const pid = findServerPid(noted, zooCfg, path);
  if (pid !== undefined) {
    askToStop(pid, path);
    const dueMs = performance.now() + stopMs;
    while (isProcessRunning(pid) && performance.now() < dueMs) await Bun.sleep(20);
    if (isProcessRunning(pid)) {
      writeOut("FAILED\n");
      writeErr(`Process ${pid} is still running after ${stopMs / 1000} s\n`);
      return ExitCode.failed;
    }
  }
  rmSync(path, { force: true });
  return printAndSucceed("STOPPED\n");
}

/** @throws {CliError} If this user may not signal the process. */
function askToStop(pid: number, pidFile: string): void {
  try {
    process.kill(pid, "SIGTERM");
  } catch (error) {
    // The process has just ended.
    if ((error as NodeJS.ErrnoException).code === "ESRCH") return;
    writeOut("FAILED\n");
    throw failure(
      `process ${pid} belongs to another user: stop it as that user. If it is not the server, delete ${pidFile}`,
    );
  }
}

async function printStatus(zooCfg: string): Promise<ExitCode> {
  const values = readZooCfgValues(zooCfg);
  const { listening: address, isSecure } = readInstalledAddresses(zooCfg, false) ??
    chooseClientPort(loadZooCfg(zooCfg));
  if (address === undefined) {
    writeOut("Unable to find either secure or unsecure client port in any configs. Terminating.\n");
    return ExitCode.failed;
  }
  const host = isWildcard(address.host) ? "localhost" : address.host;
  writeOut(`Client port found: ${address.port}. Client address: ${host}. Client SSL: ${isSecure}.\n`);
  const identity = isSecure ? getClientTls() ?? loadOwnTls(values) : null;
  const answer = await sendFourLetterWord({ host, port: address.port }, "srvr", statusMs, identity);
  const finding = parseSrvrAnswer(answer);
  if (finding.kind === "serving") return printAndSucceed(`Mode: ${finding.report.mode}\n`);
  // Omit the server's own reason, since scripts search this output for "Mode", "leader" and "follower".
  const state = finding.kind === "looking"
    ? "It is running, and waits for a quorum. " +
      `For details: zoon status -s ${formatHostAndPort(host, address.port)}`
    : explainTlsRefusal(answer) ?? explainMissingAnswer(values.dataDir);
  writeOut(`Error contacting service. ${state}\n`);
  return ExitCode.failed;
}

/** @returns Undefined unless one side refused the other in the TLS handshake. */
function explainTlsRefusal(answer: WordAnswer): string | undefined {
  if (answer.kind !== "problem" || !(answer.refusesClient || answer.isTlsRefusal)) return undefined;
  const [problem, remedy] = answer.refusesClient
    ? [
      "It is running, but does not accept the certificate of this check.",
      "Name a client's certificate in zoo.cfg by ssl.client.keyStore.location.",
    ]
    : ["Its port is open, but the TLS handshake of this check fails.", "See its log."];
  if (getClientTls() === undefined) return `${problem} ${remedy}`;
  return `${problem} The check takes its certificates from variables such as CLIENT_JVMFLAGS, ZOON_CA and ` +
    "ZOON_CERT: correct them, or unset them to use zoo.cfg.";
}

function explainMissingAnswer(dataDir: string | undefined): string {
  const pid = dataDir === undefined ? undefined : findRunningServerPid(dataDir);
  return pid === undefined
    ? "It is probably not running."
    : `It is running as process ${pid}, but does not answer. It may still be loading its data: see its log.`;
}

/** Fallback for a zoo.cfg without a client port: a JVM flag may set one. */
function chooseClientPort({ client, tls }: ServerConfig) {
  return { listening: client ?? tls?.port, isSecure: client === undefined };
}

function printAndSucceed(text: string): ExitCode {
  writeOut(text);
  return ExitCode.done;
}
