import { afterEach, expect, test } from "bun:test";
import { slowTest } from "../../../../kit/runner/quick_run.ts";
import { readFileSync } from "node:fs";
import { diagnose } from "../../../../../cli/lib/connect/diagnosis.ts";
import { formatConnectFailure } from "../../../../../cli/lib/connect/session.ts";
import { locateStore } from "../../../../kit/tls/tls_stores.ts";

const pem = (name: string) => readFileSync(locateStore(name), "utf8");
const listeners: Bun.TCPSocketListener<undefined>[] = [];
afterEach(() => {
  for (const listener of listeners.splice(0)) listener.stop(true);
});

slowTest("a client without TLS is told that the port needs it", async () => {
  const listener = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    tls: { key: pem("plain.pem"), cert: pem("server.pem") },
    socket: { data() {} },
  });
  listeners.push(listener);
  expect(await diagnose(`127.0.0.1:${listener.port}`)).toEqual([{
    server: `127.0.0.1:${listener.port}`,
    problem: "speaks TLS at this port: add --ca FILE, or --tls",
    isLasting: true,
  }]);
});

test("if no server runs at the default address, the text says how to start one", () => {
  const textFor = (server: string) =>
    formatConnectFailure([{ server, problem: "connection refused", isLasting: true, nothingListens: true }]);
  expect(textFor("localhost:2181")).toMatch(
    /: connection refused\n".+" starts .+ (on this machine|installed here)$/,
  );
  expect(textFor("zk1:2181")).toEndWith("  zk1:2181: connection refused");
});

test("a client without a session is told that the server's disk is full", async () => {
  const listener = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: {
      data: (socket) =>
        void socket.end("Zookeeper version: 1\nDisk error: ENOSPC; serving only reads\nMode: standalone\n"),
    },
  });
  listeners.push(listener);
  expect((await diagnose(`127.0.0.1:${listener.port}`))[0].problem).toBe(
    "is up but opens no new sessions, because its disk is full (ENOSPC)",
  );
});
