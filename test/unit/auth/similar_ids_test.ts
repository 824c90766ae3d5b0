/** An id stands only for itself: not for one that is longer, shorter or in another case. */
import { expect, test } from "bun:test";
import { Access } from "../../../src/auth/access.ts";
import { DigestAuth } from "../../../src/auth/digest_auth.ts";
import { EnsembleAuth } from "../../../src/auth/ensemble_auth.ts";
import { IpAuth } from "../../../src/auth/ip_auth.ts";
import { SaslAuth } from "../../../src/auth/sasl/sasl_auth.ts";
import { X509Auth } from "../../../src/auth/x509_auth.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { Counter } from "../../../src/metrics/counter.ts";
import { type AuthId, Perms } from "../../../src/protocol/acl.ts";
import { locateStore, readPeerFrom } from "../../kit/tls/tls_stores.ts";
import { utf8 } from "../../kit/storage/txns.ts";

const makeDigestAuth = (superDigest: string | null) =>
  new DigestAuth(systemHasher, { algorithm: "SHA1", superDigest });
const sasl = {
  passwords: {},
  kerberos: undefined,
  superUsers: [],
  anyUserId: "anybody",
  allowsFailed: false,
};
const access = new Access(
  [
    new IpAuth(),
    makeDigestAuth(null),
    new X509Auth(undefined),
    new SaslAuth(systemHasher, seededRandom(1), sasl),
  ],
  false,
);

const allows = (scheme: string, aclId: string, id: string) =>
  access.allows([{ perms: Perms.read, scheme, id: aclId }], Perms.read, [{ scheme, id }]);
const isSuper = (ids: readonly AuthId[] | null) => ids!.some(({ scheme }) => scheme === "super");

/** @returns The id with a character more or less at either end, and in upper and lower case. */
function listSimilarIds(id: string): string[] {
  const ids = [`${id}1`, `1${id}`, id.slice(0, -1), id.slice(1), id.toUpperCase(), id.toLowerCase()];
  return ids.filter((each) => each !== id);
}

/** Checks that `accepts` is true for the id, and for no similar one. */
function expectOnly(id: string, accepts: (id: string) => boolean, more: readonly string[] = []): void {
  expect([id, ...listSimilarIds(id), ...more].filter(accepts)).toEqual([id]);
}

test.each([
  ["x509", "CN=app", ["CN=app-test", "CN=app,O=Other", "OU=test,CN=app", ""]],
  ["digest", "app:aGFzaA==", ["app-test:aGFzaA==", "app:", "app:b3RoZXI=", ""]],
  ["sasl", "app", ["app-test", "app@OTHER.COM", "app/host", ""]],
  ["ip", "10.0.0.12", [""]],
  ["ip", "12:0:0:0:0:0:0:12", [""]],
  ["world", "anyone", []],
])("in scheme %s, %s matches no similar id, in the ACL or at the client", (scheme, id, more) => {
  expectOnly(id, (aclId) => allows(scheme, aclId, id), more);
  if (scheme !== "world") expectOnly(id, (clientId) => allows(scheme, id, clientId), more);
});

test("no id that is similar to the super user's makes a client the super user", () => {
  const certificate = readPeerFrom(locateStore("client.pem"));
  expectOnly(
    "CN=cli,O=Zoon",
    (id) => isSuper(new X509Auth(id).authenticate(new Uint8Array(), "", certificate)),
  );
  expectOnly(
    "super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
    (id) => isSuper(makeDigestAuth(id).authenticate(utf8.encode("super:test"))),
  );
  expectOnly("super", (id) => allows("sasl", "app", id));
});

test("only the id of letAnySaslUserDoX stands for every SASL user", () => {
  expectOnly("anybody", (aclId) => allows("sasl", aclId, "app"));
});

test("an ensemble accepts no name that is similar to its own", () => {
  const counts = { successes: new Counter(), failures: new Counter(), skips: new Counter() };
  expectOnly("prod", (name) => new EnsembleAuth(["prod"], counts).accepts(utf8.encode(name)));
});

test.each([["app", true], ["", false]])("the SASL id %p is valid in an ACL: %p", (id, isValid) => {
  expect(access.provider("sasl")!.isValidAclId(id)).toBe(isValid);
});
