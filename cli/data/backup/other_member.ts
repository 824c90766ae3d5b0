import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { findConfiguredStorage } from "../../lib/server_data/server_storage.ts";
import { isEnsemble } from "../../lib/local_ensemble/ensemble_directory.ts";

/**
 * @param config Of the server whose data is damaged. It has no members if only a data directory was named.
 * @param installed The zoo.cfg of the installed server.
 * @returns A sentence that says where a backup can come from instead.
 */
export function suggestOtherMember(config: ServerConfig, installed?: string): string {
  const dataDir = resolve(config.storage.dataDir);
  const { ensemble, serverId } = config.ensemble === undefined
    ? findConfiguredStorage(dataDir, installed)?.config ?? config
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
