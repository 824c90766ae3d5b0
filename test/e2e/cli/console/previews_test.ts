/** The preview of a change is a dry run of its write. */
import { describe, expect, test } from "bun:test";
import { until } from "../../../kit/wait.ts";
import { entryFor } from "../../../unit/cli/lib/subtrees/imports.ts";
import { chromium } from "./browser.ts";
import { useServer } from "./open_page.ts";

describe.skipIf(chromium === null)("in a browser", () => {
  const fixture = useServer();
  const { plant, setAcl, readAcl, has, open } = fixture;

  test.each(["Copy", "Move"])("%s refuses an ACL whose hashes the console cannot see", async (verb) => {
    await plant(`/to${verb}/a`);
    await setAcl(`/to${verb}/a`, `${entryFor("ann:secret")},world:anyone:r`);
    await using page = await open(`/to${verb}`);
    await page.browser.click(verb);
    await page.fill(".fields input", "/stolen");
    expect(await page.preview()).toContain(`hides the password hashes in the ACL of /to${verb}/a`);
    await page.browser.evaluate(`document.querySelector("form.change").requestSubmit()`);
    expect(await has("/stolen")).toBe(false);
  });

  test("two changes of one ACL entry are merged by permission", async () => {
    await plant("/merge");
    const withBob = (perms: string) => `world:anyone:cdrwa,${entryFor("bob:secret", perms)}`;
    await setAcl("/merge", withBob("drw"));
    await using page = await open("/merge");
    await page.browser.click("ACL");
    await page.clickOn(".acl li:nth-child(2) label:nth-child(2) input");
    await page.preview();
    await setAcl("/merge", withBob("dr"));
    await page.browser.evaluate(`document.querySelector("form.change").requestSubmit()`);
    await page.browser.untilText("Both changes were merged");
    await page.preview();
    await page.confirm();
    expect(await readAcl("/merge")).toBe(withBob("r"));
  });

  test("a new child needs a new preview, but ephemerals and data do not; a quota moves along", async () => {
    await plant("/three/a", "/three/b");
    await fixture.zk.create("/zookeeper/quota/three/zookeeper_limits", "count=9,bytes=-1", { parents: true });
    await using page = await open("/three");
    await page.browser.click("Move");
    await page.fill(".fields input", "/four");
    expect(await page.preview()).toContain("Move 3 znodes");
    await plant("/three/c");
    await page.submit();
    await page.browser.untilText("Move 4 znodes");
    expect(await has("/four")).toBe(false);
    await fixture.zk.create("/three/lock", "", { mode: "ephemeral" });
    await fixture.zk.delete("/three/lock");
    await fixture.zk.setData("/three/a", "beat");
    await page.confirm();
    expect((await fixture.zk.getData("/four/a")).text).toBe("beat");
    expect((await fixture.zk.getData("/zookeeper/quota/four/zookeeper_limits")).text).toContain("count=9");
    expect([await has("/three"), await has("/zookeeper/quota/three")]).toEqual([false, false]);
  });

  test("a delete is refused if a znode has come in place of another, but not if one has gone", async () => {
    await plant("/swap/a", "/swap/b");
    await using page = await open("/swap");
    await page.browser.click("Delete");
    await page.browser.untilText("2 znodes below");
    await fixture.zk.delete("/swap/a");
    await plant("/swap/new");
    await page.submit();
    await page.browser.untilText("If clients keep creating znodes, use the shell's deleteall");
    await page.browser.untilText("2 znodes below");
    await fixture.zk.delete("/swap/new");
    await page.confirm();
    expect(await has("/swap")).toBe(false);
  });

  test("a delete goes through if a child was created anew, but not if the root was", async () => {
    await plant("/churn/a");
    await using page = await open("/churn");
    await page.browser.click("Delete");
    await page.browser.untilText("1 znode below");
    await fixture.zk.multi().delete("/churn/a").delete("/churn").create("/churn", "").create("/churn/a", "")
      .commit();
    await page.submit();
    await page.browser.untilText("have changed since the preview");
    await page.browser.untilText("1 znode below");
    await fixture.zk.multi().delete("/churn/a").create("/churn/a", "").commit();
    await page.confirm();
    expect(await has("/churn")).toBe(false);
  });

  test("the preview of a delete is refused if a znode below cannot be listed", async () => {
    await plant("/h/sec/a", "/h/sec/b");
    await setAcl("/h/sec", "world:anyone:cdwa");
    await using page = await open("/h");
    await page.browser.click("Delete");
    await page.browser.until(`document.querySelector("form.change .problem")`);
    expect(await page.read("form.change .problem")).toMatch(/^No permission .* \/h\/sec\b/);
    expect((await page.read("form.change .actions")).trim()).toBe("Cancel");
  });

  test("a single leaf is deleted although it cannot be read", async () => {
    await plant("/hidden");
    await setAcl("/hidden", "world:anyone:cdwa");
    await using page = await open("/");
    await page.clickOn(`[aria-label="Mark hidden"]`);
    await page.browser.click("Delete …");
    await page.confirm();
    expect((await fixture.zk.getChildren("/")).children).not.toContain("hidden");
  });

  test.each([
    ["bob", "digest", entryFor("bob:secret").slice(7, -6), true],
    ["its own login", "digest", entryFor("ann:secret").slice(7, -6), false],
    ["its own address", "ip", "127.0.0.0/8", false],
    ["another address", "ip", "10.0.0.0/8", true],
  ])("an ACL for %s only is set, and a lock-out is announced", async (_, scheme, id, isLockout) => {
    const { path } = await fixture.zk.create("/lockout-", "", { sequential: true });
    await using page = await open(path, "--auth", "digest:ann:secret");
    await page.browser.click("ACL");
    await page.browser.until(`document.querySelector(".acl select")`);
    await page.browser.evaluate(`{
      const select = document.querySelector(".acl select");
      select.value = "${scheme}";
      select.dispatchEvent(new Event("change"));
    }`);
    await page.fill(".acl input[aria-label=Id]", id);
    expect((await page.preview()).match(/This console .*/g)).toEqual(
      isLockout
        ? [
          "This console will not be able to read this znode.",
          "This console will not be able to change this ACL again.",
        ]
        : null,
    );
    await page.confirm();
    expect(await readAcl(path).catch(() => null)).toBe(isLockout ? null : `${scheme}:${id}:cdrwa`);
  });

  describe('"Put back"', () => {
    const remove = async (page: Awaited<ReturnType<typeof open>>, path: string) => {
      await page.show(path);
      await page.browser.click("Delete");
      await page.confirm();
      await page.browser.untilText(`Deleted ${path}\n`);
    };

    test("undoes only the last delete", async () => {
      await plant("/two/obsolete", "/two/wanted");
      await using page = await open("/");
      await remove(page, "/two/obsolete");
      await remove(page, "/two");
      await page.browser.click("Put back");
      await page.browser.until(`!document.querySelector(".undo")`);
      expect((await fixture.zk.getChildren("/two")).children).toEqual(["wanted"]);
    });

    test("says what it has not restored", async () => {
      await plant("/anew/child", "/anew/blank");
      for (const path of ["/anew", "/anew/blank"]) await fixture.zk.setData(path, "old");
      await fixture.zk.create("/brief", "", { mode: "ephemeral" });
      await using page = await open("/");
      await remove(page, "/anew");
      await fixture.zk.create("/anew", "new");
      await plant("/anew/blank");
      await page.browser.click("Put back");
      await page.browser.untilText("the old data or ACL is not back: /anew. ");
      expect(await page.read(".undo")).toContain('"zoon undelete /anew --to /anew-old"');
      expect((await fixture.zk.getData("/anew/blank")).text).toBe("old");
      expect([(await fixture.zk.getData("/anew")).text, await has("/anew/child")]).toEqual(["new", true]);
      await remove(page, "/brief");
      expect(await page.read(".undo")).not.toContain("Put back");
    });

    test("brings back a container that the server has deleted with its last child", async () => {
      await fixture.zk.create("/box", "lid", { mode: "container" });
      await plant("/box/last");
      await using page = await open("/");
      await remove(page, "/box/last");
      await until("the container is deleted", async () => !await has("/box"));
      await page.browser.click("Put back");
      await page.browser.untilText("persistent");
      await page.browser.until(`!document.querySelector(".undo")`);
      expect([(await fixture.zk.getData("/box")).text, await has("/box/last")]).toEqual(["lid", true]);
    });

    test("leaves no znode of its own among the deleted ones", async () => {
      await plant("/counted/early", "/counted/late");
      await fixture.zk.delete("/counted/early");
      await using page = await open("/");
      await remove(page, "/counted");
      await page.browser.click("Put back");
      await page.browser.until(`!document.querySelector(".undo")`);
      await page.show("/counted");
      await page.browser.click("Find deleted znodes");
      await page.browser.untilText("/counted/early");
      expect(await page.read(".deleted")).not.toContain("zoon-");
    });
  });

  test("a write that the server would refuse has no preview", async () => {
    await fixture.zk.create("/gone-soon", "", { mode: "ephemeral" });
    await plant("/team", "/svc");
    for (const path of ["/team", "/svc"]) {
      await fixture.zk.create(`/zookeeper/quota${path}/zookeeper_limits`, "count=9,bytes=-1", {
        parents: true,
      });
    }
    await using page = await open("/");
    for (
      const [path, button, input, refusal] of [
        ["/gone-soon", "New child", "child", "Ephemerals cannot have children"],
        ["/team", "Copy", "/gone-soon/copy", "Ephemerals cannot have children"],
        ["/zookeeper", "Move", "/moved", "/zookeeper belongs to the server"],
        ["/svc", "Move", "/team/svc", "/team/svc has a parent /team which has a quota"],
      ]
    ) {
      await page.show(path);
      await page.browser.click(button);
      await page.fill(".fields input", input);
      expect(await page.preview()).toContain(refusal);
    }
    await page.show("/zookeeper");
    await page.browser.click("Delete");
    await page.browser.untilText("/zookeeper belongs to the server");
  });

  test("the second click of a double click, or a key that is held down, confirms nothing", async () => {
    await plant("/twice");
    await using page = await open("/twice");
    await page.browser.click("Move");
    await page.fill(".fields input", "/thrice");
    await page.preview();
    const place = await page.browser.evaluate<object>(`{
      const { x, y } = document.querySelector("button[type=submit]").getBoundingClientRect();
      window.submits = 0;
      addEventListener("submit", () => submits++, true);
      ({ x: x + 5, y: y + 5 });
    }`);
    const click = async (clickCount: number) => {
      for (const type of ["mousePressed", "mouseReleased"]) {
        await page.browser.send("Input.dispatchMouseEvent", { ...place, type, button: "left", clickCount });
      }
    };
    await click(2);
    await page.browser.send("Input.dispatchKeyEvent", {
      type: "keyDown",
      key: "Enter",
      text: "\r",
      autoRepeat: true,
    });
    expect(await page.browser.evaluate<number>("submits")).toBe(0);
    await click(1);
    await until("the move", () => has("/thrice"));
  });

  test("an old version is not put back over a newer one unseen, and null stays null", async () => {
    await fixture.zk.create("/versions", null);
    await fixture.zk.setData("/versions", "one");
    await using page = await open("/versions");
    await page.browser.click("Search the logs");
    await page.clickOn(".versions li:last-child > button");
    await page.browser.click("Put this version back …");
    await page.browser.untilText("with null as its data");
    await fixture.zk.setData("/versions", "theirs");
    await page.browser.untilText("Somebody else wrote version 2");
    await page.browser.until(`document.querySelector("button[type=submit]").disabled`);
    await page.browser.click("Compare with their version");
    await page.confirm();
    expect(await fixture.zk.getData("/versions")).toMatchObject({ data: null, stat: { version: 3 } });
    await page.browser.until(`document.querySelector(".versions b").innerText === "v3"`);
  });

  test("a merge keeps the compression of the other change, and line breaks keep the last one", async () => {
    await fixture.zk.create("/packed", "a\nb\nc\nd");
    await using page = await open("/packed");
    await page.browser.click("Edit");
    await page.fill("textarea", "[1]\n");
    await page.browser.click("Add line breaks");
    await page.browser.until(`document.querySelector("textarea").value === "[\\n  1\\n]\\n"`);
    await page.fill("textarea", "mine\nb\nc\nd");
    await fixture.zk.setData("/packed", Bun.gzipSync("a\nb\nc\ntheirs"));
    await page.browser.untilText("(compressed with gzip)");
    await page.browser.click("Merge it with my text");
    await page.browser.untilText("Both changes were merged");
    await page.preview();
    await page.confirm();
    const { data } = await fixture.zk.getData("/packed");
    expect(Buffer.from(Bun.gunzipSync(Uint8Array.from(data!))).toString()).toBe("mine\nb\nc\ntheirs");
  });

  test("an ACL can be changed without the permission to read", async () => {
    await plant("/admin");
    await using page = await open("/admin");
    for (const acl of ["world:anyone:cdwa", "world:anyone:cdrwa"]) {
      await page.browser.click("ACL");
      await page.clickOn(".acl label:nth-child(3) input");
      await page.preview();
      await page.confirm();
      expect(await readAcl("/admin")).toBe(acl);
      if (acl.endsWith("cdwa")) await page.browser.untilText("No permission to read /admin");
    }
  });

  test("an invalid path gets the shell's reason, and the tree goes on", async () => {
    await plant("/n");
    await using page = await open("/n");
    await page.browser.click("New child");
    await page.fill(".fields input", "x/");
    expect(await page.preview()).toContain('"/n/x/" ends with a slash; did you mean /n/x?');
    await page.fill("form.search input", "/n//a");
    await page.browser.evaluate(`document.querySelector("form.search").requestSubmit()`);
    await page.browser.untilText("has two slashes in a row; did you mean /n/a?");
    await plant("/n/later");
    await page.browser.until(`document.querySelector(".tree").innerText.includes("later")`);
  });
});
