import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { CliError } from "../../lib/kit/errors.ts";
import { installedConfig } from "../../lib/kit/files/installed_config.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { findStorage } from "../../lib/server_files/server_storage.ts";
import { isEnsemble } from "../../lib/servers/ensemble_directory.ts";

/**
 * @param config Of the server whose data is damaged. It has no members if only a data directory was named.
 * @param installed The zoo.cfg of the installed server.
 * @returns A sentence that says where a backup can come from instead.
 */
export function suggestOtherMember(config: ServerConfig, installed: string = installedConfig): string {
  const dataDir = resolve(config.storage.dataDir);
  const { ensemble, serverId } = config.ensemble === undefined
    ? findConfig(dataDir, installed) ?? config
    : config;
  const other = ensemble?.membership.servers.find(({ id }) => id !== serverId);
  if (other === undefined) {
    return "If the server is a member of an ensemble, save the data of another member: " +
      "the server.N lines of its zoo.cfg name them";
  }
  const local = dirname(dirname(dataDir));
  const home = join(local, String(other.id));
  return isEnsemble(local) && existsSync(home)
    ? `Save the data of another member: zoon backup save ${quoteForShell(home)} FILE`
    : `Save the data of another member, such as server.${other.id} on ${other.addresses[0].host}`;
}

/**
 * @returns The configuration of the server with this data directory; undefined if it is in none of the usual
 *   places.
 */
function findConfig(dataDir: string, installed: string): ServerConfig | undefined {
  for (const path of [join(dirname(dataDir), "zoo.cfg"), installed]) {
    if (!existsSync(path)) continue;
    try {
      const { config } = findStorage(path);
      if (resolve(config.storage.dataDir) === dataDir) return config;
    } catch (error) {
      // Ignore the error: the file may belong to another server, and reporting the damage matters more.
      if (!(error instanceof CliError)) throw error;
    }
  }
  return undefined;
}
