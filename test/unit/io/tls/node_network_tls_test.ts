/** The client's connections by TLS, against a port with the stores of `test/unit/tls/stores`. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { createServer, type Server, type TLSSocket } from "node:tls";
import type { AddressInfo } from "node:net";
import { describeDialError } from "../../../../src/client/dial_problem.ts";
import type { TlsOptions } from "../../../../src/client/types.ts";
import { nodeDialer } from "../../../../src/io/network/node_network.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";

const pem = (name: string) => readFileSync(locateStore(name), "utf8");
let server: Server;

beforeAll(async () => {
  const options = {
    key: pem("plain.pem"),
    cert: pem("server.pem"),
    ca: pem("ca.pem"),
    requestCert: true,
    rejectUnauthorized: false,
  };
  server = createServer(options, (socket: TLSSocket) => {
    socket.on("error", () => {});
    socket.write(`${socket.authorized ? socket.getPeerCertificate().subject.CN : "nobody"}`);
  });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
});
afterAll(() => void server.close());

/** Connects. @returns What the server sends, or why there is no connection. */
function dial(tls: TlsOptions): Promise<string> {
  return new Promise((done) => {
    const { port } = server.address() as AddressInfo;
    nodeDialer.dial("127.0.0.1", port, 2000, (socket) => ({
      onData: (bytes) => {
        socket.destroy();
        done(new TextDecoder().decode(bytes));
      },
      onDrain() {},
      onClose: () => done("closed"),
    }), tls).catch((error) => done(describeDialError(error)));
  });
}

describe("a client's connection by TLS", () => {
  test("checks the server's certificate for the host in the connection string", async () => {
    expect(await dial({ ca: pem("ca.pem"), serverName: "localhost" })).toBe("nobody");
    expect(await dial({ ca: pem("ca.pem"), serverName: "127.0.0.1" })).toBe("nobody");
    expect(await dial({ ca: pem("ca.pem"), serverName: "zk1.example" })).toContain("zk1.example");
    expect(await dial({ serverName: "localhost" })).toBe(
      "its certificate is signed by an authority that is not trusted",
    );
  });

  test("proves who the client is", async () => {
    const identity = { cert: pem("client.pem"), key: pem("client.pem") };
    expect(await dial({ ca: pem("ca.pem"), serverName: "localhost", ...identity })).toBe("cli");
  });
});
