/** Finds the keys and certificates that tests use. `test/unit/tls/read_store_test.ts` describes them. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { PeerCertificate } from "../../../src/base/network.ts";
import { readCertificate } from "../../../src/tls/certificate.ts";

export function locateStore(name: string): string {
  return join(import.meta.dir, "../../unit/tls/stores", name);
}

/** @returns The first certificate of a PEM file, as a server knows it after the handshake. */
export function readPeerFrom(path: string): PeerCertificate {
  return readCertificate(new X509Certificate(readFileSync(path)).raw);
}
