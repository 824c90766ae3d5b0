/**
 * A server with TLS for clients, and the commands that connect to it. The stores are those of
 * `test/unit/tls`.
 */
import { describe, expect } from "bun:test";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { createServer as createTlsServer } from "node:tls";
import { runProcess, startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";

const main = join(import.meta.dir, "../../../../cli/main.ts");
const pem = (name: string) => readFileSync(locateStore(name), "utf8");
const directory = makeTempDir();

const stores = `ssl.keyStore.location=${locateStore("keytool.jks")}
ssl.keyStore.password=changeit
ssl.trustStore.location=${locateStore("trust.p12")}
ssl.trustStore.password=changeit
4lw.commands.whitelist=*
preAllocSize=64
`;

/** Starts a server. @returns Its first line on stdout, and what stops it. */
async function start(name: string, lines: string, ...words: string[]) {
  const file = join(directory, `${name}.cfg`);
  writeFileSync(file, `dataDir=${join(directory, name)}\n${stores}${lines}`);
  const child = startProcess([process.execPath, main, "server", file, "--exit-with-parent", ...words]);
  await child.line(/^ready /);
  const stop = async () => (await child.stop()).err;
  return { ready: child.out, port: Number(/:(\d+) data/.exec(child.out)?.[1]), stop };
}

async function zoon(...words: string[]) {
  const { out, err } = await runProcess([process.execPath, main, ...words]);
  return out + err;
}

const identity = ["--ca", locateStore("ca.pem"), "--cert", locateStore("client.pem")];

describe("a client port with client.portUnification", () => {
  slowTest("tells a client without a certificate that it needs one", async () => {
    const server = await start(
      "need",
      "clientPort=0\nclientPortAddress=127.0.0.1\nclient.portUnification=true\n",
    );
    const flags = ["--ca", locateStore("ca.pem"), "-s", `127.0.0.1:${server.port}`];
    expect(await zoon("shell", ...flags, "ls", "/")).toContain("does not accept this client's certificate");
    const log = join(directory, "need.log");
    writeFileSync(log, await server.stop());
    expect(await zoon("doctor", "--log", log)).toContain("TLS connections were refused");
  });

  slowTest("if an Apache server closes all clients with TLS, the error explains why", async () => {
    const secure = createTlsServer(
      { key: pem("plain.pem"), cert: pem("server.pem") },
      (socket) => socket.end(),
    );
    const port = createServer((socket) => {
      socket.on("error", () => {});
      socket.once("data", (bytes) => {
        if (bytes[0] !== 0x16) return socket.end("Mode: standalone\n");
        socket.pause().unshift(bytes);
        secure.emit("connection", socket);
      });
    });
    await once(port.listen(0, "127.0.0.1"), "listening");
    const at = `127.0.0.1:${(port.address() as AddressInfo).port}`;
    expect(await zoon("shell", ...identity, "-s", at, "ls", "/")).toContain("authProvider.x509=");
    port.close();
  });
});
