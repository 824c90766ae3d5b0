/** The HTTP ports of the executable: AdminServer's commands, Prometheus and probes. */
import { expect, test } from "bun:test";
import { connect } from "../../../mod.ts";
import { computeDigestId } from "../../../src/auth/digest_auth.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import type { RunningProcess } from "../../kit/processes/process.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { startZoon } from "../../kit/processes/zoon.ts";
import { WireSession } from "../../wire/session.ts";

const portOf = (run: RunningProcess) =>
  until("an HTTP port", () => /HTTP port open address=127\.0\.0\.1:(\d+)/.exec(run.err)?.[1]);

const server = (adminPort: string) => [
  ...["server", "--client-port", "0", "--data-dir", makeTempPath()],
  ...["--set", `admin.serverPort=${adminPort}`, "--set", "admin.serverAddress=127.0.0.1"],
];

test("commands, metrics and probes answer on one port", async () => {
  const run = startZoon(server("0"));
  const base = `http://127.0.0.1:${await portOf(run)}`;
  expect(await (await fetch(`${base}/commands/ruok`)).text()).toContain('"error" : null\n');
  const snapshot = await (await fetch(`${base}/commands/last_snapshot`)).json();
  expect(snapshot).toMatchObject({ zxid: "0", error: null });
  expect(await (await fetch(`${base}/metrics`)).text()).toContain('zoon_role{role="standalone",} 1.0\n');
  expect((await fetch(`${base}/ready`)).status).toBe(200);
  expect(await run.stop("SIGTERM")).toMatchObject({ code: 0 });
});

test.each([["srvr", false], ["dump,wchc,wchp", true]])(
  "with the words %s, commands name the paths below a protected ancestor: %p",
  async (words, isNamed) => {
    const flags = [...server("0").slice(5), "--four-letter-words", words];
    const run = await startServer({ cfg: null, flags });
    const session = await WireSession.open(run);
    await session.create("/open");
    await session.create("/closed", { acl: [{ perms: 4, scheme: "world", id: "anyone" }] });
    await session.create("/closed/open");
    const ephemerals = ["/open/shown", "/closed/hidden", "/closed/open/hidden"];
    for (const path of ephemerals) await session.create(path, { flags: 1 });
    for (const path of ["/open", ...ephemerals, "/closed/missing/hidden"]) {
      await session.exists(path, true);
    }
    for (const name of ["dump", "watches", "watches_by_path", "wchp"]) {
      const text = await (await fetch(`http://127.0.0.1:${await portOf(run)}/commands/${name}`)).text();
      expect(["/open/shown", "hidden", '"/open"'].map((path) => text.includes(path)))
        .toEqual([true, isNamed, name !== "dump"]);
    }
    await session.close();
    await run.stop();
  },
);

test("a port that is taken is a warning that names the key, and clients are served", async () => {
  const first = startZoon(server("0"));
  const port = await portOf(first);
  const second = startZoon(server(port));
  await second.line(/^ready /m);
  await until("a warning", () => /Choose another with admin.serverPort/.exec(second.err) ?? undefined);
  await second.stop();
  await first.stop();
});

test("after a restore the restored tree decides which containers are due, and no session of the backup lives on", async () => {
  const superDigest = computeDigestId(systemHasher, "SHA1", "super:secret");
  const server = await startServer({
    cfg: null,
    flags: [
      ...["--set", "admin.serverPort=0", "--set", "admin.serverAddress=127.0.0.1"],
      ...["--set", `DigestAuthenticationProvider.superDigest=${superDigest}`],
      ...["--set", "znode.container.checkIntervalMs=50"],
    ],
  });
  const commands = `http://127.0.0.1:${await portOf(server)}/commands`;
  const headers = { authorization: "digest super:secret" };
  const before = await connect(`127.0.0.1:${server.port}`);
  await before.create("/box", null, { mode: "container" });
  await before.create("/box/item");
  await before.create("/ephemeral", null, { mode: "ephemeral" });
  const snapshot = await (await fetch(`${commands}/snapshot`, { headers })).arrayBuffer();
  await before.delete("/box/item");
  await until("the empty container to vanish", async () => await before.exists("/box") === null || undefined);
  expect((await fetch(`${commands}/restore`, { method: "POST", headers, body: snapshot })).status).toBe(200);

  const after = await connect(`127.0.0.1:${server.port}`);
  expect(await after.exists("/ephemeral")).toBeNull();
  await after.delete("/box/item");
  await until(
    "the restored container to vanish",
    async () => await after.exists("/box") === null || undefined,
  );
  await after.close();
  await server.stop();
});

test("the super user can save and restore all data", async () => {
  const superDigest = computeDigestId(systemHasher, "SHA1", "super:secret");
  const server = await startServer({
    cfg: null,
    flags: [
      ...["--set", "admin.serverPort=0", "--set", "admin.serverAddress=127.0.0.1"],
      ...["--set", `DigestAuthenticationProvider.superDigest=${superDigest}`],
    ],
  });
  const commands = `http://127.0.0.1:${await portOf(server)}/commands`;
  const headers = { authorization: "digest super:secret" };
  const before = await connect(`127.0.0.1:${server.port}`);
  await before.create("/kept", "value");
  const saved = await fetch(`${commands}/snapshot`, { headers });
  const snapshot = await saved.arrayBuffer();
  expect(saved.headers.get("snapshot_size")).toBe(String(snapshot.byteLength));

  await before.setData("/kept", "changed");
  const cut = await fetch(`${commands}/restore`, { method: "POST", headers, body: snapshot.slice(0, 300) });
  expect([cut.status, (await cut.json() as { error: string }).error]).toEqual([
    500,
    "the body is not a complete snapshot: it ends too early",
  ]);
  expect((await before.getData("/kept")).text).toBe("changed");

  const restored = await fetch(`${commands}/restore`, { method: "POST", headers, body: snapshot });
  expect([restored.status, (await restored.json() as { error: null }).error]).toEqual([200, null]);
  expect(await before.getData("/kept").catch((error) => error.name)).toBe("SessionExpiredError");
  const after = await connect(`127.0.0.1:${server.port}`);
  expect((await after.getData("/kept")).text).toBe("value");
  await after.close();
  await server.stop();
});
