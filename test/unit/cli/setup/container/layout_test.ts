import { describe, expect, test } from "bun:test";
import { readContainerCommand } from "../../../../../cli/setup/container/container_command.ts";
import {
  chooseConfig,
  chooseDataDirs,
  wouldLoseFirstLog,
} from "../../../../../cli/setup/container/layout.ts";
import { Variables } from "../../../../../cli/setup/container/variable_reader.ts";

const image = {
  ZOO_CONF_DIR: "/conf",
  ZOOCFGDIR: "/conf",
  ZOO_DATA_DIR: "/data",
  ZOO_DATA_LOG_DIR: "/datalog",
};
const bitnamiConf = "/opt/bitnami/zookeeper/conf";

/**
 * @param words Variables as NAME=VALUE, and the paths that exist. A path with ":ro" cannot be written. A
 *   directory is a mount point, and its source may follow after "@".
 */
function describeContainer(words: string) {
  const all = `/conf ${words}`.split(" ");
  const values = Object.fromEntries(all.filter((word) => word.includes("=")).map((word) => word.split("=")));
  const mounts = {
    exists: (path: string) => all.some((word) => `${word.replace(":ro", "")}/`.startsWith(`${path}/`)),
    hasLogs: (path: string) => all.includes(`${path}/version-2/log.1`),
    hasSnapshots: (path: string) => all.includes(`${path}/version-2/snapshot.0`),
    readMountInfo: () =>
      ["/@/", ...all.filter((word) => /^\/[^.]*$|@/.test(word) && !word.includes("version-2"))].map(
        (word) => {
          const [path, source = "/srv/volume"] = word.split("@");
          return `1 1 8:1 ${source} ${path} rw - ext4 /dev/sda1 rw\n`;
        },
      ).join(""),
    isWritable: (path: string) => !all.includes(`${path}:ro`),
  };
  return [new Variables({ ...image, ...values }, () => new Uint8Array()), mounts] as const;
}

describe.skipIf(process.platform === "win32")("zoo.cfg", () => {
  test.each([
    ["/conf/zoo.cfg", "/conf/zoo.cfg"],
    ["/conf/zoo.cfg /bitnami/zookeeper", "/conf/zoo.cfg"],
    ["/conf/zoo.cfg ZOO_CONF_DIR=/x", "/conf/zoo.cfg"],
    [`${bitnamiConf}/zoo.cfg`, `${bitnamiConf}/zoo.cfg`],
    ["/etc/zookeeper/conf/zoo.cfg", "/etc/zookeeper/conf/zoo.cfg"],
    ["ZOO_CONF_DIR=/x /x/zoo.cfg /conf/zoo.cfg", "/x/zoo.cfg"],
    ["ZOOCFGDIR=/x /x/zoo.cfg", "/x/zoo.cfg"],
  ])("is supplied in a container with %s", (words, zooCfg) => {
    expect(chooseConfig(...describeContainer(words))).toMatchObject({ zooCfg, isSupplied: true });
  });

  test.each([
    ["", "/conf"],
    ["/bitnami/zookeeper", "/conf"],
    [`/bitnami/zookeeper ${bitnamiConf}`, bitnamiConf],
    [`/bitnami/zookeeper ${bitnamiConf}:ro`, "/conf"],
    [`/conf:ro ${bitnamiConf}`, bitnamiConf],
    ["/conf:ro", "/conf"],
    ["ZOO_CONF_DIR=/x /etc/zookeeper/conf/zoo.cfg", "/x"],
  ])("is written in a container with %p, in %s", (words, directory) => {
    expect(chooseConfig(...describeContainer(words)))
      .toEqual({ zooCfg: `${directory}/zoo.cfg`, isSupplied: false, ignored: [] });
  });

  test("is not written in place of a named file that is missing", () => {
    const isSupplied = (file: string) => chooseConfig(...describeContainer(""), file).isSupplied;
    expect(["other.cfg", "/x/zoo.cfg", "zoo.cfg", "/conf/zoo.cfg"].map(isSupplied))
      .toEqual([true, true, false, false]);
  });

  test("is Bitnami's of two only with Bitnami's volume", () => {
    const [own, bitnami] = ["/conf/zoo.cfg", `${bitnamiConf}/zoo.cfg`];
    expect(chooseConfig(...describeContainer(`${own} ${bitnami}`)))
      .toMatchObject({ zooCfg: own, ignored: [bitnami] });
    expect(chooseConfig(...describeContainer(`${own} ${bitnami} /bitnami/zookeeper`)))
      .toMatchObject({ zooCfg: bitnami, ignored: [own] });
  });
});

const [bitnami, confluent] = ["/bitnami/zookeeper/data", "/var/lib/zookeeper"];
const ownDatabase = "/data/version-2 /datalog/version-2";

