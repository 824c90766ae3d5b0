import { concatBytes } from "../../base/bytes.ts";
import type { Hasher } from "../../base/hash.ts";
import type { Random } from "../../base/random.ts";
import type { LoginExchange, MechanismStep } from "./mechanism.ts";

/**
 * Logins with a password: SASL's mechanism DIGEST-MD5 (RFC 2831), as ZooKeeper uses it.
 *
 * 1. The server sends a random nonce.
 * 2. The client sends its user name, and a hash of the nonce and the password.
 * 3. The server checks the hash, and sends one that proves that it knows the password, too.
 *
 * ZooKeeper's choices: quality of protection `auth` (nothing but the login is protected), a new nonce for
 * each login, and a fixed name in place of the host. An attacker who records a login can test passwords
 * against it. TLS prevents that.
 */

/**
 * The realm and service names used in the hashes. Client logins and server-to-server logins use different
 * ones.
 */
export interface DigestRealm {
  /** Realm and host: `zk-sasl-md5` for clients, `zk-quorum-sasl-md5` between servers. */
  readonly name: string;
  /** The service name: `zookeeper` or `zookeeper-quorum`. */
  readonly service: string;
}

export const clientRealm: DigestRealm = { name: "zk-sasl-md5", service: "zookeeper" };

/** The realm of connections between servers. */
export const quorumRealm: DigestRealm = { name: "zk-quorum-sasl-md5", service: "zookeeper-quorum" };

/**
 * The outcome of a login at the server. The reason of a refusal is for the log only: it is not sent to the
 * client.
 */
export type DigestOutcome =
  | { readonly kind: "done"; readonly user: string; readonly token: Uint8Array }
  | { readonly kind: "refused"; readonly reason: string };

const nonceBytes = 30;
const tokenBytesMax = 4096;
const utf8 = new TextEncoder();

/** The server's side of one login. */
export class DigestServer {
  readonly #hasher: Hasher;
  readonly #realm: DigestRealm;
  readonly #passwords: Readonly<Record<string, string>>;
  readonly #nonce: string;
  #tokens = 0;

  /** @param passwords The password of each user. */
  constructor(
    hasher: Hasher,
    random: Random,
    realm: DigestRealm,
    passwords: Readonly<Record<string, string>>,
  ) {
    this.#hasher = hasher;
    this.#realm = realm;
    this.#passwords = passwords;
    this.#nonce = generateNonce(random);
  }

