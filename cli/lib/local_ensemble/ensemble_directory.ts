/**
 * The directory of a local ensemble:
 *
 *     ensemble.json    servers and ports; marks the directory as an ensemble's
 *     zoon.pid         process id of the launcher
 *     control.sock     socket for commands from other terminals
 *     <id>/zoo.cfg     configuration of a server; its dynamic files are beside it
 *     <id>/zoon.pid    process id of the server, while it runs
 *     <id>/zoon.log    log of all runs, the latest at the end
 *     <id>/data/       myid and version-2, as for Apache's server
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { decodeLatin1 } from "../../../src/base/bytes.ts";
import { normalizeToUtf8 } from "../../../src/base/text_files.ts";
import { parseProperties } from "../../../src/base/properties_file.ts";
import { launcherSocketName } from "../connect/which_server/launcher_socket.ts";
import { launcherPidName, layoutName } from "../connect/which_server/running_ensemble.ts";
import type { Layout, PlannedServer } from "./layout.ts";
import { newServerZooCfg, type Setting, withPorts, withSettings } from "./server_zoo_cfg.ts";
import { writeAtomically } from "../kit/files/replace_file.ts";

export type ServerPaths = Readonly<ReturnType<typeof serverPaths>>;

/** @returns The absolute paths of a server's files. */
export function serverPaths(directory: string, id: number) {
  const home = resolve(directory, String(id));
  return {
    home,
    config: join(home, "zoo.cfg"),
    data: join(home, "data"),
    pidFile: join(home, "zoon.pid"),
    log: join(home, "zoon.log"),
  };
}

/** @returns The file with the launcher's process id. */
export function launcherPidFile(directory: string): string {
  return resolve(directory, launcherPidName);
}

/** @returns The launcher's socket. */
export function launcherSocketPath(directory: string): string {
  return resolve(directory, launcherSocketName);
}

export function isEnsemble(directory: string): boolean {
  return existsSync(join(directory, layoutName));
}

/** Deletes the servers of an ensemble with their data. Other files in the directory stay. */
export function wipeEnsemble(directory: string, layout: Layout): void {
  for (const { id } of layout.servers) {
    rmSync(serverPaths(directory, id).home, { recursive: true, force: true });
  }
  rmSync(join(directory, layoutName), { force: true });
}

/**
 * Writes the files of all servers. In existing files only the given settings change, and the paths if the
 * directory was moved: edits by hand stay.
 *
 * @param before The layout until now, if it had other ports.
 */
export function writeEnsemble(
  directory: string,
  layout: Layout,
  settings: readonly Setting[],
  before: Layout = layout,
): void {
  // This file is written first, so that after a crash the next start knows the ensemble and writes the
  // missing files.
  const stored = { zoonEnsemble: 1, basePort: layout.basePort, nodes: layout.servers };
  writeText(join(directory, layoutName), `${JSON.stringify(stored, null, 2)}\n`);
  for (const server of layout.servers) {
    const { home, config } = serverPaths(directory, server.id);
    const planned = previewServerZooCfg(directory, layout, server, settings, before);
    writeMissingFiles(directory, server, () => planned);
    for (const path of listDynamicFiles(home)) {
      const text = readConfigText(path);
      const moved = withPorts(text, before, layout);
      if (moved !== text) writeText(path, moved);
    }
    if (readFileSync(config, "latin1") !== planned) writeText(config, planned);
  }
}

/** Gives a server its data directory, myid and zoo.cfg if it lacks them, as when it is new or was wiped. */
export function writeMissingFiles(
  directory: string,
  server: PlannedServer,
  formatZooCfg: (dataDir: string) => string,
): void {
  const { config, data } = serverPaths(directory, server.id);
  mkdirSync(data, { recursive: true });
  const myid = join(data, "myid");
  if (!existsSync(myid)) writeText(myid, `${server.id}\n`);
  if (!existsSync(config)) writeText(config, formatZooCfg(data));
}

/** @returns The text that {@link writeEnsemble} would write to a server's zoo.cfg. */
export function previewServerZooCfg(
  directory: string,
  layout: Layout,
  server: PlannedServer,
  settings: readonly Setting[],
  before: Layout,
): string {
  const { home, config, data } = serverPaths(directory, server.id);
  if (!existsSync(config)) return newServerZooCfg(layout, server, data, settings);
  const text = withPorts(readConfigText(config), before, layout);
  const moved = withSettings(text, [["dataDir", data], ...settings]);
  const dynamic = parseProperties(moved).get("dynamicConfigFile")?.value;
  if (dynamic === undefined) return moved;
  const here = join(home, basename(dynamic));
  return existsSync(here) ? withSettings(moved, [["dynamicConfigFile", here]]) : moved;
}

/** @returns The zoo.cfg.dynamic files, where a reconfiguration stores the server list (QuorumPeerConfig). */
function listDynamicFiles(home: string): string[] {
  return readdirSync(home).filter((name) => name.startsWith("zoo.cfg.dynamic")).map((name) =>
    join(home, name)
  );
}

/**
 * Reads a file so that it can be edited and written back by {@link writeText} without a change to other
 * bytes.
 */
function readConfigText(path: string): string {
  return decodeLatin1(normalizeToUtf8(readFileSync(path)));
}

/** Writes a file atomically, with one byte for each character. */
function writeText(path: string, text: string): void {
  writeAtomically(path, Buffer.from(text, "latin1"));
}
