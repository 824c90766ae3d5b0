/** The server under test and its settings, shared by the suite and the script that runs it. */
import { type Flavor, type RunningServer, type ServerOptions, startServer } from "../kit/processes/server.ts";

/** Environment variables from test/conformance/main.ts to the suite. */
export const environment = {
  /** host:port */
  server: "ZK_CONFORMANCE_SERVER",
  /** A {@linkcode Flavor}; default: found out with `srvr`. */
  flavor: "ZK_CONFORMANCE_FLAVOR",
  /** Number of the process in which sessions start, for a server with several (default: any). */
  process: "ZK_CONFORMANCE_PROCESS",
  /** `1` if tests can start further servers of this flavour. */
  launch: "ZK_CONFORMANCE_LAUNCH",
  /** `1` if the server has {@linkcode suiteCfg} and {@linkcode suiteJvmProps}. */
  prepared: "ZK_CONFORMANCE_PREPARED",
} as const;

/** Credentials of the super user. */
export const superCredentials = "super:test";

/** zoo.cfg lines of a prepared server. */
export const suiteCfg: Record<string, string> = {
  tickTime: "400",
  maxSessionTimeout: "60000",
  extendedTypesEnabled: "true",
  enforceQuota: "true",
  "DigestAuthenticationProvider.superDigest": "super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
};

/** How often the server deletes containers and TTL znodes, in ms. */
export const reaperIntervalMs = 300;

/** System properties for Apache that zoo.cfg cannot set. */
export const suiteJvmProps: Record<string, string> = {
  "znode.container.checkIntervalMs": String(reaperIntervalMs),
};

/** Starts a server of a flavour with the suite's settings, or with others over them. */
export function startPrepared(flavor: Flavor, options: ServerOptions = {}): Promise<RunningServer> {
  const cfg = { ...suiteCfg, ...options.cfg };
  return startServer({ ...options, flavor, cfg, properties: { ...suiteJvmProps, ...options.properties } });
}
