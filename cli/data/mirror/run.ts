import { existsSync, statSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import type { StatusView } from "../../../src/admin/status_view.ts";
import { formatServer } from "../../../src/client/connection_string.ts";
import { openStderrLog } from "../../../src/io/stderr_log.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { type RunningServer, serve } from "../../../src/io/serve.ts";
import type { Membership } from "../../../src/quorum/membership.ts";
import { findOldData } from "../../../src/storage/recovery/restore.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { loadData } from "../../lib/server_data/load_data.ts";
import { isTerminal } from "../../../src/io/process/is_terminal.ts";
import { hasOutputFailed, writeOut } from "../../lib/kit/output.ts";
import { progressLine } from "../../lib/server_data/reading_progress.ts";
import { readConnectionString } from "../../lib/connect/server_addresses.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { onStopRequest } from "../../lib/kit/process/stop_signals.ts";
import { supportsCursorMovement } from "../../lib/kit/text/style.ts";
import { explainStartError } from "../../lib/server_start/start_failure.ts";
import { makeMirrorStorage, readSource, writeSource } from "./copy_directory.ts";
import { buildMirrorConfig } from "./mirror_config.ts";
import { buildMirrorReport, formatReportLine, type MirrorReport } from "./report.ts";
import { askSource, fetchMembers, requireSameEnsemble } from "./source.ts";
import { checkOpenFileLimit } from "../../lib/server_start/open_files.ts";
import type { MirrorFlags } from "./command.ts";

const reportEveryMs = 500;
const jsonEveryMs = 10_000;

/**
 * Keeps a copy of an ensemble up to date until a signal.
 *
 * @returns The exit code. @throws {CliError}
 */
export async function runMirror(words: readonly string[], flags: MirrorFlags): Promise<ExitCode> {
  const { clientPort: port, clientAddress: host = "127.0.0.1", config: file, members, json } = flags;
  if (words.length !== 2 || members !== undefined) {
    throw wrongUsage(
      members === undefined
        ? "name the servers to copy from, and a directory: zoon mirror zk1:2181,zk2:2181 DIR"
        : "--members requires --promote",
    );
  }
  const [source, directory] = words;
  const stopped = Promise.withResolvers<string>();
  onStopRequest(false, stopped.resolve);
  const membership = await Promise.race([checkSourceAndDirectory(source, directory), stopped.promise]);
  if (typeof membership === "string") process.exit(ExitCode.done);
  const client = port === undefined ? undefined : { host, port };
  const config = buildMirrorConfig({ directory, membership, file, client });
  writeSource(directory, source);
  const { logger, drain } = openStderrLog("error", "text");
  checkOpenFileLimit(config);
  const server = await serve(config, logger).catch((error) => {
    throw explainStartError(error, config);
  });
  const end = await Promise.race([
    stopped.promise,
    server.failed,
    showProgress(server, json === true),
  ]);
  progressLine.clear();
  const { zxid } = await fetchReport(server);
  await server.stop();
  await drain();
  if (end instanceof Error) throw failure(end.message);
  if (!json) {
    writeOut(
      `Stopped at zxid ${zxid}. The same command continues the copy. To turn it into an ensemble: ` +
        `zoon mirror --promote ${quoteForShell(directory)}\n`,
    );
  }
  process.exit(hasOutputFailed() ? ExitCode.failed : ExitCode.done);
}

/**
 * Asks the source for its members, and checks that the directory is empty or has a copy of it. Waits until
 * the source serves.
 *
 * @returns The members, if the source tells them. @throws {CliError} If the directory has other data.
 */
async function checkSourceAndDirectory(source: string, directory: string): Promise<Membership | undefined> {
  const { servers, chroot } = readConnectionString(source);
  if (chroot !== "") {
    throw wrongUsage(`name the servers without a path: ${source}. A mirror always copies all znodes`);
  }
  if (existsSync(directory) && !statSync(directory).isDirectory()) {
    throw wrongUsage(`${directory} is a file: name a directory for the copy`);
  }
  const earlier = readSource(directory);
  const { config, dirs } = makeMirrorStorage(directory);
  const known = earlier === undefined ? [] : readConnectionString(earlier).servers.map(formatServer);
  const isSameSource = servers.some((server) => known.includes(formatServer(server)));
  const hasData = findOldData(nodeDisk, dirs).files.length > 0;
  if (hasData && earlier === undefined) {
    throw failure(`${directory} has data that zoon mirror did not write: name another directory`);
  }
  const copy = hasData ? loadData(config) : undefined;
  return await askSource(source, async (client) => {
    const membership = await fetchMembers(client);
    // A damaged copy needs no check: the leader's data will replace it.
    if (copy !== undefined && !("problem" in copy)) {
      await requireSameEnsemble(client, directory, copy, isSameSource);
    }
    return membership;
  });
}

/** Reports the mirror's progress until the process ends. */
async function showProgress(server: RunningServer, json: boolean): Promise<never> {
  const isLive = !json && supportsCursorMovement() && isTerminal(2);
  let shown = "";
  let shownMs = -Infinity;
  for (;;) {
    const report = await fetchReport(server);
    if (isLive) {
      progressLine.update(() => formatReportLine(report).slice(0, (process.stdout.columns || 80) - 1));
    } else if (stepOf(report) !== shown || (json && performance.now() - shownMs >= jsonEveryMs)) {
      writeOut(
        json
          ? `${JSON.stringify({ time: new Date().toISOString(), ...report })}\n`
          : `${formatReportLine(report)}\n`,
      );
      shown = stepOf(report);
      shownMs = performance.now();
    }
    await setTimeout(reportEveryMs);
  }
}

const stepOf = ({ phase, leader, digestDiffers }: MirrorReport) => `${phase} ${leader} ${digestDiffers}`;

async function fetchReport(server: RunningServer): Promise<MirrorReport> {
  return buildMirrorReport(await new Promise<StatusView>((done) => server.admin.status(undefined, done)));
}
