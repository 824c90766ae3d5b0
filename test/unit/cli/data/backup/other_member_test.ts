import { describe, expect, test } from "bun:test";
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { suggestOtherMember } from "../../../../../cli/data/backup/other_member.ts";
import { findStorage } from "../../../../../cli/lib/server_data/server_storage.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

const directory = makeTempDir();

/** Makes the data directory and the zoo.cfg of server 1 of two. */
function makeMember(dataDir: string, zooCfg: string): void {
  mkdirSync(dataDir, { recursive: true });
  writeFileSync(join(dataDir, "myid"), "1\n");
  writeFileSync(
    zooCfg,
    `dataDir=${dataDir}\ninitLimit=10\nsyncLimit=5\nclientPort=2181\n` +
      "server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\n",
  );
}

const nowhere = join(directory, "no.cfg");
const adviceFor = (word: string, installed = nowhere) =>
  suggestOtherMember(findStorage(word).config, installed);

describe("if the data of a member is damaged, a backup", () => {
  const local = join(directory, "ensemble");
  const own = join(local, "1");
  makeMember(join(own, "data"), join(own, "zoo.cfg"));
  mkdirSync(join(local, "2"));
  writeFileSync(join(local, "ensemble.json"), "{}");

  test.each([["its home", own], ["only its data directory", join(own, "data")]])(
    "of a local ensemble can be made with the command that is shown, given %s",
    (_, word) => {
      expect(adviceFor(word)).toBe(
        `Save the data of another member: zoon backup save ${join(local, "2")} FILE`,
      );
    },
  );

  test("can come from the machine that the installed zoo.cfg names, if that has the same data directory", () => {
    const [dataDir, other, zooCfg] = ["lib", "other", "installed.cfg"].map((name) => join(directory, name));
    makeMember(dataDir, zooCfg);
    expect(adviceFor(dataDir, zooCfg)).toBe("Save the data of another member, such as server.2 on zk2");
    makeMember(other, zooCfg);
    expect(adviceFor(dataDir, zooCfg)).toContain("the server.N lines of its zoo.cfg name them");
  });

  test("is advised all the same if the installed zoo.cfg has a mistake", () => {
    const [dataDir, zooCfg] = ["lonely", "wrong.cfg"].map((name) => join(directory, name));
    makeMember(dataDir, zooCfg);
    appendFileSync(zooCfg, "tickTime=never\n");
    expect(adviceFor(dataDir, zooCfg)).toContain("the server.N lines of its zoo.cfg name them");
  });
});
