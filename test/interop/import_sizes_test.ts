/** An `auth` entry of an ACL grows in the txn. Apache must be able to read its log afterwards. */
import { expect, test } from "bun:test";
import { connect } from "../../mod.ts";
import { runShell } from "../e2e/shell_harness.ts";
import { startServer } from "../kit/processes/server.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";

const count = 20_000;
const auth = `${"u".repeat(200)}:secret`;
const names = Array.from({ length: count }, (_, at) => `n${at}`);

test(
  "Apache starts again after an import with auth entries, and a transaction of them is refused",
  async () => {
    // The least that any version reads back.
    const options = {
      flavor: "apache-3.8",
      dataDir: makeTempPath(),
      properties: { "zookeeper.jute.maxbuffer.extrasize": "1024" },
    } as const;
    let apache = await startServer(options);
    try {
      const run = (input: string, ...words: string[]) =>
        runShell(["-s", apache.address, "--auth", `digest:${auth}`, ...words], { input });
      const children = Object.fromEntries(names.map((name) => [name, { acl: ["auth::cdrwa"] }]));
      const json = JSON.stringify({ format: "zoon subtree", version: 1, path: "/", znode: { children } });
      expect(await run(json, "import", "/many")).toMatchObject({ code: 0 });
      const creates = names.slice(0, 5_000).map((name) => `create /${name} "" auth::cdrwa\n`).join("");
      expect(await run(`begin\n${creates}commit\n`))
        .toMatchObject({ code: 1, err: expect.stringContaining("jute.maxbuffer") });
      await apache.kill();
      apache = await startServer(options);
      await using zk = await connect(apache.address);
      expect(await zk.getAllChildrenNumber("/many")).toBe(count);
    } finally {
      await apache.stop();
    }
  },
);