  /** Processes the client's next token. */
  step(token: Uint8Array): DigestOutcome | { readonly kind: "continue"; readonly token: Uint8Array } {
    if (++this.#tokens === 1) return { kind: "continue", token: this.challenge() };
    return this.#tokens === 2
      ? this.verifyResponse(token)
      : makeRefusal("an unexpected token after the login");
  }

  /** The server's first token. It does not depend on what the client sent. */
  challenge(): Uint8Array {
    const { name } = this.#realm;
    return utf8.encode(`realm="${name}",nonce="${this.#nonce}",charset=utf-8,algorithm=md5-sess`);
  }

  /** Checks the client's answer to the challenge. Call it once. */
  verifyResponse(response: Uint8Array): DigestOutcome {
    if (response.length > tokenBytesMax) return makeRefusal(`an oversized token (${response.length} bytes)`);
    const fields = parseFields(new TextDecoder().decode(response));
    if (fields === undefined) return makeRefusal("a token that is not a DIGEST-MD5 response");
    const user = fields.get("username");
    const { name, service } = this.#realm;
    const uri = `${service}/${name}`;
    if (user === undefined) return makeRefusal("no user name");
    const expected = { realm: name, nonce: this.#nonce, nc: "00000001", "digest-uri": uri };
    for (const [key, value] of Object.entries(expected)) {
      if (fields.get(key) !== value) return makeRefusal(`user ${user}: ${key} is not ${value}`);
    }
    if ((fields.get("qop") ?? "auth") !== "auth") return makeRefusal(`user ${user}: qop is not auth`);
    if (!Object.hasOwn(this.#passwords, user)) {
      return makeRefusal(`no password is configured for user ${user}`);
    }
    const login = {
      user,
      realm: name,
      password: this.#passwords[user],
      nonce: this.#nonce,
      cnonce: fields.get("cnonce") ?? "",
      uri,
      // The name that a client asks to act as is only hashed. As in Apache, the client stays `user`.
      authorizationId: fields.get("authzid"),
    };
    // Java's clients hash the name and the password as Latin-1, each if possible. Others hash UTF-8.
    for (const encode of [encodeLatin1OrUtf8, encodeUtf8]) {
      const { response: right, proof } = computeDigests(this.#hasher, login, encode);
      if (equalsInConstantTime(fields.get("response") ?? "", right)) {
        return { kind: "done", user, token: utf8.encode(`rspauth=${proof}`) };
      }
    }
    return makeRefusal(`user ${user}: wrong password`);
  }
}

/** The client's side of one login. */
export class DigestClient implements LoginExchange {
  readonly #hasher: Hasher;
  readonly #realm: DigestRealm;
  readonly #user: string;
  readonly #password: string;
  readonly #cnonce: string;
  #proof: string | undefined = undefined;

  constructor(hasher: Hasher, random: Random, realm: DigestRealm, user: string, password: string) {
    this.#hasher = hasher;
    this.#realm = realm;
    this.#user = user;
    this.#password = password;
    this.#cnonce = generateNonce(random);
  }

  get description(): string {
    return `DIGEST-MD5, user ${JSON.stringify(this.#user)}`;
  }

  /** The first token is empty, since the server speaks first. */
  first(): Uint8Array {
    return new Uint8Array(0);
  }

  next(token: Uint8Array | null): MechanismStep {
    if (this.#proof !== undefined) {
      if (token !== null && this.isValidServerProof(token)) return { kind: "done" };
      return { kind: "failed", reason: "does not prove that it knows the password" };
    }
    if (token === null) return { kind: "failed", reason: "has no SASL users in its JAAS file" };
    const answer = this.answer(token);
    if (answer !== undefined) return { kind: "send", token: answer };
    return { kind: "failed", reason: "does not speak DIGEST-MD5" };
  }

  /** @returns The answer to the server's challenge; undefined if it is not a DIGEST-MD5 challenge. */
  answer(challenge: Uint8Array): Uint8Array | undefined {
    if (challenge.length > tokenBytesMax) return undefined;
    const fields = parseFields(new TextDecoder().decode(challenge));
    const nonce = fields?.get("nonce");
    if (fields === undefined || nonce === undefined) return undefined;
    const realm = fields.get("realm") ?? this.#realm.name;
    const uri = `${this.#realm.service}/${this.#realm.name}`;
    const login = { user: this.#user, realm, password: this.#password, nonce, cnonce: this.#cnonce, uri };
    const { response, proof } = computeDigests(this.#hasher, login, encodeLatin1OrUtf8);
    this.#proof = proof;
    return utf8.encode(
      `charset=utf-8,username="${escapeQuotes(this.#user)}",realm="${escapeQuotes(realm)}",` +
        `nonce="${escapeQuotes(nonce)}",nc=00000001,` +
        `cnonce="${this.#cnonce}",digest-uri="${uri}",maxbuf=65536,response=${response},qop=auth`,
    );
  }

  /** @returns True if the server's last token proves that it knows the password. */
  isValidServerProof(token: Uint8Array): boolean {
    if (token.length > tokenBytesMax) return false;
    const proof = parseFields(new TextDecoder().decode(token))?.get("rspauth");
    return proof !== undefined && this.#proof !== undefined && equalsInConstantTime(proof, this.#proof);
  }
}

function makeRefusal(reason: string): DigestOutcome {
  return { kind: "refused", reason };
}

interface Login {
  readonly user: string;
  readonly realm: string;
  readonly password: string;
  readonly nonce: string;
  readonly cnonce: string;
  readonly uri: string;
  readonly authorizationId?: string;
}

/**
 * @returns The client's response, and the server's proof that it knows the password (RFC 2831, 2.1.2.1 and
 *   2.1.3).
 */
function computeDigests(
  hasher: Hasher,
  { user, realm, password, nonce, cnonce, uri, authorizationId }: Login,
  encode: (text: string) => Uint8Array,
): { response: string; proof: string } {
  const md5 = (bytes: Uint8Array) => hasher.digest("MD5", bytes);
  const secret = md5(concatBytes([`${user}:`, `${realm}:`, password].map(encode)));
  const rest = utf8.encode(
    `:${nonce}:${cnonce}${authorizationId === undefined ? "" : `:${authorizationId}`}`,
  );
  const first = concatBytes([secret, rest]);
  const hashed = (method: string) => {
    const second = utf8.encode(`${method}:${uri}`);
    const text = `${md5(first).toHex()}:${nonce}:00000001:${cnonce}:auth:${md5(second).toHex()}`;
    return md5(utf8.encode(text)).toHex();
  };
  return { response: hashed("AUTHENTICATE"), proof: hashed("") };
}

/** Parses `key=value, key="value"`. @returns Undefined if the text has another form or repeats a key. */
function parseFields(text: string): ReadonlyMap<string, string> | undefined {
  const fields = new Map<string, string>();
  const field = /\s*([A-Za-z][A-Za-z0-9-]*)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^",\s]*))\s*(?:,|$)/y;
  while (field.lastIndex < text.length) {
    const found = field.exec(text);
    if (found === null) return undefined;
    const [, key, inQuotes, bare] = found;
    if (fields.has(key)) return undefined;
    fields.set(key, inQuotes?.replace(/\\(.)/g, "$1") ?? bare);
  }
  return fields;
}

function escapeQuotes(text: string): string {
  return text.replace(/["\\]/g, "\\$&");
}

function encodeUtf8(text: string): Uint8Array {
  return utf8.encode(text);
}

function encodeLatin1OrUtf8(text: string): Uint8Array {
  return /[^\0-\xff]/.test(text) ? encodeUtf8(text) : Uint8Array.from(text, (letter) => letter.charCodeAt(0));
}

function generateNonce(random: Random): string {
  const numbers = Uint32Array.from({ length: Math.ceil(nonceBytes / 4) }, () => random.uint32());
  return new Uint8Array(numbers.buffer, 0, nonceBytes).toBase64();
}

/** Compares in constant time, so that timing does not reveal where the texts differ. */
function equalsInConstantTime(one: string, other: string): boolean {
  let difference = one.length ^ other.length;
  for (let index = 0; index < other.length; index++) {
    difference |= one.charCodeAt(index) ^ other.charCodeAt(index);
  }
  return difference === 0;
}
