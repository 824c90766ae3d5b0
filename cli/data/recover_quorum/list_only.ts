import {
  chownSync,
  constants,
  copyFileSync,
  readFileSync,
  realpathSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { decodeLatin1 } from "../../../src/base/bytes.ts";
import { normalizeToUtf8 } from "../../../src/base/text_files.ts";
import type { EnsembleMember } from "../../../src/quorum/membership.ts";
import { formatOnlyMemberLines, withOnlyMember } from "../../../src/quorum/only_member.ts";
import { makeOldFilesDirName } from "../../../src/storage/recovery/moved_files.ts";
import { failure } from "../../lib/kit/errors.ts";

/**
 * Makes a server the only member in its zoo.cfg.
 *
 * @returns The path of a copy of the old file.
 * @throws {CliError} If it cannot be written. The message has the lines to write by hand.
 */
export function makeOnlyMember(zooCfg: string, member: EnsembleMember): string {
  try {
    const path = realpathSync(zooCfg);
    const old = `${path}.${makeOldFilesDirName("before", Date.now()).slice("version-2.".length)}`;
    const next = `${path}.tmp`;
    const stats = statSync(path);
    if (!stats.isFile()) throw new Error("it is not a regular file");
    // Copy the file to keep its permissions, since it may contain passwords.
    copyFileSync(path, old, constants.COPYFILE_EXCL);
    copyFileSync(path, next);
    writeFileSync(next, withOnlyMember(decodeLatin1(normalizeToUtf8(readFileSync(path))), member), {
      encoding: "latin1",
      flush: true,
    });
    if (process.getuid?.() === 0) { for (const each of [old, next]) chownSync(each, stats.uid, stats.gid); }
    renameSync(next, path);
    return old;
  } catch (error) {
    const cause = (error as NodeJS.ErrnoException).code ?? (error as Error).message;
    throw failure(
      `the data of server ${member.id} is ready, but ${zooCfg} cannot be written (${cause}). ` +
        "Remove its server.N, group.N, weight.N and dynamicConfigFile lines yourself, and add:\n" +
        formatOnlyMemberLines(member).join("\n"),
    );
  }
}
