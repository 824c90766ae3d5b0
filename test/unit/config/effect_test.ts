/**
 * What the table of keys promises is true: a key that works changes the configuration, and the server reads
 * all of that.
 */
import { describe, expect, test } from "bun:test";
import { ConfigError } from "../../../src/config/config_error.ts";
import { prometheusProvider } from "../../../src/config/key_rows/monitoring.ts";
import type { KnownKey } from "../../../src/config/keys.ts";
import { workingKeys } from "../../kit/config/key_effect.ts";
import { load } from "../../kit/config/load_config.ts";
import { pickCases, slowTest } from "../../kit/runner/quick_run.ts";
import { listConfigFields } from "./config_fields.ts";

const base = "dataDir=/data\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n";
const members = "server.1=a:1:2\nserver.2=b:1:2\n";
const files = {
  ip: members,
  jaas: `Server { M required user_a="b"; }; ip { M required user_c="d" username="c" password="d"; };
    QuorumServer { M required user_a="b"; }; QuorumLearner { M required username="a" password="b"; };`,
  krb: ["Server", "QuorumServer", "QuorumLearner"]
    .map((section) => `${section} { Krb5LoginModule required principal="zookeeper/a"; };`).join(""),
};
const passwords = "java.security.auth.login.config=jaas";
const kerberos = "java.security.auth.login.config=krb";
const prometheus = `metricsProvider.className=${prometheusProvider}`;

function listStores(prefix: string, ...more: string[]): string[] {
  return ["keyStore", "trustStore", ...more].map((store) => `${prefix}${store}.location=/store`);
}

function listTlsLines(prefix: string): string[] {
  return [...listStores(prefix, "client.keyStore", "server.trustStore"), `${prefix}crl.location=/crl`];
}

/** The lines without which some keys do nothing. The first pattern that matches a key counts. */
const companions: readonly (readonly [keys: RegExp, ...lines: string[]])[] = [
  [/^java\.security\.auth/, passwords],
  [/^quorum\.auth\.kerberos/, kerberos, "quorum.auth.enableSasl=true"],
  [/^quorum\.auth\.server/, passwords, "quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true"],
  [/^quorum\.auth/, passwords, "quorum.auth.enableSasl=true"],
  [/^kerberos|auth_to_local/, kerberos],
  [/sasl/i, passwords],
  [/^enforce\.auth/, "enforce.auth.enabled=true", "enforce.auth.schemes=digest"],
  [/^(ssl\.quorum|sslQuorum|portUnification)/, "sslQuorum=true", ...listTlsLines("ssl.quorum.")],
  [/^(ssl\.|secureClient|client\.port)/, "secureClientPort=1", ...listTlsLines("ssl.")],
  [/^admin\.portUnification/, ...listStores("ssl.quorum.")],
  [/^admin\./, "admin.forceHttps=true", ...listStores("ssl.quorum.")],
  [
    /^metricsProvider\.ssl\.want/,
    prometheus,
    "metricsProvider.httpsPort=1",
    "metricsProvider.ssl.need.client.auth=false",
    ...listStores("metricsProvider.ssl."),
  ],
  [/^metricsProvider/, prometheus, "metricsProvider.httpsPort=1", ...listStores("metricsProvider.ssl.")],
];
/** These keys have no field: they can only stop the start, or cause a warning. */
const onlyChecked: readonly KnownKey[] = ["com.sun.net.ssl.checkRevocation", "fips-mode", "peerType"];
/** One of these is not the default of any key. */
const values = [
  "true",
  "false",
  "yes",
  "no",
  "ip",
  "MD5",
  "gz",
  "observer",
  "want",
  "TLSv1.3",
  "7000",
  "0.5",
  "RULE:[1:$1]",
  "multi_read",
];

/** @returns The configuration without `settings`, which repeats each line. None if it is refused. */
function loadFields(cfg: string): object[] {
  try {
    return [{ ...load({ cfg, serverId: 1, files }).config, settings: undefined }];
  } catch (error) {
    if (error instanceof ConfigError) return [];
    throw error;
  }
}

/** True if two valid files that differ only in this key give different configurations. */
function changesFields(key: KnownKey): boolean {
  const [, ...lines] = companions.find(([keys]) => keys.test(key)) ?? [];
  const usual = `${base}${key === "dynamicConfigFile" ? "" : members}${lines.join("\n")}\n`;
  const others = usual.split("\n").filter((line) => !line.startsWith(`${key}=`)).join("\n");
  let first: object | undefined;
  return [usual, others, ...values.map((value) => `${others}${key}=${value}`)].some((cfg) =>
    loadFields(cfg).some((fields) => !Bun.deepEquals(first ??= fields, fields))
  );
}

describe("a key that works", () => {
  for (const key of pickCases(workingKeys.filter((key) => !onlyChecked.includes(key)))) {
    test(`changes the configuration: ${key}`, () => expect(changesFields(key)).toBe(true));
  }
});

test("a key without effect is not taken for one that works", () => {
  const ignored: KnownKey[] = ["ssl.keyStore.type", "ssl.quorum.sslProvider", "sslQuorumReloadCertFiles"];
  expect([...ignored, ...onlyChecked].filter(changesFields)).toEqual([]);
});

slowTest("every field of the configuration is read by the server", async () => {
  const fields = await listConfigFields();
  expect(fields.length).toBeGreaterThan(70);
  expect(fields.filter(({ isRead }) => !isRead).map(({ path }) => path)).toEqual([]);
}, 300_000);
