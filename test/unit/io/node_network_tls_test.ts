/** The client's connections by TLS, against a port with the stores of `test/unit/tls/stores`. */
import { afterAll, beforeAll, describe, expect, spyOn, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { type ConnectionOptions, createServer, type Server, type TLSSocket } from "node:tls";
import type { AddressInfo } from "node:net";
import { describeDialError } from "../../../src/client/dial_problem.ts";
import type { TlsOptions } from "../../../src/client/types.ts";
import { connectSecurely, nodeDialer } from "../../../src/io/network/node_network.ts";
import { locateStore } from "../../kit/tls_stores.ts";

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

const unknownIssuer = "UNABLE_TO_GET_ISSUER_CERT_LOCALLY";

test.each([
  ["is trusted by TLS", { code: null, ca: "ca.pem" }, "connected"],
  ["is itself in the trust store", {}, "connected"],
  ["is not in the trust store", { ca: "foreign.pem" }, "not trusted"],
  ["is not valid yet", { day: 0 }, "not trusted"],
  ["has expired", { day: 4 }, "not trusted"],
  ["has another fault", { code: "CERT_REVOKED" }, "not trusted"],
  ["is for another host", { serverName: "zk1.example" }, "does not match"],
])("on Deno the client itself judges a certificate that %s", async (_, changes, outcome) => {
  const { code, ca, day, serverName } = {
    code: unknownIssuer,
    ca: "server.pem",
    day: 2,
    serverName: "localhost",
    ...changes,
  };
  const dateOf = (other: number) => new Date(Date.now() + (other - day) * 86_400_000).toUTCString();
  const certificate = new X509Certificate(pem("server.pem")).toLegacyObject();
  const ended = Promise.withResolvers<string>();
  const socket = {
    authorized: code === null,
    authorizationError: code,
    getPeerCertificate: () => ({ ...certificate, valid_from: dateOf(1), valid_to: dateOf(3) }),
    destroy: (error: Error) => ended.resolve(error.message),
    setNoDelay() {},
  };
  using undo = new DisposableStack();
  const connect = undo.use(spyOn(process.getBuiltinModule("node:tls"), "connect")).mockReturnValue(
    socket as never,
  );
  process.versions.deno = "2";
  undo.defer(() => void delete process.versions.deno);
  connectSecurely("127.0.0.1", 1, { ca: pem(ca), serverName }, () => ended.resolve("connected"));
  connectSecurely("127.0.0.1", 1, {}, () => {});
  const [[options, onHandshake], [withoutCa]] = connect.mock.calls as unknown as [
    ConnectionOptions,
    () => void,
  ][];
  expect([options.rejectUnauthorized, withoutCa.rejectUnauthorized]).toEqual([false, undefined]);
  expect(withoutCa.ca).toBeUndefined();
  onHandshake();
  expect(await ended.promise).toContain(outcome);
});
