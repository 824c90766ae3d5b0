#!/usr/bin/env bun
/**
 * Takes the pictures in docs/guide/images/: `bench`, `console`, or both if none is named. Needs dist/zoon and
 * Chromium, and for `bench` an idle machine.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { connect } from "../mod.ts";
import { Election, Group, Mutex, Services } from "../recipes.ts";
import { Browser, chromium } from "../test/e2e/cli/console/browser.ts";
import { zoonBinary } from "../test/kit/processes/zoon.ts";
import { root } from "../packaging/repository.ts";

const config = {
  name: "payments",
  maxConnections: 128,
  updatedAt: Date.now() - 3 * 3600_000,
  features: { refunds: true, "instant-payout": true },
  hosts: ["db-1.internal", "db-2.internal"],
};
/** How long the charts of the servers run before the leader is killed, in ms. */
const chartMs = 40_000;

/** Starts a `zoon` command. @returns What it printed where `pattern` matches. Disposing stops it. */
async function start(words: readonly string[], pattern: RegExp) {
  const child = Bun.spawn([zoonBinary, ...words], { stdout: "pipe", stderr: "ignore" });
  let text = "";
  for await (
    const chunk of child.stdout.pipeThrough(new TextDecoderStream() as never, { preventCancel: true })
  ) {
    text += chunk;
    const found = pattern.exec(text);
    if (found === null) continue;
    return {
      found: found[1],
      async [Symbol.asyncDispose]() {
        child.kill();
        await child.exited;
      },
    };
  }
  throw new Error(`zoon ${words.join(" ")} ended:\n${text}`);
}

async function take(browser: Browser, name: string): Promise<void> {
  const { data } = await browser.send("Page.captureScreenshot", { format: "png" });
  writeFileSync(join(root, "docs/guide/images", name), Buffer.from(String(data), "base64"));
  console.log(name);
}

/** Runs the README's `zoon bench` command, and takes a picture of the report down to its first chart. */
async function takeBench(browser: Browser, directory: string): Promise<void> {
  const [command, file] = /^zoon bench .*--html (\S+).*/m.exec(
    readFileSync(join(root, "README.md"), "utf8"),
  )!;
  const words = ["ensemble", "--base-port", "0", "--", zoonBinary, ...command.split(" ").slice(1)];
  await Bun.$`${zoonBinary} ${words}`.cwd(directory).quiet();
  await browser.resize({ width: 1040, height: 1200 });
  await browser.goTo(pathToFileURL(join(directory, file)).href);
  await browser.until(`document.readyState === "complete" && document.querySelector(".charts") !== null`);
  const warnings = await browser.evaluate<string>(
    `[...document.querySelectorAll(".remarks, .yellow, .red")].map((each) => each.innerText).join(" ").trim()`,
  );
  if (warnings !== "") throw new Error(`bench.png is unchanged, as the report has a warning: ${warnings}`);
  // The table is beside the first chart. The margin is less than the gap to the next row of charts.
  const height = await browser.evaluate<number>(
    `Math.ceil(document.querySelector(".charts > figure").getBoundingClientRect().bottom) + 12`,
  );
  await browser.evaluate(`document.documentElement.style.overflow = "hidden"`);
  await browser.resize({ width: 1040, height });
  await take(browser, "bench.png");
}

async function takeConsole(browser: Browser, dataDir: string): Promise<void> {
  await using ensemble = await start(
    ["ensemble", "--base-port", "0", "--data-dir", dataDir],
    /^ready (\S+)/m,
  );
  await using page = await start(["console", "--write", "--data-dir", dataDir], /(http:\S+)/);
  await using zk = await connect(ensemble.found);
  for (const path of ["/app", "/brokers", "/brokers/ids"]) await zk.create(path, "");
  await zk.create("/app/config", "{}");
  await zk.setData("/app/config", JSON.stringify(config));
  await zk.create("/app/counter", new Uint8Array([0, 0, 4, 210]));
  await new Mutex(zk, "/app/locks/report", { data: "host-7" }).acquire();
  await new Election(zk, "/app/leader", { id: "host-7" }).campaign();
  await new Group(zk, "/app/workers").join("host-7");
  await new Services(zk, "/app/services").register({ name: "api", address: "10.0.0.7", port: 8080 });
  await browser.resize({ width: 1040, height: 660 });
  await browser.goTo(page.found);
  await browser.click("app");
  await browser.press("ArrowRight");
  await browser.click("config");
  await browser.untilText("instant-payout");
  await browser.untilText("Watched by");
  await Bun.sleep(500);
  await take(browser, "console_tree.png");

  await browser.resize({ width: 1120, height: 960 });
  await browser.click("Servers");
  const endMs = performance.now() + chartMs;
  while (performance.now() < endMs) {
    await Promise.all(Array.from({ length: 20 }, () => zk.setData("/app/counter", new Uint8Array(4))));
    await Bun.sleep(200);
  }
  await Bun.spawn([zoonBinary, "ensemble", "kill", "leader", "--data-dir", dataDir], { stdout: "ignore" })
    .exited;
  await Bun.sleep(4_000);
  await take(browser, "console_servers.png");
}

const pictures = new Map([["bench", takeBench], ["console", takeConsole]]);
const wanted = process.argv.length > 2 ? process.argv.slice(2) : [...pictures.keys()];
if (!wanted.every((name) => pictures.has(name))) {
  console.error("Usage: npm run docs:pictures -- [bench] [console]");
  process.exit(2);
}
if (chromium === null) throw new Error("there is no chromium on the PATH: install it");
for (const name of wanted) {
  await using stack = new AsyncDisposableStack();
  const dataDir = mkdtempSync(join(tmpdir(), "zoon-pictures-"));
  stack.defer(() => rmSync(dataDir, { recursive: true, force: true }));
  const browser = stack.use(await Browser.open(chromium, { width: 1040, height: 660 }));
  await pictures.get(name)!(browser, dataDir);
}
