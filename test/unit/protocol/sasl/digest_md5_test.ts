import { describe, expect, test } from "bun:test";
import {
  clientRealm,
  DigestClient,
  type DigestRealm,
  DigestServer,
  quorumRealm,
} from "../../../../src/protocol/sasl/digest_md5.ts";
import { type Random, seededRandom } from "../../../../src/base/random.ts";
import { systemHasher } from "../../../../src/io/system_hasher.ts";
import { countCases } from "../../../kit/quick_run.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const textOf = (token: Uint8Array) => new TextDecoder().decode(token);

/** Randomness that makes a nonce of this text. */
function drawing(nonce: string): Random {
  const raw = new Uint8Array(32);
  raw.set(Uint8Array.fromBase64(nonce));
  const numbers = [...new Uint32Array(raw.buffer)];
  return { uint32: () => numbers.shift() ?? 0 };
}

const passwords: Record<string, string> = {
  bob: "bob secret",
  qp: "qpsecret",
  zoë: "pässwörd",
  'a"b\\': "x,y=z",
};
const server = (random: Random, realm: DigestRealm = clientRealm) =>
  new DigestServer(systemHasher, random, realm, passwords);

describe("a login as it went between Apache and its clients", () => {
  test("on the client port", () => {
    const one = server(drawing("xxI/CjSAWw/u6a6o2ND00L2u8hP7OOORElhvuslf"));
    expect(textOf(one.challenge())).toBe(
      'realm="zk-sasl-md5",nonce="xxI/CjSAWw/u6a6o2ND00L2u8hP7OOORElhvuslf",charset=utf-8,algorithm=md5-sess',
    );
    const outcome = one.verifyResponse(bytes(
      'charset=utf-8,username="bob",realm="zk-sasl-md5",nonce="xxI/CjSAWw/u6a6o2ND00L2u8hP7OOORElhvuslf",' +
        'nc=00000001,cnonce="OA6MHXh6VqTrRk",digest-uri="zookeeper/zk-sasl-md5",maxbuf=65536,' +
        "response=3bab7e8023d62fa342cb0336a670d446,qop=auth",
    ));
    expect(outcome).toEqual({
      kind: "done",
      user: "bob",
      token: bytes("rspauth=bc3f568ba706b237531f18bf4e11b50d"),
    });
  });
});

describe("client and server of ours", () => {
  const login = (user: string, password: string, realm = clientRealm) => {
    const one = server(seededRandom(1), realm);
    const client = new DigestClient(systemHasher, seededRandom(2), realm, user, password);
    return { client, outcome: one.verifyResponse(client.answer(one.challenge())!) };
  };

  test.each(Object.entries(passwords))("agree about user %s", (user, password) => {
    for (const realm of [clientRealm, quorumRealm]) {
      const { client, outcome } = login(user, password, realm);
      expect(outcome).toMatchObject({ user });
      expect(client.isValidServerProof((outcome as { token: Uint8Array }).token)).toBe(true);
      expect(client.isValidServerProof(bytes("rspauth=bc3f568ba706b237531f18bf4e11b50d"))).toBe(false);
    }
  });

  test("a wrong password and an unknown user are refused, and the log says which it was", () => {
    expect(login("bob", "bob").outcome).toEqual({ kind: "refused", reason: "user bob: wrong password" });
    expect(login("eve", "x").outcome).toEqual({
      kind: "refused",
      reason: "no password is configured for user eve",
    });
  });
});

test("an answer to another challenge, realm or service is refused", () => {
  const client = new DigestClient(systemHasher, seededRandom(2), clientRealm, "bob", "bob secret");
  const answer = client.answer(server(seededRandom(1)).challenge())!;
  expect(server(seededRandom(3)).verifyResponse(answer)).toMatchObject({
    reason: expect.stringContaining("nonce is not"),
  });
  expect(server(seededRandom(1), quorumRealm).verifyResponse(answer)).toMatchObject({
    reason: expect.stringContaining("realm"),
  });
});

test("a user who asks to act as another one is refused", () => {
  const client = new DigestClient(systemHasher, seededRandom(2), clientRealm, "bob", "bob secret");
  const answer = textOf(client.answer(server(seededRandom(1)).challenge())!);
  expect(server(seededRandom(1)).verifyResponse(bytes(`${answer},authzid="qp"`))).toEqual({
    kind: "refused",
    reason: "user bob asks to act as qp",
  });
});

test("any input from a peer gives a verdict and no exception", () => {
  const random = seededRandom(7);
  const good = textOf(
    new DigestClient(systemHasher, seededRandom(2), clientRealm, "bob", "bob secret")
      .answer(server(seededRandom(1)).challenge())!,
  );
  for (let round = 0; round < 5000; round++) {
    const token = bytes(good);
    for (let change = random.uint32() % 4 + 1; change > 0; change--) {
      token[random.uint32() % token.length] = random.uint32() & 0xff;
    }
    const outcome = server(seededRandom(1)).verifyResponse(
      token.subarray(0, random.uint32() % (token.length + 1)),
    );
    if ("user" in outcome) expect(outcome.user).toBe("bob");
    else expect(outcome.reason).not.toContain("bob secret");
  }
  expect(server(random).verifyResponse(new Uint8Array(100_000))).toEqual({
    kind: "refused",
    reason: "an oversized token (100000 bytes)",
  });
});

test("a client is not confused by what a server sends", () => {
  const random = seededRandom(9);
  const challenge = server(random).challenge();
  for (let round = 0; round < countCases(5000); round++) {
    const client = new DigestClient(systemHasher, random, clientRealm, "bob", "bob secret");
    const token = challenge.slice(
      0,
      random.uint32() % 3 === 0 ? random.uint32() % challenge.length : undefined,
    );
    for (let change = random.uint32() % 4; change > 0 && token.length > 0; change--) {
      token[random.uint32() % token.length] = random.uint32() & 0xff;
    }
    const step = client.next(token);
    if (step.kind === "send") expect(textOf(step.token)).not.toContain("bob secret");
    else expect(step).toEqual({ kind: "failed", reason: "does not speak DIGEST-MD5" });
    expect(client.next(token).kind).not.toBe("done");
  }
  const client = new DigestClient(systemHasher, random, clientRealm, "bob", "bob secret");
  expect(client.next(bytes(`nonce="${"a".repeat(10_000_000)}"`)).kind).toBe("failed");
});
