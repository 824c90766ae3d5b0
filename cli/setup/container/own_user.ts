import { chownSync, existsSync, lstatSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { selfCommand } from "../../lib/kit/self.ts";
import { findUser } from "../../lib/kit/process/system_users.ts";
import type { ImagePaths } from "./variables.ts";

const imageUser = "zookeeper";

/**
 * Gives the directories of a container that was started as root to the user `$ZOO_USER`, and starts this
 * program again as that user. So a new volume, which belongs to root, can be used. Returns if there is
 * nothing to change: another user started it, or the variable is not set.
 *
 * @throws {CliError} If there is no such user, or root may not become another user.
 */
export function continueAsOwnUser({ confDir, dataDir, dataLogDir }: ImagePaths): void {
  const given = process.env.ZOO_USER;
  if (process.getuid?.() !== 0 || given === undefined || given === "root") return;
  // An empty variable hides the one that the image sets. That must not leave the server running as root.
  const name = given || imageUser;
  const user = findUser((each) => each.name === name);
  if (user === undefined && given === "") return;
  if (user === undefined) throw wrongUsage(`ZOO_USER: /etc/passwd has no user "${name}"`);
  const { uid, gid, home } = user;
  // A mounted zoo.cfg keeps its owner. If there is none, the server's user must be able to write one.
  const ownConfDir = existsSync(join(confDir, "zoo.cfg")) ? undefined : confDir;
  for (const directory of [dataDir, dataLogDir, process.env.ZOO_LOG_DIR, ownConfDir]) {
    if (directory === undefined || directory === "") continue;
    asFarAsAllowed(() => mkdirSync(directory, { recursive: true }));
    giveTo(directory, uid, gid);
  }
  try {
    process.setgroups!([gid]);
    process.setgid!(gid);
    process.setuid!(uid);
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? (error as Error).message;
    throw failure(
      `root may not become user ${name} here (${reason}): start the container as that user, ${uid}:${gid}`,
    );
  }
  const environment = { ...process.env as Record<string, string>, USER: name, HOME: home };
  process.execve!(process.execPath, [...selfCommand(), "container"], environment);
}

/** Changes the owner of a directory and all in it. */
function giveTo(path: string, uid: number, gid: number): void {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (stat === undefined || stat.isSymbolicLink()) return;
  asFarAsAllowed(() => {
    if (stat.uid !== uid) chownSync(path, uid, gid);
    if (stat.isDirectory()) { for (const name of readdirSync(path)) giveTo(join(path, name), uid, gid); }
  });
}

/** Ignores a read-only file system and missing permissions: the server names the files that it cannot use. */
function asFarAsAllowed(change: () => void): void {
  try {
    change();
  } catch (error) {
    if (!["EROFS", "EPERM", "EACCES"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}
