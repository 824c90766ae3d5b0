import { StopRequests } from "../lib/kit/process/interruption.ts";
import { onStopRequest } from "../lib/kit/process/stop_signals.ts";
import { rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { DiskError, ignoreDiskError } from "../../src/base/disk.ts";
import { createFileWriter, LineWriter } from "../../src/io/stderr_log.ts";
import { nodeDisk } from "../../src/io/disk/node_disk.ts";
import { processIdentity } from "../../src/io/process/process_identity.ts";
import { type DataLock, lockDataDir } from "../../src/storage/data_lock.ts";
import { DataDirectoryError } from "../../src/storage/errors.ts";
import { openBuiltInConsole } from "../lib/server_start/built_in_console.ts";
import { CliError, ExitCode, failure, wrongUsage } from "../lib/kit/errors.ts";
import { hasOutputFailed, reportStdoutFailure } from "../lib/kit/output.ts";
import { getOwnCommand, getProgramName } from "../lib/kit/self.ts";
import { announceDefaultEnsemble } from "../lib/connect/which_server/default_ensemble.ts";
import {
  ensembleDirWithoutFlag,
  formatDataDirFlag,
} from "../lib/connect/which_server/default_directories.ts";
import { readPid } from "../lib/connect/which_server/running_ensemble.ts";
import { chooseDisplay } from "./choose_display.ts";
import { chooseLayout, describeSizeMismatch } from "./choose_layout.ts";
import { askLauncher } from "../lib/local_ensemble/control_client.ts";
import { serveControl } from "./control_server.ts";
import {
  launcherPidFile,
  launcherSocketPath,
  serverPaths,
  wipeEnsemble,
  writeEnsemble,
  writeMissingFiles,
} from "../lib/local_ensemble/ensemble_directory.ts";
import { buildTlsSettings, ensureCertificates, readCertificateSettings } from "./ensemble_certificates.ts";
import { Launcher } from "./launcher.ts";
import { computeConsolePort, findSite, hasDefaultPorts, type Layout } from "../lib/local_ensemble/layout.ts";
import { readLayout } from "../lib/local_ensemble/read_layout.ts";
import { newServerZooCfg } from "../lib/local_ensemble/server_zoo_cfg.ts";
import { stopOrphanedServers } from "./leftovers.ts";
import { checkSettings, findIgnoredSettings, parseSettings } from "./settings.ts";
import { makeDirectory } from "../lib/kit/files/make_directory.ts";
import type { EnsembleFlags } from "./command.ts";

/**
 * Runs an ensemble until it is asked to stop, then ends the process.
 *
 * @param voters Undefined for three, or for the size of the ensemble in the directory.
 * @throws {CliError} If it cannot start.
 */
export async function runEnsemble(voters: number | undefined, flags: EnsembleFlags): Promise<void> {
  const dataDir = flags.dataDir ?? ensembleDirWithoutFlag;
  const notices: string[] = [];
  const found = readLayout(dataDir);
  const before = flags.fresh === true ? undefined : found;
  if (before !== undefined) notices.push(...describeSizeMismatch(before, voters, flags.observers, dataDir));
  const used = before === undefined
    ? []
    : readCertificateSettings(dataDir, serverPaths(dataDir, before.servers[0].id).config);
  const isSecure = flags.tls === true || used.length > 0;
  const settings = [...(flags.tls === true ? buildTlsSettings(dataDir) : used), ...parseSettings(flags)];
  const ignored = findIgnoredSettings(settings);
  // Fail on ignored settings: the servers only log a warning, and nobody reads a temporary ensemble's logs.
  if (flags.temporary && ignored.length > 0) throw wrongUsage(ignored.join("\n"));
  notices.push(...ignored);

  const made = makeDirectory(dataDir);
  const lock = await lockEnsemble(dataDir);
  let layout: Layout;
  try {
    if (found !== undefined) notices.push(...await stopOrphanedServers(dataDir, found));
    layout = await chooseLayout(before, voters, flags, dataDir);
    // Check everything before deleting anything.
    notices.push(...checkSettings(dataDir, layout, settings, before));
    if (flags.fresh === true && found !== undefined) wipeEnsemble(dataDir, found);
    writeEnsemble(dataDir, layout, settings, before);
    if (isSecure) await ensureCertificates(dataDir);
    writeFileSync(launcherPidFile(dataDir), `${process.pid}\n`);
  } catch (error) {
    lock.release();
    // The directory stays if it is not empty any more.
    if (made) ignoreDiskError(() => nodeDisk.removeDirectory(dataDir));
    throw toStartError(error);
  }

  // The servers keep running if the output is lost: programs may be using them.
  const output = new LineWriter(createFileWriter(1), reportStdoutFailure);
  process.on("exit", () => output.writeWaitingNow());
  const notify = (message: string): void => display.reportEvent({ event: "notice", message });
  const consoleUrl = flags.json ? undefined : await openConsole(dataDir, computeConsolePort(layout), notify);
  const display = chooseDisplay(
    flags,
    { layout, dataDir, isSecure, consoleUrl },
    (text) => output.writeLine(text),
  );
  const launcher = new Launcher({
    layout,
    dataDir,
    display,
    command: getOwnCommand(),
    listServerFlags: ({ id }) => listDelayFlags(flags, layout, id),
    writeMissingFiles: (server) =>
      writeMissingFiles(dataDir, server, (data) => newServerZooCfg(layout, server, data, settings)),
  });
  const interrupts = new StopRequests();
  onStopRequest(flags.exitWithParent === true, (reason) => {
    if (reason === "SIGINT") interrupts.request();
    // A second Ctrl-C: the user does not want to wait.
    if (interrupts.abandon.aborted) {
      void launcher.killAll();
      process.exit(ExitCode.failed);
    }
    void launcher.stop(reason);
  });
  if (flags.exitWithStdin) {
    process.stdin.resume().on("end", () => {
      if (flags.temporary) {
        void launcher.killAll();
        process.on("exit", () => rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 }));
      }
      void launcher.stop("the command has ended");
    });
  }
  for (const message of notices) notify(message);
  launcher.start();

  const control = await serveControl(launcherSocketPath(dataDir), (request) => launcher.handle(request))
    .catch(({ message }: Error) => void notify(`commands from other terminals will not work: ${message}`));
  if (hasDefaultPorts(layout)) {
    announceDefaultEnsemble(dataDir, ({ message }) => {
      notify(`commands in other directories need --data-dir: ${message}`);
    });
  }
  const end = await launcher.done;
  await control?.close();
  rmSync(launcherPidFile(dataDir), { force: true });
  lock.release();
  await output.drain();
  process.exit(end === "stopped" && !hasOutputFailed() ? ExitCode.done : ExitCode.failed);
}

