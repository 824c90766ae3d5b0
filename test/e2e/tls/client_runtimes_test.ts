/** Which certificates of a server the client accepts. Each runtime has its own TLS, and they must agree. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { createServer, type Server } from "node:tls";
import { root } from "../../../packaging/repository.ts";
import { runProcess } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";

const pem = (name: string) => readFileSync(locateStore(name), "utf8");
const untrusted = "its certificate is signed by an authority that is not trusted";

/** The server's key and certificate, the client's `ca`, the outcome, and the name that the client expects. */
const cases: readonly [key: string, cert: string, ca: string | null, outcome: unknown, name?: string][] = [
  ["plain.pem", "server.pem", "ca.pem", "connected"],
  ["plain.pem", "server.pem", "server.pem", "connected"],
  ["plain.pem", "server.pem", "foreign.pem", untrusted],
  ["plain.pem", "server.pem", "client.pem", untrusted],
  ["plain.pem", "server.pem", null, untrusted],
  ["plain.pem", "server.pem", "ca.pem", expect.stringContaining("zk1.example"), "zk1.example"],
  ["plain.pem", "server.pem", "server.pem", expect.stringContaining("zk1.example"), "zk1.example"],
  ["chain_server.pem", "chain_server.pem", "chain_issuing.pem", "connected"],
  ["expired.pem", "expired.pem", "expired.pem", "its certificate has expired"],
  ["not_yet_valid.pem", "not_yet_valid.pem", "not_yet_valid.pem", "its certificate is not yet valid"],
];

const program = join(makeTempDir(), "dial_each.mjs");
let servers: Server[];

beforeAll(async () => {
  const { outputs } = await Bun.build({
    entrypoints: [join(import.meta.dir, "dial_each.ts")],
    target: "node",
  });
  await Bun.write(program, outputs[0]);
  servers = cases.map(([key, cert]) =>
    createServer({ key: pem(key), cert: pem(cert) }, (socket) => socket.on("error", () => {}))
  );
  for (const server of servers) await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
});
afterAll(() => servers.forEach((server) => server.close()));

const runtimes = {
  Node: ["node"],
  Bun: [process.execPath],
  Deno: [join(root, "node_modules", "deno", "deno"), "run", "-A"],
};

test.each(Object.entries(runtimes))(
  "on %s the client trusts the right certificates only",
  async (_, runtime) => {
    const dials = cases.map(([, , ca, , serverName = "localhost"], at) => ({
      port: (servers[at].address() as AddressInfo).port,
      tls: { ca: ca === null ? undefined : pem(ca), serverName },
    }));
    const { out } = await runProcess([...runtime, program], {
      input: JSON.stringify(dials),
      mustSucceed: true,
    });
    expect<unknown>(out.trim().split("\n")).toEqual(cases.map(([, , , outcome]) => outcome));
  },
);
