/**
 * The server under test of the interop suite: the compiled Zoon, or Apache's server to check the suite
 * itself.
 */
import { fourLetterWord } from "../../src/local_ensemble/four_letter_word.ts";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { type Flavor, type RunningServer, startServer } from "../kit/processes/server.ts";
import { locateStore } from "../kit/tls/tls_stores.ts";
import { apacheVersions } from "./apache_install.ts";

/** Names of all flavours. */
export const flavors: readonly Flavor[] = [
  "zoon",
  ...apacheVersions.map((each) => `apache-${each}` as const),
];

/**
 * Asks a running server what it is.
 *
 * @throws {Error} If it is a version of Apache that the suites do not know.
 */
export async function askFlavor(server: { host: string; port: number }): Promise<Flavor> {
  const [firstLine] = (await fourLetterWord(server, "srvr")).split("\n");
  if (firstLine.includes("zoon")) return "zoon";
  const version = apacheVersions.find((each) => firstLine.includes(`version: ${each}.`));
  if (version !== undefined) return `apache-${version}`;
  throw new Error(`${server.host}:${server.port} is none of ${flavors.join(", ")}. It says: ${firstLine}`);
}

/** Environment variable that names the {@linkcode Flavor} under test. */
export const targetVariable = "ZOON_INTEROP_TARGET";

/** The flavour under test; Zoon unless the environment says otherwise. */
export const target: Flavor = chosenTarget();

/** zoo.cfg of a server that programs of ours drive: quick ticks, TTL nodes on. */
const clientTestCfg: Record<string, string> = {
  tickTime: "400",
  maxSessionTimeout: "3600000",
  extendedTypesEnabled: "true",
};

/** Settings that Apache takes only as system properties, and Zoon from zoo.cfg. */
const reaperCfg: Record<string, string> = { "znode.container.checkIntervalMs": "300" };

/** How clients reach the server. */
export interface Transport {
  readonly name: string;
  readonly tls?: "TLSv1.2" | "TLSv1.3";
  /** TLS is on the ordinary client port. */
  readonly isUnified?: boolean;
  /** More flags of `zoon server`. */
  readonly flags?: readonly string[];
}

export const usualTransports: readonly Transport[] = [
  { name: "without TLS" },
  { name: "over TLS 1.3", tls: "TLSv1.3" },
];

/** For the clients that depend on how messages are divided into TLS records. */
export const allTransports: readonly Transport[] = [...usualTransports, {
  name: "over TLS 1.2, with port unification and workers",
  tls: "TLSv1.2",
  isUnified: true,
  flags: ["--workers", "2"],
}];

const tlsCfg = {
  "ssl.keyStore.location": locateStore("plain.pem"),
  "ssl.trustStore.location": locateStore("ca.pem"),
  secureClientPortAddress: "127.0.0.1",
  // Only Apache needs these two.
  serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
  "ssl.authProvider": "x509",
};

/** Starts the server under test for programs of ours. Its `address` is that of the transport. */
export async function startTarget(
  { tls, isUnified = false, flags }: Partial<Transport> = {},
): Promise<RunningServer> {
  const start = (cfg = {}) =>
    startServer({ flavor: target, cfg: { ...clientTestCfg, ...cfg }, properties: reaperCfg, flags });
  if (tls === undefined) return await start();
  const secureClientPort = String(await freePort());
  const server = await start({
    ...tlsCfg,
    secureClientPort,
    "ssl.protocol": tls,
    "ssl.enabledProtocols": tls,
    "client.portUnification": String(isUnified),
  });
  return isUnified ? server : Object.assign(server, { address: `${server.host}:${secureClientPort}` });
}

function chosenTarget(): Flavor {
  const name = process.env[targetVariable] ?? "zoon";
  const found = flavors.find((flavor) => flavor === name);
  if (found === undefined) throw new Error(`${targetVariable}=${name}: known are ${flavors.join(", ")}`);
  return found;
}
