/** A server that locks nothing, as Apache's, is found by what it has open, or by its command line. */
import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findProcessUsingData } from "../../../../../cli/lib/server_data/data_user.ts";
import { findStorage } from "../../../../../cli/lib/server_data/server_storage.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

const scratch = makeTempDir();

const dataDir = join(scratch, "data");
mkdirSync(join(dataDir, "version-2"), { recursive: true });
const storage = findStorage(dataDir);

/** A /proc with one process. */
function procWith(name: string, files: { readonly open?: string; readonly cmdline?: string }): string {
  const proc = join(scratch, name);
  const directory = join(proc, "4711");
  mkdirSync(join(directory, "fd"), { recursive: true });
  writeFileSync(join(directory, "comm"), "java\n");
  writeFileSync(join(directory, "cmdline"), files.cmdline ?? "java\0");
  if (files.open !== undefined) symlinkSync(files.open, join(directory, "fd", "7"));
  return proc;
}

test("a process that has a file of the directory open uses it", () => {
  const log = join(dataDir, "version-2", "log.1");
  expect(findProcessUsingData(storage, procWith("open", { open: log }))).toBe(
    `process 4711 (java) has ${log} open`,
  );
  expect(findProcessUsingData(storage, procWith("other", { open: `${dataDir}-2/version-2/log.1` })))
    .toBeUndefined();
});

test.each([
  ["zoo.cfg", ["org.apache.zookeeper.server.quorum.QuorumPeerMain", "../zoo.cfg"]],
  ["a port and a directory", ["org.apache.zookeeper.server.ZooKeeperServerMain", "2181", ".", "2000"]],
])("an Apache server that has written nothing yet is found by %s", (_, words) => {
  writeFileSync(join(scratch, "zoo.cfg"), `dataDir=${dataDir}\nclientPort=2181\n`);
  const proc = procWith(words[0], { cmdline: `java\0${words.join("\0")}\0` });
  symlinkSync(dataDir, join(proc, "4711", "cwd"));
  expect(findProcessUsingData(storage, proc)).toBe(
    "process 4711 is an Apache ZooKeeper server that uses this directory",
  );
  expect(findProcessUsingData(findStorage(scratch + "-2"), proc)).toBeUndefined();
});

test.skipIf(process.platform !== "linux")(
  "a process on the client port uses the data, but no copy beside it",
  () => {
    using listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
    const directory = makeTempDir();
    writeFileSync(join(directory, "zoo.cfg"), `dataDir=${directory}\nclientPort=${listener.port}\n`);
    expect(findProcessUsingData(findStorage(directory))).toContain("is using its client port");
    expect(findProcessUsingData(findStorage(join(directory, "version-2.rescue")))).toBeUndefined();
  },
);

test("a process that has another directory under the same path does not use it", () => {
  const log = join(dataDir, "version-2", "log.1");
  const own = procWith("container", { open: log });
  mkdirSync(join(own, "4711", "root", dataDir, "version-2"), { recursive: true });
  expect(findProcessUsingData(storage, own)).toBeUndefined();

  // The root of another user's process cannot be entered.
  const foreign = procWith("another user", { open: log });
  mkdirSync(join(foreign, "self"));
  writeFileSync(join(foreign, "self", "mountinfo"), "25 1 8:1 / / rw - ext4 /dev/sda1 rw\n");
  writeFileSync(join(foreign, "4711", "mountinfo"), "90 80 0:52 / / rw - overlay overlay rw\n");
  expect(findProcessUsingData(storage, foreign)).toBeUndefined();
  writeFileSync(join(foreign, "4711", "mountinfo"), "90 80 8:1 / / ro - ext4 /dev/sda1 rw\n");
  expect(findProcessUsingData(storage, foreign)).toContain("process 4711");
});
