import { describe, expect, test } from "bun:test";
import { findStandaloneServers } from "../../../../../cli/lib/checks/member_checks.ts";
import { checkServers } from "../../../../../cli/lib/checks/server_checks.ts";
import { readReplies, type ServerEvidence } from "../../../../../cli/lib/status/server_evidence.ts";
import type { ServerReport } from "../../../../../cli/lib/status/server_report.ts";

const members = ["server.1=a:1:2;3", "server.2=b:1:2;3", "server.3=c:1:2;3"];

function well(id: number, more: Partial<ServerEvidence> = {}): ServerEvidence {
  return {
    server: `zk${id}:2181`,
    isServing: true,
    refused: [],
    conf: new Map([["serverId", String(id)], ["maxClientCnxns", "60"], ["maxSessionTimeout", "40000"]]),
    members,
    figures: new Map([["server_state", id === 1 ? "leader" : "follower"], ["avg_fsynctime", "0.4"]]),
    connections: [" /10.0.0.9:4000[1](queued=0,recved=1,sent=1,sid=0x1,to=30000,lzxid=0x1)"],
    digests: new Map([["80", "-5"]]),
    ...more,
  };
}

const seen = (...servers: ServerEvidence[]) =>
  checkServers(servers).map((each) => `${each.where}: ${each.seen}`);

test("a healthy ensemble has no findings", () => {
  expect(seen(well(1), well(2), well(3))).toEqual([]);
});

test("a disk is slow by its last fsyncs, and one that has recovered is only a note", () => {
  const found = (figures: Record<string, number>) =>
    checkServers([well(1, { figures: new Map(Object.entries(figures).map(([name, n]) => [name, `${n}`])) })])
      .map(({ severity, seen }) => `${severity}: ${seen}`);
  expect(found({ recent_fsync_ms: 310.9, avg_fsynctime: 1 })).toEqual([
    "warning: its disk is slow: an fsync takes 311 ms",
  ]);
  expect(found({ recent_fsync_ms: 20, avg_fsynctime: 1 })).toEqual([]);
  expect(found({ recent_fsync_ms: 1, avg_fsynctime: 13, max_fsynctime: 2585 })).toEqual([
    "note: its disk is fast now, but the slowest fsync since its start took 2585 ms",
  ]);
  expect(found({ recent_fsync_ms: 25, avg_fsynctime: 25, max_fsynctime: 40 })).toEqual([
    "warning: its disk is slow: an fsync takes 25 ms, the slowest took 40 ms",
  ]);
});

test("frequent elections are found by their recent number, or else by the counter", () => {
  const found = (figures: Record<string, number>) =>
    seen(well(1), well(2, { figures: new Map(Object.entries(figures).map(([name, n]) => [name, `${n}`])) }));
  const week = 7 * 86_400_000;
  expect(found({ recent_elections: 10, looking_count: 11, uptime: week })).toEqual([
    "zk2:2181: elections are frequent: 10 in the last five minutes",
  ]);
  expect(found({ looking_count: 11, uptime: week, leader_uptime: 2_000 })).toEqual([
    "zk2:2181: elections are frequent: 11 since the start, the last one 2 s ago",
  ]);
  expect(found({ looking_count: 10 })).toEqual(["zk2:2181: elections are frequent: 10 since the start"]);
  expect(found({ recent_elections: 3, recent_looking_count: 3, looking_count: 50, uptime: 1_000 })).toEqual(
    [],
  );
  expect(found({ looking_count: 50, uptime: week })).toEqual([]);
  expect(found({ looking_count: 4, uptime: 1_000 })).toEqual([]);
});

test.each<[Record<string, string>, string[]]>([
  [{ recent_elections: "0", recent_looking_count: "10", uptime: "9000000" }, [
    "10 times in the last five minutes",
  ]],
  [{ recent_looking_count: "1", looking_count: "14", uptime: "9000000" }, []],
  [{ looking_count: "14", uptime: "1000" }, ["14 times since its start"]],
  [{ looking_count: "14", uptime: "390000" }, []],
])("a follower with %j has had no election if its leader has stayed", (figures, counts) => {
  const leader = well(1, { figures: new Map([["leader_uptime", "400000"]]) });
  expect(seen(leader, well(2, { figures: new Map(Object.entries(figures)) })))
    .toEqual(counts.map((count) => `zk2:2181: it often loses its leader: it has looked for one ${count}`));
});

