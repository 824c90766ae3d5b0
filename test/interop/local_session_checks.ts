/**
 * Sessions that only their own server knows (`localSessionsEnabled`). One that creates an ephemeral znode
 * becomes global (`localSessionsUpgradingEnabled`).
 */
import { expect } from "bun:test";
import { until } from "../kit/wait.ts";
import { createFlags } from "../wire/codes.ts";
import { subOps } from "../wire/frames.ts";
import { WireSession } from "../wire/session.ts";
import { canResume, catchUp, caughtUp, openOwner, withShortSessions } from "./ensemble_checks.ts";
import type { Ensemble, Member } from "../kit/processes/ensemble.ts";

/** Lines of zoo.cfg. */
export const localSessionsCfg: Record<string, string> = {
  localSessionsEnabled: "true",
  localSessionsUpgradingEnabled: "true",
};

const ephemeral = { flags: createFlags.ephemeral };
const ephemeralOnLocalSession = -120;

async function zxidAt(member: Member): Promise<string | undefined> {
  return /^Zxid: (\w+)$/m.exec(await member.word("srvr"))?.[1];
}

async function localSessionsAt(member: Member): Promise<number> {
  return Number(await member.metric("local_sessions"));
}

/** A transaction with an ephemeral znode, which only a global session can own. */
function multiWithEphemeral(session: WireSession, beside: string, path: string) {
  return session.multi([
    subOps.create(beside),
    subOps.create(path, "", undefined, createFlags.ephemeral),
  ]);
}

/** Local sessions on every member. */
export async function expectLocalSessions(ensemble: Ensemble): Promise<void> {
  const { members } = ensemble;
  const setUp = await WireSession.open(members[0]);
  expect((await setUp.create("/local")).name).toBe("OK");
  await setUp.close();
  for (const [i, home] of members.entries()) {
    const elsewhere = members[(i + 1) % members.length];
    const root = `/local/at-${home.id}`;
    await caughtUp(ensemble);
    const before = await zxidAt(home);
    const localBefore = await localSessionsAt(home);
    const session = await WireSession.open(home);
    // No other server knows the session: opening it was no txn.
    expect(await zxidAt(home)).toBe(before);
    expect(await localSessionsAt(home)).toBe(localBefore + 1);
    expect((await session.create(root)).name).toBe("OK");
    expect((await session.setData(root, "from a local session")).name).toBe("OK");
    expect((await session.multi([subOps.create(`${root}/multi`), subOps.check(root, 1)])).name).toBe("OK");
    await session.vanish();
    expect(await canResume(elsewhere, session.ticket)).toBe(false);
    const back = await WireSession.open(home, session.ticket);
    expect(back.id).toBe(session.id);

    // What it sends while it becomes global is done in order.
    const path = `${root}/ephemeral`;
    const [created, second, listed] = await Promise.all([
      multiWithEphemeral(back, `${root}/beside`, path),
      back.create(`${path}-1`, ephemeral),
      back.getEphemerals(root),
    ]);
    expect(created.body.entries.map((entry) => entry.err)).toEqual([0, 0]);
    expect(second.name).toBe("OK");
    expect(listed.body.paths.toSorted()).toEqual([path, `${path}-1`]);
    expect(await localSessionsAt(home)).toBe(localBefore);
    const look = await WireSession.open(elsewhere);
    await catchUp(look);
    expect((await look.exists(path)).body.stat.ephemeralOwner).toBe(session.id);
    await back.vanish();
    const moved = await WireSession.open(elsewhere, session.ticket);
    expect(moved.id).toBe(session.id);
    expect((await moved.create(`${path}-2`, ephemeral)).name).toBe("OK");
    await moved.close();
    await catchUp(look);
    expect((await look.exists(path)).name).toBe("NONODE");
    expect(await canResume(home, session.ticket)).toBe(false);

    // Its own server ends a local one that falls silent, the leader one that is global.
    const others = await localSessionsAt(home);
    const silent = await WireSession.open(home, { timeoutMs: 1000 });
    await silent.vanish();
    await withShortSessions(async (timeoutMs) => {
      const global = await openOwner(home, path, timeoutMs);
      await global?.vanish();
      await catchUp(look);
      await until(
        "the ephemeral to end with its session",
        async () => (await look.exists(path)).name === "NONODE",
      );
      return global !== undefined;
    });
    // Resuming it to check would renew it, so its server is asked for the number of sessions.
    await until(
      "the silent session to expire",
      async () => await localSessionsAt(home) <= others || undefined,
    );
    expect(await canResume(home, silent.ticket)).toBe(false);
    await look.close();
  }
}

/** Local sessions that may not become global: they can write, but not create ephemerals. */
export async function expectLocalSessionsOwnNothing(ensemble: Ensemble): Promise<void> {
  for (const member of ensemble.members) {
    const session = await WireSession.open(member);
    expect((await session.create("/one", ephemeral)).err).toBe(ephemeralOnLocalSession);
    // Apache tells it in the results, or that the session has expired, and Zoon in the header.
    await multiWithEphemeral(session, "/beside", "/two");
    expect((await session.getChildren("/")).body.children).toEqual(["zookeeper"]);
    expect((await session.create("/plain")).name).toBe("OK");
    expect((await session.delete("/plain")).name).toBe("OK");
    await session.close();
  }
}
