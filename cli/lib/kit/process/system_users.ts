import { readSystemFile } from "../../../../src/io/process/system_file.ts";

export interface SystemUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/** @returns The first user of /etc/passwd for which `isWanted` is true. */
export function findUser(isWanted: (user: SystemUser) => boolean): SystemUser | undefined {
  return readSystemFile("/etc/passwd").split("\n").map((line) => {
    const [name, , uid, gid, , home] = line.split(":");
    return { name, uid: Number(uid), gid: Number(gid), home };
  }).find(isWanted);
}
