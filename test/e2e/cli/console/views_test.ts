/** A view changes no data, and a card says only what it knows. */
import { describe, expect, test } from "bun:test";
import { connect, Perms } from "../../../../mod.ts";
import { Services } from "../../../../recipes.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { chromium } from "./browser.ts";
import { openPage, useServer } from "./open_page.ts";

describe.skipIf(chromium === null)("in a browser", () => {
  const fixture = useServer();
  const { open } = fixture;

  test('"Add line breaks" changes only blanks', async () => {
    const json = '{"timeout":30.0,"shards":{"10":"a","2":"b"},"ratio":0.12345678901234567890}';
    await fixture.zk.create("/json", json);
    await using page = await open("/json");
    await page.browser.click("Edit");
    await page.browser.click("Add line breaks");
    await page.preview();
    await page.browser.untilText('+   "timeout": 30.0,');
    await page.confirm();
    expect((await fixture.zk.getData("/json")).text.replace(/\s/g, "")).toBe(json);
  });

  test("the JSON view decodes escapes, and the editor keeps them", async () => {
    const json = String.raw`{"name":"\u5f20\u4e09","url":"http:\/\/x","c":"\u000a\u0001\u0022"}`;
    await fixture.zk.create("/escapes", json);
    await using page = await open("/escapes");
    await page.browser.untilText('"name": "张三",\n  "url": "http://x",\n  "c": "\\n\\u0001\\""');
    await page.browser.click("Edit");
    await page.browser.click("Add line breaks");
    await page.preview();
    await page.confirm();
    expect((await fixture.zk.getData("/escapes")).text.replace(/\s/g, "")).toBe(json);
  });

  test("numbers are shown and compared with their stored digits", async () => {
    await fixture.zk.create("/digits", '{"far":1e400,"v":1.10}');
    await using page = await open("/digits");
    await page.browser.untilText('"far": 1e400');
    await page.browser.click("Edit");
    await page.fill("textarea", '{"far":1e400,"v":1.1}');
    await page.preview();
    await page.browser.untilText('-   "v": 1.10\n+   "v": 1.1');
  });

  test("the preview of binary data shows a byte of somebody else that it would overwrite", async () => {
    const data = new Uint8Array(20_000);
    await fixture.zk.create("/binary", data);
    await using page = await open("/binary");
    await page.browser.click("Edit");
    await page.browser.until(`document.activeElement.matches("textarea")`);
    await page.browser.evaluate(`document.activeElement.setSelectionRange(0, 2)`);
    await page.browser.type("ff");
    await fixture.zk.setData("/binary", data.with(19_008, 0xee));
    await page.browser.untilText("+ 004a40  ee");
    await page.browser.click("Merge it with my text");
    await page.browser.untilText("This data cannot be merged");
    await page.preview();
    for (const line of ["+ 000000  ff", "- 004a40  ee"]) await page.browser.untilText(line);
  });

  test("a card says when a holder joined, and which instance is disabled", async () => {
    await fixture.zk.create("/locks/job/lock-0000000001", "", { mode: "ephemeral", parents: true });
    await new Services(fixture.zk, "/services").register({
      name: "api",
      address: "fd00::7",
      port: 80,
      enabled: false,
    });
    await using page = await open("locks");
    await page.browser.untilText("/services/api");
    expect(await page.read('[aria-label="/locks/job"] li')).toMatch(
      /^holder no name joined (just now|.* ago)\n/,
    );
    expect(await page.read('[aria-label="/services/api"] li')).toStartWith("disabled [fd00::7]:80 joined");
    expect(await page.read('[aria-label="/services/api"] .warn')).toBe("disabled");
  });

  test("a search in data finds the root", async () => {
    await fixture.zk.setData("/", "a needle");
    await using page = await open("/");
    await page.clickOn("form.search [name=data]");
    await page.fill("form.search input", "needle");
    await page.browser.evaluate(`document.querySelector("form.search").requestSubmit()`);
    await page.browser.untilText("1 found in");
    expect(await page.read(".results li bdi")).toBe("/");
  });

  test("text that is typed at the start goes after the BOM, and JSON with a BOM is valid", async () => {
    await fixture.zk.create("/bom", "\uFEFF[1]");
    await using page = await open("/bom");
    await page.browser.click("Edit");
    await page.browser.untilText("Valid JSON.");
    await page.browser.until(`document.activeElement.matches("textarea")`);
    await page.browser.evaluate(`document.activeElement.setSelectionRange(0, 0)`);
    await page.browser.type(" ");
    await page.preview();
    await page.confirm();
    expect(Buffer.from((await fixture.zk.getData("/bom")).data!).toString()).toBe("\uFEFF [1]");
  });

  test("a new line in a text with CRs is typed where the cursor is", async () => {
    await fixture.zk.create("/cr", "a\rb\rc");
    await using page = await open("/cr");
    await page.browser.click("Edit");
    await page.browser.until(`document.activeElement.matches("textarea")`);
    await page.browser.evaluate(`document.activeElement.setSelectionRange(2, 2)`);
    for (const key of "\nX") await page.browser.type(key);
    await page.preview();
    await page.confirm();
    expect((await fixture.zk.getData("/cr")).text).toBe("a\r\rXb\rc");
  });

  test("gzipped data whose edit was taken back cannot be saved", async () => {
    await fixture.zk.create("/packed", Bun.gzipSync("text", { level: 0 }));
    await using page = await open("/packed");
    await page.browser.click("Edit");
    const submit = `document.querySelector("form.change button[type=submit]")`;
    await page.fill("textarea", "texts");
    await page.browser.until(`!${submit}.disabled`);
    await page.fill("textarea", "text");
    await page.browser.until(`${submit}.disabled`);
  });

  test("cards show their age during an outage, and follow the servers after it", async () => {
    await using server = await startServer();
    await using zk = await connect(server.address);
    await zk.create("/locks/job/lock-0000000001", "first", { mode: "ephemeral", parents: true });
    using proxy = await startProxy(server.address);
    await using page = await openPage(["-s", proxy.address], "locks");
    await page.browser.untilText("holder first");
    proxy.pause();
    await zk.multi().delete("/locks/job/lock-0000000001").create("/locks/job/lock-0000000002", "second", {
      mode: "ephemeral",
    })
      .commit();
    await page.browser.untilText("This is the state of");
    proxy.resume();
    await page.browser.untilText("holder second");
    await page.browser.until(`!document.querySelector(".page .notice")`);
  });

  test("a scan that has left out znodes does not say that there are no locks", async () => {
    await using server = await startServer();
    await using zk = await connect(server.address);
    await zk.create("/closed/lock-0000000001", "", { parents: true });
    await zk.setAcl("/closed", [{ scheme: "world", id: "anyone", perms: Perms.admin }]);
    await using page = await openPage(["-s", server.address], "locks");
    await page.browser.untilText("Only a part of the tree was searched");
    expect(await page.read("main")).not.toContain("No locks");
  });
});
