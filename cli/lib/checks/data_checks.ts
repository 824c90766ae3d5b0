import { statSync } from "node:fs";
import { join } from "node:path";
import { computeMemoryShares } from "../../../src/base/memory_budget.ts";
import { type AsyncDisk, catchDiskError, DiskError, isDiskDamage } from "../../../src/base/disk.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { memoryLimit } from "../../../src/io/process/memory_limit.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { listByZxid } from "../../../src/storage/file_names.ts";
import { describeMisplacedData, hasTxns } from "../../../src/storage/recovery/nearby_data.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { type Subtree, SubtreeSearch } from "../../../src/tree/subtree_search.ts";
import { noZnode, type ZnodeRef } from "../../../src/tree/znode_store.ts";
import { dataDirsOf, loadData, type LoadOptions } from "../server_data/load_data.ts";
import { formatBytes, formatCount } from "../kit/text/quantities.ts";
import { readDisk } from "../server_data/reading_progress.ts";
import { isLockedHere } from "../server_data/data_user.ts";
import { adviseOnDamage } from "../server_data/server_storage.ts";
import type { AddFinding } from "../status/finding.ts";
import { collectLimitFindings } from "../status/limit_findings.ts";
import { statIfIntact } from "../kit/files/stat_if_intact.ts";

/**
 * A znode is reported if its data, or the names of its children, take more than this part of jute.maxbuffer.
 */
const largePart = 0.8;
/** A znode with fewer children than this is assumed to have a child list that fits in a reply. */
const manyChildren = 1000;

/** Adds an error about missing or damaged files. */
type AddLoss = (seen: string, remedy: string, where: string) => void;

/**
 * Loads the data as a server would at its next start, and checks it. Changes nothing on the disk.
 *
 * @param pid Of the server, if it runs.
 * @returns The tree; undefined if there is no data or it does not load.
 */
export function checkData(
  config: ServerConfig,
  add: AddFinding,
  pid?: number,
): DataTree | undefined {
  const addLoss: AddLoss = (seen, remedy, where) =>
    add("error", seen, pid === undefined ? remedy : adviseOnRunningServer(config, remedy), where);
  try {
    return loadAndCheck(config, add, addLoss);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const advice = error.code === "EACCES" || error.code === "EPERM"
      ? "run doctor as the server's user"
      : "the server does not start while that lasts: check the path, its mount and the system's log (dmesg)";
    add("error", `the data cannot be read: ${error.reason}`, advice, error.path);
    return undefined;
  }
}

/** The stop that a repair needs would end the last whole copy of the data. */
function adviseOnRunningServer({ ensemble }: ServerConfig, remedy: string): string {
  return "the server is running, and if it serves clients, its memory has the data. " +
    "Export that before you stop it: zoon shell -s HOST:PORT export / data.json, with --auth if znodes are protected" +
    (ensemble === undefined ? "" : ". Restart members only one at a time") +
    ". Zoon's server replaces deleted files within about a minute, so run doctor again before you stop it. " +
    `If this error stays, stop the clients and export again; then ${remedy}. ` +
    "If znodes are missing afterwards, put them back before you start the clients: zoon shell -s HOST:PORT import -f / data.json";
}

function loadAndCheck(config: ServerConfig, add: AddFinding, addLoss: AddLoss): DataTree | undefined {
  const { dataDir, dataLogDir } = config.storage;
  const dirs = dataDirsOf(config);
  const misplaced = findMisplacedData(config);
  if (misplaced !== undefined) {
    add("error", misplaced, "run that command; the server will not start until then", dataDir);
    return undefined;
  }
  if (isWipedWhileRunning(config)) {
    addLoss(
      `${dirs.snapshots} has no snapshot, so the next start will lack the data`,
      "restart the server",
      dataDir,
    );
    return undefined;
  }
  if (!nodeDisk.exists(dirs.snapshots)) return undefined;
  checkOwners(dataDir, dirs.snapshots, add);
  checkInodes(dirs.snapshots, addLoss);
  if (dataLogDir !== dataDir && nodeDisk.exists(dirs.logs)) {
    checkOwners(dataLogDir, dirs.logs, add);
    checkInodes(dirs.logs, addLoss);
  }
  // A server creates the directory of its logs, so a missing one counts as empty.
  const disk: AsyncDisk = { ...readDisk, list: (path) => nodeDisk.exists(path) ? readDisk.list(path) : [] };
  const onVerdict: LoadOptions["onVerdict"] = ({ isAcceptedKnown, epochsText, problems }, history) => {
    if (history.isLost && config.ensemble !== undefined) {
      add(
        "warning",
        `this server has lost the history of its data, so servers in an earlier epoch will not accept that data. ${history.problem}`,
        "put one of the files back, or start the server together with the other members: it copies its leader's history",
        dataDir,
      );
    }
    if (isAcceptedKnown || problems.includes(epochsText)) return;
    add(
      "error",
      `this server may have forgotten an epoch, so it votes only when all voters are up. ${epochsText}`,
      "start it together with the other members: it writes the file again",
      dataDir,
    );
  };
  const tree = loadData(config, {
    disk,
    onVerdict,
    onMismatch: ({ seen, advice }) => add("warning", seen, advice, dataDir),
  });
  if ("problem" in tree) {
    const seen = config.ensemble === undefined
      ? "the data cannot be loaded, so the server will not start"
      : "the data cannot be trusted, so this server will not vote with it";
    addLoss(`${seen}. ${tree.problem}`, adviseOnDamage({ config, dirs, isConfigured: true }), dataDir);
    return undefined;
  }
  checkSizes(tree, config.limits.frameBytesMax, add);
  checkLimits(tree, config, add);
  return tree;
}