/** @returns The flags that put a server at a distance from the others, or from those in other sites. */
function listDelayFlags({ peerDelayMs, sites }: EnsembleFlags, { servers }: Layout, id: number): string[] {
  if (!peerDelayMs) return [];
  const ports = sites && servers.filter((other) => findSite(sites, other.id) === findSite(sites, id))
    .flatMap(({ quorumPort, electionPort }) => [quorumPort, electionPort]);
  return [`--peer-delay-ms=${peerDelayMs}`, ...ports ? [`--site-ports=${ports}`] : []];
}

/**
 * Opens a port for the console: another one if this one is busy.
 * @returns Its address; undefined if that failed.
 */
async function openConsole(
  dataDir: string,
  port: number,
  notify: (message: string) => void,
): Promise<string | undefined> {
  const flags = ["--write", "--data-dir", resolve(dataDir)];
  const options = {
    flags,
    onFailure: (code: number, reason: string) =>
      notify(`the console has ended: ${reason || `exit code ${code}`}`),
    onStartFailure: (reason: string) => notify(`the console cannot be started: ${reason}`),
  };
  return await openBuiltInConsole({ ...options, port })
    .catch(() => openBuiltInConsole({ ...options, port: 0 }))
    .then(({ url }) => url, () => undefined);
}

/**
 * @throws {CliError} If another launcher uses the directory. The message says how to see and to stop its
 *   ensemble.
 */
async function lockEnsemble(dataDir: string): Promise<DataLock> {
  try {
    return lockDataDir(nodeDisk, resolve(dataDir), processIdentity);
  } catch (error) {
    if (!(error instanceof DataDirectoryError)) throw toStartError(error);
  }
  const pid = readPid(launcherPidFile(dataDir));
  const flag = formatDataDirFlag(dataDir);
  const running = await askLauncher(dataDir, { command: "status" });
  const state = running === undefined ? "is being started or stopped" : "is already running";
  throw failure(
    `the ensemble in ${dataDir} ${state}${pid === undefined ? "" : ` (process ${pid})`}: ` +
      `"${getProgramName()} ensemble status${flag}" shows it, "${getProgramName()} ensemble down${flag}" stops it`,
  );
}

function toStartError(error: unknown): unknown {
  if (error instanceof CliError) return error;
  const { code, path, message } = error as NodeJS.ErrnoException;
  if (!(error instanceof DiskError) && code === undefined) return error;
  return failure(`cannot use ${path ?? "the data directory"}: ${message}`);
}
