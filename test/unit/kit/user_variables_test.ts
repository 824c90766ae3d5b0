import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../../packaging/repository.ts";
import { runProcess } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { listZoonVariables } from "../../kit/runner/user_variables.ts";

test("a bare bun test passes none of the user's variables to a test, and keeps those for downloads", async () => {
  const listed = listZoonVariables().map((name) => name.replace("…", "X"));
  expect(listed).toEqual(expect.arrayContaining(["ZOON_AUTH", "SERVER_JVMFLAGS", "TERM", "ZOOKEEPER_X"]));
  const names = [...listed, "FORCE_COLOR", "NODE_ENV", "LC_ALL", "LANG", "ftp_proxy"];
  // Bun takes some of the values for directories, and writes there.
  const value = makeTempDir();
  const file = join(value, "a_test.ts");
  writeFileSync(
    file,
    "console.log(Object.keys(Bun.env).filter((n) => Bun.env[n] === import.meta.dir).join());",
  );
  const env = Object.fromEntries(names.map((name) => [name, value]));
  const { out } = await runProcess([process.execPath, "test", file], { cwd: root, env });
  expect(out).toEndWith("\nftp_proxy\n");
});
