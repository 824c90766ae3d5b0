import { expect, test } from "bun:test";
import { Access } from "../../../src/auth/access.ts";
import { DigestAuth } from "../../../src/auth/digest_auth.ts";
import { SaslAuth } from "../../../src/auth/sasl/sasl_auth.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { Perms } from "../../../src/protocol/acl.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { clientRealm, DigestClient } from "../../../src/protocol/sasl/digest_md5.ts";
import { EventType } from "../../../src/protocol/watch_event.ts";
import { WithheldEvents } from "../../../src/watch/withheld_events.ts";
import { type BenchClient, createBody, HubBench, type Sent } from "../../kit/serving/hub_bench.ts";
import { authBody } from "../../kit/serving/request_bodies.ts";

const passwords = { ada: "secret" };

/** Each logs a user in. @returns The replies and events from its last request on. */
const logins: Record<string, (bench: HubBench, client: BenchClient, user: string) => Sent[]> = {
  digest(bench, client, user) {
    client.request(Xid.auth, OpCode.auth, authBody("digest", `${user}:secret`));
    bench.settle();
    return client.take();
  },
  sasl(bench, client, user) {
    const send = (token: Uint8Array) => {
      client.request(1, OpCode.sasl, (body) => body.buffer(token));
      bench.settle();
      return client.take();
    };
    const digest = new DigestClient(systemHasher, seededRandom(1), clientRealm, user, "secret");
    return send(digest.answer(send(digest.first())[0].body.buffer()!)!);
  },
};

function makeBenchWithSasl(): HubBench {
  const settings = {
    passwords,
    kerberos: undefined,
    superUsers: [],
    anyUserId: undefined,
    allowsFailed: false,
  };
  const providers = [
    new SaslAuth(systemHasher, seededRandom(2), settings),
    new DigestAuth(systemHasher, { algorithm: "SHA1", superDigest: null }),
  ];
  return new HubBench([], 1, [1], new Access(providers, false));
}

/** Sets watches on data, existence and children, as a client does that has seen this zxid. */
function restoreWatches(client: BenchClient, paths: readonly string[], zxid = 0): void {
  client.request(Xid.setWatches, OpCode.setWatches, (body) => {
    body.longNumber(zxid);
    for (let kind = 0; kind < 3; kind++) body.vector(paths, (writer, path) => writer.string(path));
  });
}

test.each(Object.keys(logins))("a login by %s frees the withheld events that its user may read", (scheme) => {
  const bench = makeBenchWithSasl();
  const logIn = (client: BenchClient, user: string, by = scheme) =>
    logins[by](bench, client, user).filter(({ xid }) => xid === Xid.notification).length;
  const owner = bench.session();
  logIn(owner, "ada");
  owner.request(2, OpCode.create, createBody("/a", 0, [{ perms: Perms.all, scheme: "auth", id: "" }]));
  bench.settle();

  const client = bench.session();
  restoreWatches(client, ["/a"]);
  bench.settle();
  expect(client.take().map(({ xid }) => xid)).toEqual([Xid.setWatches]);
  expect(bench.watches.bytes).toBeGreaterThan(0);
  expect(logIn(client, "bob", "digest")).toBe(0);
  expect(logIn(client, "ada")).toBe(3);
  expect(logIn(client, "carl", "digest")).toBe(0);
  expect(bench.watches.bytes).toBe(0);
});

test("a persistent watch drops the events that its client may not read", () => {
  const bench = makeBenchWithSasl();
  const [owner, client] = [bench.session(), bench.session()];
  restoreWatches(client, []);
  client.request(1, OpCode.addWatch, (body) => {
    body.string("/a");
    body.int(0);
  });
  logins.digest(bench, owner, "ada");
  owner.request(2, OpCode.create, createBody("/a", 0, [{ perms: Perms.all, scheme: "auth", id: "" }]));
  bench.settle();
  expect(logins.digest(bench, client, "ada").map(({ xid }) => xid)).toEqual([Xid.setWatches, 1, Xid.auth]);
});

test.each([["/a", [EventType.nodeCreated]], ["/gone", [EventType.nodeDeleted, EventType.nodeDeleted]]])(
  "a client that saw the last txn and restores its watches on %s gets the events %j",
  (path, types) => {
    const bench = new HubBench();
    const client = bench.session();
    client.request(1, OpCode.create, createBody("/a"));
    bench.settle();
    restoreWatches(client, [path], client.take()[0].zxid);
    bench.settle();
    expect(client.take().slice(0, -1).map(({ body }) => body.int())).toEqual(types);
  },
);

test("the ACL of a withheld event counts as its memory", () => {
  const events = new WithheldEvents();
  events.add({ type: EventType.nodeCreated, path: "/a" }, 1, [{
    perms: 1,
    scheme: "sasl",
    id: "x".repeat(1000),
  }]);
  expect(events.bytes).toBeGreaterThan(1000);
});
