import { enabledFourLetterWords, FourLetterSettings } from "../admin/four_letter_words.ts";
import type { AdminActions, LeadershipActions } from "../admin/status_view.ts";
import { tlsLines } from "../admin/words/tls_lines.ts";
import { type Disk, unlessDiskError } from "../base/disk.ts";
import type { ServerConfig } from "../config/server_config.ts";
import type { ClientHub } from "../serving/client_hub.ts";
import type { DataDirs } from "../storage/data_dirs.ts";
import type { Database } from "../storage/database.ts";
import { joinPath, listDated } from "../storage/file_names.ts";
import type { ServerEnvironment } from "./environment.ts";
import { HubStatus, type HubStatusParts } from "./status.ts";

interface ShownParts
  extends Pick<HubStatusParts, "metrics" | "boundPort" | "ensembleStatus" | "ensembleConfig"> {
  readonly config: ServerConfig;
  readonly world: ServerEnvironment;
  readonly dirs: DataDirs;
  readonly database: Database;
  readonly leadership: LeadershipActions | undefined;
}

/** Lets a server tell its state by four-letter words and HTTP commands. */
export function showStatus(
  hub: ClientHub,
  { config, world, dirs, database, leadership, ...parts }: ShownParts,
): void {
  const { disk, clock } = world;
  const status = new HubStatus({
    ...parts,
    hub,
    clock,
    handshakes: world.network.handshakes,
    certificates: world.certificates,
    process: world.process,
    config: {
      clientPort: config.client?.port ?? -1,
      secureClientPort: config.tls?.port?.port ?? -1,
      snapshotDir: world.absolutePath(dirs.snapshots),
      logDir: world.absolutePath(dirs.logs),
      tickMs: config.tickMs,
      maxClientConnections: config.limits.connectionsPerAddressMax,
      minSessionTimeoutMs: config.minSessionTimeoutMs,
      maxSessionTimeoutMs: config.maxSessionTimeoutMs,
      listenBacklog: config.listenBacklog,
      serverId: config.serverId ?? 0,
    },
    sessionlessConnectionMs: config.limits.sessionlessConnectionMs,
    directoryBytes: (directory) => directoryBytes(disk, directory),
    diskError: () => database.diskError ?? undefined,
    logRange: () => ({
      firstZxid: listDated(disk, dirs.logs, "log")[0]?.zxid ?? 0,
      snapshotZxid: database.snapshots.last?.zxid ?? 0,
    }),
  });
  const words = enabledFourLetterWords(config.fourLetterWhitelist, config.readOnlyMode);
  hub.words.show(status, new FourLetterSettings(words, { ...resetsOf(hub), leadership }, tlsLines(config)));
}

function resetsOf(hub: ClientHub): AdminActions {
  return {
    resetConnectionStats: () => {
      for (const connection of hub.connections.all()) connection.stats.reset();
    },
  };
}

function directoryBytes(disk: Disk, directory: string): number {
  // A file that was purged meanwhile has no size.
  const sizeOf = (name: string) =>
    unlessDiskError(() => disk.sizeOf(joinPath(directory, name)), "ENOENT") ?? 0;
  return disk.list(directory).reduce((bytes, name) => bytes + sizeOf(name), 0);
}