test("clients that sit on some servers only are noted, with the command that spreads them", () => {
  const check = (...counts: number[]) =>
    checkServers(
      counts.map((connections, at) =>
        well(at + 1, {
          members: [],
          report: { mode: at === 3 ? "observer" : "follower", connections } as ServerReport,
        })
      ),
    );
  expect(check(31, 29, 0)).toMatchObject([{
    severity: "note",
    seen: "clients are spread unevenly: 31, 29, 0",
    advice: expect.stringMatching(/zk1:2181 and zk2:2181.*"percentage": 67.*shed_connections/),
  }]);
  expect([check(25, 22, 13), check(5, 4, 0), check(20, 20, 20, 0), check(500)].flat()).toEqual([]);
});

test("servers with the same maxTreeBytes share one finding about it", () => {
  const sized = (id: number, limit: number) =>
    well(id, {
      figures: new Map([
        ["tree_bytes", "80000"],
        ["max_tree_bytes", `${limit}`],
        ["tree_full_refused_writes", "0"],
      ]),
    });
  const found = (...limits: number[]) =>
    checkServers(limits.map((limit, at) => sized(at + 1, limit))).map(({ severity, where }) =>
      `${severity} ${where}`
    );
  expect(found(100_000, 100_000, 50_000)).toEqual(["warning zk1:2181, zk2:2181", "error zk3:2181"]);
  expect(found(0, 101_000, 0)).toEqual([]);
});

test("a limit on clients is named at 80 %, and that of connections at two thirds", () => {
  const found = (name: string, used: number) => {
    const fields = Object.entries({ used, max: 300, refusals: 2 });
    const figures = new Map(fields.map(([field, value]) => [`limit_${field}_${name}`, `${value}`]));
    return checkServers([well(1, { figures })]).map(({ severity, seen }) => `${severity}: ${seen}`);
  };
  expect([...found("connections", 199), ...found("watches", 239)]).toEqual([]);
  expect(found("connections", 200)).toEqual([
    "warning: connections are at 67 % of their limit (200 of 300). At the limit, new sessions are refused (2 so far)",
  ]);
  expect(found("watches", 300)).toEqual([expect.stringMatching(/^error: watches are at 100 %/)]);
});

describe("one server", () => {
  const figures = (name: string, value: string) => ({ figures: new Map([[name, value]]) });
  const many = (count: number, timeout = 30000) => ({
    connections: Array.from(
      { length: count },
      (_, i) => ` /10.0.0.9:${i}[1](queued=0,to=${timeout},lzxid=0x1)`,
    ),
  });

  const cases: [string, Partial<ServerEvidence>, string][] = [
    ["is dead", { problem: "connection refused" }, "does not answer: connection refused"],
    ["has no quorum", { isServing: false }, "runs, but has no quorum and serves no clients"],
    ["has a full disk", figures("disk_error_code", "ENOSPC"), "its disk is full (ENOSPC)"],
    [
      "has healed itself",
      {
        figures: new Map([
          ["healed_at_ms", "1795224368775"],
          ["healed_by_server", "3"],
          ["healed_reason", "An entry lacks its end"],
        ]),
      },
      "it healed itself at 2026-11-21T01:26:08.775Z with the data of server 3. Before: An entry lacks its end",
    ],
    [
      "waits for data",
      {
        figures: new Map([
          ["waiting_reason", "its disk is empty"],
          ["waiting_has", "no data"],
          ["waiting_next", "start server 3"],
        ]),
      },
      "its disk is empty. It has no data",
    ],
    ["refuses words", { refused: ["cons", "hash"] }, "is not allowed to answer cons, hash"],
    ["has a slow disk", figures("avg_fsynctime", "25.5"), "an fsync takes 25.5 ms"],
    [
      "is standalone and has another tree than its txns say",
      { figures: new Map([["server_state", "standalone"], ["digest_mismatches_count", "3"]]) },
      "differed from the digest in its own txns 3 times",
    ],
    [
      "has few sequence numbers left",
      { figures: new Map([["sequence_path", "/l"], ["sequence_numbers_left", "7"]]) },
      "/l has 7 of 2147483647 sequence numbers left",
    ],
    [
      "has another tree",
      figures("digest_mismatches_count", "3"),
      "its digest has differed from the digest in a txn",
    ],
    ["is overloaded", figures("outstanding_requests", "900"), "900 requests are waiting"],
    ["has a greedy client", many(55), "10.0.0.9 has 55 connections; the limit per address is 60"],
    ["refused clients", figures("connection_rejected", "7"), "7 connections were refused since its start"],
    [
      "sends large replies",
      figures("max_client_response_size", "900000"),
      "the largest reply was 900 KB; clients accept at most 1.0 MB",
    ],
    ["refused requests", figures("large_requests_rejected", "2"), "2 requests were refused as too large"],
    ["cuts timeouts", many(6, 40000), "6 of 6 clients have a session timeout of 40000 ms"],
    ["has a foreign id", { conf: new Map([["serverId", "9"]]) }, "its id is 9, which is not on its own list"],
  ];
  test.each(cases)("that %s", (_name, more, expected) => {
    const found = seen(well(2, more));
    expect(found).toHaveLength(1);
    expect(found[0]).toContain(expected);
  });

  test("that runs out of file descriptors", () => {
    const full = new Map([["open_file_descriptor_count", "900"], ["max_file_descriptor_count", "1024"]]);
    expect(seen(well(2, { figures: full }))).toEqual(["zk2:2181: 900 of 1024 file descriptors are in use"]);
  });
});