test.each([
  ["", "/data", "/datalog"],
  ["ZOO_DATA_LOG_DIR=", "/data", undefined],
  [`${bitnamiConf}/zoo.cfg`, "/data", "/datalog"],
  ["/bitnami", bitnami, undefined],
  ["/bitnami/certificates", "/data", "/datalog"],
  ["/bitnami/zookeeper ZOO_DATA_LOG_DIR=/log", bitnami, "/log"],
  [`/bitnami ${ownDatabase}`, "/data", "/datalog"],
  [`/bitnami/zookeeper ${ownDatabase}`, "/data", "/datalog"],
  [`${bitnami}/version-2 ${ownDatabase}`, bitnami, undefined],
  [`${bitnami}/version-2 /datalog/version-2`, bitnami, "/datalog"],
  ["/bitnami ZOO_DATA_DIR=/x /x/version-2 /datalog/version-2", "/x", "/datalog"],
  ["/bitnami/zookeeper ZOO_DATA_DIR=/x /x/version-2", "/x", undefined],
  [confluent, "/data", "/datalog"],
  [`ZOOKEEPER_CLIENT_PORT=2181 ${confluent}/log`, `${confluent}/data`, `${confluent}/log`],
  [`ZOOKEEPER_CLIENT_PORT= ${confluent}`, `${confluent}/data`, undefined],
  [`ZOOKEEPER_SECURE_CLIENT_PORT= ${confluent}`, `${confluent}/data`, undefined],
  [`ZOOKEEPER_CLIENT_PORT=2181 ${confluent}/data/version-2 ${ownDatabase}`, "/data", "/datalog"],
])("a container with %p has its data in %s, and its txn log in %p", (words, dataDir, dataLogDir) => {
  expect(chooseDataDirs(...describeContainer(words))).toEqual({ dataDir, dataLogDir });
});

const id = "0123456789abcdef".repeat(4);
const [docker, containerd] = [`/var/lib/docker/volumes/${id}/_data`, `/containers/${id}/volumes/${id}`];

test.each([
  [`/data /datalog@${docker}`, true],
  [`/data /datalog@${docker} /data/version-2`, true],
  ["/data", true],
  ["/data /datalog", false],
  [`/data@${docker} /datalog@${docker}`, false],
  ["", false],
  [`/data /datalog@${docker} /data/version-2/snapshot.0`, false],
  [`/data /datalog@${docker} /data/version-2/log.1`, false],
  [`/data /datalog@${docker} /datalog/version-2/log.1`, false],
])("a container with %p would begin a log in /datalog that the next one lacks: %p", (words, isLost) => {
  expect(wouldLoseFirstLog("/data", "/datalog", describeContainer(words)[1])).toBe(isLost);
});

test.each([
  ["only /data is the user's", `/data /datalog@${docker}`, undefined],
  ["only /data is the user's, with containerd", `/data@/ /datalog@${containerd}`, undefined],
  ["only /data is the user's, with nerdctl", `/data /datalog@/volumes/default/${id}/_data`, undefined],
  ["only /data is the user's, and /datalog is no volume", "/data", undefined],
  ["only /data is the user's, inside another container", `/data@${docker}/pvc /datalog@${docker}`, undefined],
  ["the user's volume is around the data", `/mnt ZOO_DATA_DIR=/mnt/zk /datalog@${docker}`, undefined],
  ["/datalog has only a version-2", `/data /datalog@${docker} /datalog/version-2`, undefined],
  ["the logs are in /data already", "/data /datalog /data/version-2/log.1", undefined],
  ["both are the user's", "/data /datalog@/var/lib/docker/volumes/log/_data", "/datalog"],
  ["neither is the user's", `/data@${docker} /datalog@${docker}`, "/datalog"],
  ["an unnamed volume has logs", `/data /datalog@${docker} /datalog/version-2/log.1`, "/datalog"],
  ["the user names another directory", `/data /data/version-2/log.1 ZOO_DATA_LOG_DIR=/log`, "/log"],
])("dataLogDir is right if %s", (_, words, dataLogDir) => {
  expect(chooseDataDirs(...describeContainer(words)).dataLogDir).toBe(dataLogDir);
});

test.each([
  ["", true, undefined],
  ["zkServer.sh start-foreground", true, undefined],
  ["./bin/zkServer.sh start-foreground /x/a.cfg", true, "/x/a.cfg"],
  ["zkServer.sh start-foreground a.cfg --config=/x", true, "/x/a.cfg"],
  ["zkServer.sh --config /x start-foreground", false, "/x/zoo.cfg"],
  ["zkServer.sh status", false, undefined],
  ["/run.sh", true, undefined],
  ["/own/run.sh", false, undefined],
  ["zoon server /x/zoo.cfg", false, "/x/zoo.cfg"],
  ["zkCli.sh -server zk", false, undefined],
])("the command %p is the server: %p, and names %p", (command, isServer, file) => {
  expect(readContainerCommand(command.split(" "), (path) => path.startsWith("/own/")))
    .toEqual({ isServer, file });
});
