/** `/commands/close_session` of the executable. */
import { expect, test } from "bun:test";
import { connect } from "../../../mod.ts";
import { computeDigestId } from "../../../src/auth/digest_auth.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import { alike, type Member, startLedBy, withEnsemble } from "../../kit/processes/ensemble.ts";
import { startServer, waitForWorkers } from "../../kit/processes/server.ts";
import { until } from "../../kit/wait.ts";

const cfg = {
  "admin.enableServer": "true",
  "admin.serverPort": "0",
  "admin.serverAddress": "127.0.0.1",
  "audit.enable": "true",
  "DigestAuthenticationProvider.superDigest": computeDigestId(systemHasher, "SHA1", "super:secret"),
};

/** @param id As it stands in the JSON. @returns The status, and the error or else the id in the reply. */
async function closeSession(server: { log(): string }, id: string, password = "secret") {
  const port = await until(
    "an HTTP port",
    () => [...server.log().matchAll(/HTTP port open address=\S+:(\d+)/g)].at(-1)?.[1],
  );
  const reply = await fetch(`http://127.0.0.1:${port}/commands/close_session`, {
    method: "POST",
    headers: { authorization: `digest super:${password}` },
    body: `{"session_id": ${id}}`,
  });
  const { error, session_id } = await reply.json() as Record<string, unknown>;
  return [reply.status, error ?? session_id];
}

test.each<[string, string[], (id: bigint) => string]>([
  ["in hex", [], (id) => `"${sessionIdToHex(id)}"`],
  ["in capitals, with workers", ["--workers", "2"], (id) => `"${sessionIdToHex(id).toUpperCase()}"`],
])("the super user ends a session that is named %s, and no other", async (_, flags, format) => {
  await using server = await startServer({ cfg, flags });
  await waitForWorkers(server, flags.length > 0 ? 1 : 0);
  await using other = await connect(server.address);
  await using rogue = await connect(server.address);
  const id = sessionIdToHex(rogue.sessionId);
  await rogue.create("/lock", "", { mode: "ephemeral" });
  expect((await closeSession(server, format(rogue.sessionId), "guess"))[0]).toBe(403);
  expect(await closeSession(server, format(rogue.sessionId))).toEqual([200, id]);
  await other.create("/lock");
  await until("the client to learn of it", () => rogue.state === "expired");
  expect(await closeSession(server, format(rogue.sessionId))).toEqual([404, expect.stringContaining(id)]);
  const audit = `audit: session=${id}\tuser=super\tip=127.0.0.1\toperation=closeSession\tresult=success`;
  await until("the audit log", () => server.log().includes(audit));
  expect(server.log()).toMatch(
    new RegExp(
      `an operator has ended it with close_session session=${id} .*operator=super operatorAddress=127.0.0.1`,
    ),
  );
});

test("a decimal id is refused, since JavaScript and jq round it to the id of another session", async () => {
  await using server = await startServer({ cfg });
  await using zk = await connect(server.address);
  await zk.create("/lock", "", { mode: "ephemeral" });
  for (const id of [`${zk.sessionId}`, `"${zk.sessionId}"`, `${Number(zk.sessionId)}`]) {
    expect(await closeSession(server, id)).toEqual([400, expect.stringContaining("must be in hex")]);
  }
  await zk.delete("/lock");
});

test("text that is no session id is refused", async () => {
  await using server = await startServer({ cfg });
  for (const id of ['"100007f3a0001"', '""', '"0x10000000000000000"', "1.5", "1e30", "null", "0x1"]) {
    expect([id, ...await closeSession(server, id)]).toEqual([
      id,
      400,
      expect.stringContaining("send a body such as"),
    ]);
  }
});

test("a follower names the leader, which ends that follower's session; a local session cannot be ended", () => {
  const local = { localSessionsEnabled: "true", localSessionsUpgradingEnabled: "true" };
  return withEnsemble(alike("zoon"), { cfg: { ...cfg, ...local } }, async (ensemble) => {
    const leader = await startLedBy(ensemble, 3);
    const follower = ensemble.member(1);
    await using zk = await connect(follower.address);
    const id = sessionIdToHex(zk.sessionId);
    const ask = (member: Member) => closeSession(member, `"${id}"`);
    expect(await ask(follower)).toEqual([409, expect.stringContaining(`${id} is a local session`)]);
    expect(await ask(leader)).toEqual([404, expect.stringContaining(id)]);
    await zk.create("/lock", "", { mode: "ephemeral" });
    expect(await ask(follower)).toEqual([
      409,
      "only the leader can end a session: ask server 3 at 127.0.0.1",
    ]);
    expect(await ask(leader)).toEqual([200, id]);
    await until("the client to learn of it", () => zk.state === "expired");
    for (const id of [2, 3]) await ensemble.member(id).kill();
    await until("the follower to stop serving", async () => (await ask(follower))[0] === 503);
  });
});