describe("several servers", () => {
  test("whose lists differ", () => {
    expect(seen(well(1), well(2, { members: members.slice(0, 2) }))[0]).toBe(
      "zk1:2181 | zk2:2181: their lists of servers differ",
    );
  });

  test("of which one does not follow the leader", () => {
    const [finding] = checkServers([well(1), { server: "zk2:2181", isServing: false, refused: [] }]);
    expect(finding.seen).toBe("runs, but does not follow zk1:2181, the leader");
    expect(finding.advice).toEndWith(`list of servers: ${members.join(" ")}`);
  });

  test("that share an id, as where ZOO_MY_ID was forgotten", () => {
    expect(seen(well(1), well(2, { conf: well(1).conf }))).toContain(
      "zk1:2181, zk2:2181: they share the id 1",
    );
  });

  const counting = (count: number, ...more: [string, string][]) => ({
    figures: new Map([["digest_mismatches_count", `${count}`], ...more]),
  });

  test("whose digests differ get one finding, which names the sides and blames none", () => {
    const other = { ...counting(2), digests: new Map([["80", "7"]]) };
    expect(checkServers([well(1), well(2, other), well(3, other)])).toEqual([{
      severity: "error",
      where: "zk1:2181, zk2:2181, zk3:2181",
      seen:
        "their digests differ at zxid 0x80: zk1:2181 is alone; zk2:2181 and zk3:2181 agree with each other. " +
        "The leader or the majority may be the wrong side",
      advice: expect.stringMatching(/^save a backup of each side .* zoon diff --stats at one zxid/),
    }]);
  });

  test("that only count mismatches are not said to agree", () => {
    expect(seen(well(1, counting(1)), well(2, counting(2)), well(3, counting(0)))).toEqual([
      "zk1:2181, zk2:2181: their digests have differed from the digest in a txn; there is no mismatch on zk3:2181. " +
      "The leader or the majority may be the wrong side",
    ]);
  });

  test("whose mismatch has ended get a note; one that lasts is an error, also after a healing", () => {
    const severities = (...figures: [string, string][]) =>
      checkServers([well(1), well(2, counting(3, ...figures))]).map(({ severity }) => severity);
    expect(severities(["digest_differs", "0"])).toEqual(["note"]);
    expect(severities(["digest_differs", "1"], ["healed_reason", "a gap"], ["healed_at_ms", "0"])).toEqual([
      "warning",
      "error",
    ]);
  });

  test("of which one has workers that differ get a finding that names those", () => {
    const workers = counting(
      2,
      ["digest_differs", "1"],
      ["digest_differs_worker_1", "1"],
      ["digest_differs_worker_3", "1"],
    );
    expect(seen(well(1), well(2, workers))).toEqual([
      expect.stringMatching(/^zk2:2181: the tree of worker 1 and worker 3 differs from the digest/),
    ]);
  });

  test("of which two lead", () => {
    expect(seen(well(1), well(2, { figures: well(1).figures }))[0]).toContain(
      "there is more than one leader",
    );
  });
});

test("an even number of voters and voters on one machine are reported; observers do not count", () => {
  const found = checkServers([
    well(1, { members: ["server.1=a:1:2", "server.2=a:3:4", "server.3=b:1:2:observer"] }),
  ]);
  expect(found[0].advice).toBe("add a third server");
  expect(found.map((each) => each.seen)).toEqual([
    "2 servers vote: they tolerate no more failures than 1 would",
    "2 voters are on a: if it fails, the quorum may be lost",
  ]);
});

/** @param votes Lines of groups and weights, and `observer=N` for each observer. */
function checkVotes(size: number, votes: string) {
  const conf = new Map(votes.split(" ").map((line) => line.split("=") as [string, string]));
  const members = Array.from({ length: size }, (_, at) => at + 1)
    .map((id) => `server.${id}=zk${id}:1:2${conf.get("observer") === `${id}` ? ":observer" : ""}`);
  return checkServers([well(1, { members, conf })]);
}

