import { ConfigError } from "../../src/config/config_error.ts";
import { writeErr } from "../kit/output.ts";
import { configPath, scriptVariable } from "./script_variable.ts";

const variable = "CLIENT_JVMFLAGS";

/**
 * Sets the variable with the flags for clients as Apache's zkCli.sh does: from the scripts beside zoo.cfg.
 */
export function takeClientFlags(): void {
  try {
    const flags = scriptVariable(variable, configPath("zoo.cfg"));
    if (flags !== undefined) process.env[variable] = flags;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    writeErr(`${error.message}. The settings for clients in it are ignored\n`);
  }
}
