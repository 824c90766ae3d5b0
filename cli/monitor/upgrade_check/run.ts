import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { DiskError } from "../../../src/base/disk.ts";
import { readEnvFiles } from "../../../src/config/env_files.ts";
import { isAboutSecurity } from "../../../src/config/keys.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { resolveText } from "../../../src/config/shell_script.ts";
import { ConfigError, loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { memoryLimit } from "../../../src/io/process/memory_limit.ts";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { historyName } from "../../../src/storage/file_names.ts";
import { findMisplacedData } from "../../lib/checks/data_checks.ts";
import { checkConfig } from "../../lib/checks/file_checks.ts";
import { type Finding, groupByRemedy } from "../../lib/status/finding.ts";
import { watchMismatchCounts } from "../../lib/status/mismatch_count.ts";
import { examineServer } from "../../lib/status/server_evidence.ts";
import { ExitCode, wrongUsage } from "../../lib/kit/errors.ts";
import { seeMismatchSteps, warnOfMismatch } from "../../lib/server_data/digest_mismatch.ts";
import { dataDirsOf, loadData } from "../../lib/server_data/load_data.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { expandServerNames, readConnectionString } from "../../lib/connect/server_addresses.ts";
import { collectConfigSources } from "../../lib/server_config/config_sources.ts";
import { adviseOnEmptySnapshot } from "../../lib/server_data/server_storage.ts";
import { purgeChange, whitelistChange } from "./apache_releases.ts";
import { judgeCharset } from "./charset.ts";
import { checkLogins } from "./logins.ts";
import { observerMasterAdvice, planUpgrade, snapshotOnlyAdvice, type UpgradePlan } from "./plan.ts";
import { checkStartScript } from "./start_script.ts";
import { checkTlsFiles } from "./tls_files.ts";
import { checkTreeFitsLimit } from "./tree_fit.ts";
import type { UpgradeCheckFlags } from "./command.ts";

/**
 * @returns 0 if the upgrade can start.
 * @throws {CliError} If `target` names neither servers nor files of a server.
 */
export async function runUpgradeCheck(
  target: string,
  { timeout, json }: UpgradeCheckFlags,
): Promise<ExitCode> {
  const plan = existsSync(target) ? await planForFiles(target) : await planForServers(target, timeout);
  const mayGo = plan.obstacles.length === 0;
  writeOut(json === true ? `${JSON.stringify({ mayUpgrade: mayGo, ...plan })}\n` : formatUpgradePlan(plan));
  return mayGo ? ExitCode.done : ExitCode.failed;
}

async function planForServers(hosts: string, timeoutMs: number): Promise<UpgradePlan> {
  if (/^[./]/.test(hosts)) throw wrongUsage(`${hosts} does not exist`);
  const addresses = await expandServerNames(readConnectionString(hosts).servers);
  const words = ["srvr", "conf", "mntr", "hash"] as const;
  const servers = await Promise.all(addresses.map((each) => examineServer(each, timeoutMs, words)));
  return planUpgrade(await watchMismatchCounts(addresses, servers, timeoutMs));
}

/** @returns The file that zkServer.sh would use. `ZOOCFG` in zookeeper-env.sh may name it. */
function findZooCfg(directory: string): string {
  const usual = join(directory, "zoo.cfg");
  try {
    const { apache } = readEnvFiles(usual, {}, collectConfigSources(usual)).main;
    const name = resolveText(apache.valueOf("ZOOCFG") ?? []) || "zoo.cfg";
    return name.includes("/") ? name : join(directory, name);
  } catch (error) {
    // The configuration check reports this error.
    if (error instanceof ConfigError) return usual;
    throw error;
  }
}

async function planForFiles(path: string): Promise<UpgradePlan> {
  const zooCfg = statSync(path).isDirectory() ? findZooCfg(path) : path;
  const isDataDir = !existsSync(zooCfg) && existsSync(join(path, "version-2"));
  if (!existsSync(zooCfg) && !isDataDir) {
    throw wrongUsage(`${path} has neither a zoo.cfg nor data (version-2)`);
  }
  // Treat unknown access-control keys as errors: Zoon would start, but might admit clients that Apache
  // refuses.
  const findings = isDataDir ? [] : checkConfig(zooCfg, undefined, "error").findings;
  const obstacles = findings.filter(({ severity }) => severity === "error");
  const changes = findings.filter(({ severity }) => severity === "warning").map(({ seen }) => seen);
  if (obstacles.length > 0) return { obstacles, order: [], changes };
  const sources = isDataDir
    ? collectConfigSources(undefined, { dataDir: path })
    : collectConfigSources(zooCfg);
  const { config, notices } = loadServerConfig(sources);
  for (const { kind, message, fields: { setting, line, remedy, flags } } of notices) {
    if (kind === "flags for Apache") changes.push(`${message}: ${flags}`);
    // A security setting that Apache ignores could lock out clients and other members, or let anyone in.
    if (kind === "only in Zoon" && isAboutSecurity(`${setting}`.split("=")[0])) {
      const seen = `${setting} is a security setting that would take effect only in Zoon`;
      obstacles.push({ severity: "error", where: `${line}`, seen, advice: `${remedy}` });
    }
  }
  const { obstacles: tlsObstacles, changes: tlsChanges, unchecked } = await checkTlsFiles(config);
  const logins = await checkLogins(config, notices, zooCfg);
  const script = isDataDir ? { obstacles: [] } : checkStartScript(zooCfg, sources);
  obstacles.push(...script.obstacles, ...tlsObstacles, ...logins.obstacles);
  changes.push(...tlsChanges, ...logins.changes);
  unchecked.push(...new Set(logins.unchecked));
  if (obstacles.length > 0) return { obstacles, order: [], changes };
  if (isObserverMaster(config)) {
    const advice = `${observerMasterAdvice}. Then remove it here`;
    return refuseUpgrade({ where: zooCfg, seen: "observerMasterPort is set", advice }, changes);
  }
  try {
    return {
      ...planForData(config, changes),
      ...unchecked.length > 0 && { unchecked },
      ...!hasZoonRun(config) && { uncheckedFlags: script.unread },
    };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const seen = `${error.path}: ${error.reason}`;
    const advice = "correct that, or run this command again as the server's user";
    return refuseUpgrade({ where: config.storage.dataDir, seen, advice }, changes);
  }
}

/** @returns A plan that has this one obstacle. */
function refuseUpgrade(obstacle: Omit<Finding, "severity">, changes: UpgradePlan["changes"]): UpgradePlan {
  return { obstacles: [{ severity: "error", ...obstacle }], order: [], changes };
}

const charsetCause = "the charset in which Apache hashes paths explains that";
const compareFirstAdvice =
  "txns may be missing from these files, so do not restart their server yet. Compare " +
  `the files with another member or a backup by zoon diff --stats: ${seeMismatchSteps}`;
const charsetAdvice =
  "A path is not ASCII, so the cause may also be the charset in which Apache hashes paths. " +
  "That is so if zk_digest_mismatches_count in mntr is 0 on each Apache server, also after a write";

/** @throws {DiskError} If the data cannot be read. */
function planForData(config: ServerConfig, changesOfConfig: UpgradePlan["changes"]): UpgradePlan {
  const { dataDir, dataLogDir } = config.storage;
  const changes = [...changesOfConfig, ...listChangesOfRelease(config)];
  const misplaced = findMisplacedData(config);
  if (misplaced !== undefined) {
    return refuseUpgrade({ where: dataDir, seen: misplaced, advice: "run that command" }, changes);
  }
  // The files do not show what the other members run.
  const first = config.ensemble !== undefined && config.storage.snapshotSizeFactor >= 0 &&
    {
      first: `If the ensemble still has Apache servers, first ${snapshotOnlyAdvice}. Skip this step for 3.4`,
    };
  if (![dataDir, dataLogDir].some((directory) => nodeDisk.exists(join(directory, "version-2")))) {
    return { obstacles: [], ...first, order: [], changes, data: `${dataDir} has no data yet` };
  }
  const obstacles: Finding[] = [];
  const data = loadData(config, {
    onMismatch({ seen, advice }, tree) {
      const charset = judgeCharset(tree);
      if (charset === "certain") return warnOfMismatch({ seen, advice: `${charsetCause}; ${advice}` });
      const next = charset === "possible" ? `${compareFirstAdvice}. ${charsetAdvice}` : compareFirstAdvice;
      obstacles.push({ severity: "error", where: dataDir, seen, advice: next });
    },
  });
  if ("problem" in data) {
    const advice = adviseOnEmptySnapshot(config, dataDirsOf(config)) +
      "restore a backup or, in an ensemble, let the server copy the data from the other members";
    return refuseUpgrade({ where: dataDir, seen: data.problem, advice }, changes);
  }
  if (config.tree.bytesMax === undefined) {
    obstacles.push(...checkTreeFitsLimit(dataDir, data.bytes, memoryLimit(config.memoryBytesMax)));
  }
  return {
    obstacles,
    ...first,
    order: [],
    changes,
    data: `${data.store.size} znodes loaded, up to zxid 0x${zxidToHex(data.lastProcessedZxid)}`,
  };
}

/** The files show whether Zoon has run on them, but not the release of either server. */
function hasZoonRun(config: ServerConfig): boolean {
  return nodeDisk.exists(join(dataDirsOf(config).snapshots, historyName));
}

function listChangesOfRelease(config: ServerConfig): string[] {
  if (hasZoonRun(config) || config.configFile === undefined) return [];
  const hasWhitelist = Object.keys(config.settings).some((key) => key.endsWith("4lw.commands.whitelist"));
  const { purge } = config.storage;
  const hasPurgeInterval = purge === undefined || purge.isConfigured;
  return [...hasPurgeInterval ? [] : [purgeChange], ...hasWhitelist ? [] : [whitelistChange]];
}

/**
 * True for a voter that observers may expect at its `observerMasterPort`. They need not be on the list of
 * members.
 */
function isObserverMaster({ settings, ensemble, serverId }: ServerConfig): boolean {
  const isVoter =
    ensemble?.membership.servers.some(({ id, observer }) => id === serverId && !observer) === true;
  return isVoter && Number(settings.observerMasterPort ?? settings["zookeeper.observerMasterPort"]) > 0;
}

function formatFindings(findings: readonly Finding[]): string[] {
  return groupByRemedy(findings).flatMap((group) => [
    ...group.map(({ where, seen }) => `  ${where}: ${seen}`),
    `    → ${group[0].advice}`,
  ]);
}

function formatUpgradePlan(plan: UpgradePlan): string {
  const { obstacles, warnings, unchecked, uncheckedFlags, first, order, changes, data } = plan;
  const lines: string[] = [];
  if (data !== undefined) lines.push(data);
  if (first !== undefined) lines.push(data === undefined ? `First ${first}.` : `${first}.`);
  if (obstacles.length > 0) {
    lines.push("Not now:", ...formatFindings(obstacles));
  } else if (order.length > 0) {
    lines.push(
      order.length === 1
        ? "Replace this server:"
        : "Replace one at a time; after each, wait until zoon status --all succeeds:",
    );
    lines.push(
      ...order.map(({ server, state, version }, at) => `  ${at + 1}. ${server}  ${state}, ${version}`),
    );
  } else {
    lines.push(data === undefined ? "All servers run this version." : "Nothing prevents the upgrade.");
  }
  if (warnings !== undefined) lines.push("Warning:", ...formatFindings(warnings));
  if ((unchecked ?? uncheckedFlags) !== undefined) lines.push("Not checked:");
  if (unchecked !== undefined) {
    lines.push(
      ...unchecked.map((path) => `  ${path}: this user may not read it`),
      "    → to check all TLS files, run this command again as the server's user",
    );
  }
  if (uncheckedFlags !== undefined) {
    lines.push(
      `  -D flags in the command that starts Apache: ${uncheckedFlags}`,
      "    → if zkServer.sh starts it, set ZOOBINDIR to the directory of that script, and run this command again as the server's user.",
      "      If a unit or another script runs java itself, copy its -D flags to SERVER_JVMFLAGS in java.env beside zoo.cfg",
    );
  }
  if (changes.length > 0) lines.push("What changes:", ...changes.map((change) => `  ${change}`));
  return `${lines.join("\n")}\n`;
}
