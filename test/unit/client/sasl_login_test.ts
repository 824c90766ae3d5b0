import { describe, expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import { Client } from "../../../src/client/client.ts";
import { AuthFailedError, BadArgumentsError } from "../../../src/client/errors.ts";
import { type KerberosClient, kerberosLogin } from "../../../src/client/kerberos_login.ts";
import type { ClientOptions } from "../../../src/client/types.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { clientRealm, DigestServer } from "../../../src/protocol/sasl/digest_md5.ts";
import { failure } from "../../kit/failure.ts";
import { dataBody, FakeWorld, type ServerSide } from "../../kit/memory/scripted_servers.ts";

const sasl = { username: "bob", password: "bob secret" };

/** A client in a world with a scripted server, before the server has said anything about the login. */
async function begin(options: ClientOptions = { sasl }) {
  const world = Object.assign(new FakeWorld(), { hasher: systemHasher });
  const server = world.server("h1:2181");
  const client = new Client(world, "h1:2181", { sessionTimeoutMs: 9_000, ...options });
  await world.settle();
  return { world, server, client };
}

/** Takes the client's next token and answers with one. */
function exchange(connection: ServerSide, answer: (token: Uint8Array) => Uint8Array | null, code = 0): void {
  const request = connection.expect(OpCode.sasl);
  const token = request.body.buffer()!.slice();
  connection.reply(request, { zxid: 0, code, body: (writer) => writer.buffer(answer(token)) });
}

/** Serves a whole login by the server's own machine. */
function serveLogin(connection: ServerSide): void {
  const server = new DigestServer(systemHasher, seededRandom(3), clientRealm, { bob: sasl.password });
  exchange(connection, (first) => {
    expect(first).toHaveLength(0);
    return server.challenge();
  });
  exchange(connection, (response) => {
    const outcome = server.verifyResponse(response);
    expect(outcome).toMatchObject({ user: "bob" });
    return (outcome as { token: Uint8Array }).token;
  });
}

test("a client logs in on each connection, before auth packets, watches and requests", async () => {
  const { world, server, client } = await begin({ sasl, auth: [{ scheme: "digest", auth: "u:p" }] });
  const data = client.getData("/a", { watch() {} });
  expect(server.connection.requests.map(({ op }) => op)).toEqual([OpCode.sasl]);
  expect(client.state).toBe("connecting");
  serveLogin(server.connection);
  await world.settle();
  expect(client.state).toBe("connected");
  server.connection.expect(OpCode.auth);
  server.connection.reply(server.connection.expect(OpCode.getData), { body: dataBody("x") });
  await data;

  server.connection.close();
  await world.advance(20);
  expect(server.connections).toHaveLength(2);
  expect(server.connection.requests.map(({ op }) => op)).toEqual([OpCode.sasl]);
  serveLogin(server.connection);
  await world.settle();
  expect(server.connection.requests.map(({ op }) => op)).toEqual([OpCode.auth, OpCode.setWatches]);
});

test.each([
  ["the server refuses", -115, null, 'h1:2181 refused the login (DIGEST-MD5, user "bob"; AUTHFAILED)'],
  ["the server wants another login", -124, null, "refused the login"],
  ["the server has no users", 0, null, "has no SASL users"],
  ["the server speaks another mechanism", 0, "hello", "does not speak DIGEST-MD5"],
])("it ends for good if %s", async (_case, code, token, reason) => {
  const { world, server, client } = await begin();
  const error = failure(client.connected());
  const waiting = failure(client.getData("/a"));
  exchange(server.connection, () => token === null ? null : new TextEncoder().encode(token), code);
  await world.settle();
  for (const each of [await error, await waiting]) {
    expect(each).toBeInstanceOf(AuthFailedError);
    expect(each.message).toContain(reason);
    expect(each.message).not.toContain("secret");
  }
  await world.advance(60_000);
  expect(server.connections).toHaveLength(1);
  expect(client.state).toBe("authFailed");
});

test("it does not trust a server that cannot prove that it knows the password", async () => {
  for (const proof of [null, "rspauth=00000000000000000000000000000000"]) {
    const { world, server, client } = await begin();
    const error = failure(client.connected());
    const digest = new DigestServer(systemHasher, seededRandom(3), clientRealm, {});
    exchange(server.connection, () => digest.challenge());
    exchange(server.connection, () => proof === null ? null : new TextEncoder().encode(proof));
    await world.settle();
    expect((await error).message).toContain("does not prove that it knows the password");
  }
});

test("a connection that ends or stalls during the login is followed by another, for the same session", async () => {
  const { world, server, client } = await begin();
  server.connection.close();
  await world.advance(20);
  expect(server.connections).toHaveLength(2);
  expect(server.connection.seen?.sessionId).toBe(0x77n);
  expect(client.connectionFailures).toContain("ended the connection during the login");
  await world.advance(9_100);
  expect(server.connections[1].closed).toBe(true);
  expect(client.connectionFailures).toContain("did not finish the login within 9000 ms");
  serveLogin(server.connection);
  await world.settle();
  expect(client.state).toBe("connected");
});

test("closing during the login ends the client at once", async () => {
  const { server, client } = await begin();
  await client.close();
  expect(client.state).toBe("closed");
  expect(server.connection.closed).toBe(true);
});

test("a login needs a name and a password", () => {
  const world = Object.assign(new FakeWorld(), { hasher: systemHasher });
  for (const wrong of [{ username: "", password: "x" }, { password: "x" }, { username: "bob" }]) {
    expect(() => new Client(world, "h1", { sasl: wrong as typeof sasl })).toThrow(BadArgumentsError);
  }
  expect(() => new Client(new FakeWorld(), "h1", { sasl })).toThrow("needs a hasher");
});

test.each([
  [7, "a reply came with xid 7 during the login"],
  [1, "the reply to the login cannot be decoded"],
])("a server is left if its reply is only the xid %d", async (xid, reason) => {
  const { world, server, client } = await begin();
  server.connection.send((writer) => writer.int(xid));
  await world.settle();
  expect(client.connectionFailures).toContain(reason);
});

/** Takes the part of the npm package `kerberos`: marks what it wraps, and is done after one token. */
function fakeKerberos(): KerberosClient {
  const text = (bytes: string) => Promise.resolve(btoa(bytes));
  return {
    contextComplete: true,
    step: (challenge) => {
      expect(challenge).toBe("");
      return text("ticket");
    },
    wrap: (message) => text(`W${atob(message)}`),
    unwrap: (token) => text(atob(token).slice(1)),
  };
}

describe("by Kerberos", () => {
  const bytes = (text: string) => new TextEncoder().encode(text);
  const serveKerberos = async ({ world, server }: Awaited<ReturnType<typeof begin>>) => {
    for (const [expected, answer] of [["ticket", bytes("W\u0001xyz")], ["W\u0001\0\0\0", null]] as const) {
      exchange(server.connection, (token) => {
        expect(new TextDecoder().decode(token)).toBe(expected);
        return answer;
      });
      await world.settle();
    }
  };

  test("a refused login points to the keytab, not to a password", async () => {
    const { server, client } = await begin({ sasl: kerberosLogin(() => Promise.resolve(fakeKerberos())) });
    const error = failure(client.connected());
    exchange(server.connection, () => null, -115);
    expect((await error).message).toContain("AUTHFAILED): check that the server's keytab");
  });

  test("a slow library logs the client in", async () => {
    const hosts: string[] = [];
    const sasl = kerberosLogin((host) => {
      hosts.push(host);
      return Promise.resolve(fakeKerberos());
    });
    const all = await begin({ sasl });
    await serveKerberos(all);
    expect(all.client.state).toBe("connected");
    expect(hosts).toEqual(["h1"]);
  });

  test("a missing ticket ends the client at its first login, and is retried at later ones", async () => {
    let hasTicket = false;
    const sasl = kerberosLogin(() => hasTicket ? fakeKerberos() : Promise.reject(new Error("no ticket")));
    const refused = await begin({ sasl });
    expect(await failure(refused.client.connected())).toBeInstanceOf(AuthFailedError);

    hasTicket = true;
    const all = await begin({ sasl });
    const { world, server, client } = all;
    await serveKerberos(all);
    hasTicket = false;
    server.connection.close();
    await world.advance(1_000);
    expect(client.state).toBe("disconnected");
    expect(client.connectionFailures).toContain("needs a login: no ticket");
    hasTicket = true;
    await world.advance(2_000);
    await serveKerberos(all);
    expect(client.state).toBe("connected");
  });

  test("a server whose token the library refuses is not trusted", async () => {
    const library = { ...fakeKerberos(), unwrap: () => Promise.reject(new Error("forged")) };
    const { world, server, client } = await begin({ sasl: kerberosLogin(() => library) });
    const error = failure(client.connected());
    exchange(server.connection, () => bytes("token"));
    await world.settle();
    expect((await error).message).toContain("is not trusted: forged");
  });

  test("a server that replies twice to one token is left", async () => {
    const { world, server, client } = await begin({ sasl: kerberosLogin(fakeKerberos) });
    exchange(server.connection, () => bytes("W\u0001"));
    server.connection.send((writer) => writer.int(1));
    await world.settle();
    expect(client.connectionFailures).toContain("a reply came with xid 1 during the login");
  });

  test("a server that replies before the client has sent anything is left", async () => {
    const { world, server, client } = await begin({ sasl: () => new Promise(() => {}) });
    server.connection.send((writer) => writer.int(1));
    await world.settle();
    expect(client.connectionFailures).toContain("during the login");
  });
});

test("kerberosLogin needs a function", () => {
  expect(() => kerberosLogin("zookeeper" as never)).toThrow(BadArgumentsError);
});
