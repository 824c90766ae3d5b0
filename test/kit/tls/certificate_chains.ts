/** Authorities, servers' certificates, and a zoo.cfg with stores that hold them. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "../config/load_config.ts";
import {
  alternativeNames,
  buildCertificate,
  type CertificateParts,
  commonName,
  ipAddress,
  isAuthority,
  type RawCertificate,
} from "./raw_certificate.ts";
import { makeTempDir } from "../processes/temporary.ts";

type Changes = Partial<CertificateParts>;

export function makeAuthority(name: string, { extensions = [], ...changes }: Changes = {}): RawCertificate {
  return buildCertificate({
    subject: commonName(name),
    extensions: [isAuthority, ...extensions],
    ...changes,
  });
}

/** @returns A certificate for 127.0.0.1. Without a signer, it signs itself. */
export function makeServerCertificate(
  signer: RawCertificate | undefined,
  { extensions = [], ...changes }: Changes = {},
): RawCertificate {
  const names = alternativeNames(ipAddress(127, 0, 0, 1));
  return buildCertificate({
    subject: commonName("zk"),
    signer,
    extensions: [names, ...extensions],
    ...changes,
  });
}

/** The certificates of each store, by its key without the prefix. A key store has the first one's key. */
export type Stores = Readonly<
  Partial<
    Record<"keyStore" | "trustStore" | "client.keyStore" | "server.trustStore", readonly RawCertificate[]>
  >
>;

const linesOfPorts = {
  "ssl.": ["secureClientPort=2281"],
  "ssl.quorum.": ["sslQuorum=true", "initLimit=10", "syncLimit=5"]
    .concat([1, 2, 3].map((id) => `server.${id}=127.0.0.1:288${id}:388${id}`)),
};
export type StorePrefix = keyof typeof linesOfPorts;

/** Writes the stores, and a zoo.cfg that uses them with each prefix. Each file is named after its key. */
export function configureStores(prefixes: readonly StorePrefix[], stores: Stores, ...more: string[]) {
  const directory = makeTempDir();
  const lines = [
    `dataDir=${directory}`,
    "clientPort=2181",
    ...prefixes.flatMap((each) => linesOfPorts[each]),
    ...more,
  ];
  for (const [name, certificates] of Object.entries(stores)) {
    const key = name.endsWith("keyStore") ? certificates[0].key : "";
    writeFileSync(join(directory, name), key + certificates.map(({ cert }) => cert).join(""));
    lines.push(...prefixes.map((prefix) => `${prefix}${name}.location=${join(directory, name)}`));
  }
  const cfg = lines.join("\n");
  writeFileSync(join(directory, "zoo.cfg"), cfg);
  writeFileSync(join(directory, "myid"), "1");
  return { directory, config: load({ cfg, serverId: 1 }).config };
}
