import { describe, expect, test } from "bun:test";
import { plain } from "../../../../cli/lib/kit/text/style.ts";
import { planLayout } from "../../../../cli/lib/local_ensemble/layout.ts";
import { LiveDisplay } from "../../../../cli/ensemble/live_display.ts";
import { Screen } from "../../../kit/processes/screen.ts";
import { view } from "./_view.ts";

/** A display on a screen, and how often it wrote. */
function display(columns = 100, rows = 30, layout = planLayout({ voters: 3, observers: 0, basePort: 2181 })) {
  const screen = new Screen(columns);
  const terminal = {
    columns,
    rows,
    writes: 0,
    write(text: string) {
      terminal.writes += 1;
      // As terminals do it: a new line begins at the left.
      screen.write(text.replaceAll("\n", "\r\n"));
    },
  };
  const live = new LiveDisplay(terminal, {
    paint: plain,
    banner: { zoon: "zoon", layout, dataDir: "/e", isSecure: false, consoleUrl: "http://127.0.0.1:2480/" },
    wallMs: () => new Date(2026, 0, 2, 3, 4, 5, 67).getTime(),
  });
  return { live, terminal, screen };
}

const ready = { event: "ready", connectionString: "", leader: 3, dataDir: "/e", startMs: 400 } as const;

describe("the live table", () => {
  test("is updated in place, with events above it", () => {
    const { live, screen } = display();
    live.reportEvent(ready);
    const bannerLength = screen.lines.length;
    live.reportEvent({ event: "server", server: view(1, "looking") });
    live.show([view(1, "leader"), view(2, "follower")]);
    live.reportEvent({ event: "server", server: view(2, "down", { reason: "killed" }) });
    live.show([
      view(1, "leader", { zxid: "0x100000001", connections: 2 }),
      view(2, "down", { reason: "killed" }),
    ]);
    expect(screen.lines.slice(bannerLength)).toEqual([
      "03:04:05.067 server 1 looking",
      "03:04:05.067 server 2 down: killed",
      "",
      "server  state   zxid         connections    RSS   pid  clients",
      "     1  leader  0x100000001            2  50 MB  4001  127.0.0.1:2181",
      "     2  down                                           127.0.0.1:2182  killed",
    ]);
  });

  test("is not drawn again if nothing has changed", () => {
    const { live, terminal } = display();
    live.show([view(1, "leader")]);
    const { writes } = terminal;
    live.show([view(1, "leader")]);
    expect(terminal.writes).toBe(writes);
  });

  test("is never wider than the terminal, and disappears if that has too few rows", () => {
    const narrow = display(40);
    narrow.live.show([
      view(1, "leader"),
      view(2, "down", { reason: "ended with code 1: the disk is on fire" }),
    ]);
    expect(Math.max(...narrow.screen.lines.map((line) => line.length))).toBeLessThan(40);
    const flat = display(100, 3);
    flat.live.show([view(1, "leader"), view(2, "follower")]);
    flat.live.reportEvent({ event: "stopped" });
    expect(flat.screen.lines).toEqual(["03:04:05.067 all servers are down"]);
  });

  test("replaces lines that a narrower terminal has wrapped", () => {
    const { live, terminal, screen } = display(100);
    live.show([view(1, "leader")]);
    const before = screen.lines.map((line) => line.length);
    terminal.columns = 50;
    // The wide lines take two rows each now.
    const broken = before.filter((length) => length > 50).length;
    screen.write("\r\n".repeat(broken));
    live.onResize();
    expect(screen.lines.filter((line) => line.startsWith("server "))).toHaveLength(1);
  });
});

describe("the start", () => {
  function start(voters: number, basePort: number): string[] {
    const layout = planLayout({ voters, observers: 0, basePort });
    const { live, screen } = display(80, 24, layout);
    const servers = layout.servers.map(({ id }) => view(id, id === 3 ? "leader" : "follower"));
    live.reportEvent({ event: "ensemble", layout, dataDir: "/e" });
    for (const server of servers) live.reportEvent({ event: "server", server });
    live.show(servers);
    live.reportEvent(ready);
    return [...screen.lines];
  }

  test("begins with ready, and names the addresses once", () => {
    expect(start(3, 2181).slice(0, -4)).toEqual([
      "ready in 400 ms: 3 servers, leader 3",
      "",
      "Clients  127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183",
      "Console  http://127.0.0.1:2480/",
      "Data     /e",
      "",
      "Ctrl-C stops all servers. In another terminal, in any directory, try:",
      "  zoon shell create /hello world",
      "  zoon ensemble kill 3",
      "  zoon status",
      "  zoon ensemble start 3",
      "",
    ]);
  });

  test("of seven servers on other ports fits 80 × 24, breaks no address, and has the flags", () => {
    const lines = start(7, 31_810);
    expect(lines.length).toBeLessThanOrEqual(21);
    expect(lines.slice(2, 4).join("").match(/127\.0\.0\.1:3181\d/g)).toHaveLength(7);
    expect(lines).toContain("  zoon shell -s 127.0.0.1:31810 create /hello world");
    expect(lines).toContain("  zoon ensemble kill 3 --data-dir /e");
  });
});
