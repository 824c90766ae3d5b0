import type { ConfigEntry } from "../../../src/config/entries.ts";
import { ConfigError, type LoadedConfig, loadServerConfig } from "../../../src/config/zoo_cfg.ts";

/** Files by path, and flags, in the place of a disk and a command line. */
export interface LoadInput {
  cfg?: string;
  files?: Record<string, string | Uint8Array>;
  flags?: Record<string, string>;
  serverId?: number;
  environment?: Record<string, string>;
  directories?: readonly string[];
  isWindows?: boolean;
}

/** Loads a configuration of which `cfg`, if given, is `zoo.cfg`. */
export function load(
  { cfg, files = {}, flags = {}, serverId, environment, directories = [], isWindows }: LoadInput,
): LoadedConfig {
  const all: Record<string, string | Uint8Array> = cfg === undefined ? files : { ...files, "zoo.cfg": cfg };
  const overrides: ConfigEntry[] = Object.entries(flags).map(
    ([key, value]) => ({ key, value, where: `--${key}`, override: true }),
  );
  return loadServerConfig({
    file: cfg === undefined && files["zoo.cfg"] === undefined ? undefined : "zoo.cfg",
    overrides,
    serverId,
    environment,
    isWindows,
    isDirectory: (path) => directories.includes(path),
    readFile: (path) => {
      const content = all[path];
      return typeof content === "string" ? new TextEncoder().encode(content) : content;
    },
  });
}

/** @returns The message of the refusal. @throws {Error} When the configuration is taken. */
export function refusal(input: LoadInput): string {
  try {
    load(input);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  throw new Error("the configuration was taken");
}
