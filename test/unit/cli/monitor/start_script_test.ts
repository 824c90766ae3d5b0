/** The `-D` flags that `zoon upgrade-check` finds in Apache's zkServer.sh. */
import { existsSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "bun:test";
import { collectConfigSources } from "../../../../cli/lib/server_config/config_sources.ts";
import { checkStartScript } from "../../../../cli/monitor/upgrade_check/start_script.ts";
import { generateScript } from "../../../../cli/setup/zk_scripts/script_text.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

const cfg = "dataDir=/data\nclientPort=2181\n";
const skipAcl = "JVMFLAGS=-Dzookeeper.skipACL=yes";

function install(files: Record<string, string>): string {
  const home = realpathSync(makeTempDir());
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(home, name)), { recursive: true });
    writeFileSync(join(home, name), text);
  }
  return home;
}

function check(home: string, conf = "conf") {
  const zooCfg = join(home, conf, "zoo.cfg");
  return checkStartScript(zooCfg, collectConfigSources(zooCfg));
}

/** @returns Line and key of each flag that is an obstacle. */
function listLost(script: string, lines = "", javaEnv = ""): string[] {
  const home = install({ "bin/zkServer.sh": script, "conf/zoo.cfg": cfg + lines, "conf/java.env": javaEnv });
  return check(home).obstacles.map(({ where, seen }) => `${where.split(":").at(-1)} ${seen.split("-D")[1]}`);
}

test("a flag that would be lost is named with file, line and key, and never with its value", () => {
  const key = "DigestAuthenticationProvider.superDigest";
  const home = install({
    "bin/zkServer.sh": `case $1 in\nstart)\n  nohup "$JAVA" \\\n  "-Dzookeeper.${key}=super:c2VjcmV0" \\\n` +
      "  -Djute.maxbuffer=7654321 $ZOOMAIN\n  ;;\nesac",
    "conf/zoo.cfg": cfg,
  });
  const result = check(home);
  expect(result).toMatchObject({
    obstacles: [
      { where: `${home}/bin/zkServer.sh:4`, advice: expect.stringContaining(`conf/zoo.cfg as ${key}=…`) },
      { where: `${home}/bin/zkServer.sh:5`, advice: expect.stringContaining(`${home}/conf/java.env`) },
    ],
  });
  expect(JSON.stringify(result)).not.toMatch(/c2VjcmV0|7654321/);
});

test.each([
  'ZOOMAIN="-Dzookeeper.4lw.commands.whitelist=ruok,mntr ${ZOOMAIN}"',
  'java "-Dzookeeper.4lw.commands.whitelist=ruok,mntr" $ZOOMAIN',
  "java -Dzookeeper.4lw.commands.whitelist='ruok,mntr' $ZOOMAIN",
  "java -Dzookeeper.4lw.commands.whitelist=ruok,mntr\\",
  "flags+=(-Dzookeeper.4lw.commands.whitelist=ruok,mntr)",
  "JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=ruok,mntr\r",
])("%j is lost unless the configuration has the same value", (script) => {
  const lost = ["1 zookeeper.4lw.commands.whitelist"];
  expect(listLost(script)).toEqual(lost);
  expect(listLost(script, "4lw.commands.whitelist=ruok")).toEqual(lost);
  expect(listLost(script, "4lw.commands.whitelist=ruok,mntr")).toEqual([]);
  expect(listLost(script, "", "JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=ruok,mntr")).toEqual([]);
});

test("values are compared by their meaning", () => {
  expect(listLost("java -Djute.maxbuffer=0x400000", "jute.maxbuffer=4194304")).toEqual([]);
  expect(listLost("java -Djute.maxbuffer=0x400000", "jute.maxbuffer=2000000")).toEqual(["1 jute.maxbuffer"]);
  expect(listLost("java -Djute.maxbuffer=$SIZE")).toEqual(["1 jute.maxbuffer"]);
});

