import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { failure } from "../../lib/kit/errors.ts";
import { describeFileError } from "../../lib/kit/files/file_reason.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { chownToDataDirOwner, makeDirectoryForServer } from "../../lib/server_data/data_owner.ts";
import { refuseDataInUse } from "../../lib/server_data/data_user.ts";
import { findStorage } from "../../lib/server_data/server_storage.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { processIdentity } from "../../../src/io/process/process_identity.ts";
import { versionDirectoryMode } from "../../../src/storage/data_dirs.ts";
import { lockDataDirs } from "../../../src/storage/data_lock.ts";
import { explainStorageError } from "../../lib/server_data/storage_failure.ts";
import {
  readDataDirSetting,
  readZooCfgValues,
  resolveConfigPath,
} from "../../lib/server_config/installation.ts";
import type { InitializeFlags } from "./command.ts";

/**
 * Does what ZooKeeper's zkServer-initialize.sh does: creates empty data directories, `myid`, and the file
 * `initialize`, which lets a server start without data.
 *
 * @throws {CliError}
 */
export function initialize({ configfile: zooCfg = resolveConfigPath(), myid, force }: InitializeFlags): void {
  if (!existsSync(zooCfg)) throw failure(`${zooCfg} does not exist: name the zoo.cfg with --configfile`);
  const dataDir = readDataDirSetting(zooCfg);
  const directories = [...new Set([dataDir, readZooCfgValues(zooCfg).dataLogDir ?? dataDir])];
  const used = directories.filter((each) => existsSync(join(each, "version-2")));
  if (used.length > 0 && !force) {
    throw failure(`ZooKeeper data directory already exists at ${used[0]}. With --force its data is deleted`);
  }
  refuseDataInUse(used.map((each) => findStorage(each)));
  try {
    lockDataDirs(nodeDisk, used, processIdentity).release();
  } catch (error) {
    throw explainStorageError(error);
  }
  try {
    for (const directory of directories) {
      rmSync(join(directory, "version-2"), { recursive: true, force: true });
      makeDirectoryForServer(dataDir, directory);
      makeDirectoryForServer(dataDir, join(directory, "version-2"), versionDirectoryMode);
    }
    if (myid !== undefined) writeFileSync(join(dataDir, "myid"), `${myid}\n`);
    else rmSync(join(dataDir, "myid"), { force: true });
    writeFileSync(join(dataDir, "initialize"), "");
    chownToDataDirOwner(dataDir, [join(dataDir, "myid"), join(dataDir, "initialize")]);
  } catch (error) {
    throw failure(`cannot write ${(error as NodeJS.ErrnoException).path}: ${describeFileError(error)}`);
  }
  writeOut(
    myid === undefined
      ? `No myid provided. A member of an ensemble needs its id in ${join(dataDir, "myid")}\n`
      : `Using myid of ${myid}\n`,
  );
}
