/**
 * Pins `--json` and the exit codes of `status`, `doctor` and `health`, which scripts rely on. No run writes
 * `released_output.txt`: edit it by hand, and rename or remove no field.
 */
import { expect, spyOn, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as output from "../../../../cli/lib/kit/output.ts";
import { runDoctor } from "../../../../cli/monitor/doctor/run.ts";
import { runHealth } from "../../../../cli/monitor/health/run.ts";
import { runStatus } from "../../../../cli/monitor/status/run.ts";

const timeout = 60_000;
const notServing = "This ZooKeeper instance is not currently serving requests\n";
const srvr = (mode: string) =>
  "Zookeeper version: 3.9.5, built on today\nLatency min/avg/max: 0/0.5/2\nReceived: 5\nSent: 4\n" +
  `Connections: 2\nOutstanding: 0\nZxid: 0x100000003\nMode: ${mode}\nNode count: 6\n`;
const mntr = (figures: object) =>
  Object.entries(figures).map(([name, value]) => `zk_${name}\t${value}\n`).join("");
const serving = (mode: string, figures = {}) => ({
  srvr: srvr(mode),
  mntr: mntr({ server_state: mode, uptime: 1000, ...figures }),
});
const waiting = { waiting_reason: "it waits", waiting_has: "no data", waiting_next: "start server 2" };

/** The replies of a server. It refuses all other words. */
const servers: Record<string, Record<string, string>> = {
  "healthy": serving("standalone"),
  "full disk": serving("standalone", { disk_error_code: "ENOSPC", digest_mismatches_count: 2 }),
  "leader with faults": serving("leader", {
    recent_fsync_ms: 300,
    late_ack_ms_2: 2100,
    tls_certificate_days_left: 3,
    outstanding_requests: 50,
  }),
  "healed": serving("follower", { healed_reason: "damage", healed_at_ms: 0, healed_by_server: 3 }),
  "sick": { srvr: `${srvr("follower")}Sickness: disk, behind; an fsync takes 2 s\n` },
  "read-only": serving("read-only", waiting),
  "waiting": { srvr: notServing, mntr: notServing + mntr({ ...waiting, voters: 3, is_voter: 1 }) },
  "looking without mntr": { srvr: notServing },
  "without srvr": { mntr: serving("leader").mntr },
  "not ZooKeeper": { srvr: "HTTP/1.1 400 Bad Request\n" },
};

/** The lines that the commands print for each server. */
const pinned = new Map(
  readFileSync(join(import.meta.dir, "released_output.txt"), "utf8").split(/^# /m).slice(1).map((section) => {
    const [name, ...lines] = section.trimEnd().split("\n");
    return [name, lines];
  }),
);

test("each pinned output has its server", () => {
  expect([...pinned.keys()]).toEqual(Object.keys(servers));
});

test.each(Object.keys(servers))("the output for a server: %s", async (name) => {
  using listener = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: {
      data: (socket, word) =>
        void socket.end(
          servers[name][`${word}`] ?? `${word} is not executed because it is not in the whitelist.\n`,
        ),
    },
  });
  const server = `127.0.0.1:${listener.port}`;
  const lines: string[] = [];
  const record = (text: string) => void lines.push(text.trimEnd().replaceAll(server, "zk:2181"));
  const spies = [
    spyOn(output, "writeOut").mockImplementation(record),
    spyOn(output, "writeErr").mockImplementation(record),
  ];
  try {
    record(`status exits with ${await runStatus({ server, timeout, json: true })}`);
    record(`doctor exits with ${await runDoctor({ zooCfg: undefined, server, timeout, json: true })}`);
    record(`health exits with ${await runHealth({ server }, true, timeout)}`);
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
  expect(lines).toEqual(pinned.get(name)!);
});
