/** What the page makes of the servers' figures. */
import { describe, expect, test } from "bun:test";
import type { Probe, Sample, ServerView } from "../../../../cli/console/ensemble_messages.ts";
import {
  buildSvgPath,
  chooseTimeSpan,
  roundUpAxisMax,
  valueAt,
} from "../../../../cli/lib/kit/text/chart_lines.ts";
import { findLongestPause, findPauses } from "../../../../cli/console/web/client_pauses.ts";
import { mergeRuns } from "../../../../cli/console/web/runs.ts";
import {
  applyUpdate,
  describeQuorum,
  findEpochStarts,
  listActions,
  nothingKnown,
  summarizeEnsemble,
} from "../../../../cli/console/web/ensemble_state.ts";

const server = (localId: number, state: string, more: Partial<ServerView> = {}) =>
  ({
    server: `127.0.0.1:${2180 + localId}`,
    localId,
    part: "voter",
    state,
    samples: [],
    ...more,
  }) as unknown as ServerView;
const sample = (atMs: number) => ({ atMs, state: "leader" }) as ServerView["samples"][number];

describe("charts", () => {
  test("show at least half a minute and at most three", () => {
    expect(chooseTimeSpan([100_000, 101_000])).toEqual({ startMs: 71_000, endMs: 101_000 });
    const seconds = Array.from({ length: 901 }, (_, second) => second * 1000);
    expect(chooseTimeSpan(seconds)).toEqual({ startMs: 720_000, endMs: 900_000 });
  });

  test("begin where somebody looked again", () => {
    const seconds = Array.from({ length: 41 }, (_, second) => 500_000 + second * 1000);
    expect(chooseTimeSpan([400_000, ...seconds])).toEqual({ startMs: 500_000, endMs: 540_000 });
  });

  test("have round scales", () => {
    expect([0, 0.3, 1.2, 7, 34, 180, 999].map(roundUpAxisMax)).toEqual([1, 1, 2, 10, 50, 200, 1000]);
  });

  test("leave a gap where nothing is known", () => {
    const points = [[0, 1], [1, 2], [2, null], [10, 1], [20, 2], [21, 0]]
      .map(([s, value]) => ({ atMs: s! * 1000, value }));
    const path = buildSvgPath(points, { startMs: 0, endMs: 30_000 }, { width: 30, height: 12, max: 2 });
    expect(path).toBe("M0.0 6.0L1.0 1.0M8.5 6.0h3M20.0 1.0L21.0 11.0");
    expect(valueAt(points, 1_500)).toBe(2);
    expect(valueAt(points, 17_000)).toBe(null);
    expect(valueAt(points, null)).toBe(0);
  });
});

test("the quorum is explained for each state", () => {
  const text = (states: readonly string[]) =>
    describeQuorum({
      ...nothingKnown,
      servers: states.map((state, i) => server(i + 1, state)),
      quorum: { voters: states.length, needed: Math.floor(states.length / 2) + 1 },
    });
  expect(text(["leader", "follower", "follower"])).toEndWith("3 are active: one more may fail.");
  expect(text(["leader", "down", "follower"])).toEndWith("2 are active: no more may fail.");
  expect(text(["looking", "down", "down"])).toEndWith("There is no quorum, so no clients are served.");
  const summary = (...servers: ServerView[]) => summarizeEnsemble({ ...nothingKnown, servers });
  expect(summary(server(1, "leader"), server(2, "down"))).toEqual({
    text: "Server 1 leads · 1 of 2 serving",
    tone: "warn",
  });
  expect(summary(server(1, "leader"), server(2, "follower", { mismatch: "it differs" }))).toEqual({
    text: "Server 1 leads · 2 of 2 serving · digest mismatch",
    tone: "bad",
  });
  expect(summary(server(1, "looking")).tone).toBe("bad");
  expect(summary(server(1, "unreachable")).text).toBe("No server answers");
});

