/**
 * The server under test of the interop suite: the compiled Zoon, or Apache's server to check the suite
 * itself.
 */
import { fourLetterWord } from "../../local_ensemble/four_letter_word.ts";
import { type Flavor, type RunningServer, startServer } from "../kit/server.ts";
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
  maxSessionTimeout: "60000",
  extendedTypesEnabled: "true",
};

/** Settings that Apache takes only as system properties, and Zoon from zoo.cfg. */
const reaperCfg: Record<string, string> = { "znode.container.checkIntervalMs": "300" };

/** Starts the server under test for programs of ours. */
export function startTarget(): Promise<RunningServer> {
  return startServer({ flavor: target, cfg: clientTestCfg, properties: reaperCfg });
}

function chosenTarget(): Flavor {
  const name = process.env[targetVariable] ?? "zoon";
  const found = flavors.find((flavor) => flavor === name);
  if (found === undefined) throw new Error(`${targetVariable}=${name}: known are ${flavors.join(", ")}`);
  return found;
}
