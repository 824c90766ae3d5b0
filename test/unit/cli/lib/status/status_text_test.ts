import { describe, expect, test } from "bun:test";
import type { ServerReport } from "../../../../../cli/lib/status/server_report.ts";
import { plain } from "../../../../../cli/lib/kit/text/style.ts";
import type { ServerEvidence } from "../../../../../cli/lib/status/server_evidence.ts";
import { formatDuration } from "../../../../../cli/lib/kit/text/quantities.ts";
import { explainNotAllServing } from "../../../../../cli/lib/status/all_serving.ts";
import { formatStatus } from "../../../../../cli/lib/status/status_text.ts";

const report: ServerReport = {
  mode: "follower",
  version: "3.9.5",
  zxid: "0x100000003",
  latencyMs: { min: 0, avg: 0.4567, max: 12 },
  received: 5,
  sent: 5,
  connections: 2,
  outstanding: 0,
  znodes: 6,
};

type Figures = Record<string, string | number>;
const toMap = (figures: Figures) =>
  new Map(Object.entries(figures).map(([name, value]) => [name, `${value}`]));

function serving(server: string, mode: ServerReport["mode"], more: Figures | null = {}): ServerEvidence {
  const figures = more === null ? undefined : toMap({ server_state: mode, uptime: 65_000, ...more });
  return { server, isServing: true, refused: [], report: { ...report, mode }, figures };
}

function electing(server: string, figures: Figures = {}): ServerEvidence {
  return { server, isServing: false, refused: [], figures: toMap(figures) };
}

function gone(server: string, problem = "connection refused"): ServerEvidence {
  return { server, isServing: false, refused: [], problem };
}

const text = (servers: readonly ServerEvidence[], width = Infinity) => formatStatus(servers, plain, width);

describe("status --all", () => {
  const [leader, follower] = [serving("a:1", "leader", null), serving("b:1", "follower", null)];
  const voters = [1, 2, 3].map((id) => `server.${id}=h:1:2:participant`);
  const withObserver = [...voters, "server.4=h:1:2:observer;2181"];
  const leading = (figures: Figures) => serving("a:1", "leader", { quorum_size: 3, ...figures });

  test.each<[string, ServerEvidence[], string[]]>([
    ["only srvr is allowed", [leader, follower, serving("c:1", "observer", null)], []],
    ["one server is standalone", [serving("a:1", "standalone")], []],
    ["conf lists only named members", [leader, follower, serving("c:1", "follower")], voters],
    ["the leader counts the others", [leading({ synced_followers: 2, synced_observers: 1 })], withObserver],
    [
      "a named observer follows another server",
      [leading({ synced_followers: 2 }), serving("d:1", "observer")],
      withObserver,
    ],
  ])("succeeds if %s", (_, servers, members) => expect(explainNotAllServing(servers, members)).toBeNull());

  test.each<[string, ServerEvidence[], string[]]>([
    ["c:1 is unreachable", [leader, follower, gone("c:1")], []],
    ["c:1 is looking", [leader, follower, electing("c:1")], []],
    ["c:1 is read-only", [leader, follower, serving("c:1", "read-only")], []],
    ["c:1 is unknown", [leader, follower, { server: "c:1", isServing: true, refused: ["srvr"] }], []],
    ["none of these servers leads", [follower], []],
    ["more than one of these servers leads", [leader, serving("b:1", "leader")], []],
    ["a:1 is standalone", [serving("a:1", "standalone"), follower], []],
    ["only 2 of 3 voters", [leading({ synced_followers: 1 }), follower], []],
    ["only 2 of 3 voters", [leading({ synced_followers: 2, synced_non_voting_followers: 1 })], []],
    ["only 2 of 3 voters", [leader, follower], voters],
    ["only 0 of 1 observer", [leading({ synced_followers: 2 })], withObserver],
  ])("fails with: %s", (start, servers, members) => {
    expect(explainNotAllServing(servers, members)).toStartWith(start);
  });
});

