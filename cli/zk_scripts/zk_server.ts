import { spawn } from "node:child_process";
import { existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { dirname, join, resolve } from "node:path";
import type { ServerConfig } from "../../src/config/server_config.ts";
import { ConfigError, loadServerConfig } from "../../src/config/zoo_cfg.ts";
import { userName } from "../../src/io/process_info.ts";
import { zookeeperVersion } from "../../src/admin/version.ts";
import type { TlsOptions } from "../../src/client/types.ts";
import type { TlsConfig } from "../../src/config/tls_config.ts";
import { plainText, secretText } from "../../src/base/text.ts";
import { clientTls, serverTls } from "../kit/connect/client_tls.ts";
import { askWord } from "../kit/connect/four_letter_word.ts";
import { readNamedFile } from "../kit/files/read_named_file.ts";
import { ExitCode, wrongUsage } from "../kit/errors.ts";
import { writeErr, writeOut } from "../kit/output.ts";
import { configSources } from "../server_files/config_sources.ts";
import { runServer } from "../servers/run_server.ts";
import { findingOf } from "../servers/server_report.ts";
import { configPath, scriptVariable } from "./script_variable.ts";

const usage =
  "Usage: zkServer.sh [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}\n";
const logging = { logLevel: "info", logFormat: "text" } as const;

/** How long a server may take to stop, and how long it must run to count as started, ms. */
const stopMs = 30_000;
const startMs = 1_000;
/** How long a server may take to tell its status, ms. */
const statusMs = 5_000;

/** Does what ZooKeeper's zkServer.sh does. Scripts search its output, so that is the same. */
export async function runZkServer(
  action: string | undefined,
  file: string | undefined,
  configDirectory: string | undefined,
): Promise<ExitCode> {
  if (action === "version") return say(`Apache ZooKeeper, version ${zookeeperVersion}\n`);
  const zooCfg = configPath(file, configDirectory);
  writeErr(`Using config: ${zooCfg}\n`);
  switch (action) {
    case "start-foreground":
      await runServer(zooCfg, logging);
      return ExitCode.done;
    case "start":
      return await start(zooCfg);
    case "stop":
      return await stop(zooCfg);
    case "restart":
      await stop(zooCfg);
      return await start(zooCfg);
    case "status":
      return await status(zooCfg);
    case "print-cmd":
      return say(`"${process.execPath}" server "${zooCfg}"\n`);
    default:
      writeErr(usage);
      return ExitCode.done;
  }
}

/** @throws {CliError} If the file is wrong. */
export function configOf(zooCfg: string): ServerConfig {
  try {
    return loadServerConfig(configSources(zooCfg, logging)).config;
  } catch (error) {
    if (error instanceof ConfigError) throw wrongUsage(error.message);
    throw error;
  }
}

function pidFile(zooCfg: string, config: ServerConfig): string {
  return scriptVariable("ZOOPIDFILE", zooCfg) ?? join(config.storage.dataDir, "zookeeper_server.pid");
}

/** The process that a pid file names, if it still runs. */
function runningPid(path: string): number | undefined {
  const pid = existsSync(path) ? Number(plainText(readFileSync(path))) : 0;
  return Number.isInteger(pid) && pid > 0 && isRunning(pid) ? pid : undefined;
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

async function start(zooCfg: string): Promise<ExitCode> {
  const config = configOf(zooCfg);
  const path = pidFile(zooCfg, config);
  writeOut("Starting zookeeper ... ");
  const running = runningPid(path);
  if (running !== undefined) {
    writeOut(`already running as process ${running}.\n`);
    return ExitCode.failed;
  }
  const { log, output } = openLog(zooCfg, config);
  // Do this before the server starts, so that "stop" can always find a running server.
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, "");
  const child = spawn(process.execPath, ["server", zooCfg], {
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
  return say("STARTED\n");
}

/**
 * Opens the file for the server's output. Without `ZOO_LOG_DIR` it is in the current directory, or in the
 * data directory if this user may not write there, as in `/`.
 */
function openLog(
  zooCfg: string,
  { storage }: ServerConfig,
): { readonly log: string; readonly output: number } {
  const given = scriptVariable("ZOO_LOG_DIR", zooCfg);
  const name = `zookeeper-${userName()}-server-${hostname()}.out`;
  const open = (directory: string) => {
    mkdirSync(directory, { recursive: true });
    const log = join(resolve(directory), name);
    return { log, output: openSync(log, "a") };
  };
  if (given !== undefined) return open(given);
  try {
    return open(".");
  } catch {
    return open(storage.dataDir);
  }
}

async function stop(zooCfg: string): Promise<ExitCode> {
  const path = pidFile(zooCfg, configOf(zooCfg));
  writeOut("Stopping zookeeper ... ");
  if (!existsSync(path)) return say(`no zookeeper to stop (could not find file ${path})\n`);
  const pid = runningPid(path);
  if (pid !== undefined) {
    process.kill(pid, "SIGTERM");
    const dueMs = performance.now() + stopMs;
    while (isRunning(pid) && performance.now() < dueMs) await Bun.sleep(20);
    if (isRunning(pid)) {
      writeOut("FAILED\n");
      writeErr(`Process ${pid} still runs after ${stopMs / 1000} s\n`);
      return ExitCode.failed;
    }
  }
  rmSync(path, { force: true });
  return say("STOPPED\n");
}

async function status(zooCfg: string): Promise<ExitCode> {
  const { client, tls } = configOf(zooCfg);
  const address = client ?? tls?.port;
  if (address === undefined) {
    writeOut("Unable to find either secure or unsecure client port in any configs. Terminating.\n");
    return ExitCode.failed;
  }
  const isSecure = client === undefined;
  const host = address.host === "" || address.host === "0.0.0.0" ? "localhost" : address.host;
  writeOut(`Client port found: ${address.port}. Client address: ${host}. Client SSL: ${isSecure}.\n`);
  const identity = isSecure ? clientTls() ?? identityOf(tls!) : null;
  const finding = findingOf(await askWord({ host, port: address.port }, "srvr", statusMs, identity));
  if (finding.kind === "serving") return say(`Mode: ${finding.report.mode}\n`);
  writeOut("Error contacting service. It is probably not running.\n");
  return ExitCode.failed;
}

/**
 * The server's own certificate, by which this command can ask it. The server's name is not checked: nothing
 * but its role is read.
 */
function identityOf({ keyStore }: TlsConfig): TlsOptions & { readonly rejectUnauthorized: boolean } {
  const { path, password, passwordPath } = keyStore;
  const secret = passwordPath === undefined ? password : secretText(readNamedFile(passwordPath));
  return { ...serverTls(path, secret), rejectUnauthorized: false };
}

function say(text: string): ExitCode {
  writeOut(text);
  return ExitCode.done;
}
