import { ConfigError, describeConfigProblem, isSecret } from "../../src/config/config_error.ts";
import { explainIgnoredLine } from "../../src/config/key_report.ts";
import { loadServerConfig } from "../../src/config/zoo_cfg.ts";
import { wrongUsage } from "../lib/kit/errors.ts";
import { readFile } from "../lib/kit/files/read_file.ts";
import { previewServerZooCfg, serverPaths } from "../lib/local_ensemble/ensemble_directory.ts";
import type { Layout } from "../lib/local_ensemble/layout.ts";
import { isOwnKey, newServerZooCfg, type Setting } from "../lib/local_ensemble/server_zoo_cfg.ts";

/**
 * Reads the keys of zoo.cfg that flags set.
 *
 * @throws {CliError} If one is malformed, or the launcher sets it.
 */
export function parseSettings(
  { tickTime, set = [] }: { readonly tickTime?: number; readonly set?: readonly string[] },
): Setting[] {
  const settings = set.map(readSetting);
  return tickTime === undefined ? settings : [["tickTime", String(tickTime)], ...settings];
}

function readSetting(text: string): Setting {
  const at = text.indexOf("=");
  const key = text.slice(0, at).trim();
  const shown = isSecret(text) ? "***" : text;
  if (at < 1 || !/^[\w.]+$/.test(key)) {
    throw wrongUsage(`--set ${shown} must be a key and a value, such as --set snapCount=1000`);
  }
  if (isOwnKey(key)) {
    throw wrongUsage(
      `--set ${shown}: "zoon ensemble" sets ${key} itself; use --data-dir, --base-port or --observers`,
    );
  }
  return [key, text.slice(at + 1).trim()];
}

/** @returns A message for each setting with a wrong key or value that the servers would ignore. */
export function findIgnoredSettings(settings: readonly Setting[]): string[] {
  return settings.flatMap(([key, value]) => {
    const reason = explainIgnoredLine(key, value);
    // The value of a misspelt key may be a secret.
    return reason === undefined ? [] : `a setting would be ignored: ${reason}`;
  });
}

/**
 * Checks the zoo.cfg that settings lead to, before anything is written.
 *
 * @param before Layout of the existing ensemble; undefined for a new one.
 * @returns A notice for the settings that only Apache acts on.
 * @throws {CliError} With all that is wrong.
 */
export function checkSettings(
  dataDir: string,
  layout: Layout,
  settings: readonly Setting[],
  before: Layout | undefined,
): string[] {
  if (settings.length === 0) return [];
  const [server] = layout.servers;
  const { id } = server;
  const { config, data } = serverPaths(dataDir, id);
  const text = before === undefined
    ? newServerZooCfg(layout, server, data, settings)
    : previewServerZooCfg(dataDir, layout, server, settings, before);
  try {
    const { notices } = loadServerConfig({
      file: config,
      overrides: [],
      serverId: id,
      readFile: (path) => path === config ? Buffer.from(text, "latin1") : readFile(path),
    });
    return notices.flatMap(({ kind, message, fields }) =>
      kind === "unused keys" ? `${message}: ${fields.keys}` : []
    );
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw wrongUsage(error.problems.map(describeConfigProblem).join("\n"));
  }
}