describe("formatStatus()", () => {
  test("does not deny a leader that it cannot see", () => {
    const refusing: ServerEvidence = { ...gone("a:1", "closes connections"), wrongAnswer: "closed" };
    for (const first of [refusing, gone("a:1")]) {
      expect(text([first, serving("b:1", "follower"), gone("c:1")])).toContain(
        "\nThere is a leader, since b:1 serves. That leader gave no answer, or was not named.\n",
      );
    }
    expect(text([refusing, { ...refusing, server: "b:1" }, gone("c:1")])).toEndWith(
      "\nCannot tell whether there is a leader: the state of a:1 and b:1 is not known.\n",
    );
  });

  test("is one table with the leader named below", () => {
    const servers = [
      serving("zk1:2181", "follower"),
      serving("zk2:2181", "leader", { synced_followers: 1, learners: 1 }),
    ];
    expect(text(servers)).toBe(
      "server    state     zxid         latency min/avg/max ms  connections  outstanding  znodes     uptime  version\n" +
        "zk1:2181  follower  0x100000003  0/0.46/12                         2            0       6  1 min 5 s  3.9.5\n" +
        "zk2:2181  leader    0x100000003  0/0.46/12                         2            0       6  1 min 5 s  3.9.5\n" +
        "\n" +
        "zk2:2181 leads, with 1 follower in step.\n",
    );
  });

  test("names a server with digest mismatches", () => {
    const servers = [serving("a:1", "leader"), serving("b:1", "follower", { digest_mismatches_count: 2 })];
    expect(text(servers)).toContain(
      "\nb:1: its digest has differed from the digest in a txn. The leader or the majority may be the wrong side. Next: save a backup",
    );
    expect(text(servers)).not.toContain("a:1: its digest");
    expect(text([serving("a:1", "standalone", { digest_mismatches_count: 2 })])).toContain(
      "save its files",
    );
  });

  test("names a mismatch of a server that serves no clients", () => {
    const servers = [{ ...electing("a:1"), figures: new Map([["digest_differs", "1"]]) }];
    expect(text(servers)).toContain("a:1: its digest has differed");
  });

  test("says why a server reports no numbers", () => {
    const servers: ServerEvidence[] = [
      electing("a:1"),
      { server: "b:1", isServing: true, refused: ["srvr"] },
      gone("c:1", "no such host"),
    ];
    const shown = text(servers);
    expect(shown).toContain("a:1: runs, but serves no clients");
    expect(shown).toContain(
      "b:1: runs, but is not allowed to report its state: add srvr to its 4lw.commands.whitelist\n",
    );
    expect(shown).toContain("c:1: no such host\n");
    expect(shown).toEndWith("\nCannot tell whether there is a leader: the state of b:1 is not known.\n");
    expect(text([electing("a:1"), electing("b:1"), gone("c:1")])).toEndWith(
      "\nNo leader: 2 of 3 servers run. An election needs a quorum of the voters; observers do not count.\n",
    );
  });

  test("says for whom a server waits that needs data", () => {
    const status = electing("b:1", {
      waiting_reason: "it waits for server 1",
      waiting_has: "an empty disk",
      waiting_next: "start server 1",
    });
    expect(text([status])).toContain(
      "b:1: runs, but serves no clients: it waits for server 1. It has an empty disk. Next: start server 1",
    );
    const whole = electing("a:1");
    expect(text([whole, status, status])).toContain(
      "No leader: 3 of 3 servers run; see the next steps above.\n",
    );
  });

  test("names the leader that a server does not follow", () => {
    const lost = electing("b:1");
    expect(text([serving("a:1", "leader"), lost])).toContain(
      "\nb:1: runs, but serves no clients: it is not following a:1",
    );
  });

  test("tells how many servers are missing when there is no leader", () => {
    const looking = electing("a:1");
    const member = (isVoter: boolean) => electing("a:1", { voters: 3, is_voter: Number(isVoter) });
    const down = [gone("b:1"), gone("c:1")];
    expect(text([member(true), ...down])).toEndWith("\nNo leader: 1 of 3 servers runs, and 2 are needed.\n");
    const ofVoters = "\nNo leader: 1 of 3 voters runs, and 2 are needed.\n";
    expect(text([member(true), member(false), ...down])).toEndWith(ofVoters);
    expect(formatStatus([looking, ...down, gone("d:1")], plain, Infinity, ["a:1", "b:1", "c:1"])).toEndWith(
      ofVoters,
    );
    expect(text([member(true), member(true), ...down])).toContain("2 of 3 voters run, which is enough");
    expect(text([gone("a:1")])).toEndWith("\nNo leader: the server does not answer.\n");
    expect(text([looking])).toContain("No leader: this server has no quorum.");
  });

  test("shows learners without a vote", () => {
    const led = (monitor: Figures) => text([serving("a:1", "leader", monitor)]);
    expect(led({ synced_followers: 2, synced_non_voting_followers: 0, synced_observers: 0 }))
      .toEndWith("\na:1 leads, with 2 followers in step.\n");
    expect(led({ synced_followers: 2, synced_non_voting_followers: 1, synced_observers: 0 }))
      .toEndWith("\na:1 leads, with 2 followers (1 of them without a vote) in step.\n");
    expect(led({ synced_followers: 0, synced_non_voting_followers: 0, synced_observers: 1 }))
      .toEndWith("\na:1 leads, with 0 followers and 1 observer in step.\n");
    expect(led({ synced_followers: 3, synced_non_voting_followers: 1, synced_observers: 2 }))
      .toEndWith("\na:1 leads, with 3 followers (1 of them without a vote) and 2 observers in step.\n");
  });

  test("does not call followers in step if the leader still counts one that looks for a leader", () => {
    const led = (count: number) =>
      text([
        serving("a:1", "leader", { synced_followers: count }),
        serving("b:1", "follower"),
        electing("c:1"),
      ]);
    expect(led(2)).toContain("a:1 leads, with 2 followers.\n");
    expect(led(1)).toContain("a:1 leads, with 1 follower in step.\n");
  });

  test("asks for mntr where a server may not answer it", () => {
    const shown = text([serving("a:1", "leader", null), serving("b:1", "follower")]);
    expect(shown).toContain("\na:1 leads.\n");
    expect(shown).toEndWith(
      "Add mntr to the 4lw.commands.whitelist of a:1 to see disk, port and data tree problems.\n",
    );
  });

  test("says that a server's disk is full, or refuses writes for another reason", () => {
    const shown = text([
      serving("a:1", "leader", { disk_error_code: "ENOSPC" }),
      serving("b:1", "follower", { disk_error_code: "EIO" }),
    ]);
    expect(shown).toContain("a:1: its disk is full (ENOSPC): writes fail, reads still work.\n");
    expect(shown).toContain("\nNext, for a:1, b:1: make room");
    expect(shown).toContain("b:1: its disk refuses writes (EIO): ");
  });

  test("warns about several leaders, and about a standalone server among others", () => {
    expect(text([serving("a:1", "leader"), serving("b:1", "leader")])).toContain(
      "a:1 and b:1 each claim to be the leader: ",
    );
    expect(text([serving("a:1", "standalone"), serving("b:1", "follower")])).toContain(
      "a:1 is standalone: it is not in an ensemble with the others.",
    );
    expect(text([serving("a:1", "standalone")])).toEndWith("\na:1 serves, standalone.\n");
  });

  test("fits a terminal by leaving out uptime, then outstanding, then version", () => {
    const heads = [104, 95, 80].map((width) => text([serving("zk1:2181", "leader")], width).split("\n")[0]);
    expect(heads[0]).not.toContain("uptime");
    expect(heads[0]).toContain("outstanding");
    expect(heads[1]).not.toContain("outstanding");
    expect(heads[1]).toContain("version");
    expect(heads[2]).toBe("server    state   zxid         latency min/avg/max ms  connections  znodes");
  });

  test.each([80, 60, 40, 30, 12])("no line is wider than a terminal of %p columns", (width) => {
    const long = "zookeeper-0.zookeeper-headless.default.svc.cluster.local:2181";
    const lists = [
      ["127.0.0.1:22181", "127.0.0.1:22182", "127.0.0.1:22183"],
      [long, "b:1", "c:1"],
    ];
    for (const servers of lists) {
      const shown = text([
        ...servers.slice(1).map((server) => serving(server, "follower")),
        serving(servers[0], "leader", null),
        electing("d:1"),
      ], width);
      // A single word, such as a server's name in a sentence, may be longer than the terminal.
      const wide = shown.split("\n").filter((line) => line.includes(" ") && Bun.stringWidth(line) > width);
      expect(wide).toEqual([]);
    }
  });

  test("shows nothing a terminal would act on, whatever a server answers", () => {
    const evil = {
      ...serving("a:1", "follower", { disk_error_code: "\x1b[2J" }),
      report: { ...report, version: "\x1b[2J" },
    };
    expect(text([evil])).not.toContain("\x1b");
  });
});

test("formatDuration() has two units at most", () => {
  const units = [0, 999, 1_000, 61_000, 3_600_000, 3_661_000, 90_000_000, 86_400_000 * 400];
  expect(units.map(formatDuration)).toEqual([
    "0 s",
    "0 s",
    "1 s",
    "1 min 1 s",
    "1 h",
    "1 h 1 min",
    "1 d 1 h",
    "400 d",
  ]);
});
