/** Read-only mode (`readonlymode.enabled`) with real processes: a server without a quorum serves reads. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { NotReadOnlyError, openClient } from "../../../mod.ts";
import { runProcessSync } from "../../kit/processes/process.ts";
import { until } from "../../kit/wait.ts";
import { errorCode } from "../../wire/codes.ts";
import { WireConnection } from "../../wire/connection.ts";
import { connectFrame } from "../../wire/frames.ts";
import { WireSession } from "../../wire/session.ts";
import { failure } from "../../kit/failure.ts";
import type { Ensemble } from "../../kit/processes/ensemble.ts";
import { LoneSurvivor } from "../../kit/processes/lone_survivor.ts";

const notReadOnly = -119;

describe.skipIf(process.platform === "win32")("a server that has lost its quorum", () => {
  let survivor: LoneSurvivor;
  let ensemble: Ensemble;

  beforeAll(async () => {
    survivor = await LoneSurvivor.start();
    ensemble = survivor.ensemble;
  });

  afterAll(async () => {
    await ensemble?.destroy();
  });

  function run(...words: string[]): { code: number; out: string } {
    const ended = runProcessSync([survivor.member.binary, "shell", "-s", survivor.member.address, ...words]);
    return { code: ended.code, out: `${ended.out}${ended.err}` };
  }

  test(
    "serves reads, logs nothing, and serves all clients again once there is a leader",
    async () => {
      const target = survivor.member;
      const writer = await WireSession.open(target, { timeoutMs: 60_000 });
      await writer.create("/ro", { data: "kept" });
      await writer.create("/ro/e", { flags: 1 });
      await survivor.partition();
      await writer.ended();
      const before = survivor.files();

      const srvr = await survivor.member.word("srvr");
      expect(srvr).toContain("\nMode: read-only\n");
      expect(srvr).toContain("READ-ONLY mode; serving only read-only clients\n");
      expect(await survivor.member.metric("ephemerals_count")).toBe("1");

      const reader = await WireSession.open(target, { readOnly: true });
      expect(reader.answer.readOnly).toBe(true);
      const { data } = (await reader.getData("/ro", true)).body;
      expect(new TextDecoder().decode(data!)).toBe("kept");
      const refused = [
        await reader.create("/ro/new"),
        await reader.setData("/ro", "other"),
        await reader.sync("/ro"),
        await reader.multi([]),
      ];
      expect(refused.map(({ err }) => err)).toEqual([notReadOnly, notReadOnly, notReadOnly, notReadOnly]);
      expect((await reader.exists("/ro/new")).err).toBe(errorCode.NONODE);

      for (const fields of [{}, { ...writer.ticket, readOnly: true }]) {
        const connection = await WireConnection.open(target);
        connection.send(connectFrame(fields));
        await connection.closed;
        await failure(connection.nextFrame());
      }
      const brief = await WireSession.open(target, { readOnly: true });
      expect((await brief.closeSession()).err).toBe(0);
      expect(survivor.files()).toEqual(before);

      await survivor.heal();
      await reader.ended();
      const again = await WireSession.open(target, { ...writer.ticket, timeoutMs: 60_000 });
      expect(again.id).toBe(writer.id);
      expect((await again.exists("/ro/e")).err).toBe(0);
      const fresh = await WireSession.open(target, { readOnly: true });
      expect(fresh.answer.readOnly).toBe(false);
      expect((await fresh.setData("/ro", "other")).err).toBe(0);
      await again.close();
      await fresh.close();
    },
  );

  test(
    "serves a client that accepts read-only servers, until that finds a server with a quorum",
    async () => {
      await survivor.partition();
      const zk = openClient(ensemble.connectString, { readOnlyAllowed: true, sessionTimeoutMs: 20_000 });
      try {
        await until("a read-only session", () => zk.state === "connectedReadOnly" || undefined);
        const { sessionId } = zk;
        expect(new TextDecoder().decode((await zk.getData("/ro")).data!)).toBe("other");
        expect(await failure(zk.setData("/ro", "third"))).toBeInstanceOf(NotReadOnlyError);
        let told = 0;
        await zk.getData("/ro", { watch: () => told++ });
        await survivor.heal();
        await until("a read-write session", () => zk.state === "connected" || undefined);
        expect(zk.sessionId).not.toBe(sessionId);
        await zk.setData("/ro", "third");
        expect(told).toBe(1);
      } finally {
        await zk.close();
      }
    },
  );

  test("serves the shell with -r, which is suggested if it is missing", async () => {
    await survivor.partition();
    expect(run("-r", "get", "/ro")).toEqual({ code: 0, out: "third\n" });
    const refused = run("-r", "set", "/ro", "fourth");
    expect(refused.code).toBe(1);
    expect(refused.out).toContain("This server is read-only at the moment");
    // The shell gives up at its timeout, and can only report an answer that has arrived by then.
    let timeoutMs = 500;
    const without = await until("the server to answer in time", () => {
      const ended = run("--timeout", String(timeoutMs *= 2), "get", "/ro");
      return !ended.out.includes("does not answer") && ended;
    });
    expect(without.code).toBe(1);
    expect(without.out).toContain("is read-only at the moment; use zoon shell -r to connect anyway");
    await survivor.heal();
    expect(run("-r", "set", "/ro", "fourth").code).toBe(0);
  });
});
