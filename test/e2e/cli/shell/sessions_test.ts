/** The shell's `sessions`. Its output has ports and ages, so it has no transcript. */
import { expect, test } from "bun:test";
import { connect } from "../../../../mod.ts";
import { sessionIdToHex } from "../../../../src/protocol/session_id.ts";
import { alike, withEnsemble } from "../../../kit/processes/ensemble.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { runZoon } from "../../../kit/processes/zoon.ts";
import { runSessions, testSessions } from "../../../kit/sessions_suite.ts";

testSessions("zoon");

test("in a pipe, each line has its fields between tabs, and the shell's own session is marked", async () => {
  await using server = await startServer({ cfg: { "4lw.commands.whitelist": "cons" } });
  const input = "create /a\nsessions /a\ncreate -e /a/me\nsessions /a\n";
  const { code, out } = await runZoon(["shell", "-s", server.address], { input });
  expect(code).toBe(0);
  expect(out).toMatch(
    /^Created \/a\nCreated \/a\/me\n0x\w+(\t127\S+){2}(\t\d+){2}\t\/a\/me\t\(this shell\)\n$/,
  );
});

test("if cons is refused or a znode may not be read, it prints what it has, and fails", async () => {
  await using server = await startServer({ cfg: { "4lw.commands.whitelist": "srvr" } });
  await using zk = await connect(server.address);
  await zk.create("/me", "", { mode: "ephemeral" });
  await runZoon(["shell", "-s", server.address, "create", "/secret", "x", "world:anyone:c"], {
    mustSucceed: true,
  });
  const { code, out, err } = await runZoon(["shell", "-s", server.address, "sessions", "/"]);
  expect([code, out]).toEqual([1, `${sessionIdToHex(zk.sessionId)}\t-\t-\t-\t-\t/me\n`]);
  expect(err).toContain(
    `The list lacks clients of ${server.address}: add cons to its 4lw.commands.whitelist`,
  );
  expect(err).toContain("No permission to list the children of /secret");
});

test("a server that is down fails it; a server that is not named gets a warning", () =>
  withEnsemble(alike("zoon"), {}, async (ensemble) => {
    await ensemble.start(2, 3);
    const [down, asked, other] = ensemble.members.map(({ address }) => address);
    await using zk = await connect(other);
    await zk.create("/me", "", { mode: "ephemeral" });
    await runZoon(["shell", "-s", asked, "sync", "/"], { mustSucceed: true });
    expect(await runSessions(asked, "/me")).toMatchObject({
      code: 0,
      err: "Only 1 of the 3 servers were asked for their clients. Name all of them with -s\n",
      sessions: [{ id: sessionIdToHex(zk.sessionId), client: null, server: null, ephemerals: ["/me"] }],
    });
    const { code, out, err } = await runZoon(["shell", "-s", ensemble.connectString, "sessions", "/me"]);
    expect([code, out.split("\t")[2]]).toEqual([1, other]);
    expect(err).toContain(`The list lacks clients of ${down}: connection refused`);
  }));

test("zkCli.sh does not have it", async () => {
  await using server = await startServer();
  const { err } = await runZoon(["shell", "--as-zkcli", "-s", server.address, "sessions"]);
  expect(err).toContain("Command not found sessions");
});
