/** `zoon console` as the compiled executable serves it: over HTTP, and in a browser where there is one. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { connect, Perms, type ZooKeeper } from "../../../../mod.ts";
import { mayLogIn } from "../../../../cli/console/logins.ts";
import type { DeletedReply, HistoryEntry, RowsReply } from "../../../../cli/console/messages.ts";
import { hex } from "../../../../cli/lib/kit/text/hex.ts";
import { computeDigestId } from "../../../../src/auth/digest_auth.ts";
import { systemHasher } from "../../../../src/io/system_hasher.ts";
import type { RunningProcess } from "../../../kit/processes/process.ts";
import { waitForWorkers } from "../../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { patientFlags, startZoon } from "../../../kit/processes/zoon.ts";
import { Browser, chromium } from "./browser.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { until } from "../../../kit/wait.ts";

let hosts: string;
let dataDir: string;
let zk: ZooKeeper;

/** Runs an ensemble for the tests of one `describe`. */
function useEnsemble(size: number): void {
  let ensemble: RunningProcess;
  beforeAll(async () => {
    dataDir = makeTempPath();
    ensemble = startZoon([
      "ensemble",
      String(size),
      "--base-port",
      "0",
      "--data-dir",
      dataDir,
      ...patientFlags,
    ]);
    [, hosts] = await ensemble.line(/^ready (\S+)/);
    zk = await connect(hosts);
  });
  afterAll(async () => {
    await zk.close();
    await ensemble.stop();
  });
}

/** A running console, and a page of it that is not in a browser. */
class Console {
  readonly run: RunningProcess;
  readonly url: string;
  readonly #headers: Record<string, string>;

  private constructor(run: RunningProcess, url: string, headers: Record<string, string>) {
    this.run = run;
    this.url = url;
    this.#headers = headers;
  }

  static async start(...flags: string[]): Promise<Console> {
    const run = startZoon(["console", "--data-dir", dataDir, ...flags]);
    const [, url] = await run.line(/^(http:\S+)\//);
    const [, token] = /name="zoon-token" content="([^"]+)"/.exec(await (await fetch(url)).text()) ?? [];
    return new Console(run, url, { origin: url, "x-zoon-token": token ?? "" });
  }

  async get(path: string): Promise<{ status: number; body: Record<string, unknown> }> {
    const response = await fetch(`${this.url}/api/${path}`);
    return { status: response.status, body: await response.json() as Record<string, unknown> };
  }

  async post(path: string, body: unknown, headers = this.#headers) {
    const init = { method: "POST", headers, body: JSON.stringify(body) };
    const response = await fetch(`${this.url}/api/${path}`, init);
    return { status: response.status, body: await response.json() as Record<string, unknown> };
  }

  /** Writes what a preview has just shown. */
  async confirm(change: object) {
    return await this.post("write", { ...change, seen: (await this.post("preview", change)).body.seen });
  }
}

async function previewUndelete(url: string, path: string, login = {}): Promise<Record<string, unknown>> {
  const [, token] = /name="zoon-token" content="([^"]+)"/.exec(
    await (await fetch(url, { headers: login })).text(),
  )!;
  const init = {
    method: "POST",
    headers: { ...login, origin: url, "x-zoon-token": token },
    body: JSON.stringify({ op: "undelete", path }),
  };
  return await (await fetch(`${url}/api/preview`, init)).json() as Record<string, unknown>;
}

/** Reads what the console wrote. Its session may be on a server that is ahead of this one's. */
async function latest(path: string) {
  await zk.sync(path);
  return await zk.getData(path);
}

async function isThere(path: string): Promise<boolean> {
  await zk.sync(path);
  return await zk.exists(path) !== null;
}

const digestOf = (login: string) => computeDigestId(systemHasher, "SHA1", login);
const base64 = (text: string) => Buffer.from(text).toString("base64");

