import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import { formatAcl, formatPerms, parseAcl } from "../../../../../cli/lib/kit/text/acl_text.ts";
import { formatClientConfig } from "../../../../../cli/shell/output/config_text.ts";
import { formatLikeJavaDate } from "../../../../../cli/lib/kit/text/java_date.ts";
import { formatStat, statToJson } from "../../../../../cli/shell/output/stat_text.ts";
import { formatWatchEvent, watchEventToJson } from "../../../../../cli/shell/output/watch_text.ts";
import { groupDigits } from "../../../../../cli/lib/kit/text/quantities.ts";
import { runProcessSync } from "../../../../kit/processes/process.ts";

const stat = {
  czxid: 2,
  mzxid: 0x500000001,
  ctime: Date.UTC(2026, 10, 20, 23, 41, 35),
  mtime: 0,
  version: 3,
  cversion: -1,
  aversion: 1,
  ephemeralOwner: -0x7000000000000000n,
  dataLength: 5,
  numChildren: 4,
  pzxid: 7,
};

test("formatStat() has Apache's eleven lines, ids of 64 bits unsigned", () => {
  const lines = formatStat(stat).split("\n");
  expect(lines.map((line) => line.split(" = ")[0])).toEqual([
    "cZxid",
    "ctime",
    "mZxid",
    "mtime",
    "pZxid",
    "cversion",
    "dataVersion",
    "aclVersion",
    "ephemeralOwner",
    "dataLength",
    "numChildren",
  ]);
  expect(lines[2]).toBe("mZxid = 0x500000001");
  expect(lines[5]).toBe("cversion = -1");
  expect(lines[8]).toBe("ephemeralOwner = 0x9000000000000000");
});

test("statToJson() holds nothing that JSON cannot", () => {
  expect(JSON.parse(JSON.stringify(statToJson(stat)))).toMatchObject({
    czxid: "0x2",
    mzxid: "0x500000001",
    ephemeralOwner: "0x9000000000000000",
    cversion: -1,
    mtime: 0,
  });
});

describe("formatLikeJavaDate()", () => {
  /** Runs in a process of its own, as a time zone is fixed at the start. */
  function inZone(zone: string, ms: number): string {
    const module = join(import.meta.dir, "../../../../../cli/lib/kit/text/java_date.ts");
    const script = `import { formatLikeJavaDate } from ${
      JSON.stringify(module)
    }; console.log(formatLikeJavaDate(${ms}));`;
    const { out } = runProcessSync([process.execPath, "-e", script], { env: { TZ: zone } });
    return out.trim();
  }

  test("writes UTC as Java does", () => {
    expect(inZone("UTC", stat.ctime)).toBe("Fri Nov 20 23:41:35 UTC 2026");
    expect(inZone("UTC", 0)).toBe("Thu Jan 01 00:00:00 UTC 1970");
  });

  test("names other zones by their short name, summer time included", () => {
    expect(inZone("Europe/Berlin", stat.ctime)).toBe("Sat Nov 21 00:41:35 CET 2026");
    expect(inZone("Europe/Berlin", Date.UTC(2026, 6, 1))).toBe("Wed Jul 01 02:00:00 CEST 2026");
    expect(inZone("America/New_York", stat.ctime)).toBe("Fri Nov 20 18:41:35 EST 2026");
  });

  test("names a zone without a short name by its distance from GMT", () => {
    expect(inZone("Asia/Dubai", 0)).toMatch(/^Thu Jan 01 04:00:00 (GST|GMT\+04:00) 1970$/);
  });

  test("agrees with itself in the zone of this process", () => {
    expect(formatLikeJavaDate(0)).toMatch(/^[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d \S+ \d{4}$/);
  });
});

describe("ACLs", () => {
  test("a certificate's subject may have commas", () => {
    const perms = 1;
    expect(parseAcl("x509:CN=Doe\\, Ann,O=T:r,ip:::1:r,x509:CN=b,OU=x:r").acl).toEqual([
      { scheme: "x509", id: "CN=Doe\\, Ann,O=T", perms },
      { scheme: "ip", id: "::1", perms },
      { scheme: "x509", id: "CN=b,OU=x", perms },
    ]);
  });

  test("are split at the first and the last colon", () => {
    expect(parseAcl("digest:bob:hash=:cdrwa,ip:::1:r").acl).toEqual([
      { scheme: "digest", id: "bob:hash=", perms: 31 },
      { scheme: "ip", id: "::1", perms: 1 },
    ]);
  });

  test("name faulty entries and letters, and keep the rest", () => {
    expect(parseAcl("badacl,a:b,world:anyone:rz")).toEqual({
      acl: [{ scheme: "world", id: "anyone", perms: 1 }],
      complaints: [
        "badacl does not have the form scheme:id:perm",
        "a:b does not have the form scheme:id:perm",
        "Unknown perm type: z",
      ],
    });
  });

  test("show permissions in the order c d r w a", () => {
    expect(formatPerms(31)).toBe("cdrwa");
    expect(formatPerms(0)).toBe("");
  });

  test("show two lines per entry, with jute's escapes", () => {
    expect(formatAcl([{ scheme: "world", id: "anyone", perms: 31 }, { scheme: "x,y", id: "50%}", perms: 1 }]))
      .toBe("'world,'anyone\n: cdrwa\n'x%2Cy,'50%25%7D\n: r");
  });
});

describe("config", () => {
  const text = "server.1=zk1:2888:3888:participant;0.0.0.0:2181\nserver.2=zk2:2888:3888;2182\n" +
    "server.3=zk3:2888:3888\nversion=100000000";

  test("-c shows version and client addresses", () => {
    expect(formatClientConfig(text)).toBe("100000000 0.0.0.0:2181,0.0.0.0:2182");
    expect(formatClientConfig("")).toBe(" ");
  });
});

describe("watch events", () => {
  const event = { type: "NodeDataChanged", path: "/a", state: "connected", zxid: 0x12 } as const;

  test("are printed as Apache's shell prints them", () => {
    expect(formatWatchEvent(event)).toBe(
      "\nWATCHER::\n\nWatchedEvent state:SyncConnected type:NodeDataChanged path:/a zxid: 18\n",
    );
  });

  test("have a JSON form whose unknown zxid is null", () => {
    expect(watchEventToJson({ ...event, zxid: -1 })).toEqual({
      event: { type: "NodeDataChanged", state: "SyncConnected", path: "/a", zxid: null },
    });
  });
});

test("grouped() separates thousands", () => {
  expect([0, 999, 1000, 1234567].map(groupDigits)).toEqual(["0", "999", "1,000", "1,234,567"]);
});
