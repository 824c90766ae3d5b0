import { describe, expect, test } from "bun:test";
import { defineShellCommand } from "../../../../cli/shell/command.ts";
import {
  dropUnknownFlags,
  findClientConfigProblem,
  fromApacheFlags,
} from "../../../../cli/shell/apache_flags.ts";

const { options } = defineShellCommand();

describe("fromApacheFlags()", () => {
  test("turns zkCli's flags into ours up to the command", () => {
    expect(
      fromApacheFlags(
        ["-server", "h:1", "-timeout", "9", "-r", "-waitforconnection", "get", "-s", "/a"],
        options,
      ),
    )
      .toEqual(["--server", "h:1", "--timeout", "9", "-r", "--wait-for-connection", "get", "-s", "/a"]);
  });

  test("leaves the command's own words alone, and values that look like flags", () => {
    expect(fromApacheFlags(["get", "-server", "/a"], options)).toEqual(["get", "-server", "/a"]);
    expect(fromApacheFlags(["-s", "-server", "ls"], options)).toEqual(["-s", "-server", "ls"]);
    expect(fromApacheFlags(["--", "-server"], options)).toEqual(["--", "-server"]);
    expect(fromApacheFlags(["get", "/a", "--server", "h:1"], options)).toEqual([
      "--server",
      "h:1",
      "get",
      "/a",
    ]);
    expect(fromApacheFlags(["set", "/a", "--", "--server=h"], options)).toEqual([
      "set",
      "/a",
      "--",
      "--server=h",
    ]);
    expect(fromApacheFlags(["-server"], options)).toEqual(["--server"]);
  });
});

test.each([
  ["-server h:1 -cmd create /a -x", "-server h:1 create /a -x"],
  ["-force -e --verbose -Dx=y -r -waitforconnection ls /", "-r -waitforconnection ls /"],
  ["--auth -cmd --tls -sh:1 --timeout=5s ls /", "--auth -cmd --tls -sh:1 --timeout=5s ls /"],
  ["--chekc -f a.zk", "--chekc -f a.zk"],
  ["-cmd -server", "-server"],
])("zkCli.sh %s is read as %s", (given, kept) => {
  expect(dropUnknownFlags(given.split(" "), options).join(" ")).toBe(kept);
});

test("findClientConfigProblem() names protection that is asked for, however the line is written", () => {
  expect(findClientConfigProblem("zookeeper.client.secure yes\n")).toContain("must be true or false");
  expect(findClientConfigProblem("zookeeper.client.secure=false\nzookeeper.x=1\n")).toBeNull();
});
