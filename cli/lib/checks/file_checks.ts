import { statSync } from "node:fs";
import { basename, join } from "node:path";
import { ignoreDiskError } from "../../../src/base/disk.ts";
import type { LogFields } from "../../../src/base/log.ts";
import type { NoticeKind } from "../../../src/config/config_input.ts";
import { describeConfigProblem } from "../../../src/config/config_error.ts";
import { ConfigError, type LoadedConfig, loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import type { PurgeConfig, ServerConfig } from "../../../src/config/server_config.ts";
import { purgeDefaults } from "../../../src/config/storage_config.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { formatLogFields } from "../../../src/io/stderr_log.ts";
import { readNow } from "../../../src/storage/disk_work.ts";
import { parseZxidFromName } from "../../../src/storage/file_names.ts";
import {
  areOldFilesKept,
  findKeepOldFilesPath,
  needsKeepOldFiles,
} from "../../../src/storage/snapshots/keep_old_files.ts";
import { findPurgeableFiles } from "../../../src/storage/snapshots/purge.ts";
import { findLogBytesMax, mayPurgeEarly } from "../../../src/storage/snapshots/volume_space.ts";
import { collectConfigSources } from "../server_config/config_sources.ts";
import { checkData } from "./data_checks.ts";
import { checkCertificates } from "./certificate_checks.ts";
import { formatBytes, formatCount } from "../kit/text/quantities.ts";
import type { AddFinding, Finding } from "../status/finding.ts";
import { checkDiskSpeed, checkLock, checkMemory } from "./machine_checks.ts";
import { findExistingAncestor, findVolatileDirectories } from "../kit/files/emptied_directory.ts";
import { checkPorts, checkSharedPorts } from "./port_checks.ts";
import { checkStart } from "./start_checks.ts";
import { checkUser } from "./user_checks.ts";
import { checkNetwork } from "./network_checks.ts";
import { checkListedPorts } from "./open_port_checks.ts";
import { checkMembers } from "./member_checks.ts";
import { dataDirsOf } from "../server_data/load_data.ts";
import { findDataNearConfig } from "../server_data/data_near_config.ts";
import { findRunningServerPid } from "../server_data/data_user.ts";
import { statIfIntact } from "../kit/files/stat_if_intact.ts";

/** A server may write this many snapshots between two purges. */
const surplusSnapshotsMax = 7;
/** A volume needs room for three snapshots and their logs, and at times for a leader's snapshot. */
const snapshotShareMax = 1 / 5;
const movedKeptMs = 8 * 24 * 3600 * 1000;
/** Assumed rate at which a leader sends a snapshot over a slow disk or network, in bytes per second. */
const snapshotBytesPerSecond = 50e6;

/**
 * @param timeoutMs How long to wait for each other member.
 * @returns All that is wrong with a zoo.cfg, the directories that it names, and this machine. It changes
 *   nothing, apart from a small file that measures the disk and is removed.
 */
export async function checkFiles(zooCfg: string, timeoutMs: number): Promise<Finding[]> {
  const configFiles: string[] = [];
  const { config, findings } = checkConfig(zooCfg, (path) => configFiles.push(path));
  if (config === undefined) return findings;
  const add = createCollector(findings, zooCfg);
  for (const { key, path, reason } of findVolatileDirectories(config)) {
    add(
      "warning",
      `${key}=${path}: ${reason}`,
      `stop the server, move the data to another directory such as /var/lib/zoon, and set ${key} to it`,
    );
  }
  const pid = findRunningServerPid(config.storage.dataDir);
  checkUser(config, configFiles, add);
  // Skip the start checks for a running server: it did start, perhaps as another user or elsewhere.
  if (pid === undefined) checkStart(config, add);
  const nearby = findDataNearConfig(config);
  if (nearby !== undefined) add("warning", nearby.seen, nearby.advice);
  for (const { severity, seen, advice, where } of await checkCertificates(config)) {
    add(severity, seen, advice, where);
  }
  checkLock(config, pid, add);
  checkDiskSpeed(config, add);
  checkMemory(pid, checkData(config, add, pid)?.store.totalBytes ?? 0, add);
  const network = config.ensemble && await checkNetwork(config, timeoutMs, add);
  // With another member's id, the addresses to listen on are those of another machine.
  if (pid === undefined && !network?.hasWrongId) await checkPorts(config, add);
  return [...findings, ...await checkListedPorts(config, zooCfg, timeoutMs)];
}

/**
 * @param onRead Called with the path of each file that belongs to the configuration.
 * @param ofUnknownGuards The severity of unknown keys that have a security prefix.
 * @returns What is wrong with the lines of a zoo.cfg and the space of its directories. No config if a server
 *   would not start with it.
 */
export function checkConfig(
  zooCfg: string,
  onRead: (path: string) => void = () => {},
  ofUnknownGuards: Finding["severity"] = "warning",
): { readonly config?: ServerConfig; readonly findings: Finding[] } {
  let loaded: LoadedConfig;
  try {
    const sources = collectConfigSources(zooCfg);
    const readFile: typeof sources.readFile = (path) => {
      const bytes = sources.readFile(path);
      if (bytes !== undefined) onRead(path);
      return bytes;
    };
    loaded = loadServerConfig({ ...sources, readFile });
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const findings = error.problems.map((problem): Finding => ({
      severity: "error",
      where: problem.where,
      seen: describeConfigProblem(problem),
      advice: "correct the configuration; otherwise the server will not start",
    }));
    return { findings };
  }
  const { config, notices } = loaded;
  const severities: Partial<Record<NoticeKind, Finding["severity"]>> = {
    // The flags affect only Apache's servers, and zoo.cfg is valid.
    "flags for Apache": "note",
    "no clients": config.ensemble === undefined ? "error" : "warning",
    "unknown security keys": ofUnknownGuards,
  };
  // checkMembers() reports the number of voters.
  const findings = notices.filter(({ kind }) => kind !== "voter count").map((
    { kind, message, fields, advice },
  ): Finding => ({
    where: zooCfg,
    seen: `${message}: ${formatNoticeFields(fields)}`,
    severity: (kind && severities[kind]) ?? "warning",
    advice,
  }));
  const add = createCollector(findings, zooCfg);
  checkAccess(config, add);
  checkSharedPorts(config, add);
  checkSpace(config, add);
  if (config.ensemble !== undefined) {
    findings.push(...checkMembers(config.ensemble.membership, zooCfg));
  }
  return { config, findings };
}

/** A single value needs no name. Several get their names, as in the server's log. */
function formatNoticeFields(fields: LogFields): string {
  const values = Object.values(fields);
  return values.length === 1 ? `${values[0]}` : formatLogFields(fields).trimStart();
}

export function createCollector(findings: Finding[], zooCfg: string): AddFinding {
  return (severity, seen, advice, where = zooCfg) => void findings.push({ severity, where, seen, advice });
}

function checkAccess(config: ServerConfig, add: AddFinding): void {
  if (config.auth.skipAcl) {
    add("warning", "skipACL=yes: everybody may read and change everything", "remove skipACL");
  }
  if (config.fourLetterWhitelist.includes("*") && config.client?.host === "") {
    add(
      "warning",
      "every four-letter word is answered, on every address",
      "set 4lw.commands.whitelist=srvr,ruok,mntr, or use a firewall",
    );
  }
  const { client, tls, auth } = config;
  const isRemote = client !== undefined && !/^(?:127\.|::1$|localhost$)/.test(client.host);
  if (isRemote && tls?.port !== undefined && auth.enforcedSchemes === undefined) {
    add(
      "warning",
      `clients need no certificate on port ${client.port}, which is open alongside the secure port ${tls.port.port}`,
      "remove clientPort once all clients use secureClientPort",
    );
  }
  const { admin } = config.http;
  const needsCertificate = admin?.tls?.clientAuth === "need" && !admin.tls.takesPlain;
  if (admin?.host === "" && !needsCertificate) {
    add(
      "warning",
      `the HTTP port ${admin.port} is open on every address, without a login`,
      "set admin.serverAddress=127.0.0.1, use a firewall, or set admin.forceHttps=true with admin.needClientAuth=true",
    );
  }
}

function checkSpace(config: ServerConfig, add: AddFinding): void {
  const { storage } = config;
  const snapshots = countFiles(storage.dataDir, "snapshot");
  const logs = countFiles(storage.dataLogDir, "log");
  const size = formatBytes(snapshots.bytes + logs.bytes);
  const files = `${formatCount(snapshots.count, "snapshot")} and ${formatCount(logs.count, "log")}`;
  const usage = `${files} take ${size}`;
  const marker = findKeepOldFilesPath(dataDirsOf(config));
  if (storage.purge === undefined) {
    add("warning", `old files are never removed: ${usage}`, "autopurge.purgeInterval=1");
  } else if (keepsOldFiles(config, storage.purge)) {
    add(
      "warning",
      `old files are never removed, as with Apache: ${usage}`,
      `set autopurge.purgeInterval=1 to remove them each hour. Without that key, ${marker} keeps them`,
    );
  } else if (countSurplusSnapshots(config, snapshots.count) > surplusSnapshotsMax) {
    add(
      "warning",
      usage,
      `zoon purge ${storage.dataDir}; Apache's servers remove old files only with autopurge.purgeInterval=1`,
    );
  }
  const volumeBytes = readVolume(storage.dataDir)?.bytes || Infinity;
  if (snapshots.newestBytes > snapshotShareMax * volumeBytes) {
    add(
      "warning",
      `a snapshot takes ${formatBytes(snapshots.newestBytes)} of a volume of ${formatBytes(volumeBytes)}. ` +
        "Three snapshots and their logs may fill that volume",
      `use a volume of at least ${formatBytes(snapshots.newestBytes / snapshotShareMax)}, or delete znodes`,
      storage.dataDir,
    );
  }
  // On a small volume the server pads its log less, and removes the oldest of three snapshots in time.
  const savesSpace = mayPurgeEarly(storage.purge) && !keepsOldFiles(config, storage.purge);
  const logBytesMax = savesSpace
    ? ignoreDiskError(() => readNow(nodeDisk, findLogBytesMax(dataDirsOf(config))))
    : undefined;
  const needed =
    (savesSpace && snapshots.count >= purgeDefaults.keepSnapshots ? 1 : 2) * snapshots.newestBytes +
    Math.min(storage.logPreallocateBytes, logBytesMax ?? Infinity);
  for (const directory of new Set([storage.dataDir, storage.dataLogDir])) {
    for (const path of findOldMovedDirectories(directory)) {
      add(
        "warning",
        "old data is still on disk after being replaced by a restore or by a leader's data",
        `rm -r ${path}, if nobody needs it`,
        path,
      );
    }
    const free = readVolume(directory)?.freeBytes;
    if (free === undefined || free >= needed) continue;
    add(
      "error",
      `the disk has ${formatBytes(free)} left, and the next snapshot and log need ${formatBytes(needed)}`,
      "make room; never delete the newest snapshot or the logs since the snapshot before it",
      directory,
    );
  }
  const { ensemble } = config;
  if (ensemble === undefined) return;
  const givenMs = ensemble.initLimitTicks * config.tickMs;
  const neededMs = snapshots.newestBytes / snapshotBytesPerSecond * 1000;
  if (neededMs > givenMs) {
    const newestSize = formatBytes(snapshots.newestBytes);
    add(
      "warning",
      `a follower has ${givenMs / 1000} s to copy ${newestSize} (initLimit × tickTime)`,
      `initLimit=${Math.ceil(2 * neededMs / config.tickMs)}`,
    );
  }
}

function readVolume(directory: string) {
  return ignoreDiskError(() => nodeDisk.volumeOf(findExistingAncestor(directory)));
}

/** True if `keepOldFiles` turns the purge off, or will do so from the next start on. */
function keepsOldFiles(config: ServerConfig, purge: PurgeConfig): boolean {
  return [areOldFilesKept, needsKeepOldFiles].some((check) =>
    ignoreDiskError(() => readNow(nodeDisk, check(dataDirsOf(config), purge)))
  );
}

/** @returns The number of snapshots that the configuration does not keep. */
function countSurplusSnapshots(config: ServerConfig, count: number): number {
  const { keepSnapshots: keep, keepMs } = config.storage.purge!;
  // Only the logs tell which snapshots a time keeps, and reading them may take long.
  if (keepMs === undefined || count - keep <= surplusSnapshotsMax) return count - keep;
  const nowMs = Date.now();
  const rules = { keep, sinceMs: nowMs - keepMs, nowMs };
  const paths = ignoreDiskError(() => readNow(nodeDisk, findPurgeableFiles(dataDirsOf(config), rules))) ?? [];
  return paths.filter((path) => parseZxidFromName(basename(path), "snapshot") !== null).length;
}

/** @returns Number and size of the files of one kind in a data directory. */
function countFiles(directory: string, kind: "snapshot" | "log") {
  let count = 0, bytes = 0, newestBytes = 0, newest = -1;
  const place = join(directory, "version-2");
  for (const name of listDirectory(place)) {
    const zxid = parseZxidFromName(name, kind);
    if (zxid === null) continue;
    const { size } = statIfIntact(join(place, name)) ?? { size: 0 };
    count++;
    bytes += size;
    if (zxid > newest) [newest, newestBytes] = [zxid, size];
  }
  return { count, bytes, newestBytes };
}

/** @returns The directories of replaced data that are old enough for a server to purge. */
function findOldMovedDirectories(directory: string): string[] {
  return listDirectory(directory).filter((name) => /^version-2\.(before|replaced)-/.test(name))
    .map((name) => join(directory, name))
    .filter((path) =>
      (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity) < Date.now() - movedKeptMs
    );
}

/** A server that has never run has no data yet, so a directory that cannot be read counts as empty. */
function listDirectory(directory: string): string[] {
  return ignoreDiskError(() => nodeDisk.list(directory)) ?? [];
}
