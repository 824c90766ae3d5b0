/** Which tests run with the executables for musl and for arm64. */
import { join, relative } from "node:path";
import { root } from "../../packaging/repository.ts";
import { builtVariable } from "../kit/runner/run_variables.ts";
import { makeScriptSuite, serverFlags, type Suite, type TestSuite } from "../kit/runner/suites.ts";
import { listTestFiles } from "../kit/runner/test_command.ts";

const [musl, arm64] = ["linux-x64-musl", "linux-arm64"];
export const launchedPlatforms: readonly string[] = [musl, arm64];

/** The files of test/e2e that do not run with musl, each with the reason. */
const notWithMusl: Readonly<Record<string, string>> = {
  "packaging/clone": "it builds and runs an executable for this machine",
  "packaging/debian_package": "it has a script in the place of the executable",
  "packaging/npm_package": "that package runs on this machine's Bun",
  "packaging/release": "it has scripts in the place of the executables",
};

/** An emulator needs seconds for each start, so it gets only these. A text chooses tests by their title. */
const onArm64: Readonly<Record<string, readonly [file: string, title?: string]>> = {
  "kill -9": ["e2e/storage/kill9"],
  "faults": ["e2e/smoke", "the ensemble serves through each fault"],
  "TLS": ["e2e/cli/ensemble/ensemble_tls"],
  "Kerberos": ["interop/mixed_kerberos"],
  "workers": ["e2e/server/workers", "a worker that is killed under load"],
  "prompt": ["e2e/cli/shell/shell_tty", "takes keys again after Ctrl-Z and fg"],
  "lock": ["e2e/cli/coordinate/coordinate", "at a terminal"],
  "bench": ["e2e/smoke", "a short bench"],
  "image and package": ["interop/image", "serves as"],
};

/** @returns The suites of CI. They need `dist/zoon`. */
export function listPlatformSuites(isLong: boolean): Suite[] {
  // A file is in the third by its name alone, so a new file moves no other in or out.
  if (!isLong) return listSuitesOn(musl, listMuslFiles().filter((path) => Bun.hash.crc32(path) % 3 === 0));
  return [
    ...launchedPlatforms.flatMap((platform) => listSuitesOn(platform, [])),
    { name: "mixed platforms", paths: ["test/platforms/mixed_platforms_test.ts"] },
  ];
}

/** @param paths If there are none, all tests for that platform. */
export function listSuitesOn(platform: string, paths: readonly string[]): Suite[] {
  const suites: TestSuite[] = paths.length > 0 || platform === musl
    ? [{ name: platform, paths: paths.length > 0 ? paths : listMuslFiles(), flags: serverFlags }]
    : Object.entries(onArm64).map(([name, [file, title]]) => (
      { name: `${platform}: ${name}`, paths: [`test/${file}_test.ts`], title }
    ));
  const launcher = [process.execPath, join(import.meta.dir, "namespace.ts"), platform];
  return [
    makeScriptSuite(`build ${platform}`, `packaging/executable/build.ts --platform ${platform}`),
    ...suites.map((suite) => ({ ...suite, launcher, env: { [builtVariable]: "1" } })),
  ];
}

function listMuslFiles(): string[] {
  const excluded = Object.keys(notWithMusl).map((name) => `test/e2e/${name}_test.ts`);
  return ["conformance", "e2e"].flatMap((folder) => listTestFiles(join(root, "test", folder)))
    .map((path) => relative(root, path)).filter((path) => !excluded.includes(path));
}
