import { parseIpv6Groups } from "../base/host.ts";
import type { AuthId } from "../protocol/acl.ts";
import { AuthProvider } from "./auth_provider.ts";

/** Scheme `ip`: an ACL entry names an address or a network `address/bits` (IPAuthenticationProvider). */
export class IpAuth extends AuthProvider {
  readonly scheme = "ip";
  readonly isAuthenticated = false;

  authenticate(_credential: Uint8Array, remoteAddress: string): readonly AuthId[] {
    return [{ scheme: this.scheme, id: remoteAddress }];
  }

  override matches(id: string, aclId: string): boolean {
    const network = parseNetwork(aclId);
    const address = parseIpAddress(id);
    if (network === null || address === null || network.bytes.length !== address.length) return false;
    const { bytes, bits } = network;
    for (let bit = 0; bit < bits; bit += 8) {
      const mask = bits - bit >= 8 ? 0xff : (0xff << (8 - (bits - bit))) & 0xff;
      if (((bytes[bit >> 3] ^ address[bit >> 3]) & mask) !== 0) return false;
    }
    return true;
  }

  isValidAclId(aclId: string): boolean {
    return parseNetwork(aclId) !== null;
  }
}

/** Reads `address` or `address/bits`. @returns Null for anything else. */
function parseNetwork(aclId: string): { readonly bytes: readonly number[]; readonly bits: number } | null {
  const [, address = "", prefix] = /^([^/]*)(?:\/(\d{1,3}))?$/.exec(aclId) ?? [];
  const bytes = parseIpAddress(address);
  if (bytes === null) return null;
  const bits = prefix === undefined ? bytes.length * 8 : Number(prefix);
  return bits <= bytes.length * 8 ? { bytes, bits } : null;
}

/** @returns The 4 or 16 bytes of a numeric address; null for anything else. */
function parseIpAddress(text: string): number[] | null {
  if (text.includes(":")) {
    return parseIpv6Groups(text)?.flatMap((group) => [group >> 8, group & 0xff]) ?? null;
  }
  if (!/^\d{1,3}(?:\.\d{1,3}){3}$/.test(text)) return null;
  const bytes = text.split(".").map(Number);
  return bytes.every((byte) => byte <= 255) ? bytes : null;
}
