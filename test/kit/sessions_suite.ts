/** The shell's `sessions` against one kind of server. */
import { expect, test } from "bun:test";
import { connect } from "../../mod.ts";
import { createWithoutStat } from "../../src/client/internals.ts";
import { sessionIdToHex } from "../../src/protocol/session_id.ts";
import { type Flavor, startServer } from "./processes/server.ts";
import { runZoon } from "./processes/zoon.ts";

export async function runSessions(servers: string, ...words: string[]) {
  const { code, out, err } = await runZoon(["shell", "--json", "-s", servers, "sessions", ...words]);
  return { code, err, sessions: JSON.parse(out.split("\n")[0]).sessions as Record<string, unknown>[] };
}

export function testSessions(flavor: Flavor): void {
  test(`${flavor}: sessions lists all clients, or the owners below a path with the oldest znode first`, async () => {
    await using server = await startServer({ flavor, cfg: { "4lw.commands.whitelist": "*" } });
    await using early = await connect(server.address);
    await using late = await connect(server.address);
    const [earlyId, lateId] = [early, late].map(({ sessionId }) => sessionIdToHex(sessionId));
    for (const path of ["/app", "/app/lock", "/app/lock/deep"]) await createWithoutStat(early, path);
    const owned = [
      [late, "/app/lock/z"],
      [early, "/app/lock/deep/a"],
      [late, "/app/lock/b"],
      [early, "/app/c"],
    ] as const;
    for (const [zk, path] of owned) await createWithoutStat(zk, path, "", { mode: "ephemeral" });

    const all = await runSessions(server.address);
    expect([all.code, all.err]).toEqual([0, ""]);
    expect(all.sessions.filter(({ isOwn }) => !isOwn).map(({ id }) => id).sort()).toEqual([earlyId, lateId]);
    expect(all.sessions.filter(({ isOwn }) => isOwn)).toHaveLength(1);

    const place = {
      client: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
      server: server.address,
      ageMs: expect.any(Number),
      timeoutMs: early.sessionTimeoutMs,
      isOwn: false,
    };
    expect(await runSessions(`${server.address}/app`, "/lock")).toEqual({
      code: 0,
      err: "",
      sessions: [
        { id: lateId, ...place, ephemerals: ["/lock/z", "/lock/b"] },
        { id: earlyId, ...place, ephemerals: ["/lock/deep/a"] },
      ],
    });
    expect((await runSessions(server.address, "/app/c")).sessions).toMatchObject([{ id: earlyId }]);
  });
}
