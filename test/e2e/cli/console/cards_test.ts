/** The cards of locks say only what the console has read. */
import { describe, expect, test } from "bun:test";
import { parseAcl } from "../../../../cli/lib/kit/text/acl_text.ts";
import { chromium } from "./browser.ts";
import { useServer } from "./open_page.ts";

describe.skipIf(chromium === null)("in a browser", () => {
  const fixture = useServer();
  const { plant, setAcl, open } = fixture;
  const join = (path: string, acl = "world:anyone:cdrwa") =>
    fixture.zk.create(path, "", {
      mode: "ephemeral",
      sequential: true,
      parents: true,
      acl: parseAcl(acl).acl,
    });

  test("only an ephemeral znode is a member, and others are found when they are deleted", async () => {
    await plant("/app/release-0000000001", "/app/release-0000000002", "/chain/block-0000000001");
    await plant("/closed/block-0000000001");
    await setAcl("/closed/block-0000000001", "auth::cdrwa");
    await join("/chain/block-0000000001/lock-");
    await using page = await open("locks");
    await page.browser.untilText("holder");
    expect(
      await page.browser.evaluate<string[]>(
        `[...document.querySelectorAll(".card")].map((each) => each.ariaLabel)`,
      ),
    ).toEqual(["/chain/block-0000000001"]);
    await fixture.zk.delete("/app/release-0000000002");
    await page.show("/app");
    await page.browser.click("Find deleted znodes");
    await page.browser.untilText("/app/release-0000000002");
  });

  test("a holder that may not be read has no session, and mixed layouts may both hold", async () => {
    await plant("/secret");
    await join("/secret/lock-", "auth::cdrwa");
    for (const name of ["_c_1-lock-", "1__lock__", "2__lock__"]) await join(`/mixed/${name}`);
    await using page = await open("locks");
    await page.browser.untilText("/secret");
    const secret = await page.read(`[aria-label="/secret"]`);
    expect(secret).toMatch(/holder\s+no permission to read it/);
    expect(secret).not.toContain("session");
    expect(await page.read(`[aria-label="/mixed"]`)).toMatch(/are mixed.*holder.*may hold.*waits/s);
  });
});
