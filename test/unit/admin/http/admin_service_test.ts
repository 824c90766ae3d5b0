import { describe, expect, mock, test } from "bun:test";
import { Counter } from "../../../../src/metrics/counter.ts";
import { SnapshotCommand, type SnapshotCommandHost } from "../../../../src/admin/http/snapshot_command.ts";
import {
  RestoreCommand,
  type RestoreCommandHost,
  RestoreError,
} from "../../../../src/admin/http/restore_command.ts";
import { adminCommands } from "../../../../src/admin/commands.ts";
import { FourLetterSettings } from "../../../../src/admin/four_letter_words.ts";
import {
  type AdminReply,
  AdminService,
  type AdminServiceOptions,
} from "../../../../src/admin/http/admin_service.ts";
import { shedConnections } from "../../../../src/admin/http/shed_command.ts";
import type { StatusView } from "../../../../src/admin/status_view.ts";
import { startServer } from "../../../../src/server/server.ts";
import { load } from "../../../kit/config/load_config.ts";
import { MemoryDisk } from "../../../kit/memory/memory_disk.ts";
import { environmentWithDisk, stopOn } from "../../../kit/memory/server_environment.ts";
import { statusOf } from "../../../kit/serving/status.ts";
import { locateStore, readPeerFrom } from "../../../kit/tls/tls_stores.ts";

interface Question {
  readonly path: string;
  readonly method?: string;
  readonly query?: Record<string, string>;
  readonly headers?: Record<string, string>;
  readonly view?: Partial<StatusView>;
  readonly snapshots?: SnapshotCommandHost;
  readonly hasCommands?: boolean;
  readonly body?: string;
}

const superUser = { authorization: "digest super:secret" };

/** A server that sends `abc` as its snapshot. */
function snapshotAccess(more: Partial<SnapshotCommandHost> = {}): SnapshotCommandHost {
  return {
    isEnabled: true,
    intervalMs: 300,
    errors: new Counter(),
    rateLimited: new Counter(),
    nowMs: () => 0,
    authenticate: (scheme, credential) =>
      scheme !== "digest" ? null : [{ scheme: credential === "super:secret" ? "super" : "digest", id: "" }],
    export: () => ({ zxid: 0x1f, byteLength: 3, isWhole: true, next: () => null, stop: () => {} }),
    write: (done) => done({ zxid: 0x20, byteLength: 4 }),
    ...more,
  };
}

function restoreAccess(more: Partial<RestoreCommandHost> = {}): RestoreCommandHost {
  return { ...snapshotAccess(), restore: () => Promise.resolve(9), ...more };
}

function send(question: Question, done: (reply: AdminReply) => void): void {
  const { path, method = "GET", query = {}, headers = {}, view = {}, snapshots, hasCommands = true } =
    question;
  let resets = 0;
  const admin: AdminServiceOptions = {
    status: (_word, done) => done(statusOf(view)),
    settings: new FourLetterSettings(new Set(), { resetConnectionStats: () => resets++ }),
    snapshots: snapshots ?? snapshotAccess(),
    restore: restoreAccess(),
    shedding: { ...snapshotAccess(), shed: (_percentage, done) => done(0) },
    sessions: {
      ...snapshotAccess(),
      status: () => statusOf(),
      expire: (_id, _caller, done) => done("committed"),
    },
    commandPath: "/commands",
  };
  new AdminService({ admin }, hasCommands).answer({
    method,
    path,
    parameter: (name) => query[name],
    header: (name) => headers[name],
    body: new Response(question.body).body,
  }, done);
}

/** For questions that are answered at once. */
function ask(question: Question): AdminReply {
  let answer: AdminReply | undefined;
  send(question, (reply) => answer = reply);
  return answer!;
}

const errorOf = (reply: AdminReply) => JSON.parse(reply.body).error;

