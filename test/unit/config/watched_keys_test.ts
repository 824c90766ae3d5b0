/** Each key that works has a test that watches a running server: a row of a table, or a test named here. */
import { expect, test } from "bun:test";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../../packaging/repository.ts";
import type { KnownKey } from "../../../src/config/keys.ts";
import { executableEffects } from "../../e2e/config/all_effects.ts";
import { workingKeys } from "../../kit/config/key_effect.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { simulatedEffects } from "../../simulation/keys/all_effects.ts";

/** A test's title, and the name of the constant or function that sets the key, unless the test does. */
type NamedTest = readonly [title: string, setter?: string];

const sessionTimeouts: NamedTest = ["minSessionTimeout and maxSessionTimeout bound what is granted"];
const multiRead: NamedTest = [
  "a multiRead over multiRead.maxOps or multiRead.maxResponseBytes fails as a whole",
];
const shortNames: NamedTest = ["a server's principal without a realm is in the default realm", "shortNames"];
const adminTls: NamedTest = [
  "admin.portUnification accepts both, and admin.needClientAuth only clients with a trusted certificate",
];
const metricsTls = "metricsProvider.httpsPort opens no port without TLS";

const namedTests: Partial<Record<KnownKey, NamedTest>> = {
  clientPort: ["TTL znodes are created only where Apache would keep them, and those that exist stay"],
  tickTime: ["by default sessions are granted 2 to 20 ticks"],
  minSessionTimeout: sessionTimeouts,
  maxSessionTimeout: sessionTimeouts,
  maxClientCnxns: ["maxClientCnxns closes connections over the limit, and lets one in when another leaves"],
  globalOutstandingLimit: ["once nobody waits, one client may use the whole globalOutstandingLimit again"],
  "multiRead.maxOps": multiRead,
  "multiRead.maxResponseBytes": multiRead,
  availabilityZone: ["tell features, limits and the zone; their Stat is empty"],
  "keeper.disabledFeatures": ["a key turns features off"],
  extendedTypesEnabled: ["without extended types a TTL create is UNIMPLEMENTED and keeps the connection"],
  skipACL: ["skipACL=yes lets everybody do everything but have an invalid ACL"],
  "X509AuthenticationProvider.superUser": [
    "a certificate is a login for snapshots, and lasts no longer than its connection",
  ],
  "java.security.krb5.conf": ["names the configuration of a server and of a shell", "flag"],
  "kerberos.removeHostFromPrincipal": shortNames,
  "kerberos.removeRealmFromPrincipal": shortNames,
  "security.auth_to_local": ["auth_to_local takes Java's regular expressions"],
  "quorum.auth.kerberos.servicePrincipal": [
    "each server logs in to the others, and a principal that is no server is refused",
    "makeQuorumCfg",
  ],
  secureClientPort: ["the console in a server with only a TLS port names the variables that it needs"],
  "audit.enable": ["each change is logged with who asked for it, from where, and whether it was done"],
  "admin.serverPort": ["commands, metrics and probes answer on one port", "server"],
  "admin.forceHttps": ["admin.forceHttps refuses plain HTTP, and snapshots are saved and restored by TLS"],
  "admin.portUnification": adminTls,
  "admin.needClientAuth": adminTls,
  "metricsProvider.className": [metricsTls, "prometheus"],
  "metricsProvider.httpsPort": [metricsTls],
  "metricsProvider.httpPort": [
    "dashboard 10465 and the public alert rules find their series in a real Prometheus",
  ],
};

/** Keys that no test needs to watch, with the reason. */
const excused: Partial<Record<KnownKey, string>> = {
  peerType: "it only causes a warning, since the server.N line decides the role",
};

test("each key that works has a row, a named test or an excuse, and only one of them", () => {
  const withRows = new Set([...simulatedEffects, ...executableEffects].map(({ key }) => key));
  expect([...withRows, ...Object.keys(namedTests), ...Object.keys(excused)].sort()).toEqual(
    workingKeys.toSorted(),
  );
});

/** @returns The statement in which a pattern is first found, from that line on. */
function cutStatement(source: string, line: RegExp): string | undefined {
  const at = source.search(line);
  if (at < 0) return undefined;
  const rest = source.slice(source.lastIndexOf("\n", at) + 1);
  const depth = rest.search(/\S/);
  const lastLine = new RegExp(`^ {0,${depth}}(?:\\}|\\S.*;)$`, "m").exec(rest)!;
  return rest.slice(0, lastLine.index + lastLine[0].length);
}

slowTest("each named test exists, and sets its key", () => {
  // The tests of this folder only parse.
  const sources = globSync("**/*.ts", { cwd: join(root, "test") })
    .map((path) => join(root, "test", path))
    .filter((path) => !path.startsWith(import.meta.dir))
    .map((path) => readFileSync(path, "utf8"));
  const unproven = Object.entries(namedTests).filter(([key, [title, setter]]) => {
    const setsKey = (code = "") =>
      new RegExp(`(?:[\\s"\`]|-D(?:zookeeper\\.)?|\\\\n)${RegExp.escape(key)}(?:=|"?:)`).test(code);
    const source = sources.find((each) => each.includes(`"${title}"`)) ?? "";
    const body = cutStatement(source, new RegExp(RegExp.escape(`"${title}"`)))?.replace(title, "");
    if (setter === undefined) return !setsKey(body);
    const findSetter = (text: string, exported = "") =>
      cutStatement(text, new RegExp(`${exported}(?:const|function) ${setter}\\b`));
    const declaration = findSetter(source) ??
      sources.map((each) => findSetter(each, "export ")).find(Boolean);
    return !(new RegExp(`\\b${setter}\\b`).test(body ?? "") && setsKey(declaration));
  });
  expect(unproven).toEqual([]);
});
