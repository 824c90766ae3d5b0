/** The outcome of a write comes from that write alone, and a search says what it has left out. */
import { describe, expect, test } from "bun:test";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { chromium } from "./browser.ts";
import { openPage, useServer } from "./open_page.ts";

describe.skipIf(chromium === null)("in a browser", () => {
  const fixture = useServer();
  const { plant, setAcl, has, open } = fixture;
  type Page = Awaited<ReturnType<typeof open>>;
  const readProblems = (page: Page) =>
    page.browser.evaluate<string[]>(
      `[...document.querySelectorAll(".change .problem")].map((p) => p.innerText)`,
    );

  async function plantChildren(parent: string, count: number, data = "") {
    await plant(parent);
    await Promise.all(Array.from({ length: count }, (_, at) => fixture.zk.create(`${parent}/${at}`, data)));
  }

  test.each([
    ["none", 1, "Deleted: /none-a\nNot deleted: /none-b, /none-c"],
    ["some", 1_000, "Deleted: /some-a\nPartly deleted: /some-b (1,000 znodes)\nNot deleted: /some-c"],
  ])("a delete that stops with %s of a subtree says so, and is put back", async (name, count, state) => {
    const [a, b, c] = ["a", "b", "c"].map((each) => `/${name}-${each}`);
    await plant(a, `${b}/safe/child`, c);
    await plantChildren(`${b}/many`, count);
    await setAcl(`${b}/safe`, "world:anyone:r");
    await using page = await open("/");
    for (const path of [a, b, c]) await page.clickOn(`[aria-label="Mark ${path.slice(1)}"]`);
    await page.browser.click("Delete …");
    await page.confirm();
    expect(await page.read(".undo span")).toMatch(/^No permission to delete znodes below .*safe/);
    expect(await page.read(".undo span")).toEndWith(`\n${state}`);
    await page.browser.click("Put back");
    await page.browser.until(`!document.querySelector(".undo")`);
    expect([await has(a), (await fixture.zk.exists(`${b}/many`))?.numChildren]).toEqual([true, count]);
  });

  test("a move that stops halfway has one message", async () => {
    await plantChildren(`/large/${"x".repeat(600)}`, 2_100);
    await plant("/large/!safe/child");
    await setAcl("/large/!safe", "world:anyone:rca");
    await using page = await open("/large");
    await page.browser.click("Move");
    await page.fill(".fields input", "/larger");
    await page.preview();
    await page.submit();
    await page.browser.untilText("/larger has all znodes");
    await page.browser.untilText("Show what will happen");
    expect(await readProblems(page)).toEqual([expect.stringMatching(/\nPartly written, .* \d+ deleted/)]);
  });

  test.each(["onReply", "onRequest"] as const)("a save that the network loses %s", async (hook) => {
    await fixture.zk.create(`/${hook}`, "old");
    let xid: number | undefined;
    using proxy = await startProxy(fixture.server.address, (cut) => ({
      onRequest(frame) {
        if (xid !== undefined || frame.length < 12 || frame.readInt32BE(8) !== OpCode.setData) return;
        xid = frame.readInt32BE(4);
        if (hook === "onRequest") return cut(), null;
      },
      onReply(frame) {
        if (frame.readInt32BE(4) !== xid) return;
        xid = NaN;
        return cut(), null;
      },
    }));
    await using page = await openPage(["-s", proxy.address], `/${hook}`);
    await page.browser.click("Edit");
    await page.fill("textarea", "new");
    await page.preview();
    if (hook === "onRequest") {
      await page.submit();
      await page.browser.untilText("The outcome of this write is unknown");
      expect(await readProblems(page)).toHaveLength(1);
      await page.submit();
      await page.browser.untilText("Write version 1");
    }
    await page.confirm();
    expect(await fixture.zk.getData(`/${hook}`)).toMatchObject({ text: "new", stat: { version: 1 } });
  });

  test("a reply of the console that is lost, or a write that the browser sends twice", async () => {
    await plant("/lossy");
    await using page = await open("/lossy");
    await page.browser.evaluate(`{
      const send = fetch;
      window.isLost = true;
      window.fetch = async (url, init) => {
        if (url === "/api/write") await send(url, init);
        if (url === "/api/write" && isLost) throw new TypeError("lost");
        return await send(url, init);
      };
    }`);
    await page.browser.click("Edit");
    await page.fill("textarea", "new");
    await page.preview();
    await page.confirm();
    await page.browser.click("New child");
    await page.fill(".fields input", "child");
    await page.preview();
    await page.submit();
    await page.browser.untilText("Show what will happen");
    expect(await readProblems(page)).toEqual([
      "The console has not answered. The outcome of this write is unknown.",
    ]);
    await page.browser.evaluate("isLost = false");
    await page.browser.click("Delete");
    await page.confirm();
    await page.browser.untilText("Deleted /lossy\n");
  });

  test("a path is searched for in the data, and a znode that is not read counts once", async () => {
    await fixture.zk.create("/logging", "dir=/var/log/app");
    await plant("/closed/lock/lock-0000000001");
    await setAcl("/closed", "world:anyone:a");
    await using page = await open("/");
    await page.clickOn("input[name=data]");
    await page.fill("form.search input", "/var/log");
    await page.browser.evaluate(`document.querySelector("form.search").requestSubmit()`);
    await page.browser.untilText("1 found in");
    expect(await page.read(".results")).toMatch(/^1 found in .*\. 1 could not be read\.[^]*\/logging/);
    await page.browser.click("Locks & services");
    await page.browser.untilText("1 znode could not be read");
  });

  test("a service is listed although other znodes lie among its instances", async () => {
    await plantChildren("/services/api", 30, "readme");
    const instance = JSON.stringify({ name: "api", id: "15a", address: "10.0.0.4", port: 80 });
    await fixture.zk.create("/services/api/15a", instance, { mode: "ephemeral", sequential: true });
    await using page = await open("locks");
    await page.browser.untilText("10.0.0.4:80");
    expect(await page.read(".card")).not.toMatch(/no name|more/);
  });

  test('"Put back" restores what was written after the dry run, and not what was deleted then', async () => {
    await plant("/busy-a/config", "/busy-a/withdrawn", "/busy-b");
    let meddled: Promise<unknown> | undefined;
    using proxy = await startProxy(fixture.server.address, () => ({
      async onRequest(frame) {
        if (frame.length < 12 || frame.readInt32BE(8) !== OpCode.getChildrenRecursive) return;
        await (meddled ??= fixture.zk.multi().setData("/busy-a/config", "new").delete("/busy-a/withdrawn")
          .create("/busy-b/order", "17").commit());
      },
    }));
    await using page = await openPage(["-s", proxy.address, "--log-dir", fixture.server.dataDir], "/");
    for (const name of ["busy-a", "busy-b"]) await page.clickOn(`[aria-label="Mark ${name}"]`);
    await page.browser.click("Delete …");
    await page.confirm();
    await page.browser.click("Put back");
    await page.browser.until(`!document.querySelector(".undo")`);
    const read = async (path: string) => (await fixture.zk.getData(path)).text;
    expect([await read("/busy-a/config"), await read("/busy-b/order"), await has("/busy-a/withdrawn")])
      .toEqual(["new", "17", false]);
  });

  test("a save while no server answers says that nothing was written", async () => {
    await using server = await startServer();
    await using page = await openPage(["-s", server.address, "--session-timeout", "4s"], "/");
    await page.browser.click("Edit");
    await page.fill("textarea", "mine");
    await page.preview();
    await server.stop();
    await page.browser.untilText("No server answers");
    await page.submit();
    await page.browser.untilText("Nothing was written.");
  });
});
