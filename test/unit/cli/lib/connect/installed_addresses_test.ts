import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readInstalledAddresses } from "../../../../../cli/lib/connect/which_server/installed_addresses.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

const directory = makeTempDir();

test.each([
  ["a standalone server", "clientPort=2182", "127.0.0.1:2182"],
  ["all members", "clientPort=2181\nserver.1=zk1:2888:3888\nserver.2=zk2:2888:3888", "zk1:2181,zk2:2181"],
  [
    "members with ports of their own",
    "server.1=zk1:2888:3888;2191\nserver.2=zk2:2888:3888;10.0.0.2:2192",
    "zk1:2191,10.0.0.2:2192",
  ],
  ["a server with TLS only", "secureClientPort=2281", "127.0.0.1:2281"],
  [
    "members with TLS only",
    "server.1=zk1:2888:3888;;2281\nserver.2=zk2:2888:3888;;2282",
    "zk1:2281,zk2:2282",
  ],
  [
    "members, of which this one has an address for clients",
    "clientPort=2181\nclientPortAddress=10.0.0.1\nserver.1=zk1:2888:3888\nserver.2=zk2:2888:3888",
    "10.0.0.1:2181,zk2:2181",
  ],
  ["an invalid file", "clientPort=many", undefined],
])("the hosts of %s", (_, lines, hosts) => {
  const file = join(directory, "zoo.cfg");
  writeFileSync(file, `dataDir=${directory}\ninitLimit=10\nsyncLimit=5\n${lines}\n`);
  writeFileSync(join(directory, "myid"), "1\n");
  expect(readInstalledAddresses(file, false)?.all).toBe(hosts);
});

test.each([
  ["2\n", "127.0.0.1:2192"],
  ['"2"\n', "127.0.0.1:2192"],
  ["2\nold: 1\n", "127.0.0.1:2192"],
  ["two", undefined],
])("myid is read as the server reads it: %j", (myid, own) => {
  const file = join(directory, "zoo.cfg");
  writeFileSync(file, `dataDir=${directory}\nserver.1=zk1:2888:3888;2191\nserver.2=zk2:2888:3888;2192\n`);
  writeFileSync(join(directory, "myid"), myid);
  expect(readInstalledAddresses(file, false)!.own).toBe(own);
});