describe("/commands", () => {
  test("ruok has the line that probes search for", () => {
    const reply = ask({ path: "/commands/ruok" });
    expect(reply.status).toBe(200);
    expect(reply.headers["content-type"]).toBe("application/json");
    expect(reply.body).toBe(`{\n  "command" : "ruok",\n  "error" : null\n}`);
  });

  test("says so while no tree is served, for ruok too, but tells the environment", () => {
    const view = { serving: false };
    expect(errorOf(ask({ path: "/commands/ruok", view }))).toBe(
      "This ZooKeeper instance is not currently serving requests",
    );
    expect(errorOf(ask({ path: "/commands/environment", view }))).toBeNull();
    expect(errorOf(ask({ path: "/commands/zabstate", view }))).toBeNull();
  });

  test.each([[true, 1], [false, undefined]])(
    "tells then if the digest still differs: %p",
    (digestDiffers, field) => {
      const { metrics } = statusOf({});
      metrics.digestMismatches.add(1);
      const { body } = ask({ path: "/commands/ruok", view: { serving: false, digestDiffers, metrics } });
      expect(JSON.parse(body).digest_differs).toBe(field);
    },
  );

  test("an alias answers under the command's own name, and another letter case is unknown", () => {
    expect(JSON.parse(ask({ path: "/commands/lsnp" }).body)).toEqual({
      zxid: "80",
      timestamp: 1797836400,
      command: "last_snapshot",
      error: null,
    });
    expect(errorOf(ask({ path: "/commands/RUOK" }))).toBe("Unknown command: RUOK");
  });

  test("a command's own error comes first in the reply", () => {
    expect(ask({ path: "/commands/leader" }).body).toBe(
      `{\n  "error" : "server is not initialized",\n  "command" : "leader"\n}`,
    );
  });

  test("monitor has mntr's names without zk_, and numbers as Java writes them", () => {
    const { body } = ask({ path: "/commands/monitor" });
    expect(body).toContain(`"server_state" : "standalone",\n  "avg_latency" : 0.75,`);
    expect(body).toContain(`"packets_received" : 157,`);
  });

  test("session ids are exact", () => {
    expect(ask({ path: "/commands/connections" }).body).toContain(`"session_id" : 72057667117187073,`);
  });

  test("a trace mask is set by a parameter, and one that is no number is refused", () => {
    const query = { traceMask: "306" };
    expect(JSON.parse(ask({ path: "/commands/set_trace_mask", query }).body).tracemask).toBe(306);
    expect(errorOf(ask({ path: "/commands/stmk", query: { traceMask: "all" } }))).toContain("whole number");
  });

  test.each([
    [{}, 200],
    [{ "sec-fetch-site": "cross-site" }, 403],
    [{ "sec-fetch-site": "same-site" }, 403],
    [{ "sec-fetch-site": "same-origin" }, 200],
    [{ "sec-fetch-site": "none" }, 200],
    [{ origin: "http://other", host: "zk1" }, 403],
    [{ origin: "http://zk1:81", host: "zk1" }, 403],
    [{ origin: "https://zk1", host: "zk1" }, 200],
  ])("a page of another site cannot change anything: %j gets %d", (headers, status) => {
    for (const name of ["stat_reset", "crst", "orst", "stmk"]) {
      expect(ask({ path: `/commands/${name}`, headers }).status).toBe(status);
    }
    expect(ask({ path: "/commands/ruok", headers }).status).toBe(200);
  });

  test.each([
    ["/metrics", "GET, HEAD"],
    ["/commands/ruok", "GET, HEAD"],
    ["/commands/stat_reset", "GET, HEAD, POST"],
  ])("%s allows only %s", (path, allow) => {
    const allowed = ["GET", "HEAD", "POST", "PUT"].filter((method) => ask({ path, method }).status === 200);
    expect(allowed.join(", ")).toBe(allow);
    expect(ask({ path, method: "PUT" })).toMatchObject({ status: 405, headers: { allow } });
  });

  test.each([
    ["/commands", "Commands are served on admin.serverPort"],
    ["/commands/snapshot", "Commands are served on admin.serverPort"],
    ["/elsewhere", "There is nothing at /elsewhere"],
  ])("the port for metrics does not serve %s", (path, text) => {
    expect(ask({ path, headers: superUser, hasCommands: false }))
      .toMatchObject({ status: 404, body: expect.stringContaining(text) });
  });

  test.each([
    ["restore", "last_zxid"],
    ["shed_connections", "connections_shed"],
    ["close_session", "session_id"],
  ])("%s needs a POST by the super user, from no other site", async (name, field) => {
    const run = async (method: string, headers: Record<string, string>) => {
      const question = {
        path: `/commands/${name}`,
        method,
        headers,
        body: '{"percentage": 5, "session_id": "0x1"}',
      };
      const { status, body } = await new Promise<AdminReply>((done) => send(question, done));
      return [status, body.includes(field)];
    };
    expect(await run("POST", superUser)).toEqual([200, true]);
    expect(await run("GET", superUser)).toEqual([405, false]);
    expect(await run("POST", {})).toEqual([401, false]);
    expect(await run("POST", { ...superUser, "sec-fetch-site": "cross-site" })).toEqual([403, false]);
  });

  test("the list links to each command", () => {
    const names = adminCommands.flatMap((command) => "name" in command ? command.name : []);
    expect(names).toContain("configuration");
    expect(ask({ path: "/commands" }).body).toBe(
      names.map((name) => `<a href="/commands/${name}">${name}</a>\n<br/>\n`).join(""),
    );
    expect(ask({ path: "/commands/" })).toEqual(ask({ path: "/commands" }));
    expect(ask({ path: "/elsewhere" }).status).toBe(404);
  });
});

