/** Runs the compiled executable. */
import { resolve } from "node:path";
import { onCleanUp } from "../runner/clean_up.ts";
import {
  type Finished,
  type RunningProcess,
  type RunOptions,
  type StartOptions,
  startProcess,
} from "./process.ts";
import { makeTempDir } from "./temporary.ts";

export const zoonBinary: string = resolve(
  import.meta.dir,
  "../../../dist",
  process.platform === "win32" ? "zoon.exe" : "zoon",
);

/** The arguments of `zoon`, or a text with spaces between them. */
type Words = string | readonly string[];

let defaultCwd: string | undefined;

function getDefaultCwd(): string {
  if (defaultCwd === undefined) onCleanUp(() => defaultCwd = undefined);
  return defaultCwd ??= makeTempDir();
}

/** Starts `zoon`, by default in a temporary directory. It keeps no shell history. */
export function startZoon(words: Words, options: StartOptions = {}): RunningProcess {
  return startProcess([zoonBinary, ...typeof words === "string" ? words.split(" ") : words], {
    ...options,
    cwd: options.cwd ?? getDefaultCwd(),
    env: { ZOON_HISTORY: "", ...options.env },
  });
}

/** Runs `zoon` to its end. */
export function runZoon(words: Words, options: RunOptions = {}): Promise<Finished> {
  return startZoon(words, options).ended;
}

/** A `silentLeaderMs` so long that a pause on a busy machine makes no server sick. */
export const patientMs = "30000";

/** Flags of `zoon ensemble` with which a slow leader keeps its leadership. */
export const patientFlags = ["--set", `silentLeaderMs=${patientMs}`, "--set", "syncLimit=30"];
