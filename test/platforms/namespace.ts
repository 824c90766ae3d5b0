#!/usr/bin/env bun
/**
 * `namespace.ts PLATFORM COMMAND…` runs a command in namespaces where `dist/zoon` is `dist/zoon-PLATFORM`.
 * That file runs as it is shipped: its libraries lie over `/usr/lib`, and an emulator is registered for
 * arm64. All other programs stay those of this machine, and nothing changes outside. Needs root.
 */
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../packaging/repository.ts";
import { runProcess } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { zoonBinary } from "../kit/processes/zoon.ts";
import { platformVariable } from "../kit/runner/run_variables.ts";
import { ensureEmulator, ensureSystemFiles, type Platform } from "./system_files.ts";

/** Arguments: the directory with the layers, the emulator's entry or "", and the command. */
const setUp = `
(cd "$1" && mount -t overlay -o lowerdir=c:cpp:/usr/lib overlay /usr/lib)
if [ -n "$2" ]; then
  mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc
  printf %s "$2" > /proc/sys/fs/binfmt_misc/register
  # The default is a processor with all extensions, which is slower to emulate.
  export QEMU_CPU=cortex-a72
fi
shift 2
exec "$@"`;

/** @returns The words that start a command where a platform's executables run. The command keeps the pid. */
export function enterPlatform(platform: Platform): string[] {
  const { usr, cppLibrary } = ensureSystemFiles(platform);
  // The options of mount could not hold each path of a clone, such as one with a comma.
  const layers = makeTempDir();
  symlinkSync(join(usr, "lib"), join(layers, "c"));
  if (platform.endsWith("-musl")) symlinkSync(cppLibrary, join(layers, "cpp"));
  else mkdirSync(join(layers, "cpp"));
  const isEmulated = platform.includes("arm64");
  return [
    ...isEmulated ? ["bash", join(root, "packaging/container/in_user_namespace.sh")] : ["unshare", "--mount"],
    ...["sh", "-ec", setUp, "sh", layers, isEmulated ? ensureEmulator() : ""],
  ];
}

/** Arguments: the platform, and the command. A build outside would end the mount without a word. */
const withExecutable = `
executable="$0-$1" && shift
mount --bind "$executable" "$0"
"$@"
mountpoint -q "$0" || { echo "Another build has replaced $0 during the tests" && exit 1; }`;

if (import.meta.main) {
  const words = process.argv.slice(2);
  const platform = words[0] as Platform;
  const { code } = await runProcess([
    ...enterPlatform(platform),
    "sh",
    "-ec",
    withExecutable,
    zoonBinary,
    ...words,
  ], {
    env: { [platformVariable]: platform },
    output: "inherit",
  });
  process.exit(code);
}
