import { describe, expect, test } from "bun:test";
import { findIgnoredFlagTopic } from "../../../src/config/java_topics.ts";
import { knownKeys } from "../../../src/config/keys.ts";
import { load } from "../../kit/config/load_config.ts";

const plain = "dataDir=/data\nclientPort=2181\n";
const tls = `${plain}secureClientPort=2281\nssl.keyStore.location=/k\nssl.trustStore.location=/t\n`;
const jaas = "java.security.auth.login.config=/jaas\n";
const members = `${plain}${jaas}initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n` +
  "quorum.auth.enableSasl=true\n";
const kerberos = (name: string, options = "") =>
  `${name} { Krb5LoginModule required principal="z/a" ${options}; };`;
const password = (name: string) => `${name} { M required username="a" password="b" user_a="b"; };`;

/** @returns What the warnings name: first the settings that the server would need, then the others. */
function findNamed(cfg: string, flags: string, sections = kerberos("Server")) {
  const files = { "/jaas": sections, "java.env": `JVMFLAGS="${flags}"` };
  const notices = load({ cfg, files, serverId: 1 }).notices.filter(({ fields }) => "settings" in fields);
  return [true, false].map((isNeeded) =>
    notices.find(({ kind }) => (kind === "security differs") === isNeeded)?.fields.settings
  );
}

describe("a security flag of Java that Zoon ignores", () => {
  test.each([
    ["java.security.krb5.realm", plain + jaas],
    ["sun.security.krb5.principal", plain + jaas],
    ["jdk.tls.server.protocols", tls],
    ["com.sun.security.enableCRLDP", tls],
  ])("matters only to a server that uses its feature: %s", (name, cfg) => {
    expect(findNamed(cfg, `-D${name}=x`)).toEqual([`-D${name}`, undefined]);
    expect(findNamed(cfg === tls ? plain + jaas : tls, `-D${name}=x`)).toEqual([undefined, `-D${name}`]);
  });

  test("matters if either side of the logins between servers uses Kerberos", () => {
    const matters = (server: typeof password, learner: typeof password) =>
      findNamed(
        members,
        "-Djava.security.krb5.kdc=x",
        server("QuorumServer") + learner("QuorumLearner"),
      )[0] !== undefined;
    expect([matters(kerberos, password), matters(password, kerberos), matters(password, password)])
      .toEqual([true, true, false]);
  });

  test("is named without its value, also if only a shell could tell that", () => {
    const flags =
      "-Djava.security.properties=/p -Djavax.net.ssl.trustStorePassword=$(cat /p) -Djava.security.manager";
    expect(findNamed(tls, flags)).toEqual([
      "-Djava.security.properties",
      "-Djavax.net.ssl.trustStorePassword, -Djava.security.manager",
    ]);
  });
});

test("a krb5.conf that only a shell could tell is named, and does not stop the start", () => {
  const flag = "-Djava.security.krb5.conf";
  expect(findNamed(plain + jaas, `${flag}=$(pwd)/k`)).toEqual([flag, undefined]);
  expect(findNamed(plain, `${flag}=$(pwd)/k`)).toEqual([undefined, flag]);
  expect(findNamed(`${plain}${jaas}java.security.krb5.conf=/k\n`, `${flag}=$(pwd)/k`)).toEqual([
    undefined,
    undefined,
  ]);
});

test("flags that are obeyed or harmless are not named", () => {
  const flags =
    "java.security.krb5.conf=/k com.sun.net.ssl.checkRevocation=false sun.security.krb5.debug=true " +
    "javax.net.debug=ssl java.security.egd=x javax.security.auth.useSubjectCredsOnly=false " +
    "sun.security.jgss.native=true jdk.tls.ephemeralDHKeySize=2048 java.io.tmpdir=/t " +
    "jsse.enableSNIExtension=true sun.security.ssl.allowUnsafeRenegotiation=false jdk.tls.acknowledgeCloseNotify=true " +
    "jdk.tls.server.enableSessionTicketExtension=false jdk.tls.maxHandshakeMessageSize=65536";
  expect(findNamed(tls + jaas, flags.replace(/^| /g, " -D"))).toEqual([undefined, undefined]);
});

test.each([
  ['useTicketCache=true ticketCache="/c"', "ticketCache in section QuorumLearner"],
  ["useTicketCache=true renewTGT=true", "renewTGT in section QuorumLearner"],
  ["useKeyTab=true", "useKeyTab without keyTab in section QuorumLearner"],
  ['useKeyTab=true keyTab="/k" renewTGT=true', undefined],
  ["useTicketCache=true renewTGT=false", undefined],
])("an option of a server's own login is named if Zoon ignores it: %s", (options, named) => {
  expect(findNamed(members, "", kerberos("QuorumServer") + kerberos("QuorumLearner", options))[0]).toBe(
    named!,
  );
});

test("kerberos.canonicalizeHostNames gets a warning only if it is on, with Kerberos between servers", () => {
  const warns = (value: string, section: typeof password) =>
    load({
      cfg: members,
      serverId: 1,
      files: { "/jaas": section("QuorumServer") + section("QuorumLearner") },
      environment: { JVMFLAGS: `-Dzookeeper.kerberos.canonicalizeHostNames=${value}` },
    }).notices.some(({ kind }) => kind === "no canonical names");
  expect([warns("True", kerberos), warns("false", kerberos), warns("true", password)]).toEqual([
    true,
    false,
    false,
  ]);
});

test("no key of zoo.cfg counts as a setting that Zoon ignores", () => {
  expect(Object.keys(knownKeys).filter((key) => findIgnoredFlagTopic(key) !== undefined)).toEqual([]);
});
