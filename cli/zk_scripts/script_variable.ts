import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { readText } from "../../src/config/config_file.ts";
import type { Environment } from "../../src/config/java_flags.ts";
import { ShellScript } from "../../src/config/shell_script.ts";
import { readFile } from "../kit/files/read_file.ts";

/** Scripts beside zoo.cfg that Apache's and Debian's start scripts run first. */
const scripts = ["zookeeper-env.sh", "java.env", "environment"] as const;

/**
 * @returns A variable as Apache's start script would have it: from the scripts beside zoo.cfg, else from the
 *   environment.
 */
export function scriptVariable(name: string, zooCfg: string): string | undefined {
  const directory = dirname(zooCfg);
  const known: Environment = { ...process.env, ZOOCFGDIR: directory };
  const include = (path: string) => readText(path, { readFile });
  const script = new ShellScript({ variable: (each) => known[each], include });
  for (const each of scripts) script.run(include(join(directory, each)) ?? "", each);
  const written = (character: string) => {
    const gap = script.gapOf(character);
    return gap === undefined ? character : gap.isUnset ? "" : gap.text;
  };
  return Array.from(script.valueOf(name) ?? "", written).join("") || undefined;
}

/** @returns Where ZooKeeper's scripts find the zoo.cfg. They treat an empty value as a missing one. */
export function configPath(given?: string, givenDirectory?: string): string {
  const file = given || process.env.ZOOCFG || "zoo.cfg";
  const directory = givenDirectory || undefined;
  if (file.includes("/")) return resolve(file);
  const beside = join(dirname(process.argv0), "..", "conf");
  const directories = [
    directory,
    process.env.ZOOCFGDIR || undefined,
    beside,
    "/etc/zookeeper/conf",
    "/conf",
    "/opt/bitnami/zookeeper/conf",
  ]
    .filter((each) => each !== undefined);
  const found = directory ?? directories.find((each) => existsSync(join(each, file))) ?? directories[0];
  return resolve(found, file);
}
