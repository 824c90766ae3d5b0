/** Searches the txn logs of a server on this machine. Logs can have gigabytes, so another process does it. */
import { z } from "zod";
import { getOwnCommand } from "../lib/kit/self.ts";

const change = z.object({
  time: z.string(),
  session: z.string(),
  kind: z.enum(["create", "delete", "setData", "setACL"]),
  path: z.string(),
  version: z.number().optional(),
  data: z.string().optional(),
  acl: z.array(z.object({ perms: z.number(), scheme: z.string().nullable(), id: z.string().nullable() }))
    .optional(),
  ephemeral: z.boolean().default(false),
});

/** A change of a znode, as `zoon history --json` writes it. */
export type LoggedChange = z.infer<typeof change>;

const timeMaxMs = 20_000;

/** @returns The messages of a `zoon` subprocess as sentences; "" if there are none. */
export async function readErrorMessages(stderr: ReadableStream<Uint8Array>): Promise<string> {
  const lines = (await new Response(stderr).text()).split("\n").map((line) =>
    line.replace(/^zoon: /, "").trim()
  );
  return lines.filter((line) => line !== "")
    .map((line) => `${line[0].toUpperCase()}${line.slice(1).replace(/\.$/, "")}.`).join(" ");
}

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
  const search = Bun.spawn(
    [...getOwnCommand(), "history", path, "--data-dir", directory, "--json", ...flags],
    {
      stdout: "pipe",
      stderr: "pipe",
      timeout: timeMaxMs,
    },
  );
  let rest = "";
  const decoder = new TextDecoder();
  for await (const chunk of search.stdout) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) onChange(change.parse(JSON.parse(line)));
  }
  const note = await readErrorMessages(search.stderr);
  await search.exited;
  if (search.signalCode !== null) return `Searching the logs took longer than ${timeMaxMs / 1000} s.`;
  return note || null;
}
