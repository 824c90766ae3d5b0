/** No command is silent about data that differs from its digest. */
import { expect, test } from "bun:test";
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { connect } from "../../../../mod.ts";
import { adler32 } from "../../../../src/storage/adler32.ts";
import {
  logEntryContentOffset,
  logEntryOverhead,
  logHeaderBytes,
} from "../../../../src/storage/log/txn_log_format.ts";
import { caughtUp } from "../../../interop/ensemble_checks.ts";
import { superCredentials } from "../../../interop/tree_dump.ts";
import { alike, createEnsemble, startLedBy } from "../../../kit/processes/ensemble.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon, startZoon } from "../../../kit/processes/zoon.ts";

/** Replaces the value "right" in the txn logs by "wrong", with valid checksums. */
function spoilLogs(dataDir: string): void {
  const directory = join(dataDir, "version-2");
  for (const name of readdirSync(directory).filter((each) => each.startsWith("log."))) {
    const log = readFileSync(join(directory, name));
    for (let at = logHeaderBytes; at + logEntryOverhead < log.length && log.readInt32BE(at + 8) > 0;) {
      const entry = log.subarray(at + logEntryContentOffset).subarray(0, log.readInt32BE(at + 8));
      if (entry.includes("right")) entry.write("wrong", entry.indexOf("right"));
      log.writeUInt32BE(adler32(entry, 0, entry.length), at + 4);
      at += entry.length + logEntryOverhead;
    }
    writeFileSync(join(directory, name), log);
  }
}

async function createValue({ address }: { readonly address: string }): Promise<void> {
  await using zk = await connect(address);
  await zk.create("/a", "right");
}

/** @returns A stopped ensemble and its mirror. The files of server 1 and of the mirror differ. */
async function makeDifferingFiles() {
  const ensemble = await createEnsemble(alike("zoon"));
  const leader = await ensemble.start();
  const copy = makeTempPath();
  const mirror = startZoon(["mirror", ensemble.connectString, copy]);
  await mirror.line(/^Following/);
  await createValue(leader);
  await caughtUp(ensemble);
  await until(
    "the mirror to have the znode",
    async () => (await runZoon(["at", "now", "get", "/a", "--data-dir", copy])).code === 0 || undefined,
  );
  await mirror.stop();
  await ensemble.stop(60_000);
  for (const dataDir of [ensemble.member(1).dataDir, copy]) spoilLogs(dataDir);
  return { ensemble, copy };
}

const warning = /differs from the digest of txn 0x\w+[^]*zoon help guide damage/;

test("each command that loads files reports their mismatch", async () => {
  const { ensemble, copy } = await makeDifferingFiles();
  const [wrong, right] = ensemble.members;
  const secondCopy = makeTempPath();
  cpSync(copy, secondCopy, { recursive: true });
  expect(await runZoon(["recover-quorum", right.zooCfg, wrong.zooCfg, "--yes"])).toMatchObject({
    code: 1,
    err: expect.stringMatching(/are a quorum .*\nThere is a digest mismatch.*\n.*"A digest mismatch"/),
  });
  const rows: [words: string[], code: number, out: RegExp][] = [
    [["doctor", wrong.zooCfg], 1, /^warning .* differs from the digest/m],
    [["upgrade-check", wrong.zooCfg], 1, /^Not now:\n.*differs from the digest.*\n.*zoon diff --stats/m],
    [["backup", "save", wrong.zooCfg, makeTempPath()], 0, /^Saved/],
    [["backup", "save", "--at", "now", wrong.zooCfg, makeTempPath()], 0, /^Saved/],
    [["backup", "repair", wrong.zooCfg], 0, /is intact/],
    [["at", "now", "get", "/a", "--data-dir", wrong.zooCfg], 0, /^wrong/],
    [["diff", wrong.dataDir, right.dataDir, "/a"], 1, /wrong -> right/],
    [["mirror", "--promote", copy], 0, /Old data, which you should keep/],
    [["mirror", "--promote", "--json", secondCopy], 0, /"digestDiffers":true/],
    [["recover-quorum", wrong.zooCfg], 1, /^If you continue:[^]*^- The data in .* Keep the old files/m],
    [["recover-quorum", wrong.zooCfg, "--yes"], 0, /^Old files: .*\nThe data in .* Keep the old files/m],
  ];
  for (const [words, code, out] of rows) {
    const result = await runZoon(words);
    expect(result.out + result.err, words.join(" ")).toMatch(warning);
    expect(result, words.join(" ")).toMatchObject({ code, out: expect.stringMatching(out) });
  }
  expect(await runZoon(["upgrade-check", right.zooCfg])).toMatchObject({ code: 0, err: "" });
});

