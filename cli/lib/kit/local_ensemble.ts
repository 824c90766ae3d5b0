import { existsSync } from "node:fs";
import { resolve } from "node:path";

/** Set by `zoon ensemble -- COMMAND` for its command. */
export const namedDataDir = process.env.ZOON_ENSEMBLE_DIR || undefined;

/** Directory of an ensemble if no flag names another. */
export const defaultDataDir = namedDataDir ?? "./zoon-ensemble";

/**
 * Finds the client addresses of the ensemble that `zoon ensemble` runs.
 *
 * @returns `host:port,host:port…`; undefined if none runs in that directory.
 */
export async function hostsOfEnsemble(dataDir: string = defaultDataDir): Promise<string | undefined> {
  if (!existsSync(dataDir)) return undefined;
  const { askLauncherSocket, launcherSocketName } = await import("./launcher_socket.ts");
  const reply = await askLauncherSocket(resolve(dataDir, launcherSocketName), { command: "status" });
  if (typeof reply !== "string") return undefined;
  try {
    const { nodes } = JSON.parse(reply) as { readonly nodes?: readonly { readonly client: string }[] };
    return nodes?.map(({ client }) => client).join(",");
  } catch {
    // The launcher of another version.
    return undefined;
  }
}
