import { beforeAll, describe, expect, test } from "bun:test";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcess } from "../../../kit/processes/process.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { zoonBinary } from "../../../kit/processes/zoon.ts";

const directory = makeTempDir();

describe("as zkCli.sh", () => {
  const link = makeTempPath("zkCli.sh");
  const jaas = (password: string) => {
    const file = join(directory, `${password}.jaas`);
    const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    writeFileSync(
      file,
      `Server { ${module} user_bob="right"; }; Client { ${module} username="bob" password="${password}"; };`,
    );
    return file;
  };
  let address: string;
  const runAs = (password: string, words: string[], input = "") =>
    runProcess([link, "-server", address, ...words], {
      input,
      env: { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${jaas(password)}` },
    });

  beforeAll(async () => {
    symlinkSync(zoonBinary, link);
    ({ address } = await startServer({
      cfg: { "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider" },
      properties: { "java.security.auth.login.config": jaas("right") },
    }));
  });

  test("connect logs in again", async () => {
    expect((await runAs("right", [], `connect ${address}\nwhoami\n`)).out).toContain("sasl: bob");
  });

  test.each([
    [["create", "/a", "x"], ""],
    [["-waitforconnection", "create", "/a", "x"], ""],
    [[], "create /a x\nquit\n"],
    [[], "create /a x\nclose\n"],
    [[], "connect\n"],
  ])("a refused login gives its cause and exit code 1: %j %j", async (words, input) => {
    expect(await runAs("wrong", words, input)).toMatchObject({
      code: 1,
      err: expect.stringMatching(/Authentication failed.*bob/),
    });
  });

  test("a command after close ends with 0, as in Apache", async () => {
    expect(await runAs("right", [], "close\nls /\n")).toEqual({
      code: 0,
      out: expect.stringMatching(/\nNot connected\n$/),
      err: "",
    });
  });
});
