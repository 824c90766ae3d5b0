import { isCertificateSubject } from "../base/subject.ts";
import type { JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";

/** Permission bits of an ACL entry (ZooDefs.Perms). */
export const Perms = { read: 1, write: 2, create: 4, delete: 8, admin: 16, all: 31 } as const;

/**
 * A scheme, such as `digest`, and an id in that scheme. Identifies an authenticated client or an ACL grantee.
 */
export interface AuthId {
  readonly scheme: string | null;
  readonly id: string | null;
}

/** One entry of an access control list. */
export interface Acl extends AuthId {
  /** Sum of {@link Perms}. It is not validated: 0 is legal. */
  readonly perms: number;
}

/** Everybody has all permissions. */
export const openAcl: readonly Acl[] = [{ perms: Perms.all, scheme: "world", id: "anyone" }];

/** Everybody may read. */
export const readAcl: readonly Acl[] = [{ perms: Perms.read, scheme: "world", id: "anyone" }];

/** Matches `user:` followed by a base64 digest of 16, 20, 28, 32, 48 or 64 bytes. */
const digestId = /^[^:]*:(?:[\w+/]{22}==|[\w+/]{27}=|[\w+/]{38}==|[\w+/]{43}=|[\w+/]{64}|[\w+/]{86}==)$/;

/**
 * @returns Why no client can have the id of an ACL entry; undefined if one may have it. Never repeats the id,
 *   as it may be a password.
 */
export function findIdProblem({ scheme, id }: AuthId): string | undefined {
  if (scheme === "digest" && !digestId.test(id ?? "")) {
    return "a digest id must be the user name and the password's hash, as printed by `zoon shell digest user:password`";
  }
  if (scheme === "x509" && !isCertificateSubject(id ?? "")) {
    return "an x509 id must be a certificate's subject in Java's format, such as CN=bob,O=Example";
  }
  return undefined;
}

export function decodeAcl(reader: JuteReader): Acl {
  return { perms: reader.int(), scheme: reader.string(), id: reader.string() };
}

export function encodeAcl(writer: JuteWriter, acl: Acl): void {
  writer.int(acl.perms);
  writer.string(acl.scheme);
  writer.string(acl.id);
}

/** The client and the shell share this text, so that the shell can recognize and drop a duplicate warning. */
export function formatIdWarning(problem: string): string {
  return `An ACL entry lets nobody in: ${problem}`;
}
