/**
 * What accidents and operators do to the files of a simulated server that is stopped. The commands run the
 * product's own storage code.
 */
import type { WaitingStatus } from "../../../src/admin/status_view.ts";
import { decodeLatin1 } from "../../../src/base/bytes.ts";
import type { Decision } from "../../../src/protocol/data_summary.ts";
import { parseMembershipText } from "../../../src/quorum/membership_text.ts";
import { withOnlyMember } from "../../../src/quorum/only_member.ts";
import { parseZxidFromName, syncMarkerName } from "../../../src/storage/file_names.ts";
import { applyOperatorDecision, findOldData, replaceData } from "../../../src/storage/recovery/restore.ts";
import { salvageDataFiles, type Survivor } from "../../../src/storage/recovery/survivor.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { makeTree } from "../../kit/serving/pipeline.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { viewOf } from "../../kit/serving/status.ts";
import { serverLine } from "../sim_config.ts";
import type { Harm } from "./plans.ts";

const directory = "/data/version-2";
const dirs = { snapshots: directory, logs: directory };
const zooCfg = "/conf/zoo.cfg";

export type Machine = Pick<SimServer, "id" | "disk">;

/** The files of a data directory, by path. */
export type Image = ReadonlyMap<string, Uint8Array>;

export function imageOf({ disk }: Machine): Image {
  return new Map([...disk.files()].filter(([path]) => path.startsWith(`${directory}/`)));
}

/** Replaces the data directory. With an empty image, that is `rm -r`. */
export function setBack(server: Machine, image: Image): void {
  for (const path of imageOf(server).keys()) server.disk.lose(path);
  for (const [path, bytes] of image) server.disk.put(path, bytes);
}

/** @returns All that can be read of the files, also behind damage. */
export function readImage(image: Image): Survivor {
  const disk = new MemoryDisk();
  disk.makeDirectory(directory);
  for (const [path, bytes] of image) disk.put(path, bytes);
  return salvageDataFiles(disk, dirs, makeTree(), 1 << 20);
}

/** @returns Paths of the txn logs, the oldest first. */
export function logsOf(server: Machine): string[] {
  const zxidOf = (path: string) => parseZxidFromName(path.slice(directory.length + 1), "log") ?? -1;
  return [...imageOf(server).keys()].filter((path) => zxidOf(path) >= 0).sort((one, other) =>
    zxidOf(one) - zxidOf(other)
  );
}

export function hasSnapshot({ disk }: Machine): boolean {
  return disk.list(directory).some((name) => parseZxidFromName(name, "snapshot") !== null);
}

export function hasSyncMarker({ disk }: Machine): boolean {
  return disk.exists(`${directory}/${syncMarkerName}`);
}

/** Changes a byte of the txn that created a znode. @returns False if no log has it. */
export function damage(server: Machine, znode: string): boolean {
  return logsOf(server).some((path) => {
    const bytes = server.disk.bytesOf(path);
    const at = decodeLatin1(bytes).indexOf(znode);
    if (at < 0) return false;
    bytes[at]++;
    server.disk.put(path, bytes);
    return true;
  });
}

/** Harms a small file, if it exists. @param earlier The files to which it may be set back. */
export function harmFile({ disk }: Machine, harm: Harm, name: string, earlier: Image): void {
  const path = `${directory}/${name}`;
  if (!disk.exists(path)) return;
  const bytes = disk.bytesOf(path);
  const harmed = {
    damage: bytes.map((byte, at) => at === 0 ? byte ^ 1 : byte),
    cut: bytes.slice(0, bytes.length >> 1),
    drop: undefined,
    "set back": earlier.get(path),
  }[harm];
  if (harmed === undefined) disk.lose(path);
  else disk.put(path, harmed);
}

/** As `zoon backup restore --move-old`, for a backup of these files. */
export function restore(server: Machine, backup: Image): void {
  replace(server, readImage(backup), "restore", [findOldData(server.disk, dirs)]);
}

/** As `zoon backup repair`. @returns False if there is nothing to repair. */
export function repair(server: Machine): boolean {
  const survivor = readImage(imageOf(server));
  if (survivor.damages.length > 0) replace(server, survivor, "repair", [survivor.old]);
  return survivor.damages.length > 0;
}

/** As `zoon recover-quorum`. @returns False if there is no data. */
export function recoverQuorum(server: Machine): boolean {
  const survivor = readImage(imageOf(server));
  if (survivor.old.files.length === 0) return false;
  replace(server, survivor, "recover-quorum", [survivor.old]);
  const alone = withOnlyMember(
    decodeLatin1(server.disk.bytesOf(zooCfg)),
    parseMembershipText(`${serverLine(server.id, "participant")}\nversion=0`).servers[0],
  );
  server.disk.put(zooCfg, new TextEncoder().encode(alone));
  return true;
}

export function initialize({ disk }: Machine): void {
  disk.put("/data/initialize", new Uint8Array());
}

function replace(
  { disk }: Machine,
  { tree }: Survivor,
  kind: Decision["kind"],
  seen: Survivor["old"][],
): void {
  const history = applyOperatorDecision(tree, { kind, seen, wallMs: 1 });
  replaceData(disk, { dirs, tree, history, old: findOldData(disk, dirs), aside: "version-2.before-1" });
}

/** @returns What `mntr` says of a server that serves nobody. */
export function waitingOf({ running }: SimServer): WaitingStatus | undefined {
  return running === null ? undefined : viewOf(running).ensemble?.waiting;
}
