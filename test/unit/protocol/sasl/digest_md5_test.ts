import { describe, expect, mock, test } from "bun:test";
import { createHash } from "node:crypto";
import {
  clientRealm,
  DigestClient,
  type DigestRealm,
  DigestServer,
  quorumRealm,
} from "../../../../src/protocol/sasl/digest_md5.ts";
import { type Random, seededRandom } from "../../../../src/base/random.ts";
import { systemHasher } from "../../../../src/io/system_hasher.ts";
import { countCases } from "../../../kit/runner/quick_run.ts";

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
  zoé: "5€",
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

test.each([
  ["zoë", "pässwörd", "G4C5raMUA2tKr3Cm1NDIVTFhYxd//ATTpGu2dZ55", "1a421539a3899580e66b90cdedb43a27", ""],
  ["ivan", "пароль", "YyFitjsmSV7b27VqeYJwddGLEvph8uuLjm9jIx1Z", "43ef7a1eb77a72ed8848726f285bb81f", ""],
  [
    "bob",
    "bob secret",
    "zPoNBPYNUztBoonxKc8vwEjN+1CGVWOpKFllArJ2",
    "826912b8821961650c44c2d17bea2c05",
    ',authzid="bob"',
  ],
  ["zoë", "5€", "HpG3hM77mrl1WaaMd8aMwBcXGKQ5fefZZXdhQp9g", "3b11f28d2731210683e3bdb61aa1c948", ""],
])(
  "the answer of Java's client for %s and the password %s is accepted",
  (user, password, cnonce, hash, more) => {
    const nonce = "xxI/CjSAWw/u6a6o2ND00L2u8hP7OOORElhvuslf";
    const answer = `charset=utf-8,username="${user}",realm="zk-sasl-md5",nonce="${nonce}",nc=00000001,` +
      `cnonce="${cnonce}",digest-uri="zookeeper/zk-sasl-md5",maxbuf=65536,response=${hash},qop=auth${more}`;
    const one = new DigestServer(systemHasher, drawing(nonce), clientRealm, { [user]: password });
    expect(one.verifyResponse(bytes(answer))).toMatchObject({ kind: "done", user });
  },
);

test.each(
  [
    ["zoë", "pässwörd", "latin1", "latin1"],
    ["zoë", "5€", "latin1", "utf8"],
    ["иван", "pässwörd", "utf8", "latin1"],
  ] as const,
)(
  "our client hashes %s and %s as Java does: as %s and %s",
  (user, password, ofUser, ofPassword) => {
    const digest = mock(systemHasher.digest);
    new DigestClient({ digest }, seededRandom(1), clientRealm, user, password).answer(bytes("nonce=a"));
    expect(Buffer.from(digest.mock.calls[0][1]))
      .toEqual(
        Buffer.concat([Buffer.from(`${user}:zk-sasl-md5:`, ofUser), Buffer.from(password, ofPassword)]),
      );
  },
);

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

/** A login up to the client's right answer, which the server has not seen yet. */
function beginLogin(clientSeed = 2) {
  const one = server(seededRandom(1));
  const client = new DigestClient(systemHasher, seededRandom(clientSeed), clientRealm, "bob", "bob secret");
  one.step(client.first());
  return { one, client, answer: textOf(client.answer(one.challenge())!) };
}

test.each([
  [/$/, ',authzid="qp"', "user bob: wrong password"],
  [/username="bob",/, "", "no user name"],
  [/bob/, "toString", "no password is configured for user toString"],
  [/^/, 'username="qp",', "a token that is not a DIGEST-MD5 response"],
  [/qop=auth/, "qop=auth-int", "user bob: qop is not auth"],
  [/nc=00000001/, "nc=00000002", "user bob: nc is not 00000001"],
  [/zookeeper/, "imap", "user bob: digest-uri is not zookeeper/zk-sasl-md5"],
  [/response=\w+,/, "", "user bob: wrong password"],
  [/,qop/, "0,qop", "user bob: wrong password"],
  [/\w,qop/, "x,qop", "user bob: wrong password"],
  [/response=\w/, "response=x", "user bob: wrong password"],
])("a right answer is refused if %p becomes %p", (from, to, reason) => {
  const { one, answer } = beginLogin();
  expect(one.step(bytes(answer.replace(from, to)))).toEqual({ kind: "refused", reason });
});

test("a client that asks to act as another user stays who it is", () => {
  const hash = (...parts: (string | Buffer)[]) =>
    createHash("md5").update(Buffer.concat(parts.map((part) => Buffer.from(part)))).digest();
  const { one, answer } = beginLogin();
  const [nonce, cnonce] = [/\bnonce="(.*?)"/, /cnonce="(.*?)"/].map((field) => field.exec(answer)![1]);
  const secret = hash(hash("bob:zk-sasl-md5:bob secret"), `:${nonce}:${cnonce}:qp`).toHex();
  const request = hash("AUTHENTICATE:zookeeper/zk-sasl-md5").toHex();
  const response = hash(`${secret}:${nonce}:00000001:${cnonce}:auth:${request}`).toHex();
  const asksForQp = answer.replace(/response=\w+/, `response=${response},authzid="qp"`);
  expect(one.step(bytes(asksForQp))).toMatchObject({ kind: "done", user: "bob" });
});

test("a challenge allows one guess", () => {
  const { one, answer } = beginLogin();
  one.step(bytes("guess"));
  expect(one.step(bytes(answer))).toEqual({ kind: "refused", reason: "an unexpected token after the login" });
});

test.each([[4096, true], [4097, false]])("tokens of %d bytes are accepted: %p", (size, isAccepted) => {
  const { one, client, answer } = beginLogin();
  const pad = (text: string) => bytes(text.padEnd(size));
  const { token: proof } = one.verifyResponse(bytes(answer)) as { token: Uint8Array };
  expect(client.answer(pad(textOf(one.challenge()))) !== undefined).toBe(isAccepted);
  expect(one.verifyResponse(pad(answer)).kind === "done").toBe(isAccepted);
  expect(client.isValidServerProof(pad(textOf(proof)))).toBe(isAccepted);
});

test("a client takes no proof that was recorded at another login", () => {
  const { one, answer } = beginLogin();
  const { token: proof } = one.verifyResponse(bytes(answer)) as { token: Uint8Array };
  expect(beginLogin(3).client.isValidServerProof(proof)).toBe(false);
  const early = new DigestClient(systemHasher, seededRandom(2), clientRealm, "bob", "bob secret");
  expect(early.isValidServerProof(proof)).toBe(false);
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
