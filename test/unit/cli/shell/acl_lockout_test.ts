import { expect, test } from "bun:test";
import { ImportServer } from "../lib/subtrees/imports.ts";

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

test.each(["world:anyone:r", "world:anyone:cdrwa,digest:bob:secret:r"])(
  "a script sets the ACL %s",
  async (acl) => {
    const server = await new ImportServer().plant({ "/db": ["x"] });
    expect((await server.run(`setAcl /db ${acl}`)).code).toBe(0);
    expect(server.read()).toEqual({ "/db": ["x", acl] });
  },
);

test("a user's name may have a blank inside, but not at its edge", async () => {
  const server = await new ImportServer().plant({ "/db": ["x"] });
  const setFor = (user: string) =>
    server.run(`setAcl /db "world:anyone:cdrwa,digest:${user}:RYbu6l5aZwqon8VWmkcGvezdzfc=:r"`);
  for (const user of [" ann", "ann "]) {
    expect(await setFor(user)).toMatchObject({ code: 2, err: expect.stringContaining("Remove that blank") });
  }
  expect(server.read()).toEqual({ "/db": ["x"] });
  expect((await setFor("ann lee")).code).toBe(0);
});
