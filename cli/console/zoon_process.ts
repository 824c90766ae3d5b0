/** Runs `zoon` in another process, for work on a server's files that would block or bloat the console. */
import { z } from "zod";
import { getOwnCommand } from "../lib/kit/self.ts";

/** An ACL in the output of such a process. */
export const printedAcl = z.array(
  z.object({ perms: z.number(), scheme: z.string().nullable(), id: z.string().nullable() }),
);

/**
 * @param onLine Gets each line of the output, parsed as JSON. If it throws, the process is killed.
 * @returns `exitCode` is null if the process was killed. `messages` is its stderr as sentences, or "".
 */
export async function readJsonLines(
  args: readonly string[],
  options: { readonly timeout: number; readonly signal?: AbortSignal; readonly stdin?: Uint8Array },
  onLine: (value: unknown) => void,
): Promise<{ readonly exitCode: number | null; readonly messages: string }> {
  await using child = Bun.spawn([...getOwnCommand(), ...args], {
    stdout: "pipe",
    stderr: "pipe",
    ...options,
  });
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of child.stdout) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) onLine(JSON.parse(line));
  }
  const messages = formatSentences(await new Response(child.stderr).text());
  await child.exited;
  return { exitCode: child.signalCode === null ? child.exitCode : null, messages };
}

function formatSentences(stderr: string): string {
  return stderr.split("\n").map((line) => line.replace(/^zoon: /, "").trim()).filter((line) => line !== "")
    .map((line) => `${line[0].toUpperCase()}${line.slice(1).replace(/\.$/, "")}.`).join(" ");
}