test("a server and a mirror that differ show that in each way, while nobody writes", async () => {
  const { ensemble, copy } = await makeDifferingFiles();
  const [wrong] = ensemble.members;
  const [httpPort, mirrorPort] = [await freePort(), await freePort()];
  wrong.configure({
    "admin.enableServer": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": `${httpPort}`,
  });
  const fetchText = async (path: string) => await (await fetch(`http://127.0.0.1:${httpPort}${path}`)).text();
  const expectAlarm = async (address: string) => {
    for (const command of ["status", "doctor"]) {
      expect((await runZoon([command, "-s", address])).out).toContain("its digest has differed");
    }
    const { servers } = JSON.parse((await runZoon(["status", "--json", "-s", address])).out);
    expect(servers).toMatchObject([{ digestDiffers: true }]);
  };
  const expectServerAlarm = async () => {
    await expectAlarm(wrong.address);
    expect(await fetchText("/metrics")).toContain("\nzoon_digest_differs 1.0\n");
    expect(await fetchText("/commands/monitor")).toContain('"digest_differs" : 1');
  };

  wrong.start();
  await until("the HTTP port", () => fetchText("/health").catch(() => undefined));
  await until("the client port", async () => await wrong.word("mntr") || undefined);
  await expectServerAlarm();
  await wrong.stop();
  await startLedBy(ensemble, 3, [2, 3]);
  expect((await runZoon(["recover-quorum", wrong.zooCfg])).err).toMatch(
    /may be alive.*\nThere is a digest mismatch/,
  );
  await ensemble.start();
  await expectServerAlarm();
  const login = ["--auth", `digest:${superCredentials}`];
  expect(await runZoon(["backup", "save", "-s", `127.0.0.1:${httpPort}`, ...login, makeTempPath()]))
    .toMatchObject({ code: 0, err: expect.stringContaining("differs from the digest") });

  const mirror = startZoon(["mirror", "--client-port", `${mirrorPort}`, ensemble.connectString, copy]);
  await mirror.line(/^Digest mismatch\. Following/);
  await until(
    "the mirror's port",
    async () =>
      (await runZoon(["status", "-s", `127.0.0.1:${mirrorPort}`])).out.includes("read-only") || undefined,
  );
  await expectAlarm(`127.0.0.1:${mirrorPort}`);
});

test("a standalone server that differs keeps its warning after a write, which its own digest matches", async () => {
  const options = { dataDir: makeTempPath(), cfg: { "4lw.commands.whitelist": "*" } };
  const first = await startServer(options);
  await createValue(first);
  await first.stop();
  spoilLogs(options.dataDir);
  const server = await startServer(options);
  const [, zxid] = await until(
    "the log line",
    () => /Digest mismatch.* zxid=(\w+)/.exec(server.err) ?? undefined,
  );
  await runZoon(["shell", "-s", server.address, "create", "/b"], { mustSucceed: true });
  const out = expect.stringContaining("it may serve wrong data");
  expect(await runZoon(["doctor", "-s", server.address])).toMatchObject({ code: 1, out });
  expect(await runZoon(["status", "-s", server.address])).toMatchObject({ code: 0, out });
  expect(await runZoon(["upgrade-check", server.address])).toMatchObject({ code: 0, out });
  expect((await runZoon(["health", "-s", server.address])).code).toBe(0);
  const save = (...flags: string[]) => runZoon(["backup", "save", ...flags, server.dataDir, makeTempPath()]);
  expect((await save()).err).toBe("");
  expect((await save("--at", zxid)).err).toMatch(warning);
});

test("a mirror that loses its connection at any request of its start tries again", async () => {
  const ensemble = await createEnsemble(alike("zoon"));
  const leader = await ensemble.start();
  await createValue(leader);
  const copy = makeTempPath();
  let cutAt = 0;
  using proxy = await startProxy(leader.address, (cut) => {
    let requests = 0;
    return {
      onRequest() {
        if (++requests !== cutAt) return;
        cutAt = 0;
        cut();
        return null;
      },
    };
  });
  // The first request connects. Then come getConfig and, once there is a copy, sync and exists.
  for (const request of [2, 3, 4]) {
    cutAt = request;
    const mirror = startZoon(["mirror", proxy.address, copy]);
    await mirror.line(/^Following/);
    expect(await mirror.stop()).toMatchObject({ code: 0, err: expect.stringContaining("trying again") });
  }
});
