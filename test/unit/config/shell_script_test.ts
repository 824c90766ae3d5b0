/**
 * Compares the reading of `java.env` with bash. Each line of `shell_samples.txt` is a file: ⏎ is a line
 * break, and FLAG1 is a security flag. Zoon must read those above the empty line, and refuse those below it.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { collectConfigSources } from "../../../cli/lib/server_config/config_sources.ts";
import { readJavaFlags } from "../../../src/config/java_flags.ts";
import { runProcessSync } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

const [certain, uncertain] = readFileSync(join(import.meta.dir, "shell_samples.txt"), "utf8").trim().split(
  "\n\n",
)
  .map((part) => part.split("\n"));
const directory = makeTempDir();
writeFileSync(join(directory, "more.sh"), "JVMFLAGS=-Dzookeeper.acl9=yes");
const env = { PATH: process.env.PATH, RESCUE: "no", ZOOCFGDIR: directory };

function read(sample: string) {
  const text = sample.replaceAll("⏎", "\n").replace(/FLAG(\d)/g, "-Dzookeeper.acl$1=yes");
  writeFileSync(join(directory, "java.env"), text);
  const files = collectConfigSources(undefined);
  const { entries, problems, notices } = readJavaFlags(join(directory, "zoo.cfg"), env, files);
  return { settings: Object.fromEntries(entries.map(({ key, value }) => [key, value])), problems, notices };
}

/** @returns The settings that Java would get after the sample that was read last. */
function settingsOfBash(): Record<string, string> {
  const script = '. "$ZOOCFGDIR/java.env" >&2; echo $(printenv JAVA_TOOL_OPTIONS) $SERVER_JVMFLAGS $JVMFLAGS';
  const flags = runProcessSync(["bash", "-c", script], { replacesEnv: true, env }).out;
  return Object.fromEntries(
    Array.from(flags.matchAll(/-D(zookeeper\.\w+)=(\S*)/g), (match) => match.slice(1)),
  );
}

test.each(certain)("gives the flags that bash gives: %s", (sample) => {
  expect(read(sample)).toEqual({ settings: settingsOfBash(), problems: [], notices: [] });
});

test.each(uncertain)("is refused with file and line: %s", (sample) => {
  expect(read(sample).problems[0]?.where).toBe(join(directory, "java.env:1"));
});

slowTest("two samples in one file give the flags that bash gives, or a refusal", () => {
  const all = [...certain, ...uncertain];
  const pairs = all.flatMap((first) => all.map((second) => `${first}\n${second}`));
  for (const sample of pairs.filter((_, at) => at % 23 === 0)) {
    const { settings, problems } = read(sample);
    if (problems.length === 0) expect(settings, sample).toEqual(settingsOfBash());
  }
});
