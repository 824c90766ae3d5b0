/** Logins on the client port, from the keys of zoo.cfg to the replies. */
import { expect, spyOn, test } from "bun:test";
import { Access } from "../../../src/auth/access.ts";
import type { SaslAuth } from "../../../src/auth/sasl/sasl_auth.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { ServerMetrics } from "../../../src/metrics/server_metrics.ts";
import { Perms } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { clientRealm, DigestClient } from "../../../src/protocol/sasl/digest_md5.ts";
import type { GssContext } from "../../../src/protocol/sasl/gssapi.ts";
import { makeAuthProviders } from "../../../src/server/auth_providers.ts";
import type { Connection } from "../../../src/serving/connection.ts";
import { emptyDisk } from "../../kit/storage/databases.ts";
import { createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";
import { load } from "../../kit/config/load_config.ts";
import { authBody } from "../../kit/serving/request_bodies.ts";
import { environmentWithDisk } from "../../kit/memory/server_environment.ts";

const { ok, authFailed, noAuth, marshallingError, sessionClosedRequireSaslAuth: loginRequired } = ErrorCode;
const files = {
  "/passwords": 'Server { DigestLoginModule required user_ada="secret"; };',
  "/kerberos": 'Server { Krb5LoginModule required principal="zookeeper/h@R"; };',
};
const sasl = "java.security.auth.login.config=/passwords";
const enforced = ["enforce.auth.enabled=true", "enforce.auth.schemes=digest"];

function makeProviders(lines: readonly string[], kerberos?: () => () => GssContext) {
  const { config } = load({ cfg: ["dataDir=/data", ...lines].join("\n"), files });
  return makeAuthProviders(config, { ...environmentWithDisk(emptyDisk()), kerberos }, new ServerMetrics());
}

/** Opens a session at a server with SASL and these lines of zoo.cfg. */
function connect(lines: readonly string[] = []) {
  const bench = new HubBench(lines, 1, [1], new Access(makeProviders([sasl, ...lines]), false));
  const client = bench.session();
  const ask = (code: number, body?: (writer: JuteWriter) => void) => {
    client.request(1, code, body);
    bench.settle();
    return client.take()[0];
  };
  const connection = client.events as Connection;
  return {
    bench,
    client,
    ask,
    connection,
    listSchemes: () => connection.authIds.map(({ scheme }) => scheme),
  };
}

test.each([
  [[], "ip digest"],
  [["DigestAuthenticationProvider.enabled=false"], "ip"],
  [["secureClientPort=2281", "ssl.keyStore.location=/k", "ssl.trustStore.location=/t"], "ip digest x509"],
  [["ensembleAuthName=blue"], "ip digest ensemble"],
  [[sasl], "ip digest sasl"],
])("with %j the schemes are: %s", (lines, schemes) => {
  expect(makeProviders(lines).map(({ scheme }) => scheme).join(" ")).toBe(schemes);
});

test("Kerberos needs its library, and allows no login by password", () => {
  const lines = ["java.security.auth.login.config=/kerberos"];
  expect(() => makeProviders(lines)).toThrow("not available");
  const provider = makeProviders(lines, () => () => ({ close() {} }) as GssContext).at(-1) as SaslAuth;
  expect(provider.beginLogin().step(new Uint8Array()).kind).toBe("refused");
});

test.each(["unknown", "sasl", "x509", "world", "super", null])(
  "an auth request of scheme %p is refused and counted, and ends the connection",
  (scheme) => {
    const { bench, client, ask } = connect();
    using warn = spyOn(silentLogger, "warn");
    expect(ask(OpCode.auth, authBody(scheme, "ada:secret"))).toMatchObject({ error: authFailed, zxid: 0 });
    expect([client.ended, bench.metrics.authFailed.value]).toEqual([true, 1]);
    expect(warn).toHaveBeenCalledWith("Client failed to authenticate", expect.anything());
  },
);

test("an auth request that is cut off adds no id", () => {
  const { ask, listSchemes } = connect();
  expect(ask(OpCode.auth, (body) => body.int(0)).error).toBe(marshallingError);
  expect(listSchemes()).toEqual(["ip"]);
});

test("an id is added and counts as memory once, even if another scheme has the same text", () => {
  const { ask, connection, listSchemes } = connect();
  connection.authIds = [{ scheme: "sasl", id: "127.0.0.1" }];
  ask(OpCode.auth, authBody("ip", ""));
  const { heldBytes } = connection.requests;
  expect(heldBytes).toBeGreaterThan(0);
  ask(OpCode.auth, authBody("ip", ""));
  expect([listSchemes(), connection.requests.heldBytes]).toEqual([["sasl", "ip"], heldBytes]);
});

test.each([
  ["secret", [], ok, ["ip", "sasl"], 0],
  ["secret", ["superUser=ada"], ok, ["ip", "sasl", "super"], 0],
  ["guess", ["superUser=ada"], authFailed, ["ip"], 1],
  ["guess", ["allowSaslFailedClients=true"], ok, ["ip"], 1],
  ["guess", ["allowSaslFailedClients=true", ...enforced], loginRequired, ["ip"], 1],
])("a SASL login with the password %p and %j is answered %d", (password, lines, error, schemes, failures) => {
  const { bench, client, ask, listSchemes } = connect(lines);
  const send = (token: Uint8Array) => ask(OpCode.sasl, (body) => body.buffer(token));
  const digest = new DigestClient(systemHasher, seededRandom(1), clientRealm, "ada", password);
  expect(send(digest.answer(send(digest.first()).body.buffer()!)!)).toMatchObject({ error, zxid: 0 });
  expect([client.ended, listSchemes(), bench.metrics.authFailed.value]).toEqual([
    error !== ok,
    schemes,
    failures,
  ]);
});

test.each([["null", -1], ["cut off", 5]])(
  "a SASL token that is %s ends the connection without a reply",
  (_, length) => {
    const { client, ask } = connect();
    expect(ask(OpCode.sasl, (body) => body.int(length))).toBeUndefined();
    expect(client.ended).toBe(true);
  },
);

test.each(
  [
    ["ping", undefined],
    ["getData", readBody("/")],
    ["create", createBody("/a")],
    ["closeSession", undefined],
  ] as const,
)("with enforce.auth, %s needs a login by a listed scheme", (op, body) => {
  const [stranger, user] = [connect(enforced), connect(enforced)];
  stranger.ask(OpCode.auth, authBody("ip", ""));
  expect(stranger.ask(OpCode[op], body)).toMatchObject({ error: loginRequired, zxid: 0 });
  expect(stranger.client.ended).toBe(true);
  user.ask(OpCode.auth, authBody("digest", "ada:secret"));
  expect(user.ask(OpCode[op], body).error).toBe(ok);
});

test("a read that waits for a write gets no rights from a later login, and takes none away", () => {
  const { bench, client, ask } = connect();
  const owner = bench.session();
  owner.request(1, OpCode.auth, authBody("digest", "ada:secret"));
  owner.request(2, OpCode.create, createBody("/a", 0, [{ perms: Perms.all, scheme: "auth", id: "" }]));
  client.request(1, OpCode.create, createBody("/b"));
  client.request(2, OpCode.getData, readBody("/a"));
  client.request(3, OpCode.auth, authBody("digest", "ada:secret"));
  bench.settle();
  expect(client.take().map(({ error }) => error)).toEqual([ok, noAuth, ok]);
  expect(ask(OpCode.getData, readBody("/a")).error).toBe(ok);
});

test("ClickHouse may send an oversized frame only after a required login, and while it is connected", () => {
  const { ask, connection } = connect(enforced);
  connection.isClickHouse = true;
  expect(connection.onLongFrame(2 ** 21)).toBeNull();
  ask(OpCode.auth, authBody("digest", "ada:secret"));
  expect(connection.onLongFrame(2 ** 21)).not.toBeNull();
  connection.close();
  expect(connection.onLongFrame(2 ** 21)).toBeNull();
});

test("replies that are held back count as their client's memory", () => {
  const { client, connection } = connect();
  const onWithheld = spyOn(connection.memory, "onWithheld");
  client.request(1, OpCode.exists, readBody("/"));
  Object.defineProperty(connection, "isHeld", { value: true });
  connection.flush();
  expect(onWithheld.mock.calls[0][0]).toBeGreaterThan(0);
});

test("no write is taken after one whose session has moved, while earlier replies are pending", () => {
  const { client, connection } = connect();
  client.request(1, OpCode.create, createBody("/a"));
  const submit = spyOn(connection.host, "submitWrite").mockReturnValue(ErrorCode.sessionMoved);
  for (const xid of [2, 3]) client.request(xid, OpCode.create, createBody("/b"));
  expect(submit).toHaveBeenCalledTimes(1);
});
