import { describe, expect, test } from "bun:test";
import { colored } from "../../../../cli/lib/kit/text/style.ts";
import { formatEventLines } from "../../../../cli/ensemble/event_text.ts";
import type { LauncherEvent } from "../../../../cli/ensemble/launcher_event.ts";
import { planLayout } from "../../../../cli/lib/local_ensemble/layout.ts";
import { formatDataDirFlag } from "../../../../cli/lib/connect/which_server/default_directories.ts";
import { formatExampleCommands } from "../../../../cli/ensemble/next_steps.ts";
import { createJsonDisplay, createPlainDisplay } from "../../../../cli/ensemble/line_displays.ts";
import { view } from "./_view.ts";

const wallMs = new Date(2026, 0, 2, 3, 4, 5, 6).getTime();
const lines = (event: LauncherEvent) => formatEventLines(event, { wallMs, hints: () => ["hint"] });

describe("events", () => {
  test("are one line each, with the time", () => {
    expect(lines({ event: "server", server: view(2, "follower") })).toEqual([
      "03:04:05.006 server 2 follower at zxid 0x100000000",
    ]);
    expect(lines({ event: "server", server: view(2, "looking") })).toEqual(["03:04:05.006 server 2 looking"]);
    expect(lines({ event: "server", server: view(2, "down", { reason: "ended by SIGKILL" }) })).toEqual([
      "03:04:05.006 server 2 down: ended by SIGKILL",
    ]);
    expect(lines({ event: "notice", message: "one\ntwo" })).toEqual(["03:04:05.006 one", "03:04:05.006 two"]);
    expect(lines({ event: "stopping", reason: "SIGINT" })).toEqual([
      "03:04:05.006 stopping all servers: SIGINT",
    ]);
  });

  test("show the log of a server without control characters", () => {
    const reason = "ended with code 1: \x1b[2Jboo";
    const [line] = formatEventLines(
      { event: "server", server: view(1, "down", { reason }) },
      { wallMs, hints: () => [], paint: colored },
    );
    expect(line).toEndWith("ended with code 1: \\x1b[2Jboo");
  });

  test("the ready line has no time, so that it reads the same everywhere, and the hints follow", () => {
    const event: LauncherEvent = {
      event: "ready",
      connectionString: "127.0.0.1:2181,127.0.0.1:2182",
      leader: 2,
      dataDir: "./e",
      startMs: 321,
    };
    expect(lines(event)).toEqual([
      "ready 127.0.0.1:2181,127.0.0.1:2182 leader 2 data ./e in 321 ms",
      "hint",
    ]);
  });
});

test("plain displays write whole lines without colours", () => {
  let out = "";
  createPlainDisplay((text) => out += text, () => []).reportEvent({
    event: "server",
    server: view(1, "leader"),
  });
  expect(out).toMatch(/^\d\d:\d\d:\d\d\.\d{3} server 1 leader at zxid 0x100000000\n$/);
});

test("JSON displays write one object per line", () => {
  const layout = planLayout({ voters: 1, observers: 0, basePort: 2181 });
  let out = "";
  const json = createJsonDisplay((text) => out += text);
  json.reportEvent({ event: "ensemble", layout, dataDir: "./e" });
  json.reportEvent({ event: "server", server: view(1, "down", { reason: "killed", cause: "killed" }) });
  json.reportEvent({
    event: "ready",
    connectionString: "127.0.0.1:2181",
    leader: 1,
    dataDir: "./e",
    startMs: 5,
  });
  const time = expect.stringMatching(/^\d{4}-.*Z$/);
  expect(out.trimEnd().split("\n").map((line) => JSON.parse(line))).toEqual([
    { time, event: "ensemble", connectionString: "127.0.0.1:2181", dataDir: "./e", nodes: layout.servers },
    {
      time,
      event: "node",
      node: 1,
      cause: "killed",
      state: "down",
      reason: "killed",
      pid: null,
      zxid: null,
      client: "127.0.0.1:2181",
    },
    { time, event: "ready", connectionString: "127.0.0.1:2181", leader: 1, dataDir: "./e", startMs: 5 },
  ]);
});

describe("example commands", () => {
  test("names this program, these servers, this leader, and the directory if it is another", () => {
    const three = { zoon: "dist/zoon", hosts: "127.0.0.1:2181", leader: 3, voters: 3 };
    const elsewhere = formatExampleCommands({ ...three, dataDir: "/tmp/a b" });
    expect(elsewhere).toContain("  dist/zoon shell -s 127.0.0.1:2181 get /hello");
    expect(elsewhere).toContain("  dist/zoon ensemble kill 3 --data-dir '/tmp/a b'");
    expect(elsewhere).toContain("  dist/zoon status -s 127.0.0.1:2181");
    expect(elsewhere).toContain("  dist/zoon console --write --data-dir '/tmp/a b'");
    const usual = formatExampleCommands({ ...three, dataDir: "zoon-ensemble/" });
    expect(usual).toContain("  dist/zoon shell get /hello");
    expect(usual).toContain("  dist/zoon ensemble kill 3");
    expect(usual).toContain("  dist/zoon status");
    expect(formatExampleCommands({ ...three, dataDir: "x", consoleUrl: "http://127.0.0.1:9/" })).toContain(
      "  http://127.0.0.1:9/",
    );
    // Nobody would take over.
    expect(formatExampleCommands({ ...three, dataDir: "zoon-ensemble/", voters: 2 }).join("\n")).not
      .toContain("kill");
  });

  test("names the default directory too, if ZOON_SERVER may name another ensemble", () => {
    process.env.ZOON_SERVER = "localhost:2181";
    expect(formatDataDirFlag("./zoon-ensemble")).toBe(" --data-dir ./zoon-ensemble");
  });

  test("quotes paths that a shell would split", () => {
    expect(formatDataDirFlag("./zoon-ensemble")).toBe("");
    expect(formatDataDirFlag("/tmp/five")).toBe(" --data-dir /tmp/five");
    expect(formatDataDirFlag("/tmp/$HOME's")).toBe(" --data-dir '/tmp/$HOME'\\''s'");
  });
});
