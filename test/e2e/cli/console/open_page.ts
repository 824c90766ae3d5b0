/** A server for the tests of one file, and a page of a console on it for each test. */
import { afterAll, beforeAll } from "bun:test";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { parseAcl } from "../../../../cli/lib/kit/text/acl_text.ts";
import { showAcl } from "../../../../cli/lib/subtrees/acls.ts";
import { type RunningServer, startServer } from "../../../kit/processes/server.ts";
import { startZoon } from "../../../kit/processes/zoon.ts";
import { Browser, chromium } from "./browser.ts";

export function useServer() {
  const fixture = {
    server: undefined as unknown as RunningServer,
    /** Logged in as `ann:secret`. */
    zk: undefined as unknown as ZooKeeper,

    /** Creates znodes with their parents. */
    async plant(...paths: string[]) {
      for (const path of paths) await fixture.zk.create(path, "", { parents: true });
    },
    setAcl: (path: string, acl: string) => fixture.zk.setAcl(path, parseAcl(acl).acl),
    readAcl: async (path: string) => showAcl((await fixture.zk.getAcl(path)).acl, true),
    has: async (path: string) => await fixture.zk.exists(path) !== null,

    /** @param place A path, or the name of a view. */
    open: (place: string, ...flags: string[]) =>
      openPage(["-s", fixture.server.address, "--log-dir", fixture.server.dataDir, ...flags], place),
  };
  beforeAll(async () => {
    fixture.server = await startServer({
      cfg: { "4lw.commands.whitelist": "*", "znode.container.checkIntervalMs": "100" },
    });
    fixture.zk = await connect(fixture.server.address, { auth: [{ scheme: "digest", auth: "ann:secret" }] });
  });
  afterAll(async () => {
    await fixture.zk.close();
    await fixture.server.stop();
  });
  return fixture;
}

/** Starts a console that may write, and shows it in a browser. With `--auth`, it enters the password. */
export async function openPage(flags: readonly string[], place: string) {
  const run = startZoon(["console", "--write", ...flags]);
  const [, url] = await run.line(/^(http:\S+)\//);
  const browser = await Browser.open(chromium!, { width: 1100, height: 900 });
  await browser.goTo(`${url}/#${place}`);
  const select = (selector: string) => `document.querySelector(${JSON.stringify(selector)})`;
  const page = {
    browser,
    /** Replaces the text of a field. */
    async fill(selector: string, text: string) {
      await browser.until(select(selector));
      await browser.evaluate(`${select(selector)}.focus(), ${select(selector)}.select()`);
      await browser.type(text);
    },
    async clickOn(selector: string) {
      await browser.until(select(selector));
      await browser.evaluate(`${select(selector)}.click()`);
    },
    read: (selector: string) => browser.evaluate<string>(`${select(selector)}.innerText`),
    /** Presses the main button of the form, once it is enabled. */
    submit: () => page.clickOn("form.change button[type=submit]:enabled"),
    /** @returns The preview, or the refusal of the dry run. */
    async preview() {
      await page.submit();
      await browser.until(select("form.change .review, form.change .problem"));
      return await page.read("form.change");
    },
    async confirm() {
      await page.submit();
      await browser.until(`!${select("form.change")}`);
    },
    async show(path: string) {
      await browser.evaluate(`location.hash = ${JSON.stringify(path)}`);
      await browser.until(
        `${select("article h1")}?.textContent === ${JSON.stringify(path)} && ${select("article dl")}`,
      );
    },
    async [Symbol.asyncDispose]() {
      await browser[Symbol.asyncDispose]();
      await run.stop();
    },
  };
  if (flags.includes("--auth")) {
    await page.fill("input[type=password]", (await run.line(/^Password: (\S+)$/))[1]);
    await page.clickOn("form.login button");
  }
  return page;
}
