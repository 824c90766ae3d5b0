/**
 * The directory of a copy. A file in it names the source. Only a directory with that file may be continued or
 * promoted.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import { failure } from "../../lib/kit/errors.ts";
import { dataDirsOf } from "../../lib/server_data/load_data.ts";
import { readFile } from "../../lib/kit/files/read_file.ts";
import { collectConfigSources } from "../../lib/server_config/config_sources.ts";
import type { ServerStorage } from "../../lib/server_data/server_storage.ts";

const sourceSchema = z.object({
  /** Version of this file's format. */
  zoonMirror: z.literal(1),
  /** Servers that the copy comes from, as the user named them. */
  source: z.string(),
});

const pathOf = (directory: string) => join(directory, ".zoon.mirror");

/**
 * @returns The data of a copy. A zoo.cfg in the directory does not matter: it may name the data of another
 *   server.
 */
export function makeMirrorStorage(directory: string): ServerStorage {
  const { config } = loadServerConfig(collectConfigSources(undefined, { dataDir: directory }));
  return { config, dirs: dataDirsOf(config), isConfigured: false };
}

/** @returns The source servers recorded in a mirror's directory; undefined if none are. @throws {CliError} */
export function readSource(directory: string): string | undefined {
  const path = pathOf(directory);
  const bytes = readFile(path);
  if (bytes === undefined) return undefined;
  try {
    return sourceSchema.parse(JSON.parse(new TextDecoder().decode(bytes))).source;
  } catch {
    throw failure(`${path} is damaged, or was written by a newer zoon`);
  }
}

/** Records the source servers in a directory, and creates the directory if needed. */
export function writeSource(directory: string, source: string): void {
  // Data may be secret, and ACLs hold password hashes.
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  writeFileSync(pathOf(directory), `${JSON.stringify({ zoonMirror: 1, source })}\n`);
}

export function removeSource(directory: string): void {
  rmSync(pathOf(directory), { force: true });
}
