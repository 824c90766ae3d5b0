/** Keeps the user's environment variables from the tests. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../../packaging/repository.ts";

/** Without these, the tests could not find programs or write files. */
const needed = ["PATH", "HOME", "TMPDIR"];

/** What changes the work or the output of the programs that tests run. Settings for downloads stay. */
const toolVariables = [
  "BUN_(?!JSC_|TEST_|INSTALL|CONFIG_REGISTRY).*|NODE_(?!EXTRA_CA_CERTS).*|DEBUG",
  "FORCE_COLOR|CLICOLOR.*|COLORTERM|COLUMNS|LINES|LC_.*|LANGUAGE",
  "BASH_ENV|ENV|CDPATH|SHELLOPTS|BASHOPTS|POSIXLY_CORRECT|ZDOTDIR|TAR_OPTIONS|GZIP",
  "GIT_(?:DIR|WORK_TREE|INDEX_FILE)|KRB5.*|CLASSPATH|ZOO_.*|ZK_.*|JMX.*",
];

/** @returns The variables that the guide lists. A name that ends with `…` stands for all that begin so. */
export function listZoonVariables(): string[] {
  const page = readFileSync(join(root, "docs", "reference", "environment.md"), "utf8");
  return [...page.matchAll(/`([A-Z_][A-Z\d_]+…?)[`=]/g)].map(([, name]) => name)
    .filter((name) => !needed.includes(name));
}

/** Removes each variable that Zoon or its tools read, for this process and those that it starts. */
export function removeUserVariables(): void {
  const patterns = [...listZoonVariables().map((name) => name.replace("…", ".*")), ...toolVariables];
  const pattern = new RegExp(`^(?:${patterns.join("|")})$`);
  for (const name of Object.keys(process.env)) if (pattern.test(name)) delete process.env[name];
  // Programs must print English, and read file names as UTF-8.
  process.env.LANG = process.platform === "darwin" ? "en_US.UTF-8" : "C.UTF-8";
  process.env.TZ = "UTC";
}