test.each([
  [3, "group.1=1:2:3 weight.1=10 weight.2=1 weight.3=1", "server 1"],
  [3, "group.1=1:2:3 weight.3=2", "server 3"],
  [3, "group.1=1:2:3 weight.3=0", "server 1 or server 2"],
  [4, "group.1=1:2:3 group.2=4", "server 4"],
  [3, "group.1=1:2 group.2=3", "server 1 or server 2 or server 3"],
])("%i servers with %s have no quorum without %s", (size, votes, needed) => {
  expect(checkVotes(size, votes)).toMatchObject([{
    severity: "warning",
    seen: expect.stringContaining(`there is no quorum without ${needed}:`),
    advice: expect.stringContaining("weight.N"),
  }]);
});

test.each([
  [1, "group.1=1"],
  [2, "observer=2"],
  [3, "group.1=1:2:3 weight.1=5 weight.2=5 weight.3=5"],
  [4, "group.1=1:2:3:4"],
  [4, "group.1=1:2:3:4 weight.4=0"],
  [4, "group.1=1:2:3 observer=4"],
  [5, "group.1=1:2 group.2=3:4 group.3=5"],
  [6, "group.1=1:2:3 group.2=4:5:6"],
  [9, "group.1=1:2:3 group.2=4:5:6 group.3=7:8:9"],
])("%i servers with %s get no finding", (size, votes) => {
  expect(checkVotes(size, votes)).toEqual([]);
});

describe("groups and weights", () => {
  const five = [1, 2, 3, 4, 5].map((id) => `server.${id}=zk${id}:1:2`);
  /** @param votes The lines of each server. */
  const findErrors = (...votes: string[]) =>
    checkServers(votes.map((lines, at) => {
      const pairs = `serverId=${at + 1} ${lines}`.split(" ").map((line) =>
        line.split("=") as [string, string]
      );
      return well(at + 1, { members: five, conf: new Map(pairs) });
    })).filter(({ severity }) => severity === "error");

  test.each([
    ["group.1=1:2:3:4:5 weight.1=3", "group.1=1:2:3:4:5 weight.5=3"],
    ["group.1=1:2:3:4:5 weight.1=3", "group.1=1:2:3:4:5"],
    ["group.1=1:2 group.2=3:4 group.3=5", "group.1=1 group.2=2:3 group.3=4:5"],
    ["group.1=1:2 group.2=3:4 group.3=5", ""],
  ])("differ in %j and %j", (one, other) => {
    expect(findErrors(one, other, one)).toEqual([{
      severity: "error",
      where: "zk1:2181 and zk3:2181 | zk2:2181",
      seen: expect.stringContaining("group.N or weight.N lines differ"),
      advice: expect.stringContaining("restart those that differ, one at a time"),
    }]);
  });

  test.each([
    ["group.1=1:2:3:4:5 weight.1=3 weight.2=2", "weight.2=2 weight.1=3 group.1=5:4:3:2:1"],
    [
      "group.1=1:2:3:4:5 weight.2=2",
      "group.1=1:2:3:4:5 weight.1=1 weight.2=2 weight.3=1 weight.4=1 weight.5=1",
    ],
    ["group.1=1:2 group.2=3:4 group.3=5", "group.7=5 group.8=4:3 group.9=1:2"],
    ["group.1=1:2:3:4:5", ""],
  ])("mean the same in %j and %j", (one, other) => {
    expect(findErrors(one, other, one)).toEqual([]);
  });

  test("are not blamed for a list of servers that differs", () => {
    expect(seen(well(1), well(2, { members: five }))).toEqual([
      expect.stringContaining("lists of servers differ"),
    ]);
  });
});

describe("a standalone server", () => {
  const serving = (id: number, mode: string, figures: Record<string, string> = {}) =>
    well(id, { report: { mode } as ServerReport, figures: new Map(Object.entries(figures)) });
  const leader = (followers: number) =>
    serving(1, "leader", { quorum_size: "3", synced_followers: `${followers}` });
  const found = (...servers: ServerEvidence[]) =>
    findStandaloneServers(servers).map(({ severity, where }) => `${severity} ${where}`);

  test("is no finding if it is the only one asked", () => {
    expect(found(serving(1, "standalone"))).toEqual([]);
  });

  test("is a note beside another, which may be the same under a second name", () => {
    expect(found(serving(1, "standalone"), serving(2, "standalone"))).toEqual([
      "note zk1:2181",
      "note zk2:2181",
    ]);
  });

  test("is a note beside a complete ensemble, and an error if the leader misses a voter", () => {
    const others = [serving(2, "follower"), serving(3, "standalone")];
    expect([found(leader(2), ...others), found(leader(1), ...others)]).toEqual([
      ["note zk3:2181"],
      ["error zk3:2181"],
    ]);
  });

  test.each(["observer", "read-only"])("is not mistaken for a mirror in the mode %s", (mode) => {
    expect(found(leader(1), serving(2, "follower"), serving(3, mode))).toEqual([]);
  });
});

