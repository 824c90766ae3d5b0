import { expect, test } from "bun:test";
import { planUpgrade } from "../../../../cli/monitor/upgrade_check/plan.ts";
import type { ServerEvidence } from "../../../../cli/lib/status/server_evidence.ts";
import { readSrvr } from "../../../../cli/lib/status/server_report.ts";
import { formatFullVersion } from "../../../../src/admin/version.ts";
import { buildDate } from "../../../../src/io/process/process_info.ts";

/** A standalone server of this version. */
function serverBuilt(date: string): ServerEvidence {
  const finding = readSrvr(`Zookeeper version: ${formatFullVersion(date)}
Latency min/avg/max: 0/0.0/0
Zxid: 0x1
Mode: standalone
`);
  if (finding.kind !== "serving") throw new Error(finding.kind);
  return { server: "zk1:2181", isServing: true, refused: [], report: finding.report };
}

test("another build of the same version is replaced, this one is not", () => {
  expect(planUpgrade([serverBuilt(buildDate)]).order).toEqual([]);
  const [{ version }] = planUpgrade([serverBuilt("2026-01-01 00:00 UTC")]).order;
  expect(version).toEndWith(", built on 2026-01-01 00:00 UTC");
});

function planWith(version: string, figures: Record<string, number>) {
  const server = serverBuilt(buildDate);
  return planUpgrade([{
    ...server,
    report: { ...server.report!, version },
    figures: new Map(Object.entries(figures).map(([name, value]) => [name, String(value)])),
  }]);
}

test("for Apache's servers the plan names the memory that their tree needs", () => {
  const { changes } = planWith("3.9.5", { znode_count: 1e6, approximate_data_size: 200e6 });
  expect(changes.at(-1)).toContain("needs 768 MiB");
});

test("only Apache's members of an ensemble first need the flag against gaps in their logs", () => {
  const server = serverBuilt(buildDate);
  const firstFor = (version: string, mode: "follower" | "standalone") =>
    planUpgrade([{ ...server, report: { ...server.report!, version, mode } }]).first;
  expect(firstFor("3.8.4", "follower")).toContain("-Dzookeeper.snapshotSizeFactor=-1");
  expect(firstFor("3.5.7", "follower")).toBeDefined();
  expect(firstFor("3.4.14", "follower")).toBeUndefined();
  expect([firstFor("3.8.4", "standalone"), firstFor("3.9.7-zoon-0.5.0", "follower")]).toEqual([
    undefined,
    undefined,
  ]);
});

function planForLeader(version: string) {
  const server = serverBuilt(buildDate);
  return planUpgrade([{ ...server, report: { ...server.report!, version, mode: "leader" } }]);
}

test("a member from 3.4.6 on can be replaced, and an older one cannot", () => {
  const isRefused = (version: string) =>
    planForLeader(version).obstacles.some(({ seen }) => seen.includes("mixed ensembles are tested with"));
  const versions = ["3.3.6-1366786", "3.4.5-1392090", "3.4.6-1569965", "3.4.14-4c25d480", "3.5.7", "3.10.0"];
  expect(versions.filter(isRefused)).toEqual(["3.3.6-1366786", "3.4.5-1392090"]);
});

test.each([
  [/4lw.commands.whitelist=conf,/, ["3.4.6", "3.4.14"]],
  [/^getACL needs/, ["3.4.6", "3.5.4-beta"]],
  [/^There is a new znode/, ["3.4.6", "3.4.14"]],
  [/NOAUTH, not NONODE/, ["3.4.6", "3.4.14", "3.5.4-beta", "3.5.10"]],
  [/has decimals/, ["3.4.6", "3.4.14", "3.5.4-beta", "3.5.10"]],
  [/^exists needs READ/, ["3.4.6", "3.4.14", "3.5.4-beta", "3.5.10", "3.6.4", "3.8.0-4", "3.9.1"]],
  [/port 8080/, ["3.5.4-beta", "3.5.10", "3.6.4", "3.8.0-4", "3.8.4", "3.9.1", "3.9.2"]],
  [/observerMasterPort/, ["3.6.4", "3.8.0-4", "3.8.4", "3.9.1", "3.9.2", "3.10.0"]],
])("%p is named only for the releases whose users notice it", (change, expected) => {
  const versions = "3.4.6 3.4.14 3.5.4-beta 3.5.10 3.6.4 3.8.0-4 3.8.4 3.9.1 3.9.2 3.10.0".split(" ");
  const isNamed = (version: string) => planForLeader(version).changes.some((text) => change.test(text));
  expect(versions.filter(isNamed)).toEqual(expected);
});

test("the changes depend on Apache's version", () => {
  const told = (version: string) => {
    const text = planWith(version, {}).changes.join("\n");
    return [/port 8080/, /container that never/, /not with/].map((pattern) => pattern.test(text));
  };
  expect(["3.8.4", "3.9.7"].map(told)).toEqual([[true, false, false], [true, false, false]]);
  expect(told("3.10.0")).toEqual([false, true, false]);
  expect(["3.11.0", "4.0.0"].map(told)).toEqual([[false, true, true], [false, true, true]]);
});

test("a voter that the quorum needs, and a standalone server's past mismatch, are warnings and no obstacles", () => {
  const members = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`);
  const conf = new Map([["group.1", "1:2:3"], ["weight.1", "10"]]);
  const figures = new Map([["server_state", "standalone"], ["digest_differs", "0"]]);
  const rows: [Partial<ServerEvidence>, string][] = [
    [{ members, conf }, "no quorum without server 1:"],
    [{ members: members.slice(0, 2) }, "no quorum without server 1 or server 2:"],
    [{ figures }, "it may serve wrong data"],
  ];
  for (const [more, text] of rows) {
    expect(planUpgrade([{ ...serverBuilt(buildDate), ...more }]))
      .toMatchObject({ obstacles: [], warnings: [{ seen: expect.stringContaining(text) }] });
  }
  expect(planUpgrade([{ ...serverBuilt(buildDate), members }]).warnings).toBeUndefined();
});
