import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BadVersionError } from "../../../mod.ts";
import { nodeName } from "../../../src/protocol/path.ts";
import { failure } from "../../lib/kit/errors.ts";
import { describeFailure } from "../../lib/kit/error_text.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { type Answer, defineCommand } from "../session/shell_command.ts";
import { statToJson } from "../output/stat_text.ts";

/** Not in Apache's shell. */
export const editCommand = defineCommand({
  name: "edit",
  family: "znodes",
  usage: "path",
  about: "Change a znode's data in an editor",
  operands: [{ name: "path", kind: "path" }],
  details:
    "The editor is taken from $VISUAL or $EDITOR (default: vi; on Windows notepad). Nothing is written if the text is the same, or if " +
    "somebody else changed the znode meanwhile: then your text stays in a file. If the data did not end with a " +
    "line feed, the one that editors add is left out.",
  examples: ["edit /app/config"],
  dryRun: (_call, shell) => shell.willWait(),
  async run(call, shell): Promise<Answer> {
    const path = call.text(0);
    const { client } = shell;
    const { data, stat } = await client.getData(path);
    const before = data ?? new Uint8Array();
    const directory = await mkdtemp(join(tmpdir(), "zoon-edit-"));
    const file = join(directory, nodeName(path).replace(/[^\w.-]/g, "_").slice(-100) || "root");
    let isKept = false;
    try {
      await writeFile(file, before, { mode: 0o600 });
      await shell.lendTerminal(() => runEditor(file));
      const after = stripAddedNewline(await readFile(file), before);
      if (after.equals(before)) return { text: "Nothing changed", json: () => ({ path, changed: false }) };
      const written = await client.setData(path, after, stat.version).catch((error) => {
        isKept = true;
        const { message, json } = describeFailure(error);
        const problem = error instanceof BadVersionError
          ? `Somebody else changed ${path} meanwhile`
          : message;
        throw failure(`${problem}. Your text is in ${file}`, {
          code: json.code,
          path,
          cause: error,
        });
      });
      return { text: null, json: () => ({ path, changed: true, stat: statToJson(written) }) };
    } finally {
      if (!isKept) await rm(directory, { recursive: true, force: true });
    }
  },
});

/** Editors add a final newline, which would become part of a value such as a password or address. */
function stripAddedNewline(after: Buffer, before: Uint8Array): Buffer {
  const [lineFeed, carriageReturn] = [10, 13];
  if (before.at(-1) === lineFeed || after.at(-1) !== lineFeed) return after;
  const isWindows = after.at(-2) === carriageReturn && before.at(-1) !== carriageReturn;
  return after.subarray(0, isWindows ? -2 : -1);
}

/** Runs the editor through a shell, as the variable may contain arguments such as `code --wait`. */
async function runEditor(file: string): Promise<void> {
  const editor = process.env.VISUAL || process.env.EDITOR ||
    (process.platform === "win32" ? "notepad" : "vi");
  const child = spawn(`${editor} ${quoteForShell(file)}`, { shell: true, stdio: "inherit" });
  const code = await new Promise<number | null>((done, fail) => {
    child.once("error", fail);
    child.once("close", done);
  });
  if (code !== 0) {
    throw failure(`The editor "${editor}" failed with exit code ${code}; nothing was written`);
  }
}
