import type { LogFields } from "../../src/base/log.ts";
import type { TraceEvent } from "../../src/base/trace.ts";
import { listByZxid } from "../../src/storage/file_names.ts";
import { missingFileText, repairedText } from "../../src/storage/needed_files.ts";
import type { Chance } from "../kit/memory/chance.ts";
import type { SimServer } from "./machine/sim_server.ts";
import { imageOf, readImage } from "./operator/machines.ts";
import type { SimEnsemble } from "./sim_ensemble.ts";

const dataDirectory = "/data/version-2";
/** A server with many files looks seldom, and then waits a minute if no snapshot is left. In ms. */
const repairMsMax = 300_000;

interface Deletion {
  readonly path: string;
  readonly putBack: () => void;
  /** The server has logged that this file is missing. */
  isReported: boolean;
}

/**
 * Deletes logs and snapshots of running servers, as `rm` and purge scripts do.
 *
 * A server that reads its files again before it has replaced them loses data, as the guide says. So the files
 * are put back if its process ends, or if it is about to load its tree again. But once the server has logged
 * that it no longer needs a file, that file stays deleted. So all checkers hold as ever.
 */
export class DeletedFiles {
  readonly #ensemble: SimEnsemble;
  readonly #chance: Chance;
  /** The files that would be put back. */
  readonly #deletions = new Map<SimServer, Deletion[]>();
  /** Servers that may read their files before they serve again. */
  readonly #mayReload = new Set<SimServer>();

  constructor(ensemble: SimEnsemble, chance: Chance) {
    this.#ensemble = ensemble;
    this.#chance = chance;
    ensemble.listeners.push({
      onTrace: (server, event) => this.#onTrace(server, event),
      onEnded: (server) => this.#putBack(server),
      onLog: (server, _level, message, fields) => this.#onLog(server, message, fields),
    });
  }

  /** @returns The paths that it has deleted. */
  strike(server: SimServer): string[] {
    const { disk } = server;
    if (!server.isServing || this.#mayReload.has(server)) return [];
    const chance = this.#chance;
    const list = (kind: "log" | "snapshot") => listByZxid(disk, dataDirectory, kind).map(({ path }) => path);
    const [logs, snapshots] = [list("log"), list("snapshot")];
    const oldest = (paths: string[]) => paths.slice(0, -chance.whole(1, 3));
    const paths = chance.pick([
      logs,
      logs,
      logs.slice(-1),
      logs.slice(-2, -1),
      snapshots.slice(-1),
      [...oldest(logs), ...oldest(snapshots)],
      [...logs, ...snapshots],
    ]);
    const deletions = paths.map((path) => ({
      path,
      putBack: this.#ensemble.deleteFile(server, path),
      isReported: false,
    }));
    this.#deletions.set(server, [...this.#deletions.get(server) ?? [], ...deletions]);
    return paths;
  }

  /** Each server must come to have whole data again, with all txns. The ensemble must be quiet. */
  demandRepairs(): void {
    const ensemble = this.#ensemble;
    const { lastZxid } = ensemble.history;
    const isRepaired = (server: SimServer) => {
      const { damages, tree } = readImage(imageOf(server));
      return damages.length === 0 && tree.lastProcessedZxid >= lastZxid;
    };
    for (const server of this.#deletions.keys()) {
      const untilMs = ensemble.nowMs + repairMsMax;
      while (ensemble.violations.length === 0 && server.isServing && !isRepaired(server)) {
        if (ensemble.nowMs > untilMs) {
          return ensemble.report(
            "DeletedFilesAreReplaced",
            `the next start of server ${server.id} would lack data`,
          );
        }
        ensemble.run(5000);
      }
    }
  }

  #onTrace(server: SimServer, event: TraceEvent): void {
    if (event.kind === "established" || event.kind === "upToDate") this.#mayReload.delete(server);
    if (event.kind === "refuse" || (event.kind === "receive" && ["TRUNC", "SNAP"].includes(event.packet))) {
      this.#beforeReading(server);
    }
  }

  #onLog(server: SimServer, message: string, { file }: LogFields): void {
    // After a failed fsync the server truncates its log. Otherwise the file would return with unsafe txns.
    if (message.endsWith("the server must stop")) this.#beforeReading(server);
    const deletions = this.#deletions.get(server);
    if (deletions === undefined) return;
    if (message === repairedText) this.#deletions.set(server, deletions.filter((each) => !each.isReported));
    if (message !== missingFileText) return;
    for (const deletion of deletions) deletion.isReported ||= deletion.path === file;
  }

  #beforeReading(server: SimServer): void {
    this.#mayReload.add(server);
    this.#putBack(server);
  }

  #putBack(server: SimServer): void {
    for (const { putBack } of this.#deletions.get(server)?.splice(0) ?? []) putBack();
  }
}
