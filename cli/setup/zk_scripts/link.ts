/**
 * Handles invocation through a symbolic link named `zkServer.sh` or similar, rather than through a script.
 */
import { existsSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { envFilesVariable } from "../../../src/config/env_files.ts";
import { flagVariables } from "../../lib/connect/apache_client_settings.ts";
import { replaceProcess } from "../../lib/kit/process/replace_process.ts";
import { getOwnCommand } from "../../lib/kit/self.ts";
import { chooseConfigDirectory, readEnvFileVariable } from "../../lib/server_config/installation.ts";
import { generateLinkScript } from "./script_text.ts";

/**
 * Replaces this process by a shell that runs the script of this name. On a system without a shell, it sets
 * the variables that the script would export, and returns.
 *
 * @param calledAs The link's path, or its name if it was found through `PATH`.
 * @returns The arguments without `--config DIR`.
 */
export function replaceProcessWithScript(calledAs: string, words: readonly string[]): readonly string[] {
  const { env } = process, name = basename(calledAs);
  const link = name === calledAs ? Bun.which(name) ?? name : calledAs;
  if (existsSync("/bin/sh")) {
    const shell = Bun.which("bash") ?? ["/bin/bash", "/usr/bin/bash"].find(existsSync) ?? "/bin/sh";
    replaceProcess(shell, ["sh", "-c", generateLinkScript(link, getOwnCommand()), link, ...words]);
  }
  const isServer = name === "zkServer.sh";
  const all = isServer ? words.flatMap((word) => /^(--config)=(.*)/s.exec(word)?.slice(1) ?? word) : words;
  const at = all.slice(0, isServer ? -1 : 1).indexOf("--config");
  const rest = at < 0 ? all : all.toSpliced(at, 2);
  env.ZOOBINDIR = resolve(dirname(link));
  env.ZOOCFGDIR = (at >= 0 && all[at + 1]) || chooseConfigDirectory(isServer ? rest[1] : undefined);
  env[envFilesVariable] = "unread";
  // Only the client needs its JVM flags loaded here: a server reads them itself.
  for (const each of name === "zkCli.sh" ? flagVariables : ["ZOOCFG"]) {
    env[each] = readEnvFileVariable(each) ?? "";
  }
  return rest;
}
