/** The sample configuration that releases ship. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { checkConfig } from "../../../cli/lib/checks/file_checks.ts";
import { connect } from "../../../mod.ts";
import { root } from "../../../packaging/repository.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";
import { runZoon } from "../../kit/processes/zoon.ts";

const sample = join(root, "conf/zoo_sample.cfg");

test("a server starts with it and serves a client, and doctor finds no fault in it", async () => {
  const server = await startServer({ words: [sample, "--client-port", "0", "--data-dir", makeTempPath()] });
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.create("/greeting", "hello");
  expect(await client.exists("/greeting")).not.toBeNull();
  await client.close();
  expect(checkConfig(sample).findings).toEqual([]);
  await server.stop();
});

test("it is valid with all of its optional lines, too", () => {
  const directory = makeTempDir();
  writeFileSync(join(directory, "myid"), "2\n");
  const text = readFileSync(sample, "utf8").replace(/^#(?=\w)/gm, "");
  writeFileSync(join(directory, "zoo.cfg"), text.replace(/^(data(?:Log)?Dir)=.*/gm, `$1=${directory}`));
  const { config, findings } = checkConfig(join(directory, "zoo.cfg"));
  expect(findings).toEqual([]);
  expect(config?.ensemble?.membership.servers.length).toBe(3);
  expect(config?.http.metrics?.port).toBe(7000);
});

test.each([
  [[], ""],
  [
    ["zoo.cfg", "--data-dir", "d", "--client-port", "1"],
    "zoon: warning: --sample-config always prints the same text, and ignores zoo.cfg, --client-port, --data-dir\n",
  ],
])("--sample-config prints it, and names what it ignores of %j", async (words, err) => {
  expect(await runZoon(["server", "--sample-config", ...words]))
    .toMatchObject({ code: 0, out: readFileSync(sample, "utf8"), err });
});