test("flags that only work together are all named", () => {
  const keys = ["zookeeper.enforce.auth.enabled", "zookeeper.enforce.auth.schemes"];
  expect(listLost(`java -D${keys[0]}=true -D${keys[1]}=digest`)).toEqual(keys.map((key) => `1 ${key}`));
});

test.each([
  ["a default", "java -Dzookeeper.snapCount=100000 -Dzookeeper.forceSync=yes"],
  ["a flag for logging", 'java "-Dzookeeper.log.dir=${ZOO_LOG_DIR}" -Dzookeeper.root.logger=INFO,CONSOLE'],
  ["a flag of clients", "java -Dzookeeper.client.secure=true -Dzookeeper.sasl.client=false"],
  ["a variable of clients", 'CLIENT_JVMFLAGS="-Xmx1g\n  -Djute.maxbuffer=5000000"'],
  ["a flag that Apache ignores", "java -Dzookeeper.tickTime=1000 -DskipACL=yes"],
  ["a comment", `# ${skipAcl}\njava # ${skipAcl}`],
  ["the status branch", `case $1 in\n  status)\n    ${skipAcl}\n    ;;\nesac`],
  ["Apache's flag for a variable", 'ZOO_DATADIR_AUTOCREATE="-Dzookeeper.datadir.autocreate=false"'],
  ["that flag in 3.10", 'flags=("-Dzookeeper.datadir.autocreate=false" "${flags[@]}")'],
])("%s is no obstacle", (_, script) => {
  expect(listLost(`${script}\njava -Dzookeeper.datadir.autocreate=false`)).toEqual([
    `${script.split("\n").length + 1} zookeeper.datadir.autocreate`,
  ]);
});

test("the script is found through links, below a prefix, in Debian's place, and by ZOOBINDIR", () => {
  const home = install({
    "a/bin/zkServer.sh": skipAcl,
    "a/conf/zoo.cfg": cfg,
    "a/etc/zookeeper/zoo.cfg": cfg,
    "b/bin/zkServer.sh": skipAcl,
    "apart/zoo.cfg": cfg,
    "etc/zookeeper/conf/zoo.cfg": cfg,
    "usr/share/zookeeper/bin/zkServer.sh": skipAcl,
  });
  symlinkSync(join(home, "a/conf"), join(home, "into"));
  symlinkSync(join(home, "apart"), join(home, "b/conf"));
  const findFrom = (conf: string) => check(home, conf).obstacles.map(({ where }) => where.slice(home.length));
  expect(["into", "b/conf", "a/etc/zookeeper", "etc/zookeeper/conf", "apart"].map(findFrom)).toEqual([
    ["/a/bin/zkServer.sh:1"],
    ["/b/bin/zkServer.sh:1"],
    ["/a/bin/zkServer.sh:1"],
    ["/usr/share/zookeeper/bin/zkServer.sh:1"],
    [],
  ]);
  process.env.ZOOBINDIR = join(home, "b/bin");
  expect(findFrom("apart")).toEqual(["/b/bin/zkServer.sh:1"]);
});

const debianBin = "/usr/share/zookeeper/bin";

test.skipIf(!existsSync(debianBin))("Apache's unchanged script passes", () => {
  process.env.ZOOBINDIR = debianBin;
  expect(check(install({ "conf/zoo.cfg": cfg }))).toEqual({ obstacles: [] });
});

test("a script that is missing, unreadable or Zoon's own is reported, and is no obstacle", () => {
  const checkWith = (files: Record<string, string>) => check(install({ "conf/zoo.cfg": cfg, ...files }));
  const notFound = { obstacles: [], unread: "Apache's zkServer.sh was not found" };
  expect(checkWith({})).toEqual(notFound);
  expect(checkWith({ "bin/zkServer.sh": generateScript("/bin/zkServer.sh", ["zoon"]) })).toEqual(notFound);
  expect(checkWith({ "bin/zkServer.sh/file": "" }).unread).toContain("zkServer.sh cannot be read");
  expect(checkWith({ "bin/zkServer.sh": "java" })).toEqual({ obstacles: [] });
});
