/**
 * A container's command may be a script that sets variables, such as the server's id, and then calls the
 * entry point again. The files from the first call are only drafts then: they would hide those variables. So
 * the first call lists its files in the environment, and the second removes those that nobody has changed.
 */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, unlinkSync } from "node:fs";
import { dirname } from "node:path";

/** Environment variable that lists the draft files, one per line: content hash, a space, and the path. */
const draftsVariable = "ZOON_DRAFT_FILES";

export function recordDrafts(paths: readonly string[]): void {
  process.env[draftsVariable] = paths.map((path) => `${hashFile(path)} ${path}`).join("\n");
}

export function removeDrafts(): void {
  const lines = (process.env[draftsVariable] ?? "").matchAll(/^(\w+) (.+)$/gm);
  const drafts = Array.from(lines, ([, hash, path]) => ({ hash, path }));
  const changed = drafts.filter(({ hash, path }) => !isUnchanged(path, hash));
  // If a draft was changed, keep the other drafts in its directory too: a zoo.cfg needs its JAAS file.
  const keptDirs = changed.map(({ path }) => dirname(path));
  for (const { path } of drafts) {
    try {
      if (!keptDirs.includes(dirname(path))) unlinkSync(path);
    } catch {
      // The script has removed the file, or has changed to a user who may not remove it.
    }
  }
  delete process.env[draftsVariable];
}

/** A file that the script has removed counts as unchanged. */
function isUnchanged(path: string, hash: string): boolean {
  try {
    return hashFile(path) === hash;
  } catch {
    return !existsSync(path);
  }
}

function hashFile(path: string): string {
  return createHash("sha256").update(readFileSync(path)).digest("hex");
}
