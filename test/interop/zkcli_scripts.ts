/**
 * Generates scripts for Apache's shell: its commands on a few znodes, with the quotes, flags and mistakes
 * that real scripts have.
 */
import type { Chance } from "../kit/memory/chance.ts";

const paths = ["/a", "/a", "/a/b", "/a/b", "/a/c", "/a/b/d", "/e", "/e/f", '"/two words"', "/ü"];
const wrongPaths = ["a", "/a/", "/a//b", "/a/../e", '""'];

const data = [
  "plain",
  '"two words"',
  "'single \"inner\" quotes'",
  '""',
  String.raw`"C:\temp\new"`,
  String.raw`C:\x41\temp`,
  String.raw`"a\"b"`,
  String.raw`back\ slash`,
  '{"key":"value"}',
  "'$HOME'",
  "${name}",
  "#hash",
  "zoë漢",
  "bell\x07\x1b[1m",
  '"never closed',
  '"glued"tail',
  "-5",
  '"-q"',
  "-- -x",
  "-",
];

const acls = [
  "world:anyone:cdrwa",
  "world:anyone:cdrwa",
  "world:anyone:crwa",
  "world:anyone:cdra,ip:127.0.0.1:w",
  "world:anyone:cdwa",
  "world:anyone:cdrwaz",
  "auth::cdrwa",
  "nonsense",
  "foo:bar:r",
];

const oddLines = [
  "",
  "  ",
  "# a comment",
  "nonsense /a",
  "LS /",
  "help",
  "echo hello",
  "x = get /a",
  "get",
  "set /a",
  "create",
  "delete",
  "deleteall",
  "ls",
  "stat",
  "setAcl /a",
  "addWatch -m never /a",
  "delete /a -v",
  "get -q /a",
  "create -t x /a",
  "deleteall /a -b x",
  "deleteall /",
  "redo 9999",
  "history",
  "printwatches",
  "version 1",
  "getAllChildrenNumber",
  "set -b /a AAEC",
  "create -e -t 5 /a",
  "create -t 0 /a",
  "get --stats /a",
  "set /a x -v 9 -v 0",
  "setquota -n x /a",
  "setquota -n 1 /zookeeper/quota",
  "whoami extra",
  "config",
  "sync /",
  "getEphemerals /e",
  "addauth digest bob:secret",
];

export function generatedLine(chance: Chance): string {
  const path = chance.happens(0.05) ? chance.pick(wrongPaths) : chance.pick(paths);
  const some = (probability: number, ...words: string[]) =>
    chance.happens(probability) ? chance.pick(words) : "";
  const version = some(0.2, "-v 0", "-v 1", "-v=2", "-v0", "-v -1");
  const extra = some(0.08, "true", "7", "# comment");
  const lines = {
    create: () => [
      "create",
      some(0.25, "-s", "-e", "-se", "-c", "-t 36000000", "-c -e"),
      path,
      some(0.8, ...data),
      some(0.15, ...acls),
    ],
    set: () => ["set", some(0.2, "-s"), path, chance.pick(data), version, extra],
    get: () => ["get", some(0.4, "-s", "-w", "-sw", "-b", "-x"), path, extra],
    ls: () => ["ls", some(0.5, "-s", "-w", "-R", "-R"), path, extra],
    stat: () => ["stat", some(0.3, "-w"), path, extra],
    delete: () => ["delete", version, path, extra],
    deleteall: () => ["deleteall", path, some(0.2, "-b 500", "/e")],
    getAcl: () => ["getAcl", some(0.2, "-s"), path],
    setAcl: () => ["setAcl", some(0.3, "-s", "-R"), version, path, chance.pick(acls)],
    count: () => ["getAllChildrenNumber", path],
    watch: () => [
      chance.pick(["addWatch -m PERSISTENT", "removewatches", "removewatches -d -c"]),
      chance.pick(paths),
    ],
    quota: () => [
      chance.pick([
        "setquota -n 5",
        "setquota -b 1",
        "setquota -n 0",
        "listquota",
        "delquota",
        "delquota -n",
      ]),
      chance.pick(paths),
    ],
    odd: () => [chance.pick(oddLines)],
  };
  const weights = {
    create: 12,
    set: 5,
    get: 6,
    ls: 4,
    stat: 1,
    delete: 2,
    deleteall: 1,
    getAcl: 1,
    setAcl: 1.5,
    count: 0.5,
    watch: 1,
    quota: 1.5,
    odd: 4,
  };
  return lines[chance.weighted(weights)]().filter((word) => word !== "").join(
    chance.happens(0.1) ? " \t" : " ",
  );
}
