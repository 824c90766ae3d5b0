/** Searches the txn logs of a server on this machine. Logs can have gigabytes, so another process does it. */
import { z } from "zod";
import { printedAcl, readJsonLines } from "./zoon_process.ts";

const change = z.object({
  time: z.string(),
  session: z.string(),
  kind: z.enum(["create", "delete", "setData", "setACL"]),
  path: z.string(),
  version: z.number().optional(),
  data: z.string().optional(),
  acl: printedAcl.optional(),
  ephemeral: z.boolean().default(false),
  sessionEnded: z.boolean().optional(),
});

/** A change of a znode, as `zoon history --json` writes it. */
export type LoggedChange = z.infer<typeof change>;

const timeMaxMs = 20_000;

/**
 * @param directory dataLogDir or dataDir of a server.
 * @param flags Further flags of `zoon history`.
 * @param onChange Gets each change, the oldest first.
 * @returns How far the logs reach, or why changes may be missing; null if there is nothing to say.
 */
export async function searchLogs(
  directory: string,
  path: string,
  flags: readonly string[],
  onChange: (change: LoggedChange) => void,
): Promise<string | null> {
  const { exitCode, messages } = await readJsonLines(
    ["history", path, "--data-dir", directory, "--json", ...flags],
    { timeout: timeMaxMs },
    (value) => onChange(change.parse(value)),
  );
  if (exitCode === null) return `Searching the logs took longer than ${timeMaxMs / 1000} s.`;
  return messages || null;
}
