/** ZooKeeper's scripts in each shell: run and sourced, by a path and by the bare name. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "bun:test";
import { runProcessSync, startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { zoonBinary } from "../../../kit/processes/zoon.ts";

const home = join(makeTempDir(), "it's here");
runProcessSync([zoonBinary, "install-links", join(home, "bin")], { mustSucceed: true });
writeFileSync(
  join(home, "conf/zoo.cfg"),
  "dataDir=data\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n",
);
// This needs bash, and its usual IFS.
writeFileSync(join(home, "conf/java.env"), 'two="a b"; for one in $two; do JVMFLAGS+=,$one; done');
// A wrapper often has the name of the script that it wraps.
const wrapper = "wrapper/zkServer.sh";
mkdirSync(join(home, "wrapper"));

for (const shell of ["bash", "dash", "zsh"]) {
  describe.skipIf(Bun.which(shell) === null)(shell, () => {
    function writeWrapper(text: string): string[] {
      writeFileSync(join(home, wrapper), `set -eu; IFS='\n\t'; echo before\n${text}\n`);
      return [shell, wrapper];
    }
    const run = (text: string) => runProcessSync(writeWrapper(text), { cwd: home });

    test.each([
      `export JVMFLAGS; ${shell} bin/zkServer.sh`,
      `export JVMFLAGS; cd bin; ${shell} zkServer.sh`,
      ". bin/zkServer.sh",
      'PATH="$PWD/bin:$PATH"; . zkServer.sh',
      ...shell === "dash" ? [] : ["cd bin; source zkServer.sh"],
    ])("%s finds its installation, and returns", (call) => {
      expect(run(`JVMFLAGS=own; set -- print-cmd; ${call} "$@"; echo after`)).toMatchObject({
        code: 0,
        out: expect.stringMatching(/^before\n.* JVMFLAGS=own,a,b .*\nafter\n$/),
        err: `Using config: ${home}/conf/zoo.cfg\n`,
      });
    });

    test.each([
      ["zkServer.sh", "--config"],
      ["zkSnapshotComparer.sh", "start-foreground"],
      ["zookeeper-ready", "1 --wrong"],
    ])("a sourced %s returns its exit code, and leaves the caller's options alone", (name, words) => {
      const text = `set +e -- ${words}; old=$-$IFS; . bin/${name}; echo "code $?"
[ "$old" = "$-$IFS" ] && echo kept; set -e; . bin/${name}; echo "not stopped"`;
      expect(run(text)).toMatchObject({ code: 2, out: "before\ncode 2\nkept\n" });
    });

    test("arguments after the name of a sourced script are never dropped silently", () => {
      expect(run(". bin/zkServer.sh version")).toMatchObject(
        shell === "dash"
          ? { code: 2, out: "before\n", err: expect.stringContaining("set -- ") }
          : { code: 0, out: expect.stringMatching(/^before\nApache ZooKeeper/) },
      );
    });

    test("a sourced start-foreground replaces its caller, so that a signal reaches the server", async () => {
      const command = writeWrapper("set -- start-foreground zoo.cfg; . bin/zkServer.sh; true");
      await using caller = startProcess(command, { cwd: home, ownGroup: true });
      await caller.line(/^ready/);
      expect(readFileSync(join(home, "data/.zoon.lock"), "utf8")).toMatch(new RegExp(`^${caller.pid}\\s`));
      expect(caller.out).toMatch(/^before\nready/);
    });
  });
}