function checkLimits(
  { store, bytes, highestCounter }: DataTree,
  config: ServerConfig,
  add: AddFinding,
): void {
  const search = new SubtreeSearch(store);
  let largestSubtree: Subtree | undefined;
  while (largestSubtree === undefined) largestSubtree = search.step();
  const bytesMax = config.tree.bytesMax ?? computeMemoryShares(memoryLimit(config.memoryBytesMax)).tree;
  const treeSize = { bytes, bytesMax, refusedWrites: 0, largestSubtree };
  const findings = collectLimitFindings([{ server: config.storage.dataDir, highestCounter, treeSize }]);
  for (const { severity, seen, advice, where } of findings) add(severity, seen, advice, where);
}

/** @returns Why a standalone server that has data would not start; undefined if there is no such problem. */
export function findMisplacedData(config: ServerConfig): string | undefined {
  const dirs = dataDirsOf(config);
  return config.ensemble !== undefined || hasTxns(nodeDisk, dirs)
    ? undefined
    : describeMisplacedData(nodeDisk, dirs);
}

/** True if a running server has neither a snapshot nor an epoch. A start takes that for a new server. */
function isWipedWhileRunning(config: ServerConfig): boolean {
  const { snapshots } = dataDirsOf(config);
  // A new member that may not create a database has no files until it finds a leader.
  if (!isLockedHere(config.storage.dataDir) || (config.ensemble && !config.storage.createDatabase)) {
    return false;
  }
  return !nodeDisk.exists(snapshots) ||
    !nodeDisk.list(snapshots).some((name) => /^(snapshot\.|log\.|currentEpoch$)/.test(name));
}

/** A server may start without a file whose inode is damaged, but can neither replace nor remove it. */
function checkInodes(directory: string, addLoss: AddLoss): void {
  for (const path of nodeDisk.list(directory).map((name) => join(directory, name))) {
    const error = catchDiskError(() => nodeDisk.sizeOf(path));
    if (error === null || !isDiskDamage(error)) continue;
    const advice = "stop the server, unmount the file system, and repair it";
    addLoss(`this file cannot be used: ${error.reason}`, advice, path);
  }
}

/** After a start as root, the server's own user can no longer write its files. */
function checkOwners(directory: string, data: string, add: AddFinding): void {
  const owner = statSync(directory).uid;
  const files = [...listByZxid(nodeDisk, data, "log"), ...listByZxid(nodeDisk, data, "snapshot")];
  const paths = [data, ...files.map(({ path }) => path)];
  const foreign = paths.filter((path) => (statIfIntact(path)?.uid ?? owner) !== owner);
  if (foreign.length === 0) return;
  add(
    "error",
    `${formatCount(foreign.length, "file has", "files have")} a different owner than ${directory}, ` +
      `such as ${foreign[0]}`,
    `chown -R --reference=${directory} ${data}`,
    directory,
  );
}

function checkSizes({ store }: DataTree, bytesMax: number, add: AddFinding): void {
  const names = new JuteWriter();
  let largest = { path: "", bytes: 0, what: "" };
  const consider = (ref: ZnodeRef, bytes: number, what: string) => {
    if (bytes > largest.bytes) largest = { path: store.pathOf(ref) || "/", bytes, what };
  };
  const waiting = [store.root];
  for (let ref = waiting.pop(); ref !== undefined; ref = waiting.pop()) {
    const dataBytes = store.dataLengthOf(ref);
    if (dataBytes > largest.bytes) consider(ref, dataBytes, "data");
    if (store.numChildrenOf(ref) >= manyChildren) {
      names.reset();
      store.writeChildren(ref, names);
      consider(ref, names.length, `the names of its ${store.numChildrenOf(ref)} children`);
    }
    for (let child = store.firstChildOf(ref); child !== noZnode; child = store.nextSiblingOf(child)) {
      waiting.push(child);
    }
  }
  const { path, bytes, what } = largest;
  if (bytes < largePart * bytesMax) return;
  add(
    bytes > bytesMax ? "error" : "warning",
    `${path} is near the message size limit: ${formatBytes(bytes)} of ${formatBytes(bytesMax)} for ${what}`,
    `split it, or raise jute.maxbuffer (now ${bytesMax}) on all servers and clients`,
  );
}
