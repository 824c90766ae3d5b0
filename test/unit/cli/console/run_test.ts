/** Whom the console lets in and lets write, from its flags to its answers. */
import { expect, spyOn, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { SiteOptions } from "../../../../cli/console/console_site.ts";
import * as pageModule from "../../../../cli/console/page.ts";
import { runConsole } from "../../../../cli/console/run.ts";
import { openSites } from "../../../../cli/console/sites.ts";
import * as foreignTls from "../../../../cli/lib/connect/foreign_tls.ts";
import * as session from "../../../../cli/lib/connect/session.ts";
import { wrongUsage } from "../../../../cli/lib/kit/errors.ts";
import * as parentPipe from "../../../../cli/../src/io/process/parent_process.ts";
import * as stopSignals from "../../../../cli/lib/kit/process/stop_signals.ts";
import * as library from "../../../../mod.ts";
import { Perms } from "../../../../mod.ts";
import { BunNetwork } from "../../../../src/io/network/bun_network.ts";
import { failure } from "../../../kit/failure.ts";
import { collectPrinted } from "../../../kit/printed.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { MemoryServer } from "../memory_server.ts";
import type { ConsoleFlags } from "../../../../cli/console/command.ts";

/** Gives a server a port, and a znode /ops that only ann:right may read. */
async function listen(server: MemoryServer) {
  await using ann = await server.connect({ logins: ["ann:right"] });
  await ann.create("/ops", "", { acl: [{ perms: Perms.read, scheme: "auth", id: "" }] });
  return await new BunNetwork().listen("127.0.0.1", 0, (socket) => {
    const events = server.hub.accept(socket);
    return {
      onData(bytes) {
        events.onData(bytes);
        server.settle();
      },
      onDrain: () => events.onDrain(),
      onClose: (error) => events.onClose(error),
    };
  });
}

async function startConsole(flags: Partial<ConsoleFlags>) {
  const memory = new MemoryServer();
  const listener = await listen(memory);
  const started = Promise.withResolvers<(reason: string) => void>();
  using printed = collectPrinted();
  using signals = spyOn(stopSignals, "onStopRequest");
  signals.mockImplementation((_, stop) => started.resolve(stop));
  // The real files need the bundler. Here each holds only the token.
  using files = spyOn(pageModule, "PageFiles");
  files.mockImplementation(function (token: string) {
    return { answer: (path: string) => path.startsWith("/api/") ? null : new Response(token) };
  } as never);
  const server = `127.0.0.1:${listener.port}`;
  const ended = runConsole({ server, host: "127.0.0.1", port: 0, sessionTimeout: 20_000, ...flags })
    .finally(() => listener.close()).catch(started.reject);
  const stop = await started.promise;
  const { origin } = new URL(printed.out.split(" ")[0]);
  expect(printed.out).toContain(flags.write ? "may write" : "reads only");
  const token = await (await fetch(origin, { headers: { accept: "text/html" } })).text();
  return {
    /** Sends a request as the page does: a POST if it has a body. @returns Its status. */
    async ask(path: string, body?: object, more: Record<string, string> = {}) {
      const headers = { origin, "x-zoon-token": token, ...more };
      return (await fetch(origin + path, { method: body && "POST", body: JSON.stringify(body), headers }))
        .status;
    },
    async [Symbol.asyncDispose]() {
      stop("the test has ended");
      await ended;
      expect(memory.tree.sessions.size).toBe(0);
    },
  };
}

const create = { op: "create", path: "/a", data: "" };
const logIn = (login: string) => ({ authorization: `Basic ${btoa(login)}` });

test.each(
  [
    [undefined, [403, 403, 403, 404]],
    // This console has neither a local ensemble nor logs.
    [true, [200, 409, 409, 200]],
  ] as const,
)("with --write %p, changes are answered %j", async (write, statuses) => {
  await using page = await startConsole({ write, hostName: ["zk.example"] });
  expect(await page.ask("/api/write", create, { "x-zoon-token": "guess" })).toBe(403);
  expect(await page.ask("/", undefined, { host: "elsewhere.example" })).toBe(421);
  expect(await page.ask("/", undefined, { host: "zk.example" })).toBe(200);
  expect(await page.ask("/api/znode?path=/", undefined, { host: "zk.example:99999" })).toBe(200);
  expect([
    await page.ask("/api/write", create),
    await page.ask("/api/server", { action: "kill", id: 1 }),
    await page.ask("/api/preview", { op: "undelete", path: "/a" }),
    await page.ask("/api/znode?path=/a"),
  ]).toEqual([...statuses]);
  expect(await page.ask("/api/watchers?path=/ops")).toBe(403);
});

test.each(["passwordFile", "login"])("with %s, a stranger gets only the page's files", async (flag) => {
  const passwordFile = join(makeTempDir(), "password");
  writeFileSync(passwordFile, "right\n");
  await using page = await startConsole(flag === "login" ? { login: "/ops" } : { passwordFile });
  using delay = spyOn(Bun, "sleep");
  delay.mockResolvedValue();
  expect(await page.ask("/", undefined, { accept: "text/html" })).toBe(200);
  const path = "/api/znode?path=/";
  expect([await page.ask("/icon.svg"), await page.ask("/"), await page.ask(path)]).toEqual([200, 401, 401]);
  expect(await page.ask(path, undefined, logIn("ann:right"))).toBe(200);
  expect(await page.ask(path, undefined, logIn("ann:guess"))).toBe(401);
  expect(delay.mock.calls.filter(([ms]) => ms === 500)).toHaveLength(1);
});

test.each([["/", "everybody may read it"], ["/none", "does not exist"]])(
  "--login %s is refused: %s",
  async (login, reason) => {
    expect((await failure(startConsole({ login }))).message).toContain(reason);
  },
);

test("with --login, sessions get neither the console's certificate nor its SASL user", async () => {
  using open = spyOn(session, "openSession");
  open.mockRejectedValue(wrongUsage("no server"));
  const explain = async (tls: object) => {
    const options = { hosts: "127.0.0.1:1", client: { tls, sasl: { username: "a", password: "b" } } };
    return (await failure(openSites({ login: "/ops" } as ConsoleFlags, options as SiteOptions))).message;
  };
  expect(await explain({ ca: "ca", cert: "cert", key: "key" })).toContain("does not present its certificate");
  expect(open.mock.calls[0][1]).toEqual({ tls: { ca: "ca" }, auth: [] });
  expect(await explain({ ca: "ca" })).toBe("no server");
});

test("a login waits only a limited time for a server", async () => {
  const memory = new MemoryServer();
  await using client = await memory.connect();
  await client.create("/ops", "", { acl: [{ perms: Perms.write, scheme: "world", id: "anyone" }] });
  using _anonymous = spyOn(session, "openSession").mockResolvedValue(await memory.connect());
  using _user = spyOn(library, "openClient").mockReturnValue(client);
  const connected = spyOn(client, "connected").mockRejectedValue(new Error("no server"));
  const options = { hosts: "127.0.0.1:1", client: {} } as SiteOptions;
  const sites = await openSites({ login: "/ops" } as ConsoleFlags, options);
  const request = new Request("http://localhost/", { headers: logIn("ann:right") });
  const error = await failure(sites.findSiteForRequest(request)).finally(() => sites.close());
  expect(error.message).toBe("no server");
  expect(connected).toHaveBeenCalledWith(expect.any(Number));
});

test.each([[undefined, false], ["words.sock", true]])(
  "a built-in console with --words %p keeps the logins of its environment: %p",
  async (words, keepsLogins) => {
    using _pipe = spyOn(parentPipe, "watchParentPipe").mockReturnValue();
    using drop = spyOn(foreignTls, "dropForeignTls").mockRejectedValue(new Error("far enough"));
    await failure(startConsole({ socket: join(makeTempDir(), "s"), words }));
    expect(drop).toHaveBeenCalledWith(expect.any(String), { keepsLogins });
  },
);