test("a quorum that serves is not denied because the page does not see all of it", () => {
  const ensemble = {
    ...nothingKnown,
    quorum: { voters: 3, needed: 2 },
    probes: [{ atMs: 1, tookMs: 1, result: "answered" }],
  } as const;
  // Apache's list of members seldom has the ports for clients, so that a server may not be found in it.
  const listed = ["leader", "follower", "follower"].map((state, i) => server(i + 1, state, { part: null }));
  expect(describeQuorum({ ...ensemble, servers: listed })).toEndWith("3 are active: one more may fail.");
  const alone = { ...ensemble, servers: [server(1, "follower")] };
  expect(describeQuorum(alone)).toContain("There is a quorum, but");
  expect(summarizeEnsemble(alone)).toEqual({ text: "Leader unknown · 1 of 1 serving", tone: "warn" });
  expect(summarizeEnsemble({ ...alone, probes: [] }).text).toBe("No leader · 1 of 1 serving");
});

test("news are added to what the page has, and a request that waited is replaced by its end", () => {
  const before = {
    ...nothingKnown,
    servers: [server(1, "leader", { samples: [sample(1), sample(2)] })],
    probes: [
      { atMs: 1, tookMs: 1, result: "answered" },
      { atMs: 2, tookMs: 300, result: "waiting" },
    ],
  } as const;
  const after = applyUpdate(before, {
    ...nothingKnown,
    servers: [server(1, "leader", { samples: [sample(2), sample(3)] })],
    probes: [{ atMs: 2, tookMs: 400, result: "answered" }],
  });
  expect(after.servers[0].samples.map(({ atMs }) => atMs)).toEqual([1, 2, 3]);
  expect(after.probes.map(({ atMs, result }) => `${atMs} ${result}`)).toEqual(["1 answered", "2 answered"]);
});

test("a client's waits reach from the first request without an answer to the next answer", () => {
  const probe = (atMs: number, tookMs: number, result: Probe["result"] = "answered") => ({
    atMs,
    tookMs,
    result,
  });
  const probes = [
    probe(0, 2),
    probe(250, 40, "failed"),
    probe(500, 130),
    probe(750, 2),
    probe(1000, 300),
    probe(1300, 2),
  ];
  expect(findPauses(probes)).toEqual([{ atMs: 250, ms: 380 }, { atMs: 1000, ms: 300 }]);
  expect(findLongestPause(findPauses(probes))).toEqual({ atMs: 250, ms: 380 });
  expect(findPauses([probe(0, 500, "failed"), probe(500, 900, "waiting")])).toEqual([{ atMs: 0, ms: 1400 }]);
});

test("equal parts of a strip are joined, unless there is a gap", () => {
  const part = (tone: string, startMs: number) => ({ tone, startMs, endMs: startMs + 1000 });
  expect(mergeRuns([part("good", 0), part("good", 1000), part("bad", 2000), part("bad", 9000)])).toEqual([
    { tone: "good", startMs: 0, endMs: 2000 },
    part("bad", 2000),
    part("bad", 9000),
  ]);
});

test("a server can be connected again only if it is cut off", () => {
  expect(listActions(server(1, "leader", { isCut: false }))).toEqual(["kill", "pause", "cut"]);
  expect(listActions(server(1, "looking", { isCut: true }))).toEqual(["kill", "pause", "heal"]);
  expect(listActions(server(1, "down"))).toEqual(["start"]);
});

test("an election is drawn where the epoch grows, not where a leader stood still", () => {
  const marksOf = (...servers: string[]) =>
    findEpochStarts(servers.map((text) => ({
      samples: text.split(" ").map((word, atMs) => {
        const [state, epoch] = word.split(":");
        return { atMs, state, epoch: epoch === undefined ? null : Number(epoch) } as Sample;
      }),
    })));
  expect(marksOf("leader:1 unreachable leader:1", "follower:1 follower:1 follower:1")).toEqual([]);
  expect(marksOf("unreachable leader:4")).toEqual([]);
  expect(marksOf("leader:1 leader:2 down", "follower:1 follower:2 leader:3")).toEqual([1, 2]);
  expect(marksOf("looking leader:4", "looking follower:3")).toEqual([1]);
});
