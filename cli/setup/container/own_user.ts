import { chownSync, lstatSync, mkdirSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { getOwnCommand } from "../../lib/kit/self.ts";
import { findUser, type SystemUser } from "../../lib/kit/process/system_users.ts";
import type { Plan } from "./plan.ts";
import { statIfIntact } from "../../lib/kit/files/stat_if_intact.ts";

const imageUser = "zookeeper";

/**
 * @returns The user `$ZOO_USER`, if the container was started as root and the server is to run as that user.
 * @throws {CliError} If there is no such user.
 */
export function findOwnUser(): SystemUser | undefined {
  const given = process.env.ZOO_USER;
  if (process.getuid?.() !== 0 || given === undefined) return undefined;
  // An empty ZOO_USER overrides the image's value. Fall back to the image's user rather than run as root.
  const name = given || imageUser;
  const user = findUser((each) => each.name === name);
  if (user === undefined && given !== "" && given !== "root") {
    throw wrongUsage(`ZOO_USER: /etc/passwd has no user "${name}"`);
  }
  return user?.uid === 0 ? undefined : user;
}

/**
 * Gives the server's directories to a user, and starts the entry point again as that user. So a new volume,
 * which belongs to root, can be used.
 *
 * @throws {CliError} If root may not become another user.
 */
export function switchToUser(user: SystemUser, plan: Plan, command: readonly string[]): void {
  const { name, uid, gid, home } = user;
  // A mounted zoo.cfg keeps its owner. If there is none, the server's user must be able to write one.
  const confDir = plan.files === undefined ? undefined : dirname(plan.zooCfg);
  for (const directory of [plan.dataDir, plan.dataLogDir, process.env.ZOO_LOG_DIR, confDir]) {
    if (directory === undefined || directory === "") continue;
    runIfPermitted(() => mkdirSync(directory, { recursive: true }));
    changeOwner(directory, user);
  }
  try {
    process.setgroups!([gid]);
    process.setgid!(gid);
    process.setuid!(uid);
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? (error as Error).message;
    throw failure(
      `root cannot switch to user ${name} here (${reason}): start the container as that user, ${uid}:${gid}`,
    );
  }
  const environment = { ...process.env as Record<string, string>, USER: name, HOME: home };
  process.execve!(process.execPath, [...getOwnCommand(), "container", ...command], environment);
}

/** Changes the owner of a file, or of a directory and its contents. */
export function changeOwner(path: string, user: SystemUser): void {
  const stat = statIfIntact(path, lstatSync);
  if (stat === undefined || stat.isSymbolicLink()) return;
  runIfPermitted(() => {
    if (stat.uid !== user.uid) chownSync(path, user.uid, user.gid);
    if (stat.isDirectory()) { for (const name of readdirSync(path)) changeOwner(join(path, name), user); }
  });
}

/** Ignores a read-only file system and missing permissions: the server names the files that it cannot use. */
function runIfPermitted(change: () => void): void {
  try {
    change();
  } catch (error) {
    if (!["EROFS", "EPERM", "EACCES"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}
