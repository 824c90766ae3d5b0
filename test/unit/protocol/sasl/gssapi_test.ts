import { expect, test } from "bun:test";
import { SaslAuth } from "../../../../src/auth/sasl/sasl_auth.ts";
import { seededRandom } from "../../../../src/base/random.ts";
import { systemHasher } from "../../../../src/io/system_hasher.ts";
import {
  GssapiClient,
  GssapiServer,
  type GssContext,
  GssError,
} from "../../../../src/protocol/sasl/gssapi.ts";

const bytes = (text: string) => new TextEncoder().encode(text);

/**
 * Stands in for the Kerberos library. It accepts fixed tokens, and wraps a message by putting a mark in
 * front.
 */
class FakeContext implements GssContext {
  readonly peer = "ada/laptop@ZOON.TEST";
  readonly ownRealm = "ZOON.TEST";
  isEstablished = false;
  closedTimes = 0;
  readonly #script: [expected: string, reply: string][];

  constructor(script: [expected: string, reply: string][]) {
    this.#script = script;
  }

  step(token: Uint8Array): Uint8Array {
    const [expected, reply] = this.#script.shift() ?? ["", ""];
    if (new TextDecoder().decode(token) !== expected) throw new GssError("not genuine");
    this.isEstablished = this.#script.length === 0;
    return bytes(reply);
  }

  wrap(message: Uint8Array): Uint8Array {
    return new Uint8Array([0x57, ...message]);
  }

  unwrap(token: Uint8Array): Uint8Array {
    if (token[0] !== 0x57) throw new GssError("not genuine");
    return token.slice(1);
  }

  close(): void {
    this.closedTimes++;
  }
}

/** With and without a proof of the server's: Java's clients do not ask for one. */
const exchanges: [client: [string, string][], server: [string, string][]][] = [
  [[["", "request"], ["proof", ""]], [["request", "proof"]]],
  [[["", "request"]], [["request", ""]]],
  // The library may need more rounds, with an empty token among them.
  [[["", "request"], ["more", ""], ["proof", ""]], [["request", "more"], ["", "proof"]]],
];

test.each(exchanges)(
  "client and server agree, and free their contexts",
  async (clientScript, serverScript) => {
    const [ours, theirs] = [new FakeContext([...clientScript]), new FakeContext([...serverScript])];
    const client = new GssapiClient(ours, "zookeeper/h");
    const server = new GssapiServer(theirs);
    let token = await client.first();
    for (let round = 0; round < 5; round++) {
      const step = server.step(token);
      const next = await client.next(step.kind === "continue" ? step.token : null);
      if (next.kind === "send") {
        token = next.token;
        continue;
      }
      expect(next).toEqual({ kind: "done" });
      expect(step).toEqual({ kind: "done", principal: "ada/laptop@ZOON.TEST" });
      expect([ours.closedTimes, theirs.closedTimes]).toEqual([1, 1]);
      return;
    }
    throw new Error("the login does not end");
  },
);

test("a server refuses passwords, forgeries, security layers and a second login", () => {
  const server = () => new GssapiServer(new FakeContext([["request", ""]]));
  expect(server().step(bytes(""))).toMatchObject({ reason: expect.stringContaining("DIGEST-MD5") });
  expect(server().step(bytes("forged"))).toEqual({ kind: "refused", reason: "not genuine" });
  for (const choice of ["forged", "W\u0002", "W"]) {
    const context = new FakeContext([["request", ""]]);
    const one = new GssapiServer(context);
    expect(one.step(bytes("request")).kind).toBe("continue");
    expect(one.step(bytes(choice)).kind).toBe("refused");
    expect(one.step(bytes("W\u0001")).kind).toBe("refused");
    expect(context.closedTimes).toBe(1);
  }
});

test.each(["", "ada/laptop@ZOON.TEST", "root"])(
  "a client that asks to act as %p is who its ticket says",
  (name) => {
    const server = new GssapiServer(new FakeContext([["request", ""]]));
    server.step(bytes("request"));
    expect(server.step(bytes(`W\u0001\0\0\0${name}`))).toEqual({
      kind: "done",
      principal: "ada/laptop@ZOON.TEST",
    });
  },
);

test("a client leaves a server that it cannot trust", async () => {
  const begun = async () => {
    const client = new GssapiClient(new FakeContext([["", "request"], ["proof", ""]]), "zookeeper/h");
    await client.first();
    return client;
  };
  expect(await (await begun()).next(bytes("forged"))).toEqual({
    kind: "failed",
    reason: "is not trusted: not genuine",
  });
  expect(await (await begun()).next(null)).toMatchObject({ kind: "failed" });
  const client = await begun();
  await client.next(bytes("proof"));
  expect(await client.next(bytes("W\u0004"))).toEqual({ kind: "failed", reason: "demands a security layer" });
});

test("a client frees its context after a forgery, and names the server", async () => {
  const context = new FakeContext([["proof", ""]]);
  const client = new GssapiClient(context, "zookeeper/h");
  await client.next(bytes("forged"));
  expect([context.closedTimes, client.description]).toEqual([1, "Kerberos, server zookeeper/h"]);
});

test.each([
  [false, false, "ada/laptop@ZOON.TEST"],
  [true, false, "ada@ZOON.TEST"],
  [false, true, "ada/laptop"],
  [true, true, "ada"],
])("a principal becomes a user: without host %p, without realm %p", (removesHost, removesRealm, user) => {
  const settings = {
    passwords: {},
    superUsers: ["ada"],
    anyUserId: undefined,
    allowsFailed: false,
    kerberos: {
      principal: "zookeeper/a",
      keyTab: undefined,
      removesHost,
      removesRealm,
      rules: ["DEFAULT"] as const,
    },
  };
  const auth = new SaslAuth(
    systemHasher,
    seededRandom(1),
    settings,
    () => new FakeContext([["request", ""]]),
  );
  expect(auth.beginLogin().step(bytes("forged"))).toEqual({ kind: "refused", reason: "not genuine" });
  const login = auth.beginLogin();
  expect(login.step(bytes("request")).kind).toBe("continue");
  const ids = [{ scheme: "sasl", id: user }, ...(user === "ada" ? [{ scheme: "super", id: "" }] : [])];
  expect(login.step(bytes("W\u0001"))).toEqual({ kind: "done", token: null, ids });
});
