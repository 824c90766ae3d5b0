import { describe, expect, test } from "bun:test";
import {
  parseSessionDump,
  parseWatchers,
  readSession,
  readWatchers,
} from "../../../../cli/console/sessions.ts";
import type { WordAnswer } from "../../../../cli/lib/connect/four_letter_word.ts";
import { notServing } from "../../../../src/admin/refusal_text.ts";

describe("the reply to dump tells how long a session lives", () => {
  const reply = (zone: string, hour: string) => `SessionTracker dump:
Session Sets (2)/(2):
1 expire at Mon Dec 21 ${hour}:01:07 ${zone} 2026:
	0x10000a
1 expire at Mon Dec 21 ${hour}:01:30 ${zone} 2026:
	0x10000ab
ephemeral nodes dump:
Sessions with Ephemerals (1):
0x10000ab:
	/a
	/b
Connections dump:
Connections Sets (1)/(1):
1 expire at Mon Dec 21 ${hour}:01:07 ${zone} 2026:
	ip: /127.0.0.1:56284 sessionId: 0x10000a
`;
  const nowMs = Date.parse("2026-12-21T10:01:00Z");

  test("in whatever zone the server writes its times", () => {
    for (const [zone, hour] of [["UTC", "10"], ["CET", "11"], ["GMT-03:00", "07"]]) {
      expect(parseSessionDump(reply(zone, hour), "0x10000a", nowMs)).toEqual({
        expiresInMs: 7_000,
        ephemerals: 0,
      });
      expect(parseSessionDump(reply(zone, hour), "0x10000ab", nowMs)).toEqual({
        expiresInMs: 30_000,
        ephemerals: 2,
      });
    }
  });

  test("but a follower does not know it", () => {
    const follower = "SessionTracker dump:\nGlobal Sessions(1):\n0x10000a\t30000ms\nephemeral nodes dump:\n";
    expect(parseSessionDump(follower, "0x10000a", nowMs)).toEqual({ expiresInMs: null, ephemerals: 0 });
  });
});

test("the reply to wchp tells who watches a path, not one that begins alike", () => {
  const reply = "/app\n\t0x1\n\t0x2\n/app/config\n\t0x3\n\n";
  expect(parseWatchers(reply, "/app")).toEqual(["0x1", "0x2"]);
  expect(parseWatchers(reply, "/app/config")).toEqual(["0x3"]);
  expect(parseWatchers(reply, "/config")).toEqual([]);
  expect(parseWatchers("\n", "/")).toEqual([]);
});

test("watches of data and children are joined by session, and refused words are named", async () => {
  const zoon = { host: "127.0.0.1", port: 1 };
  const apache = { host: "127.0.0.1", port: 2 };
  const asked: string[] = [];
  const replies: Readonly<Record<string, string>> = {
    "1 srvr": "Zookeeper version: 3.9.4-zoon-1.0.0\n",
    "2 srvr": "Zookeeper version: 3.8.0\n",
    "1 wchp": "/app\n\t0x1\n\n",
    "1 wchl": "/app\n\t0x1\n\t0x2\n\n",
    "1 cons": " /127.0.0.1:5000[1](queued=0,recved=1,sent=1,sid=0x2,lop=PING)\n",
    "2 wchp": "wchp is not executed because it is not in the whitelist.\n",
  };
  const reply = await readWatchers(
    [zoon, apache],
    ({ port }, word) => {
      asked.push(`${port} ${word}`);
      return Promise.resolve({ kind: "text", text: replies[`${port} ${word}`] ?? "\n" });
    },
    "/app",
    "0x1",
  );
  const server = "127.0.0.1:1";
  expect(reply).toEqual({
    watchers: [
      { session: "0x1", parts: ["data", "children"], isConsole: true, server, client: null },
      { session: "0x2", parts: ["children"], isConsole: false, server, client: "127.0.0.1:5000" },
    ],
    more: 0,
    problem: "Some servers do not report this: add wchp to their 4lw.commands.whitelist.",
  });
  // Apache's server would log an unknown word as a broken request.
  expect(asked).not.toContain("2 wchl");
});

test("a watched path is not taken for a refusal", async () => {
  const path = "/wchp is not executed because it is not in the whitelist.";
  const ask = (_: unknown, word: string) =>
    Promise.resolve({ kind: "text", text: word === "wchp" ? `${path}\n\t0x2\n\n` : "\n" } as const);
  expect(await readWatchers([{ host: "127.0.0.1", port: 1 }], ask, path, "0x1"))
    .toMatchObject({ watchers: [{ session: "0x2" }], problem: null });
});

const servers = [1, 2, 3].map((port) => ({ host: "127.0.0.1", port }));

/** Zoon's servers, whose lists are empty. `answers` has the exceptions, by port and word. */
function fakeServers(answers: Readonly<Record<string, WordAnswer | string>>) {
  return ({ port }: { port: number }, word: string) => {
    const answer = answers[`${port} ${word}`] ?? (word === "srvr" ? "Zookeeper version: 3.9.4-zoon\n" : "\n");
    return Promise.resolve<WordAnswer>(typeof answer === "string" ? { kind: "text", text: answer } : answer);
  };
}

describe.each<[string, WordAnswer | string]>([
  ["fails", { kind: "problem", problem: "refuses connections", nothingListens: true }],
  ["is empty", ""],
  ["is cut off", "/app\n\t0x1"],
  ["says that the server does not serve", `${notServing}\n`],
])("each server is named whose answer %s", (_, answer) => {
  const note = expect.stringContaining("an answer from 127.0.0.1:1, 127.0.0.1:3 is missing");
  const failingAt = (word: string) => fakeServers({ [`1 ${word}`]: answer, [`3 ${word}`]: answer });

  test.each(["srvr", "wchp", "wchl", "cons"])("with the watchers, for %s", async (word) => {
    expect(await readWatchers(servers, failingAt(word), "/app", "0x9")).toEqual({
      watchers: [],
      more: 0,
      problem: note,
    });
  });

  test.each(["cons", "dump"])("with a session, for %s", async (word) => {
    expect(await readSession(servers, failingAt(word), "0x1")).toMatchObject({ note });
  });
});

test("a client counts as not connected only if all servers have listed their connections", async () => {
  const dump = "SessionTracker dump:\n1 expire at Mon Dec 21 10:01:07 UTC 2026:\n\t0x1\n";
  expect(await readSession(servers, fakeServers({ "1 dump": dump }), "0x1"))
    .toMatchObject({ problem: "its client is not connected", note: null });
  expect(await readSession(servers, fakeServers({ "1 dump": dump, "2 cons": "" }), "0x1"))
    .toMatchObject({ problem: "its client is not connected to a server that answered" });
});

test("a session's note names a refused dump", async () => {
  const ask = fakeServers({ "2 dump": "dump is not executed because it is not in the whitelist.\n" });
  expect((await readSession(servers, ask, "0x1")).note).toContain("add dump to their 4lw.commands.whitelist");
});

test("of very many watchers the first 100 are listed with their clients, and all are counted", async () => {
  const sessions = Array.from({ length: 12_000 }, (_, i) => `0x${i.toString(16)}`);
  const ask = fakeServers({
    "1 wchp": `/app\n\t${sessions.join("\n\t")}\n/other\n\t0xfffff\n\n`,
    "1 cons": sessions.map((session, i) => ` /127.0.0.1:${i}[1](sid=${session})\n`).join(""),
  });
  const { watchers, more } = await readWatchers(servers, ask, "/app", "0x9");
  expect([watchers.length, watchers[99].client, more]).toEqual([100, "127.0.0.1:99", 11_900]);
});