test("two voters need a third, also in a group", () => {
  expect(checkVotes(2, "group.1=1:2").map(({ advice }) => advice)).toEqual(["add a third server"]);
});

test("IPv6 addresses are compared, not their spellings", () => {
  const listing = (id: number, ...hosts: string[]) =>
    well(id, { members: hosts.map((host, at) => `server.${at + 1}=[${host}]:1:2;[${host}]:3`) });
  const apache = listing(2, "fd00:0:0:0:0:0:0:a", "fd00:0:0:0:0:0:0:b", "fd00:0:0:0:0:0:0:c");
  const zoon = listing(3, "FD00::A", "fd00::b", "fd00::c");
  expect(seen(listing(1, "::", "fd00::b", "fd00::c"), apache, zoon)).toEqual([]);
  expect(seen(listing(1, "fd00::a", "fd00::b", "fd00::c:0"), apache, zoon)).toEqual([
    "zk1:2181 | zk2:2181 and zk3:2181: their lists of servers differ",
  ]);
  expect(seen(listing(1, "fd00::a", "fd00:0::a", "fd00::c"))[0]).toContain("2 voters are on fd00::a");
});

describe("a server's own wildcard", () => {
  const listing = (id: number, line: string) =>
    well(id, { members: members.map((each) => each.split("=")[0] === line.split("=")[0] ? line : each) });
  const differ = [expect.stringContaining("their lists of servers differ")];

  test.each(["0.0.0.0", "[::]", "[0:0:0:0:0:0:0:0]"])(
    "%s equals the host that the others give it",
    (host) => {
      const servers = [1, 2, 3].map((id) => listing(id, `server.${id}=${host}:1:2;3`));
      expect([seen(...servers), seen(...servers.slice(1)), seen(servers[0])]).toEqual([[], [], []]);
    },
  );

  test("equals the host of its client address, too", () => {
    const [own, given] = ["server.1=0.0.0.0:1:2;0.0.0.0:3", "server.1=a:1:2;a:3"];
    expect(seen(listing(1, own), listing(2, given))).toEqual([]);
  });

  test.each([
    "server.1=0.0.0.0:9:2;3",
    "server.1=0.0.0.0:1:9;3",
    "server.1=0.0.0.0:1:2;9",
    "server.1=0.0.0.0:1:2;z:3",
    "server.2=0.0.0.0:1:2;3",
  ])("does not excuse %s on server 1", (line) => {
    expect(seen(listing(1, line), well(2), well(3))).toEqual(differ);
  });

  test("does not excuse two hosts that the others give it", () => {
    expect(seen(listing(1, "server.1=0.0.0.0:1:2;3"), well(2), listing(3, "server.1=z:1:2;3"))).toEqual(
      differ,
    );
  });

  test("does not take the side of a server that gives it a wrong host", () => {
    const servers = [listing(1, "server.3=z:1:2;3"), well(2), listing(3, "server.3=0.0.0.0:1:2;3")];
    expect(checkServers(servers).map(({ where }) => where.split(" | ").length)).toEqual([3]);
  });

  test("is not in the list that another server should copy", () => {
    const lost = well(3, { isServing: false, members: undefined, figures: undefined });
    const [{ advice }] = checkServers([listing(1, "server.1=0.0.0.0:1:2;3"), well(2), lost]);
    expect(advice).toEndWith(members.join(" "));
  });
});

test("an empty answer to a later word is a warning; from ClickHouse Keeper it is a refusal", () => {
  const check = (version: string) => {
    const srvr = `${version}\nZxid: 0x1\nMode: standalone\n`;
    const server = readReplies("zk1:2181", { srvr, conf: "", mntr: "", hash: "" });
    return checkServers([server]).map(({ severity, seen }) => `${severity} ${seen}`);
  };
  expect(check("Zookeeper version: 3.9.7")).toEqual([
    "warning gave an empty answer to conf, mntr, so some checks were skipped",
  ]);
  expect(check("ClickHouse Keeper version: v25.12")).toEqual([
    "note is not allowed to answer conf, mntr, so some checks were skipped",
  ]);
});
