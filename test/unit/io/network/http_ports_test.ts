import { expect, spyOn, test } from "bun:test";
import { readFileSync } from "node:fs";
import { AdminService } from "../../../../src/admin/http/admin_service.ts";
import { type LogFields, silentLogger } from "../../../../src/base/log.ts";
import { HttpPorts } from "../../../../src/io/network/http_ports.ts";
import { SystemClock } from "../../../../src/io/system_clock.ts";
import { load } from "../../../kit/config/load_config.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";

const pem = (name: string) => readFileSync(locateStore(name), "utf8");

test.each([
  [["enableServer"], ["nobody", "refused", "refused"]],
  [["portUnification"], ["nobody", "nobody", "nobody"]],
  [["forceHttps"], ["refused", "nobody", "nobody"]],
  [["forceHttps", "needClientAuth"], ["refused", "refused", "CN=cli,O=Zoon"]],
])(
  "with the admin keys %j, callers by HTTP, by HTTPS and with a certificate are %j",
  async (keys, callers) => {
    const flags = {
      "admin.serverAddress": "127.0.0.1",
      "admin.serverPort": "0",
      "ssl.quorum.keyStore.location": locateStore("plain.pem"),
      "ssl.quorum.trustStore.location": locateStore("ca.pem"),
      ...Object.fromEntries(keys.map((key) => [`admin.${key}`, "true"])),
    };
    using undo = new DisposableStack();
    undo.use(spyOn(AdminService.prototype, "answer")).mockImplementation(({ certificate }, done) =>
      done({ status: 200, headers: {}, body: certificate?.subject ?? "nobody" })
    );
    let address: unknown;
    const logger = { ...silentLogger, info: (_: string, fields?: LogFields) => address = fields?.address };
    const { http } = load({ cfg: "dataDir=/data", flags }).config;
    undo.defer(await new HttpPorts(http, logger, undefined).open({ admin: undefined! }));
    const call = (scheme: string, own?: string) =>
      fetch(`${scheme}://${address}/`, { keepalive: false, tls: { ca: pem("ca.pem"), cert: own, key: own } })
        .then((reply) => reply.text(), () => "refused");
    expect([await call("http"), await call("https"), await call("https", pem("client.pem"))]).toEqual(
      callers,
    );
  },
);

test("an error in the service is logged once a second, and each request gets status 500", async () => {
  using undo = new DisposableStack();
  undo.use(spyOn(AdminService.prototype, "answer")).mockImplementation(() => {
    throw new Error("internal");
  });
  undo.use(spyOn(SystemClock.prototype, "monotonicMs")).mockReturnValue(0);
  const lines: (LogFields | undefined)[] = [];
  const note = (_: string, fields?: LogFields) => lines.push(fields);
  const { http } = load({ cfg: "dataDir=/data\nadmin.serverAddress=127.0.0.1\nadmin.serverPort=0" }).config;
  const ports = new HttpPorts(http, { ...silentLogger, info: note, warn: note }, undefined);
  undo.defer(await ports.open({ admin: undefined! }));
  for (const path of ["/ready", "/health"]) {
    const reply = await fetch(`http://${lines[0]?.address}${path}`);
    expect([reply.status, await reply.text()]).toEqual([
      500,
      "The request failed. The server's log says why.\n",
    ]);
  }
  expect(lines.slice(1)).toEqual([{ path: "/ready", error: "Error: internal" }]);
});