describe("a balancer's check", () => {
  test.each(["/", "/health", "/metrics", "/commands/ruok"])("gets 200 for OPTIONS %s", (path) => {
    for (const hasCommands of [true, false]) {
      expect(ask({ path, method: "OPTIONS", hasCommands }).status).toBe(200);
    }
  });

  test("runs no command with OPTIONS", () => {
    expect(ask({ path: "/commands/snapshot", method: "OPTIONS", headers: superUser }).stream).toBeUndefined();
  });

  test.each(["GET", "HEAD", "OPTIONS", "POST"])("learns with %s whether the server is ready", (method) => {
    const statuses = [true, false].map((serving) =>
      ask({ path: "/ready", method, view: { serving } }).status
    );
    expect(statuses).toEqual([200, 503]);
  });
});

describe("/commands/snapshot", () => {
  const path = "/commands/snapshot";

  test("sends the tree to the super user, with its zxid and size", () => {
    const reply = ask({ path, headers: superUser });
    expect(reply.status).toBe(200);
    expect(reply.headers).toMatchObject({
      "content-type": "application/octet-stream",
      last_zxid: "0x1f",
      snapshot_size: "3",
    });
    expect(reply.stream?.byteLength).toBe(3);
  });

  test("sends no tree that is not served, and marks one whose digest differs", () => {
    expect(ask({ path, headers: superUser, view: { serving: false } }).stream).toBeUndefined();
    const replies = [true, false].map((digestDiffers) =>
      ask({ path, headers: superUser, view: { digestDiffers } })
    );
    expect(replies.map(({ headers }) => "digest_differs" in headers)).toEqual([true, false]);
  });

  test("writes a file and sends only its figures if streaming is not true", () => {
    const reply = ask({ path: "/commands/snap", query: { streaming: "false" }, headers: superUser });
    expect(reply.headers).toMatchObject({ last_zxid: "0x20", snapshot_size: "4" });
    expect(errorOf(reply)).toBeNull();
    const failing = snapshotAccess({ write: (done) => done(null) });
    expect(ask({ path, query: { streaming: "false" }, headers: superUser, snapshots: failing }).status).toBe(
      500,
    );
    expect(failing.errors.value).toBe(1);
  });

  test.each([
    [{}, 401, "Auth info is missing for the command"],
    [{ authorization: "Basic c3VwZXI6c2VjcmV0" }, 401, "Not authenticated"],
    [{ authorization: "digest super:wrong" }, 403, "super user"],
  ])("refuses others: %j", (headers, status, message) => {
    const reply = ask({ path, headers });
    expect(reply.status).toBe(status);
    expect(reply.stream).toBeUndefined();
    expect(errorOf(reply)).toContain(message);
  });

  test("answers 503 if it is switched off, and 429 if it comes too soon or while another is sent", () => {
    expect(ask({ path, headers: superUser, snapshots: snapshotAccess({ isEnabled: false }) }).status).toBe(
      503,
    );
    const busy = snapshotAccess({ export: () => null });
    expect(ask({ path, headers: superUser, snapshots: busy }).status).toBe(429);
    let nowMs = 0;
    const command = new SnapshotCommand();
    const access = snapshotAccess({ nowMs: () => nowMs });
    const statusAt = (ms: number) => {
      nowMs = ms;
      let status = 0;
      command.run(access, superUser, true, (outcome) => status = outcome.status);
      return status;
    };
    expect([0, 299, 300].map(statusAt)).toEqual([200, 429, 200]);
    expect([busy.rateLimited.value, access.rateLimited.value]).toEqual([1, 1]);
  });
});

describe("/commands/restore", () => {
  const body = new Response("a snapshot").body;
  const run = (access: RestoreCommandHost, command = new RestoreCommand()) =>
    command.run(access, superUser, body);

  test("gives the snapshot to the server, and says where the new data begin", async () => {
    expect(await run(restoreAccess())).toEqual({ status: 200, fields: { last_zxid: 9 } });
  });

  test("a refused snapshot does not use up the allowance, a restored one does", async () => {
    const command = new RestoreCommand();
    const failing = restoreAccess({ restore: () => Promise.reject(new RestoreError("it is cut short")) });
    expect(await run(failing, command)).toEqual({ status: 500, error: "it is cut short" });
    expect(failing.errors.value).toBe(1);
    expect((await run(restoreAccess(), command)).status).toBe(200);
    expect((await run(restoreAccess(), command)).status).toBe(429);
  });

  test("is refused without the super user's password, a body, or where it is impossible", async () => {
    const { run } = new RestoreCommand();
    expect((await run(restoreAccess(), {}, body)).status).toBe(401);
    expect((await run(restoreAccess(), { authorization: "digest a:b" }, body)).status).toBe(403);
    expect((await run(restoreAccess(), superUser, null)).status).toBe(400);
    expect((await run(restoreAccess({ isEnabled: false }), superUser, body)).status).toBe(503);
    expect((await run(restoreAccess({ restore: undefined }), superUser, body)).error).toContain(
      "only a standalone",
    );
  });
});