describe("over HTTP", () => {
  // Of several servers, the one that the console reads could lag behind the writes of a test.
  useEnsemble(1);

  test("the page comes from one place and may load nothing from elsewhere", async () => {
    const { url, run } = await Console.start();
    const page = await fetch(url);
    expect(page.headers.get("content-security-policy")).toStartWith("default-src 'self';");
    const text = await page.text();
    const files = [...text.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path]) => path);
    expect(files.length).toBeGreaterThan(2);
    let bytes = text.length;
    for (const path of files) {
      expect(path).toMatch(/^\/[^/]/);
      const response = await fetch(url + path, { decompress: false, headers: { "accept-encoding": "gzip" } });
      expect(response.status).toBe(200);
      bytes += (await response.arrayBuffer()).byteLength;
    }
    expect(bytes).toBeLessThan(100 * 1024);
    expect(await run.stop("SIGTERM")).toMatchObject({ code: 0 });
  });

  test("a container is not called persistent", async () => {
    const page = await Console.start();
    await zk.create("/plain");
    await zk.create("/box", null, { mode: "container" });
    const kindOf = (path: string) =>
      until(path, async () => (await page.get(`znode?path=${path}`)).body.kind);
    expect([await kindOf("/plain"), await kindOf("/box")]).toEqual(["persistent", "container"]);
    await Promise.all([zk.delete("/plain"), zk.delete("/box"), page.run.stop()]);
  });

  test("a console without --write changes nothing", async () => {
    const page = await Console.start();
    expect((await page.post("write", { op: "create", path: "/no", data: "" })).status).toBe(403);
    expect((await page.post("server", { action: "kill", id: 1 })).status).toBe(403);
    expect(await isThere("/no")).toBe(false);
    await page.run.stop();
  });

  test("writes check the version that was read", async () => {
    const page = await Console.start("--write");
    expect((await page.post("write", { op: "create", path: "/edit", data: base64("one") })).status).toBe(200);
    const { stat } = await latest("/edit");
    await zk.setData("/edit", "by somebody else");
    const late = await page.post("write", {
      op: "set",
      path: "/edit",
      data: base64("two"),
      czxid: hex(stat.czxid),
      version: stat.version,
    });
    expect(late.status).toBe(409);
    expect(late.body.problem).toContain("Nothing was written");
    expect((await latest("/edit")).text).toBe("by somebody else");
    expect((await page.confirm({ op: "deleteAll", paths: ["/edit"] })).status).toBe(200);
    expect(await isThere("/edit")).toBe(false);
    await page.run.stop();
  });

  test("subtrees are copied, moved and deleted, but not what appeared since they were shown", async () => {
    const page = await Console.start("--write");
    await zk.create("/team");
    await zk.create("/team/one", "1");
    expect((await page.confirm({ op: "copy", path: "/team", to: "/group" })).status).toBe(200);
    expect((await latest("/group/one")).text).toBe("1");
    expect((await page.confirm({ op: "move", path: "/group", to: "/team/group" })).status).toBe(200);
    expect(await isThere("/group")).toBe(false);
    const within = await page.post("write", { op: "move", path: "/team", to: "/team/self" });
    expect(within.body.problem).toContain("which is inside it");
    const paths = ["/team/one", "/team/group", "/team/group/one"];
    const { znodes, seen } = (await page.post("preview", { op: "deleteAll", paths })).body;
    expect(znodes).toBe(3);
    await zk.create("/team/group/two");
    const late = await page.post("write", { op: "deleteAll", paths, seen });
    expect(late.body.problem).toContain("Nothing was written");
    expect((await page.confirm({ op: "deleteAll", paths })).status).toBe(200);
    await zk.sync("/team");
    expect((await zk.getChildren("/team")).children).toEqual([]);
    await zk.delete("/team");
    await page.run.stop();
  });

  test("an ACL is set, a session and its watches are found", async () => {
    const page = await Console.start("--write");
    await zk.create("/mine", "", { mode: "ephemeral" });
    await zk.getData("/mine", { watch: () => {} });
    const session = `0x${zk.sessionId.toString(16)}`;
    expect((await page.get(`session?id=${session}`)).body).toMatchObject({
      client: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
      timeoutMs: expect.any(Number),
      expiresInMs: expect.any(Number),
      ephemerals: 1,
      problem: null,
      note: null,
    });
    expect((await page.get("watchers?path=/mine")).body).toMatchObject({
      watchers: [{ session, parts: ["data"] }],
      problem: null,
    });
    await zk.getChildren("/mine", { watch: () => {} });
    expect((await page.get("watchers?path=/mine")).body.watchers).toMatchObject([{
      parts: ["data", "children"],
    }]);
    const setAcl = { op: "setAcl", path: "/mine", czxid: hex((await latest("/mine")).stat.czxid) };
    const lockout = { ...setAcl, acl: ["digest:bob:secret:cdrwa"], version: 0 };
    expect(JSON.stringify((await page.post("write", lockout)).body)).toContain("lets nobody in");
    const acl = ["world:anyone:r", "ip:127.0.0.1:cdrwa"];
    expect((await page.post("write", { ...setAcl, acl, version: 1 })).status).toBe(409);
    expect((await page.post("write", { ...setAcl, acl, version: 0 })).status).toBe(200);
    await zk.sync("/mine");
    expect((await zk.getAcl("/mine")).acl).toEqual([
      { scheme: "world", id: "anyone", perms: Perms.read },
      { scheme: "ip", id: "127.0.0.1", perms: Perms.all },
    ]);
    await zk.delete("/mine");
    await page.run.stop();
  });

  test("a list of watches that is too long to fetch does not count as empty", async () => {
    const page = await Console.start();
    await using watcher = await connect(hosts);
    const watch = () => {};
    await watcher.getData("/", { watch });
    for (let i = 0; i < 20; i++) await watcher.exists(`/${i}${"x".repeat(900_000)}`, { watch });
    expect((await page.get("watchers?path=/")).body.problem).toContain(`an answer from ${hosts} is missing`);
    await page.run.stop();
  });

  test("streams ask a proxy not to hold them back", async () => {
    const page = await Console.start();
    for (const path of ["events", "search?from=/&text=a"]) {
      const response = await fetch(`${page.url}/api/${path}`);
      expect(response.headers.get("x-accel-buffering")).toBe("no");
      await response.body?.cancel();
    }
    await page.run.stop();
  });

  test("other pages and other host names get nothing", async () => {
    const page = await Console.start("--write");
    const create = { op: "create", path: "/foreign", data: "" };
    expect((await page.post("write", create, { origin: "http://elsewhere.example" })).status).toBe(403);
    expect((await page.post("write", create, { origin: page.url })).status).toBe(403);
    const renamed = await fetch(`${page.url}/api/znode?path=/`, { headers: { host: "elsewhere.example" } });
    expect(renamed.status).toBe(421);
    expect(await isThere("/foreign")).toBe(false);
    await page.run.stop();
  });

  test("the history of a znode comes from the logs, for those who may read it", async () => {
    const page = await Console.start();
    await zk.create("/open", "one");
    await zk.setData("/open", "two");
    await zk.delete("/open");
    const open = await page.get("history?path=/open");
    expect(open.body).toMatchObject({
      changes: [
        { kind: "delete", data: null },
        { kind: "setData", version: 1, data: base64("two") },
        { kind: "create", version: 0, data: base64("one") },
      ],
      older: 0,
      note: null,
    });
    expect((await page.get("deleted?path=/")).body.znodes).toContainEqual({
      path: "/open",
      atMs: expect.any(Number),
      below: 0,
    });
    const acl = [{ scheme: "world", id: "anyone", perms: Perms.all & ~Perms.read }];
    await zk.create("/closed", "secret", { acl });
    expect((await page.get("history?path=/closed")).status).toBe(403);
    await zk.delete("/closed");
    const closed = await page.get("history?path=/closed");
    expect(closed.body.changes).toMatchObject([
      { kind: "delete", data: null },
      { kind: "create", data: null },
    ]);
    await page.run.stop();
  });

  test("a deleted subtree comes back as it was, if the rest is as it was shown", async () => {
    const page = await Console.start("--write");
    const acl = [{ scheme: "world", id: "anyone", perms: Perms.all & ~Perms.write }];
    await zk.create("/shop");
    await zk.create("/shop/config", "one", { acl });
    await zk.create("/shop/config/port", "80");
    await zk.create("/shop/config/up", "", { mode: "ephemeral" });
    for (const path of ["/shop/config/up", "/shop/config/port", "/shop/config"]) await zk.delete(path);
    const late = await page.post("preview", { op: "undelete", path: "/shop/config/port" });
    expect(late.body).toMatchObject({ paths: ["/shop/config", "/shop/config/port"] });
    expect((await page.post("preview", { op: "undelete", path: "/shop/never" })).body.problem).toContain(
      "no deletion of /shop/never",
    );
    expect((await page.post("preview", { op: "undelete", path: "/shop/config" })).body).toMatchObject({
      znodes: 2,
      warnings: [],
      paths: ["/shop/config", "/shop/config/port"],
    });
    const undelete = { op: "undelete", path: "/shop/config" };
    expect((await page.post("write", { ...undelete, seen: "other" })).body.problem).toContain(
      "Nothing was written",
    );
    expect(await isThere("/shop/config")).toBe(false);
    expect((await page.confirm(undelete)).status).toBe(200);
    expect((await latest("/shop/config/port")).text).toBe("80");
    expect((await zk.getAcl("/shop/config")).acl).toEqual(acl);
    expect((await page.post("preview", { op: "undelete", path: "/shop/config" })).body).toMatchObject({
      znodes: 0,
      warnings: [],
    });
    for (const path of ["/shop/config/port", "/shop/config", "/shop"]) await zk.delete(path);
    await page.run.stop();
    const reader = await Console.start();
    expect((await reader.post("preview", { op: "undelete", path: "/shop/config" })).status).toBe(403);
    await reader.run.stop();
  });

  test("a znode that may not be read does not hide the others", async () => {
    const page = await Console.start();
    const acl = [{ scheme: "ip", id: "10.0.0.1", perms: Perms.read }];
    await zk.create("/hidden", "secret", { acl });
    const { rows } = (await page.post("rows", { open: [], from: 0, count: 99 })).body as unknown as RowsReply;
    expect(rows.find(({ path }) => path === "/hidden")?.info?.isHidden).toBe(true);
    expect(rows.find(({ path }) => path === "/zookeeper")?.info?.isHidden).toBe(false);
    await zk.delete("/hidden");
    await page.run.stop();
  });

  test("people log in with ZooKeeper's own users, and a znode says who may", async () => {
    const ann = { authorization: `Basic ${base64("ann:secret")}` };
    const owner = await connect(hosts, { auth: [{ scheme: "digest", auth: "ann:secret" }] });
    await owner.create("/ops", "", { acl: [{ scheme: "auth", id: "", perms: Perms.read }] });
    const open = startZoon(["console", "--data-dir", dataDir, "--login", "/zookeeper"]);
    expect((await open.ended).code).toBe(1);
    expect(open.err).toContain("any password would be accepted");
    const run = startZoon(["console", "--data-dir", dataDir, "--login", "/ops"]);
    const [, url] = await run.line(/^(http:\S+)\//);
    expect((await fetch(url)).status).toBe(401);
    expect((await fetch(url, { headers: { authorization: `Basic ${base64("ann:guess")}` } })).status).toBe(
      401,
    );
    expect((await fetch(`${url}/api/znode?path=/ops`, { headers: ann })).status).toBe(200);
    await owner.delete("/ops");
    await owner.close();
    await run.stop();
  });

  test("the logs show each version, and each name, only to those who could read it then", async () => {
    const loginOf = (login: string) => ({ authorization: `Basic ${base64(login)}` });
    const own = [{ scheme: "auth", id: "", perms: Perms.all }];
    await using ann = await connect(hosts, { auth: [{ scheme: "digest", auth: "ann:secret" }] });
    await using eve = await connect(hosts, { auth: [{ scheme: "digest", auth: "eve:secret" }] });
    await ann.create("/staff", "", {
      acl: [...own, { scheme: "digest", id: digestOf("eve:secret"), perms: Perms.read }],
    });
    await ann.create("/vault", "old password", { acl: own });
    await ann.create("/vault/of-ann", "", { acl: own });
    await ann.delete("/vault/of-ann");
    await ann.delete("/vault");
    await eve.sync("/");
    await eve.create("/vault", "mine", { acl: own });
    const run = startZoon(["console", "--data-dir", dataDir, "--login", "/staff", "--write"]);
    const [, url] = await run.line(/^(http:\S+)\//);
    const ask = async (login: string, path: string) => {
      const response = await fetch(`${url}/api/${path}`, { headers: loginOf(login) });
      return await response.json() as Record<string, never>;
    };
    const versions = async (login: string) =>
      ((await ask(login, "history?path=/vault")).changes as HistoryEntry[]).map(
        ({ kind, data }) => `${kind} ${data === null ? "-" : Buffer.from(data, "base64").toString()}`,
      );
    expect(await versions("eve:secret")).toEqual(["create mine", "delete -", "create -"]);
    const names = async (login: string, path: string) =>
      ((await ask(login, `deleted?path=${path}`)).znodes as DeletedReply["znodes"]).map((each) => each.path);
    expect(await names("eve:secret", "/vault")).toEqual([]);
    expect(await names("eve:secret", "/")).not.toContain("/vault/of-ann");
    expect((await previewUndelete(url, "/vault/of-ann", loginOf("eve:secret"))).problem).toStartWith(
      "You lack permission to read",
    );
    await eve.delete("/vault");
    // As before its deletion, Eve's ACL also protects the earlier znode at that path.
    expect(await versions("ann:secret")).toEqual(["delete -", "create -", "delete -", "create -"]);
    expect(await versions("eve:secret")).toEqual(["delete -", "create mine", "delete -", "create -"]);
    expect(await names("ann:secret", "/vault")).toEqual(["/vault/of-ann"]);
    await run.stop();
    await ann.delete("/staff");
  });

  test("a login ends with the right to read its znode, and when everybody gets that right", async () => {
    await using ann = await connect(hosts, { auth: [{ scheme: "digest", auth: "ann:secret" }] });
    await using eve = await connect(hosts, { auth: [{ scheme: "digest", auth: "eve:secret" }] });
    const own = { scheme: "auth", id: "", perms: Perms.all };
    const eves = { scheme: "digest", id: digestOf("eve:secret"), perms: Perms.read };
    await ann.create("/guests", "", { acl: [own, eves] });
    expect(await mayLogIn(eve, "/guests")).toBe(true);
    await ann.setAcl("/guests", [own]);
    expect(await mayLogIn(eve, "/guests")).toBe(false);
    await ann.setAcl("/guests", [own, eves, { scheme: "ip", id: "127.0.0.0/8", perms: Perms.read }]);
    expect(await mayLogIn(eve, "/guests")).toBe(false);
    await ann.delete("/guests");
    expect(await mayLogIn(eve, "/guests")).toBe(false);
  });

  test("a server has its console built in, which tells all about that server", async () => {
    // Its logs have a disk of their own.
    const [directory, dataDir, dataLogDir] = [makeTempPath(), makeTempPath(), makeTempPath()];
    for (const each of [directory, dataDir, dataLogDir]) mkdirSync(each);
    const zooCfg = join(directory, "zoo.cfg");
    writeFileSync(zooCfg, `clientPort=0\ndataDir=${dataDir}\ndataLogDir=${dataLogDir}\n`);
    const server = startZoon(["server", zooCfg, "--console", "0", "--console-write"]);
    const [, client] = await server.line(/^ready \S+ (\S+)/);
    const urlIn = (log: string) => /Console open address=(http:\S+)\//.exec(log)?.[1];
    await until("the address of the console", () => urlIn(server.err) !== undefined);
    const url = urlIn(server.err);
    const events = await fetch(`${url}/api/events`);
    let text = "";
    for await (const chunk of events.body!) {
      text += new TextDecoder().decode(chunk);
      // mntr is not in its whitelist.
      if (/"uptimeMs":\d/.test(text)) break;
    }
    expect(text).toContain('"state":"standalone"');
    const own = await connect(client);
    await own.create("/gone");
    await own.delete("/gone");
    await own.close();
    expect(await previewUndelete(url!, "/gone")).toMatchObject({ paths: ["/gone"] });
    expect(await server.stop("SIGTERM")).toMatchObject({ code: 0 });
  });

  test("the console in a server also lists the watches of its workers' clients", async () => {
    const flags = ["--client-port", "0", "--data-dir", makeTempPath(), "--workers", "2", "--console", "0"];
    const server = startZoon(["server", ...flags]);
    const [, address] = await server.line(/^ready \S+ (\S+)/);
    const url = await until("the console", () => /Console open address=(http:\S+)\//.exec(server.err)?.[1]);
    await waitForWorkers(server, 1);
    // The kernel chooses the process for each client.
    const clients = await Promise.all(Array.from({ length: 20 }, () => connect(address)));
    await Promise.all(clients.map((client) => client.getData("/", { watch: () => {} })));
    expect(await (await fetch(`${url}/api/watchers?path=/`)).json()).toMatchObject({
      watchers: clients.map(() => ({ client: expect.any(String) })),
      problem: null,
    });
    await Promise.all(clients.map((client) => client.close()));
    await server.stop();
  });

  test("bad requests are explained", async () => {
    const page = await Console.start();
    expect((await page.get("znode?path=/nowhere")).body.problem).toBe("Node does not exist: /nowhere");
    expect((await page.get("znode?path=nowhere")).status).toBe(400);
    expect((await page.post("rows", { open: [], from: -1, count: 1 })).status).toBe(400);
    expect((await page.get("nothing")).status).toBe(404);
    await page.run.stop();
  });

  test("an address that others reach needs a password", async () => {
    const refused = startZoon(["console", "--host", "0.0.0.0"]);
    expect((await refused.ended).code).toBe(2);
    expect(refused.err).toContain("--password-file");
    const directory = makeTempDir();
    const file = join(directory, "password");
    writeFileSync(file, "secret\n");
    const run = startZoon(["console", "--password-file", file, "--data-dir", dataDir]);
    const [, url] = await run.line(/^(http:\S+)\//);
    const refusal = await fetch(url);
    expect(refusal.status).toBe(401);
    expect(refusal.headers.get("www-authenticate")).toStartWith("Basic ");
    // A browser gets the page with the login, and no data.
    const accept = { accept: "text/html" };
    expect(await (await fetch(url, { headers: accept })).text()).toStartWith("<!doctype html>");
    const data = await fetch(`${url}/api/znode?path=/`, { headers: accept });
    expect(data.status).toBe(401);
    expect(await data.text()).toMatch(/^[A-Z][^{}]+\n$/);
    const headers = { authorization: `Basic ${base64("anybody:secret")}` };
    expect((await fetch(url, { headers })).status).toBe(200);
    await run.stop();
  });
});

const inBrowser = chromium === null ? "in a browser (skipped: there is no chromium here)" : "in a browser";
describe.skipIf(chromium === null)(inBrowser, () => {
  useEnsemble(3);

  test("data from users is shown and never run", async () => {
    const page = await Console.start();
    const attack = "<img src=x onerror=\"document.title='run'\">";
    await zk.create(`/${attack}`, `<script>document.title = "run"</script>`);
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(page.url);
    // The first picture tells who leads and what changed.
    await browser.until(
      `document.querySelector(".greeting")?.innerText.match(/Server \\d leads[^]+<img src=x[^]+ created /)`,
    );
    await browser.click(attack);
    await browser.untilText(`<script>document.title = "run"</script>`);
    expect(await browser.evaluate<string>("document.title")).toStartWith("Zoon console");
    expect(browser.errors).toEqual([]);
    await page.run.stop();
  });

  test("of very long data only the beginning is shown until somebody wants all", async () => {
    const page = await Console.start();
    await zk.create("/huge", `${"x".repeat(200_000)} end`);
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(`${page.url}/#/huge`);
    await browser.untilText("the first 100,000 of 200,004 characters");
    await browser.click("Show all");
    await browser.until(`document.querySelector("article pre").textContent.endsWith(" end")`);
    await zk.delete("/huge");
    await page.run.stop();
  });

  test("a long list of children is live, and the keyboard moves through it", async () => {
    const page = await Console.start();
    await zk.create("/long");
    const name = (i: number) => `/long/${String(i).padStart(4, "0")}`;
    await Promise.all(Array.from({ length: 1500 }, (_, i) => zk.create(name(i))));
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(`${page.url}/#/long`);
    const selected = (path: string) => browser.until(`location.hash === "#${path}"`);
    await browser.until(`document.querySelector(".line.selected")`);
    await browser.evaluate(`document.querySelector(".tree").focus()`);
    await browser.press("ArrowRight");
    await browser.until(`[...document.querySelectorAll(".name")].some((each) => each.innerText === "0001")`);
    await browser.press("ArrowDown");
    await selected("/long/0000");
    await browser.press("End");
    await selected("/zookeeper");
    await browser.press("ArrowUp");
    await selected("/long/1499");
    await zk.create("/long/1499-new");
    await browser.untilText("1499-new");
    await zk.delete("/long/1499-new");
    await browser.until(`!document.body.innerText.includes("1499-new")`);
    // Only what can be seen is there.
    expect(await browser.evaluate<number>(`document.querySelectorAll(".line").length`)).toBeLessThan(400);
    // Letters find a name far away, too.
    await browser.evaluate(`[..."0042"].forEach((key) =>
      document.querySelector(".tree").dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true })))`);
    await selected("/long/0042");
    await browser.press("ArrowLeft");
    await selected("/long");
    await browser.press("/");
    await browser.type("0999");
    await browser.evaluate(`document.querySelector("form.search").requestSubmit()`);
    await browser.untilText("1 found in");
    await browser.press("Escape");
    await browser.until(`document.activeElement.matches(".tree")`);
    await browser.press("?");
    await browser.untilText("go to the next name that starts with these letters");
    expect(browser.errors).toEqual([]);
    await page.run.stop();
  });

  test("the other views keep the tree as it was, with a change that was begun", async () => {
    const page = await Console.start("--write");
    await zk.create("/kept");
    await zk.create("/kept/child", "old");
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(`${page.url}/#/kept/child`);
    await browser.until(`document.querySelector(".actions button")`);
    await browser.evaluate(`document.querySelector(".actions button").focus()`);
    await browser.click("Edit");
    await browser.until(`document.activeElement.matches("textarea")`);
    await browser.type("half of a ");
    await browser.click("Servers");
    await browser.untilText("3 of 3 serving");
    await browser.click("Znodes");
    await browser.until(`location.hash === "#/kept/child"`);
    await browser.until(`document.querySelector("textarea").value.includes("half of a ")`);
    // Nor is it lost at another znode.
    await browser.click("kept");
    await browser.until(`location.hash === "#/kept" && !document.querySelector("textarea")`);
    await browser.click("child");
    await browser.until(`location.hash === "#/kept/child"`);
    await browser.untilText("Versions");
    await browser.until(`document.querySelector("article h1").innerText.endsWith("child")`);
    await browser.until(`document.querySelector(".actions button")`);
    await browser.evaluate(`document.querySelector(".actions button").focus()`);
    await browser.click("Edit");
    await browser.until(`document.querySelector("textarea")?.value.includes("half of a ")`);
    // Escape asks before it throws away what was typed.
    await browser.evaluate(`document.querySelector("textarea").focus()`);
    await browser.press("Escape");
    await browser.untilText("Throw away what you typed?");
    await browser.press("Escape");
    await browser.until(`document.querySelector("textarea")?.value.includes("half of a ")`);
    await browser.click("Cancel");
    await browser.click("Throw it away");
    await browser.until(`document.activeElement.innerText === "Edit"`);
    await page.run.stop();
  });

  test("a page asks for a login once it needs one, and logs out", async () => {
    const page = await Console.start();
    const port = new URL(page.url).port;
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(page.url);
    await browser.until(`document.querySelector(".line")`);
    await page.run.stop();
    await browser.untilText("cannot be reached");
    const file = makeTempPath();
    writeFileSync(file, "secret");
    const next = await Console.start("--port", port, "--password-file", file);
    const logIn = async (password: string) => {
      await browser.until(`document.querySelector("input[type=password]")`);
      await browser.evaluate(`document.querySelector("input[type=password]").select()`);
      await browser.type(password);
      await browser.evaluate(`document.querySelector("form.login").requestSubmit()`);
    };
    await browser.until(`document.querySelector("form.login")`);
    // The form comes anew after a wrong login. It must not move the focus away from a person who is quick.
    await browser.evaluate(`new MutationObserver((_, observer) => {
      if (!document.querySelector("form.login .problem")) return;
      observer.disconnect();
      document.querySelector("input[type=password]").focus();
      setTimeout(() => window.focused = document.activeElement.name, 200);
    }).observe(document.body, { childList: true, subtree: true })`);
    await logIn("guess");
    await browser.untilText("This login is wrong");
    await browser.until(`window.focused`);
    expect(await browser.evaluate<string>("focused")).toBe("password");
    await logIn("secret");
    await browser.untilText("3 of 3 serving");
    await browser.until(`!document.querySelector("form.login, .problem")`);
    await browser.click("Log out");
    await browser.until(`document.querySelector("form.login") && !document.querySelector(".line .name")`);
    await next.run.stop();
  });

  test("a page gets the new token if the console restarts before the page's first event", async () => {
    const page = await Console.start();
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.send("Network.enable");
    await browser.send("Network.setBlockedURLs", { urls: ["*/api/events"] });
    await browser.goTo(page.url);
    await browser.until(`document.querySelector(".line")`);
    await page.run.stop();
    const next = await Console.start("--port", new URL(page.url).port);
    await zk.create("/after-the-restart");
    await browser.send("Network.setBlockedURLs", { urls: [] });
    await browser.until(
      `[...document.querySelectorAll(".line .name")].some((name) => name.textContent === "after-the-restart")`,
    );
    await zk.delete("/after-the-restart");
    await next.run.stop();
  });

  test("a change is shown before it is done", async () => {
    const page = await Console.start("--write");
    await zk.create("/setting", "old");
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(`${page.url}/#/setting`);
    await browser.click("Edit");
    await browser.until(`document.querySelector("textarea")`);
    await browser.evaluate(`document.querySelector("textarea").select()`);
    await browser.type("new");
    await browser.click("Show what will happen");
    await browser.untilText("- old\n+ new");
    expect((await latest("/setting")).text).toBe("old");
    await browser.click("Write");
    await browser.until(`document.querySelector("article pre")?.innerText === "new"`);
    expect((await latest("/setting")).text).toBe("new");
    await browser.click("Delete");
    await browser.untilText("It has no children.");
    await browser.evaluate(`document.querySelector("form.change").requestSubmit()`);
    await browser.until(`location.hash === "#/"`);
    expect(await isThere("/setting")).toBe(false);
    await browser.click("Put back");
    await browser.until(`location.hash === "#/setting"`);
    expect((await latest("/setting")).text).toBe("new");
    await zk.delete("/setting");
    await page.run.stop();
  });

  test("an edit keeps the line ends", async () => {
    const page = await Console.start("--write");
    await zk.create("/windows", "a=1\r\nb=2\r\n");
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(`${page.url}/#/windows`);
    await browser.click("Edit");
    await browser.until(`document.activeElement.matches("textarea")`);
    await browser.evaluate(`document.querySelector("textarea").setSelectionRange(3, 3)`);
    await browser.type("0\n");
    await browser.type("new");
    await browser.click("Show what will happen");
    await browser.click("Write");
    await browser.until(`!document.querySelector("form.change")`);
    expect((await latest("/windows")).text).toBe("a=10\r\nnew\r\nb=2\r\n");
    await page.run.stop();
  });

  test("an edit is merged with what somebody else wrote meanwhile", async () => {
    const page = await Console.start("--write");
    await zk.create("/shared", "port=1\nhost=a\nuser=x");
    await using browser = await Browser.open(chromium!, { width: 1000, height: 900 });
    await browser.goTo(`${page.url}/#/shared`);
    await browser.click("Edit");
    await browser.until(`document.activeElement.matches("textarea")`);
    await browser.evaluate(`document.querySelector("textarea").select()`);
    await browser.type("port=2\nhost=a\nuser=x");
    await zk.setData("/shared", "port=1\nhost=a\nuser=y");
    await browser.untilText("Somebody else wrote version 1");
    await browser.untilText("- user=x\n+ user=y");
    await browser.click("Merge it with my text");
    await browser.untilText("Both changes were merged.");
    await browser.until(
      `document.activeElement.matches("textarea") && document.querySelector("form.change button.main:enabled")`,
    );
    await browser.press("Enter", { ctrl: true });
    await browser.untilText("- port=1\n+ port=2");
    await browser.press("Enter", { ctrl: true });
    await browser.until(`document.querySelector("article pre")?.innerText === "port=2\\nhost=a\\nuser=y"`);
    expect((await latest("/shared")).text).toBe("port=2\nhost=a\nuser=y");
    await zk.delete("/shared");
    await browser.untilText("It was deleted");
    expect(browser.errors.filter((each) => !each.includes("404"))).toEqual([]);
    await page.run.stop();
  });

  test("a page finds its way back to a console that was started anew, with what was typed", async () => {
    const first = await Console.start("--write");
    await zk.create("/typed", "old");
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(`${first.url}/#/typed`);
    await browser.click("Edit");
    await browser.until(`document.activeElement.matches("textarea")`);
    await browser.type("very ");
    await first.run.stop();
    await browser.untilText("This page will reconnect automatically.");
    const second = await Console.start("--write", "--port", new URL(first.url).port);
    await browser.until(`!document.querySelector(".banner")`);
    await browser.click("Show what will happen");
    await browser.click("Write");
    await browser.until(`document.querySelector("article pre")?.innerText.includes("very ")`);
    // The new console tells the old page what changes.
    await zk.setData("/typed", "by somebody else");
    await browser.untilText("by somebody else");
    await zk.delete("/typed");
    await second.run.stop();
  });

  test("more tabs than the browser has connections work, and a tab that is shown again catches up", async () => {
    const page = await Console.start("--write");
    await zk.create("/tabs", "one");
    await using first = await Browser.open(chromium!, { width: 1000, height: 700 });
    await first.goTo(`${page.url}/#/tabs`);
    await first.click("Edit");
    await first.until(`document.activeElement.matches("textarea")`);
    await first.type("draft ");
    const tabs: Browser[] = [];
    for (const inNewWindow of [false, false, false, false, false, true]) {
      const tab = await first.openTab({ inNewWindow });
      await tab.goTo(`${page.url}/#/tabs`);
      await tab.untilText("may write");
      tabs.push(tab);
    }
    await first.until("document.hidden");
    await zk.setData("/tabs", "second value");
    // The last tab of each window is visible.
    for (const tab of tabs.slice(-2)) await tab.untilText("second value");
    await first.send("Page.bringToFront");
    await first.untilText("Somebody else wrote version 1");
    expect(await first.evaluate<string>(`document.querySelector("textarea").value`)).toContain("draft ");
    await zk.setData("/tabs", "third value");
    for (const tab of [first, tabs[5]]) await tab.untilText("third value");
    await page.run.stop();
  });

  test("a hidden tab takes over the stream when the tab that reads it leaves the page or closes", async () => {
    const page = await Console.start();
    await using hidden = await Browser.open(chromium!, { width: 1000, height: 700 });
    await hidden.goTo(page.url);
    await hidden.untilText("read-only");
    await hidden.evaluate(`{
      const { fetch } = window;
      window.streams = 0;
      window.fetch = (url, init) => fetch(url, init).finally(() => streams += url === "/api/events");
    }`);
    const [closing, leaving] = [await hidden.openTab(), await hidden.openTab()];
    // This tab keeps the others hidden.
    await hidden.openTab();
    await leaving.goTo(page.url);
    await leaving.untilText("read-only");
    await leaving.goTo("about:blank");
    await hidden.until("streams > 0 && document.hidden");
    await hidden.evaluate("streams = 0");
    await closing.goTo(page.url);
    await closing.untilText("read-only");
    await closing[Symbol.asyncDispose]();
    await hidden.until("streams > 0 && document.hidden");
    await page.run.stop();
  });

  test("a tab that was opened in the background gets its title, and works after a restart", async () => {
    const first = await Console.start();
    await using hidden = await Browser.open(chromium!, { width: 1000, height: 700 });
    const visible = await hidden.openTab();
    // The other tab takes over before the first stream of this one has delivered anything.
    await hidden.send("Page.addScriptToEvaluateOnNewDocument", {
      source: `const ownFetch = fetch;
        window.fetch = (url, init) =>
          url === "/api/events" && !window.held ? window.held = new Promise(() => {}) : ownFetch(url, init);`,
    });
    await hidden.goTo(first.url);
    await hidden.until("window.held && document.hidden");
    await visible.goTo(first.url);
    await hidden.until(`document.title === "Zoon console · local ensemble"`);
    await first.run.stop();
    const second = await Console.start("--port", new URL(first.url).port);
    await hidden.send("Page.bringToFront");
    await hidden.until(`document.querySelector(".line") && !document.querySelector(".problem, .banner")`);
    await second.run.stop();
  });

  test("while no server answers, the reads of hidden tabs do not block the visible one", async () => {
    await zk.create("/late", "at last");
    using proxy = await startProxy(hosts.split(",")[0]);
    proxy.pause();
    const run = startZoon(["console", "-s", proxy.address]);
    const [, url] = await run.line(/^(http:\S+)\//);
    await using first = await Browser.open(chromium!, { width: 1000, height: 700 });
    for (let i = 0; i < 4; i++) {
      const tab = i === 0 ? first : await first.openTab();
      await tab.goTo(`${url}/#/late`);
      await tab.untilText("read-only");
    }
    proxy.resume();
    await first.send("Page.bringToFront");
    await first.untilText("at last");
    await first.untilText("zookeeper");
    await run.stop();
  });

  test("the tree shows why the console refuses its requests, for as long as it does", async () => {
    const page = await Console.start();
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.send("Page.addScriptToEvaluateOnNewDocument", {
      source: `window.ownFetch = fetch;
        window.fetch = (url, init) => ownFetch(url, { ...init, headers: { "x-zoon-token": "wrong" } });`,
    });
    await browser.goTo(page.url);
    await browser.untilText("The console was restarted. Reload the page.");
    expect(await browser.evaluate<string>(`document.querySelector(".tree").textContent`)).toBe("");
    await browser.evaluate("void (window.fetch = ownFetch)");
    await browser.until(`document.querySelector(".line") && !document.querySelector(".problem")`);
    await page.run.stop();
  });

  test("a write that is in flight cannot be cancelled", async () => {
    const page = await Console.start("--write");
    await zk.create("/slow");
    using proxy = await startProxy(new URL(page.url).host);
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(`http://${proxy.address}/#/slow`);
    await browser.click("Delete");
    await browser.untilText("It has no children.");
    proxy.pause();
    await browser.evaluate(`document.querySelector("form.change").requestSubmit()`);
    await browser.until(`document.querySelector("form.change .late")`);
    await browser.click("Cancel");
    await browser.press("Escape");
    await browser.until(`document.querySelector("form.change")?.innerText.includes("Waiting for a server")`);
    proxy.resume();
    await browser.until(`location.hash === "#/"`);
    expect(await isThere("/slow")).toBe(false);
    await page.run.stop();
  });

  test("a deleted subtree is put back by one confirmed click", async () => {
    const page = await Console.start("--write");
    await zk.create("/gone");
    await zk.create("/gone/below", "kept in the logs");
    await zk.delete("/gone/below");
    await zk.delete("/gone");
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(`${page.url}/#/never`);
    await browser.untilText("Restore it and its subtree …");
    // The click comes as soon as the button is there, before the page has run its effects.
    await browser.evaluate(`new MutationObserver((_, observer) => {
      const button = document.querySelector(".empty button");
      if (button === null || document.querySelector("article h1").textContent !== "/gone") return;
      observer.disconnect();
      button.click();
    }).observe(document, { childList: true, subtree: true }); location.hash = "/gone"`);
    await browser.untilText("/gone/below");
    expect(await isThere("/gone")).toBe(false);
    await browser.click("Restore 2 znodes");
    await browser.untilText("New child");
    expect((await latest("/gone/below")).text).toBe("kept in the logs");
    await page.run.stop();
  });

  test("the leader is killed by a click, and another one is seen to lead", async () => {
    const page = await Console.start("--write");
    await using browser = await Browser.open(chromium!, { width: 1000, height: 700 });
    await browser.goTo(`${page.url}/#servers`);
    const leader =
      `[...document.querySelectorAll(".server")].find((card) => card.querySelector(".lead.state"))`;
    await browser.until(`${leader}?.querySelector("button")`);
    const first = await browser.evaluate<string>(`${leader}.getAttribute("aria-label")`);
    await browser.evaluate(`${leader}.querySelector("button").click()`);
    await browser.untilText(`${first} leader → down`);
    await browser.until(`${leader} && ${leader}.getAttribute("aria-label") !== ${JSON.stringify(first)}`);
    await browser.until(String.raw`/Epoch \d+ Server \d won the election/.test(document.body.innerText)`);
    await browser.click("Start");
    await browser.untilText("3 of 3 serving");
    await page.run.stop();
  });
});
