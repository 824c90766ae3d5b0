import { closeSync, existsSync, openSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { installedConfig } from "../connect/which_server/installed_config.ts";
import { findUser, type SystemUser } from "../kit/process/system_users.ts";
import { findExistingAncestor } from "../kit/files/emptied_directory.ts";
import { realPath } from "../server_data/data_user.ts";
import type { AddFinding } from "../status/finding.ts";

/** The user of the installed service, in our package and in Debian's. */
const serviceUser = "zookeeper";

/**
 * Reports what the server's user is not permitted to do: to read a key that belongs to root, or to write into
 * `dataDir`. Only root can find out, since other users see the files with their own rights.
 *
 * @param configFiles What the configuration was read from.
 */
export function checkUser(config: ServerConfig, configFiles: readonly string[], add: AddFinding): void {
  const user = process.getuid?.() === 0 ? findServerUser(config) : undefined;
  if (user === undefined) return;
  const { storage: { dataDir, dataLogDir }, auth } = config;
  const paths = new Set([...configFiles, ...listTlsFiles(config)]);
  const kerberosKeys = auth.sasl?.kerberos?.keyTab;
  if (kerberosKeys !== undefined) paths.add(kerberosKeys);
  const { closed, fixed } = asUser(user, () => ({
    closed: [...paths].filter((path) => !isReadable(path)),
    fixed: [...new Set([dataDir, dataLogDir])].filter((path) => !isWritable(findExistingAncestor(path))),
  }));
  for (const path of closed) {
    // Skip a file that even this process cannot read: another check reports it.
    if (!isReadable(path)) continue;
    add(
      "error",
      `user ${user.name}, who runs the server, cannot read this file`,
      `chgrp ${user.gid} ${path} && chmod g+r ${path}; the user must also be able to enter its directory`,
      path,
    );
  }
  for (const path of fixed) {
    add(
      "error",
      `user ${user.name}, who runs the server, cannot write here, so the server will not start`,
      `install -d -o ${user.name} -m 750 ${path}; the user must also be able to enter the directories above`,
      path,
    );
  }
}

/**
 * @returns The owner of `dataDir`; if that is root or nobody yet, the user of the installed service.
 *   Undefined if nobody else is known.
 */
function findServerUser({ storage: { dataDir }, configFile }: ServerConfig): SystemUser | undefined {
  const owner = existsSync(dataDir) ? statSync(dataDir) : undefined;
  if (owner !== undefined && owner.uid !== 0) {
    const { uid, gid } = owner;
    return findUser((user) => user.uid === uid) ?? { name: String(uid), uid, gid, home: "/" };
  }
  const isInstalled = configFile !== undefined && realPath(configFile) === realPath(installedConfig);
  return isInstalled ? findUser(({ name }) => name === serviceUser) : undefined;
}

function listTlsFiles({ tls, ensemble, http }: ServerConfig): string[] {
  const all = [tls, ensemble?.tls, http.admin?.tls, http.secureMetrics?.tls];
  const stores = [...all, ensemble?.tls?.dialStores].flatMap((each) => [each?.keyStore, each?.trustStore]);
  return [
    ...stores.flatMap((store) => [store?.path, store?.passwordPath]),
    ...all.map((settings) => settings?.revokedPath),
  ].filter((path) => path !== undefined);
}

function isReadable(path: string): boolean {
  try {
    closeSync(openSync(path, "r"));
    return true;
  } catch {
    return false;
  }
}

export function isWritable(directory: string): boolean {
  const probe = join(directory, `.zoon-doctor.${process.pid}`);
  try {
    closeSync(openSync(probe, "wx"));
    rmSync(probe);
    return true;
  } catch (error) {
    // A missing directory or a full disk is reported elsewhere.
    return !["EACCES", "EPERM", "EROFS"].includes((error as NodeJS.ErrnoException).code ?? "");
  }
}

/** Declares `process.initgroups`, which the runtime has but its type declarations lack. */
interface GroupsOfUser {
  initgroups(user: string, group: number): void;
}

/** Runs a function with the rights of another user. */
function asUser<T>({ name, uid, gid }: SystemUser, look: () => T): T {
  const groups = process.getgroups!();
  if (name === String(uid)) process.setgroups!([gid]);
  else (process as unknown as GroupsOfUser).initgroups(name, gid);
  process.setegid!(gid);
  process.seteuid!(uid);
  try {
    return look();
  } finally {
    process.seteuid!(0);
    process.setegid!(0);
    process.setgroups!(groups);
  }
}