test("a server knows its super user by password or by certificate, also without TLS for clients", async () => {
  const cfg = `dataDir=/data
    DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=
    X509AuthenticationProvider.superUser=CN=cli,O=Zoon`;
  const disk = new MemoryDisk();
  const server = await startServer(load({ cfg }).config, environmentWithDisk(disk));
  const shed = async (authorization: string, store?: string) => {
    const certificate = store ? readPeerFrom(locateStore(store)) : undefined;
    const { body } = Response.json({ percentage: 5 });
    return (await shedConnections(server.admin.shedding, { authorization, certificate }, body)).status;
  };
  expect(await shed("digest super:test")).toBe(200);
  expect(await shed("digest super:guess")).toBe(403);
  expect(await shed("x509", "client.pem")).toBe(200);
  expect(await shed("x509", "server.pem")).toBe(403);
  expect(await shed("x509 CN=cli,O=Zoon")).toBe(401);
  expect(await shed("super", "client.pem")).toBe(401);
  const onStatus = mock();
  server.admin.status("mntr", onStatus);
  expect(onStatus).toHaveBeenCalledTimes(1);
  await stopOn(disk, server);
});

describe("probes", () => {
  test("ready is 200 only while clients are served, health always", () => {
    expect(ask({ path: "/ready" })).toMatchObject({ status: 200, body: "standalone\n" });
    expect(ask({ path: "/ready", view: { serving: false } }).status).toBe(503);
    expect(ask({ path: "/health", view: { serving: false } }).status).toBe(200);
  });

  test("a slow disk ends readiness only if the others go on without it, and is named everywhere", () => {
    const reason = "an fsync in /data has taken 3.2 s so far";
    const slow = { sickness: { cause: "disk", reason, isBehind: false } } as const;
    const view = { sickness: { ...slow.sickness, isBehind: true } };
    expect(ask({ path: "/ready", view: slow }).status).toBe(200);
    expect(ask({ path: "/ready", view })).toMatchObject({
      status: 503,
      body: expect.stringContaining(reason),
    });
    expect(ask({ path: "/health", view }).status).toBe(200);
    expect(errorOf(ask({ path: "/commands/ruok", view }))).toBeNull();
    expect(ask({ path: "/metrics", view }).body).toContain(
      'zoon_sick{cause="disk",} 1.0\nzoon_sick{cause="standstill",} 0.0\n',
    );
    for (const name of ["monitor", "server_stats"]) {
      for (const serving of [true, false]) {
        expect(JSON.parse(ask({ path: `/commands/${name}`, view: { ...view, serving } }).body))
          .toMatchObject({ sick_cause: "disk", sick_reason: reason, sick_behind: 1 });
      }
    }
  });
});

describe("/metrics", () => {
  test("has the families that dashboards query, with types", () => {
    const view = statusOf();
    for (const ms of [1, 2, 3]) view.metrics.fsyncTime.record(ms);
    const { body, headers } = ask({ path: "/metrics", view: { metrics: view.metrics } });
    expect(headers["content-type"]).toBe("text/plain; version=0.0.4; charset=utf-8");
    expect(body).toContain("# TYPE avg_latency gauge\navg_latency 0.75\n");
    expect(body).toContain("# TYPE connection_rejected counter\nconnection_rejected 0.0\n");
    expect(body).toContain(
      `# TYPE fsynctime summary\nfsynctime{quantile="0.5",} 2.0\nfsynctime_count 3.0\nfsynctime_sum 6.0\n`,
    );
    expect(body).toContain(`readlatency{quantile="0.99",} NaN\n`);
    expect(body).toContain(`zoon_role{role="standalone",} 1.0\n`);
  });

  test("a path in a label stays text", () => {
    const metrics = statusOf().metrics;
    metrics.quotaExceeded.add('a"b\\c\n', 2);
    expect(ask({ path: "/metrics", view: { metrics } }).body).toContain(
      `quota_exceeded_error_per_namespace{key="a\\"b\\\\c\\n",} 2.0\n`,
    );
  });
});
