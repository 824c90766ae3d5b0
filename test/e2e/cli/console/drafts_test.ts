/** A draft or an answer belongs to a znode, not to its path. */
import { describe, expect, test } from "bun:test";
import { connect } from "../../../../mod.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { entryFor } from "../../../unit/cli/lib/subtrees/imports.ts";
import { chromium } from "./browser.ts";
import { openPage, useServer } from "./open_page.ts";

describe.skipIf(chromium === null)("in a browser", () => {
  const fixture = useServer();
  const { plant, setAcl, readAcl, has, open } = fixture;

  test("the draft of an ACL ends with its znode", async () => {
    await plant("/kd", "/elsewhere");
    await using page = await open("/kd", "--auth", "digest:ann:secret");
    await page.browser.click("ACL");
    await page.clickOn(".acl label:nth-child(1) input");
    await page.show("/elsewhere");
    await fixture.zk.delete("/kd");
    await fixture.zk.create("/kd", "secret", { acl: [{ scheme: "auth", id: "", perms: 31 }] });
    await page.show("/kd");
    await page.browser.untilText("This is the ACL of the new znode");
    await page.clickOn(".acl label:nth-child(1) input");
    await page.preview();
    await page.confirm();
    expect(await readAcl("/kd")).toBe(entryFor("ann:secret", "drwa"));
  });

  test("an editor without input follows a znode that is created anew", async () => {
    await fixture.zk.create("/host", "host=old");
    await using page = await open("/host");
    await page.browser.click("Edit");
    await page.browser.until(`document.querySelector("textarea")?.value === "host=old"`);
    await fixture.zk.delete("/host");
    await page.browser.untilText("This znode does not exist");
    await fixture.zk.create("/host", "host=NEW");
    await page.browser.until(`document.activeElement.value === "host=NEW"`);
    await page.browser.evaluate(`document.activeElement.setSelectionRange(8, 8)`);
    await page.browser.type(";x=1");
    await page.preview();
    await page.confirm();
    expect((await fixture.zk.getData("/host")).text).toBe("host=NEW;x=1");
  });

  test("an outage is not taken for the deletion of the znode", async () => {
    await using server = await startServer();
    await using page = await openPage(["-s", server.address, "--session-timeout", "4s"], "/");
    await page.browser.click("Edit");
    await page.fill("textarea", "mine");
    await page.browser.evaluate(`{
      const send = fetch;
      window.failures = 0;
      window.fetch = async (url, init) => {
        const response = await send(url, init);
        if (url.startsWith("/api/znode") && !response.ok) setTimeout(() => failures++, 200);
        return response;
      };
    }`);
    await server.stop();
    await page.browser.until("failures > 0");
    expect(await page.read("article")).toContain("Details");
    expect(await page.read("article")).not.toContain("deleted the znode");
  });

  test("typed text is not written to a new znode before the user has seen that", async () => {
    await fixture.zk.create("/typed", "old");
    await using page = await open("/typed");
    await page.browser.click("Edit");
    await page.fill("textarea", "mine");
    await page.preview();
    await fixture.zk.multi().delete("/typed").create("/typed", "NEW").commit();
    await page.browser.evaluate(`document.querySelector("form.change").requestSubmit()`);
    await page.browser.untilText("Somebody else created the znode anew");
    expect((await fixture.zk.getData("/typed")).text).toBe("NEW");
  });

  test("a znode that is unmarked while the form is open stays", async () => {
    await plant("/goes", "/stays");
    await using page = await open("/");
    for (const name of ["goes", "stays"]) await page.clickOn(`[aria-label="Mark ${name}"]`);
    await page.browser.click("Delete …");
    await page.browser.untilText("Delete 2 znodes");
    await page.clickOn(`[aria-label="Mark stays"]`);
    await page.browser.untilText("1 marked");
    await page.confirm();
    expect([await has("/goes"), await has("/stays")]).toEqual([false, true]);
  });

  test("a marked znode that is deleted loses its mark", async () => {
    await plant("/m1", "/m2", "/m3");
    await using page = await open("/");
    for (const name of ["m1", "m2", "m3"]) await page.clickOn(`[aria-label="Mark ${name}"]`);
    await page.browser.untilText("3 marked");
    await fixture.zk.delete("/m1");
    await page.browser.untilText("2 marked");
    await page.browser.click("Delete …");
    await page.browser.untilText("No other znode is below them");
    await page.confirm();
    expect([await has("/m2"), await has("/m3")]).toEqual([false, false]);
  });

  test("the draft of a deleted znode can be opened and discarded", async () => {
    await plant("/orphan");
    await using page = await open("/orphan");
    await page.browser.click("Edit");
    await page.fill("textarea", "mine");
    await fixture.zk.delete("/orphan");
    await page.show("/");
    await page.clickOn(".drafts a");
    await page.browser.until(`document.querySelector("textarea")?.value === "mine"`);
    await page.browser.click("Cancel");
    await page.browser.click("Throw it away");
    await page.show("/");
    expect(await page.read(".side")).not.toContain("Unsaved");
  });

  test("the list of a restore is that of the subtree that returns", async () => {
    await plant("/bin/first/1", "/bin/second/2");
    for (const path of ["first/1", "first", "second/2", "second"]) await fixture.zk.delete(`/bin/${path}`);
    await using page = await open("/bin");
    await page.browser.click("Find deleted znodes");
    for (const [name, child] of [["first", 1], ["second", 2]]) {
      await page.clickOn(`.deleted li:has([href$=${name}]) button`);
      await page.browser.untilText(`/bin/${name}/${child}`);
    }
    expect(await page.read("form.change")).not.toContain("first");
    await page.confirm();
    expect((await fixture.zk.getChildren("/bin")).children).toEqual(["second"]);
  });

  test("the address of a session is not shown for the next owner of the path", async () => {
    await fixture.zk.create("/owned", "", { mode: "ephemeral" });
    await using page = await open("/owned");
    await page.browser.click("Whose?");
    await page.browser.untilText("connected to");
    await using next = await connect(fixture.server.address);
    await next.multi().delete("/owned").create("/owned", "", { mode: "ephemeral" }).commit();
    await page.browser.untilText(next.sessionId.toString(16));
    expect(await page.read(".session")).not.toContain("connected to");
  });

  test("an ACL that another client has set appears by itself", async () => {
    await plant("/quiet");
    await using page = await open("/quiet");
    await page.browser.untilText("may write");
    await page.browser.untilText("world:anyone everything");
    await setAcl("/quiet", "world:anyone:r");
    await page.browser.untilText("world:anyone read");
  });

  test("the link to unsaved edits opens their form", async () => {
    await plant("/paused");
    await using page = await open("/paused");
    await page.browser.click("Edit");
    await page.fill("textarea", "mine");
    await page.show("/");
    await page.clickOn(".drafts a");
    await page.browser.until(`document.querySelector("textarea")?.value === "mine"`);
  });

  test("a return through the tree opens unsaved edits, and leaves the keys to the tree", async () => {
    await plant("/back");
    await using page = await open("/back");
    await page.browser.click("Edit");
    await page.fill("textarea", "mine");
    await page.show("/");
    await page.browser.evaluate(`document.querySelector(".tree").focus()`);
    await page.browser.click("back");
    await page.browser.until(`document.querySelector("textarea")?.value === "mine"`);
    expect(await page.browser.evaluate<boolean>(`document.activeElement.matches(".tree")`)).toBe(true);
  });

  test("Esc in the preview of a delete keeps the marks", async () => {
    await plant("/esc");
    await using page = await open("/");
    await page.clickOn(`[aria-label="Mark esc"]`);
    await page.browser.click("Delete …");
    await page.browser.untilText("It has no children");
    await page.browser.until(`document.activeElement.closest("form.change")`);
    await page.browser.press("Escape");
    await page.browser.until(`!document.querySelector("form.change")`);
    expect(await page.read(".side")).toContain("1 marked");
  });

  test("a leaf is deleted although it is set just before the write", async () => {
    await plant("/beat");
    await using page = await open("/beat");
    await page.browser.click("Delete");
    await page.browser.untilText("It has no children");
    await page.browser.evaluate(`{
      const send = fetch;
      window.fetch = async (url, init) => {
        if (url === "/api/write") await new Promise((resume) => window.resume = resume);
        return await send(url, init);
      };
    }`);
    await page.submit();
    await page.browser.until("window.resume");
    await fixture.zk.setData("/beat", "again");
    await page.browser.evaluate("resume()");
    await page.browser.untilText("Put back");
    expect(await has("/beat")).toBe(false);
  });

  test("a version that is overwritten while the history is open can be put back", async () => {
    await fixture.zk.create("/told", "first");
    await using page = await open("/told");
    await page.browser.click("Search the logs");
    await page.browser.untilText("By session");
    expect(await page.read(".version")).not.toContain("Put this version back");
    await fixture.zk.setData("/told", "second");
    await page.browser.click("Put this version back …");
    await page.confirm();
    expect((await fixture.zk.getData("/told")).text).toBe("first");
  });

  test("an undone delete of a line brings back its own line end", async () => {
    await fixture.zk.create("/ends", "a=1\r\nb=2\nc=3\r\n");
    await using page = await open("/ends");
    await page.browser.click("Edit");
    await page.browser.until(`document.activeElement.matches("textarea")`);
    await page.browser.evaluate(`document.activeElement.setSelectionRange(12, 12)`);
    await page.browser.type("d");
    await page.browser.evaluate(
      `document.activeElement.setSelectionRange(4, 8), document.execCommand("delete")`,
    );
    await page.browser.evaluate(`document.execCommand("undo")`);
    await page.preview();
    await page.confirm();
    expect((await fixture.zk.getData("/ends")).text).toBe("a=1\r\nb=2\nc=3\r\nd");
  });

  test("nothing on the page outlives its user, who gets the drafts back", async () => {
    await plant("/gate", "/vault");
    await fixture.zk.setData("/vault", "TREASURE");
    await setAcl("/vault", entryFor("ann:secret"));
    await setAcl("/gate", `${entryFor("ann:secret")},${entryFor("bob:other", "r")}`);
    await using page = await open("/vault", "--login", "/gate");
    const logIn = async (user: string, password: string) => {
      await page.fill("form.login [name=user]", user);
      await page.fill("form.login [name=password]", password);
      await page.clickOn("form.login button");
    };
    const readPage = () =>
      page.browser.evaluate<string>(
        `document.body.textContent + [...document.querySelectorAll("input, textarea")].map((each) => each.value)`,
      );
    // The console refuses the next event stream, which this tab opens when another one leaves.
    const revoke = async () => {
      await page.browser.evaluate(`{
        const name = JSON.stringify({ authorization: "Basic " + sessionStorage.getItem("zoon-login") });
        sessionStorage.setItem("zoon-login", btoa("ann:revoked"));
        const channel = new BroadcastChannel(name);
        channel.postMessage({ kind: "reading", sinceMs: Infinity });
        channel.postMessage({ kind: "left" });
      }`);
      await page.browser.untilText("This login is wrong");
      expect(await readPage()).not.toContain("TREASURE");
    };
    await logIn("ann", "secret");
    await page.browser.click("Edit");
    await page.fill("textarea", "TREASURE, edited");
    await page.clickOn("input[name=data]");
    await page.fill("form.search input", "TREASURE");
    await page.browser.evaluate(`document.querySelector("form.search").requestSubmit()`);
    await page.browser.untilText("1 found in");
    await revoke();
    await logIn("ann", "secret");
    await page.browser.until(`document.querySelector("textarea")?.value === "TREASURE, edited"`);
    await revoke();
    await logIn("bob", "other");
    await page.browser.untilText("bob, may write");
    await page.browser.click("vault");
    await page.browser.untilText("No permission");
    expect(await readPage()).not.toMatch(/TREASURE|Unsaved/);
    await page.browser.click("Log out");
    await page.browser.until(`document.querySelector("form.login")`);
    expect(await page.browser.evaluate<string>("location.hash")).toBe("");
  });
});
