import { describe, expect, test } from "bun:test";
import { ImportServer } from "../../lib/subtrees/imports.ts";
import { MemoryServer } from "../../memory_server.ts";
import { FakeTree, fakeZooKeeper } from "../fake_zookeeper.ts";
import { shellOn } from "../shell_on.ts";

test.each([
  "digest:bob:secret:cdrwa",
  "world:anyone:r,digest:bob:secret:cdrwa",
  "x509:bob:cdrwa",
  "world:anyone:",
])(
  "a script is refused the ACL %s, which locks everybody out",
  async (acl) => {
    const server = await new ImportServer().plant({ "/db": ["x"], "/acl": [acl] });
    for (
      const line of [
        `setAcl /db ${acl}`,
        `setAcl -R /db ${acl}`,
        `create /db/a x ${acl}`,
        "acl = get /acl\nsetAcl /db $acl",
      ]
    ) {
      const { code, err } = await server.run(line);
      expect([code, err]).toEqual([2, expect.stringMatching(/lets nobody in.*\nNothing was written/)]);
      expect(err).not.toContain("secret");
    }
    expect(server.read()).toEqual({ "/db": ["x"], "/acl": [acl] });
  },
);

describe.each([
  "digest:bob:secret:cdrwa",
  "digest:bob:x:cdrwa",
  "world:anyone:r,digest:bob:secret:cdrwa",
  "x509:bob:cdrwa",
  "world:anyone:",
])("the ACL %s, which locks everybody out,", (acl) => {
  const lines = [`setAcl /a ${acl}`, `setAcl -R /a ${acl}`, `create /a/b x ${acl}`];

  test.each(lines)("is refused at the prompt: %s", async (line) => {
    const tree = new FakeTree().add("/a");
    const { run, seen } = shellOn(fakeZooKeeper(tree), { source: "prompt" });
    expect([await run(line), tree.requests]).toEqual([2, []]);
    expect(seen.err).toMatch(/^.*lets nobody in.*\nNothing was written, since only the super user .*\n$/);
    expect(seen.err).not.toContain("secret");
  });
});

test.each([
  ["world:anyone:r", /^$/],
  ["world:anyone:,ip:127.0.0.1:cdrwa", /^$/],
  ["world:anyone:cdrwa,digest:bob:secret:r", /^An ACL entry lets nobody in: [^.]*\n$/],
])("the prompt sets the ACL %s, which is intended or can be corrected", async (acl, warning) => {
  const client = await new MemoryServer().connect();
  await client.create("/a");
  const { run, seen } = shellOn(client, { source: "prompt" });
  expect([await run(`setAcl /a ${acl}`), (await client.exists("/a"))?.aversion]).toEqual([0, 1]);
  expect(seen.err).toMatch(warning);
});
