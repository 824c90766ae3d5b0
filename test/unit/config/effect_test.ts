/**
 * What the table of keys promises is true: a key that works changes the configuration, and the server reads
 * all of that.
 */
import { describe, expect, test } from "bun:test";
import { type KnownKey, knownKeys } from "../../../src/config/keys.ts";
import { load } from "../../kit/load_config.ts";
import { pickCases, slowTest } from "../../kit/quick_run.ts";
import { listConfigFields } from "./config_fields.ts";

const base = "dataDir=/data\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n";
const members = "server.1=a:1:2\nserver.2=b:1:2\n";
const jaas =
  'QuorumServer { M required user_a="b"; }; QuorumLearner { M required username="a" password="b"; };';
const krb = 'Server { Krb5LoginModule required principal="zookeeper/a"; };';
/** Keys that only do something beside another line. */
const needs: Partial<Record<KnownKey, string>> = {
  "kerberos.removeHostFromPrincipal": "java.security.auth.login.config=krb",
  "kerberos.removeRealmFromPrincipal": "java.security.auth.login.config=krb",
  "security.auth_to_local": "java.security.auth.login.config=krb",
  "quorum.auth.learner.saslLoginContext": "quorum.auth.enableSasl=true\njava.security.auth.login.config=jaas",
  "quorum.auth.server.saslLoginContext": "quorum.auth.enableSasl=true\njava.security.auth.login.config=jaas",
  "enforce.auth.schemes": "enforce.auth.enabled=true",
  ...Object.fromEntries(
    Object.keys(knownKeys).filter((key) => /^ssl\.|^X509/.test(key)).map((key) => [
      key,
      "secureClientPort=1\nssl.keyStore.location=/k\nssl.trustStore.location=/t",
    ]),
  ),
};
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

/** What becomes of a configuration: it, or why it is refused. */
function outcome(cfg: string): unknown {
  try {
    return load({ cfg, serverId: 1, files: { ip: members, jaas, krb } });
  } catch (error) {
    return (error as Error).message;
  }
}

describe("a key that works", () => {
  for (const [key, row] of pickCases(Object.entries(knownKeys))) {
    if ("isMissed" in row) continue;
    test(`has an effect: ${key}`, () => {
      const lines = key === "dynamicConfigFile" ? base : base + members;
      const before = `${lines}${needs[key as KnownKey] ?? ""}\n`.replace(new RegExp(`^${key}=.*\n`, "m"), "");
      const differs = (value: string) =>
        row.schema().safeParse(value).success &&
        !Bun.deepEquals(outcome(before), outcome(`${before}${key}=${value}\n`));
      expect(values.some(differs)).toBe(true);
    });
  }
});

slowTest("every field of the configuration is read by the server", async () => {
  const fields = await listConfigFields();
  expect(fields.length).toBeGreaterThan(70);
  expect(fields.filter(({ isRead }) => !isRead).map(({ path }) => path)).toEqual([]);
}, 300_000);
