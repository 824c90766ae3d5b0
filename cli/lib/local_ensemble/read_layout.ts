import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { windowsLockName } from "../../../src/io/process/system_lock.ts";
import { launcherSocketName } from "../connect/which_server/launcher_socket.ts";
import { launcherPidName, layoutName } from "../connect/which_server/running_ensemble.ts";
import { failure } from "../kit/errors.ts";
import { observersMax, votersMax } from "./ensemble_limits.ts";
import type { Layout } from "./layout.ts";

/** Files that a killed launcher leaves behind. A directory with nothing else counts as empty. */
const launcherFiles: readonly string[] = [".zoon.lock", windowsLockName, launcherPidName, launcherSocketName];

const serversMax = votersMax + observersMax;
const port = z.int().min(1).max(65_535);

/** The format of `ensemble.json`. */
const storedLayout = z.object({
  /** Identifies the file, and gives the version of its format. */
  zoonEnsemble: z.literal(1),
  basePort: port,
  nodes: z.array(z.object({
    id: z.int().min(1).max(serversMax),
    role: z.enum(["participant", "observer"]),
    clientPort: port,
    quorumPort: port,
    electionPort: port,
  })).min(1).max(serversMax),
});

/**
 * Reads which ensemble a directory holds.
 *
 * @returns undefined if the directory is empty or missing.
 * @throws {CliError} If it holds something else, which stays untouched.
 */
export function readLayout(directory: string): Layout | undefined {
  const names = listDirectory(directory);
  if (names === undefined || names.every((name) => launcherFiles.includes(name))) return undefined;
  if (!names.includes(layoutName)) {
    const some = names.slice(0, 3).join(", ") + (names.length > 3 ? ", …" : "");
    throw failure(
      `${directory} is not an ensemble directory, and is not empty (${some}): choose another --data-dir`,
    );
  }
  const path = join(directory, layoutName);
  const layout = storedLayout.safeParse(readJsonFile(path));
  if (layout.success) return { basePort: layout.data.basePort, servers: layout.data.nodes };
  const [{ path: keys, message }] = layout.error.issues;
  const issue = keys.length === 0 ? "it is not a JSON object" : `${keys.map(String).join(".")}: ${message}`;
  throw failure(`${path} is not in the format that zoon writes (${issue}): choose another --data-dir`);
}

function listDirectory(directory: string): string[] | undefined {
  try {
    // Ignore the metadata files that file managers create in any directory they display.
    return readdirSync(directory).filter((name) => !/^(?:\.DS_Store|desktop\.ini|Thumbs\.db)$/.test(name));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return undefined;
    const reason = code === "ENOTDIR" ? "it is not a directory" : message;
    throw failure(`cannot use ${directory}: ${reason}`);
  }
}

function readJsonFile(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch {
    return undefined;
  }
}
