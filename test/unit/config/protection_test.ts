import { describe, expect, test } from "bun:test";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import type { QuorumTlsConfig, TlsConfig } from "../../../src/config/tls_config.ts";
import { load, refusal } from "../../kit/config/load_config.ts";

const minimal = "dataDir=/data\nclientPort=2181\n";

describe("a key that demands protection which Zoon lacks", () => {
  test.each([
    ["ssl.ocsp=true", "ssl.crl.location=FILE refuses the certificates"],
    ["ssl.quorum.ocsp=TRUE", "ssl.quorum.crl.location=FILE refuses the certificates"],
    ["zookeeper.ssl.ocsp=true", "ssl.crl.location=FILE"],
    ["ssl.authProvider=own", "ssl.authProvider=x509 accepts every certificate"],
    ["ssl.context.supplier.class=com.example.Tls", "keyStore.location and trustStore.location"],
    ["authProvider.1=com.example.Own", "users can log in by SASL, x509 and digest"],
  ])("stops the start, and says what to write instead: %s", (line, instead) => {
    const message = refusal({ cfg: `${minimal}${line}\n` });
    expect(message).toStartWith(`zoo.cfg:3: ${line} asks for `);
    expect(message).toContain(`which Zoon does not have. Replace the line: ${instead}`);
  });

  test("does not stop the start if it names no class", () => {
    const { notices } = load({ cfg: `${minimal}authProvider.1=\n` });
    expect(notices.map(({ fields }) => fields)).toEqual([{ keys: "authProvider.1" }]);
  });

  test("stops the start as a JVM flag, too", () => {
    const environment = { JVMFLAGS: "-Xmx1g -Dzookeeper.ssl.ocsp=true" };
    expect(refusal({ cfg: minimal, environment })).toStartWith(
      "JVMFLAGS: zookeeper.ssl.ocsp=true asks for OCSP certificate checks",
    );
  });

  test("stops the start for a store of Bouncy Castle, with the command that converts it", () => {
    const problem = refusal({ cfg: `${minimal}ssl.keyStore.type=BCFKS\n` });
    expect(problem).toContain('must be PEM, PKCS12 or JKS. "keytool -importkeystore -srcstoretype BCFKS');
  });

  test("stops the start if it is misspelt, as it would protect nothing", () => {
    expect(refusal({ cfg: `${minimal}sslquorum=true\n` })).toBe(
      "zoo.cfg:3: sslquorum=true is not a known key, so this security setting would have no effect: did you mean sslQuorum?",
    );
    expect(load({ cfg: `${minimal}sslquorum=false\n` }).notices).toHaveLength(1);
    expect(refusal({ cfg: `${minimal}sessionRequireClientSaslAuth=true\n` })).toContain(
      "did you mean sessionRequireClientSASLAuth?",
    );
    expect(refusal({ cfg: `${minimal}quorum.auth.serverRequireSASL=true\n` })).toContain(
      "did you mean quorum.auth.serverRequireSasl?",
    );
  });

  test("is suggested by its end", () => {
    const [{ fields }] = load({ cfg: `${minimal}superDigest=super:secret\n` }).notices;
    expect(fields.keys).toBe("superDigest (DigestAuthenticationProvider.superDigest?)");
  });
});

test("a super user that nobody can be is named in the log", () => {
  const warned = (lines: string, files = {}) =>
    load({ cfg: minimal + lines, files }).notices.filter(({ fields }) => "reason" in fields).map((
      { fields },
    ) => `${fields.key}: ${fields.reason}`);
  const superDigest = "DigestAuthenticationProvider.superDigest";
  const good = `${superDigest}=super:lK75jTNcA+U9vtVEw5vB51mj/w4=\n`;
  expect(warned(good)).toEqual([]);
  const clear = warned(`${superDigest}=super:secret\n`);
  expect(clear).toEqual([
    expect.stringContaining(`${superDigest}: the value must be USER:HASH with a base64 SHA1 hash`),
  ]);
  expect(clear[0]).not.toContain("secret");
  expect(warned(`DigestAuthenticationProvider.digestAlg=MD5\n${good}`)).toHaveLength(1);
  expect(warned("X509AuthenticationProvider.superUser=cn=admin, o=x\n")[0]).toContain(
    "in the format that Java uses",
  );
  expect(
    warned("java.security.auth.login.config=/jaas\nsuperUser=bob\nsuperUser.1=eve\n", {
      "/jaas": 'Server { M required user_bob="x"; };',
    }),
  ).toEqual(["superUser: no user named eve can log in"]);
  expect(warned("X509AuthenticationProvider.superUser=CN=admin\n")).toEqual([]);
  const kerberos = { "/jaas": 'Server { Krb5LoginModule required principal="zookeeper/h@R"; };' };
  const users = "java.security.auth.login.config=/jaas\nsuperUser=bob@R\nsuperUser.1=eve\n";
  expect(warned(users, kerberos)).toEqual(["superUser: no user named eve can log in"]);
  expect(warned(`${users}kerberos.removeRealmFromPrincipal=true\n`, kerberos)).toEqual([]);
});

describe("an unknown key below a prefix that guards access", () => {
  const noticesOf = (input: Parameters<typeof load>[0]) =>
    load(input).notices.map(({ message, fields }) => `${message}: ${fields.keys}`);

  test.each([
    "ssl.server.allowedSubjects",
    "ssl.quorum.pinnedKeys",
    "zookeeper.ssl.future",
    "sasl.mechanisms",
    "sasl.clientsMustSign",
    "quorum.auth.audience",
    "kerberos.allowedRealms",
    "enforce.auth.exemptSubnetsOfOperators",
    "metricsProvider.ssl.pinnedKeys",
  ])("lets the server start, and says that security may differ: %s", (key) => {
    const told = "Security may differ from Apache's: Zoon does not know these keys, and ignores them: ";
    expect(noticesOf({ cfg: `${minimal}${key}=x\n` })).toEqual([expect.stringContaining(told + key)]);
  });

  test("is named as a JVM flag, too", () => {
    expect(noticesOf({ cfg: minimal, environment: { JVMFLAGS: "-Dzookeeper.kerberos.future=1" } }))
      .toEqual([expect.stringMatching(/^Security may differ.*: zookeeper.kerberos.future$/)]);
  });

  test("is none of the keys that Apache has there", () => {
    const cfg = `${minimal}sasl.clientconfig=C\nsasl.client.username=u\nkerberos.minReLoginTimeMs=1\n`;
    expect(noticesOf({ cfg }).join()).not.toContain("Security");
  });
});

describe("stores for certificates with a single usage", () => {
  const shared = (prefix: string) => `${prefix}keyStore.location=/k\n${prefix}trustStore.location=/t\n`;
  const base = `${minimal}initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\nsslQuorum=true\n` +
    `secureClientPort=2281\nadmin.forceHttps=true\nadmin.needClientAuth=true\n${shared("ssl.")}${
      shared("ssl.quorum.")
    }`;
  /** @returns Key store and trust store for accepting, and those for dialling. */
  const pathsOf = (tls?: TlsConfig | QuorumTlsConfig) =>
    [tls, tls?.dialStores].flatMap((side) => side ? [side.keyStore.path, side.trustStore?.path] : []).join(
      " ",
    );

  test.each([
    [[], "/k /t"],
    [["client.keyStore.location=/c"], "/k /t /c /t"],
    [["server.trustStore.location=/s"], "/k /s /k /t"],
    [["client.keyStore.location=/c", "server.trustStore.location=/s"], "/k /s /c /t"],
    [["client.keyStore.location=", "server.trustStore.location=", "server.trustStore.type="], "/k /t"],
  ])("replace one store on each side: %j", (lines, paths) => {
    const configWith = (prefix: string) =>
      load({ cfg: base + lines.map((line) => `${prefix}${line}\n`).join(""), serverId: 1 }).config;
    const [clients, servers] = [configWith("ssl."), configWith("ssl.quorum.")];
    expect([pathsOf(clients.tls), pathsOf(clients.ensemble?.tls)]).toEqual([paths, "/k /t"]);
    expect([pathsOf(servers.tls), pathsOf(servers.ensemble?.tls)]).toEqual(["/k /t", paths]);
    expect(servers.http.admin?.tls?.trustStore?.path).toBe("/t");
  });
});

describe.each([
  ["ssl.", "secureClientPort=2281\nssl.clientAuth=none", (config: ServerConfig) => config.tls],
  ["ssl.quorum.", "admin.forceHttps=true", (config: ServerConfig) => config.http.admin?.tls],
  [
    "ssl.quorum.",
    "sslQuorum=true\nadmin.forceHttps=true\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2",
    (config: ServerConfig) => config.ensemble?.tls,
  ],
  [
    "metricsProvider.ssl.",
    "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\nmetricsProvider.httpsPort=7001",
    (config: ServerConfig) => config.http.secureMetrics?.tls,
  ],
])("%sciphersuites, with %j", (prefix, port, readTls) => {
  const inputOf = (suites: string, protocols = "TLSv1.2,TLSv1.3") => ({
    serverId: 1,
    cfg: `${minimal}${port}\n${prefix}keyStore.location=/k\n${prefix}trustStore.location=/t\n` +
      `${prefix}ciphersuites=${suites}\n${prefix}enabledProtocols=${protocols}\n`,
  });
  const [aes128, aes256, chacha] = [
    "TLS_AES_128_GCM_SHA256",
    "TLS_AES_256_GCM_SHA384",
    "TLS_CHACHA20_POLY1305_SHA256",
  ];
  const all = [aes128, aes256, chacha].join(), older = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";

  test.each([
    [all, undefined, "TLSv1.3", []],
    [aes256, undefined, "TLSv1.3", [`${aes128},${chacha}`]],
    [`${older},${all}`, undefined, "TLSv1.2,TLSv1.3", []],
    [older, undefined, "TLSv1.2,TLSv1.3", [all]],
    [older, "TLSv1.2", "TLSv1.2", []],
  ])("%s with the versions %p leaves %s, and warns of %j", (suites, protocols, versions, unlisted) => {
    const { config, notices } = load(inputOf(suites, protocols));
    expect(readTls(config)?.versions.join()).toBe(versions);
    expect(notices.flatMap(({ fields }) => fields.suites ?? [])).toEqual(unlisted);
  });

  test("stops the start if it leaves no version", () => {
    expect(refusal(inputOf(all, "TLSv1.2"))).toContain(
      `TLS 1.3, which is off: set ${prefix}enabledProtocols=TLSv1.3`,
    );
  });
});

describe("TLS for clients", () => {
  const store = "ssl.keyStore.location=/k.p12\nssl.keyStore.password=x\n";

  test("has a port of its own, or the ordinary one", () => {
    const trust = "ssl.trustStore.location=/t.pem\n";
    expect(load({ cfg: `${minimal}secureClientPort=2281\n${store}${trust}` }).config.tls).toEqual({
      prefix: "ssl.",
      port: { host: "", port: 2281 },
      onClientPort: false,
      keyStore: { key: "ssl.keyStore", path: "/k.p12", password: "x", passwordPath: undefined },
      trustStore: { key: "ssl.trustStore", path: "/t.pem", password: "", passwordPath: undefined },
      clientAuth: "need",
      versions: ["TLSv1.2", "TLSv1.3"],
      cipherSuites: undefined,
      revokedPath: undefined,
      checksClientHosts: false,
    });
    const both =
      load({ cfg: `${minimal}client.portUnification=true\n${store}ssl.clientAuth=none\n` }).config.tls;
    expect(both).toMatchObject({
      port: undefined,
      onClientPort: true,
      clientAuth: "none",
      trustStore: undefined,
    });
  });

  test("needs a key, and an authority unless clients need no certificate", () => {
    expect(refusal({ cfg: `${minimal}secureClientPort=2281\n` })).toBe(
      "zoo.cfg:3: secureClientPort=2281 needs this server's key and certificate: add ssl.keyStore.location=FILE",
    );
    expect(refusal({ cfg: `${minimal}secureClientPort=2281\n${store}` })).toContain(
      "but has no trust store: add ssl.trust",
    );
  });

  test("names the line in which a key that it needs is misspelt", () => {
    expect(refusal({ cfg: `${minimal}secureClientPort=2281\nssl.keystore.location=/k.p12\n` })).toEndWith(
      'add ssl.keyStore.location=FILE. zoo.cfg:4 has "ssl.keystore.location": did you mean ssl.keyStore.location?',
    );
  });

  test("checks for revoked certificates where a file lists them", () => {
    const tls = `${minimal}secureClientPort=2281\n${store}ssl.trustStore.location=/t.pem\n`;
    const pathOf = (lines: string) => load({ cfg: tls + lines }).config.tls?.revokedPath;
    const list = "ssl.crl.location=/revoked.pem\n";
    expect([list, `ssl.crl=true\n${list}`, `ssl.crl=false\n${list}`, ""].map(pathOf))
      .toEqual(["/revoked.pem", "/revoked.pem", undefined, undefined]);
    expect(refusal({ cfg: `${tls}ssl.crl=true\n` })).toMatch(/has ssl.crl=true .* add ssl.crl.location=FILE/);
  });

  test("takes the default of ssl.crl from Java's flag, as Apache 3.10 does", () => {
    const tls = `${minimal}secureClientPort=2281\n${store}ssl.trustStore.location=/t.pem\n`;
    const crl = { environment: { JVMFLAGS: "-Dcom.sun.net.ssl.checkRevocation=true" } };
    expect(refusal({ ...crl, cfg: tls })).toMatch(/checkRevocation=true .* add ssl.crl.location=FILE/);
    const pathOf = (lines: string) => load({ ...crl, cfg: tls + lines }).config.tls!.revokedPath;
    expect(["ssl.crl.location=/r.pem", "ssl.crl=false"].map(pathOf)).toEqual(["/r.pem", undefined]);
    expect(load({ ...crl, cfg: minimal }).notices).toEqual([]);
  });

  test("can be enforced by its ids, if clients are asked for certificates", () => {
    const enforced = "enforce.auth.enabled=true\nenforce.auth.schemes=x509\n";
    expect(refusal({ cfg: minimal + enforced })).toContain("asks for scheme x509, which is not available");
    const tls = `secureClientPort=2281\n${store}ssl.trustStore.location=/t.pem\n`;
    expect(load({ cfg: minimal + tls + enforced }).config.auth.enforcedSchemes).toEqual(["x509"]);
    expect(refusal({ cfg: `${minimal}${tls}${enforced}ssl.clientAuth=none` })).toContain("not available");
  });

  test.each([
    ["ssl.protocol=TLSv1.2", { versions: ["TLSv1.2"] }],
    ["ssl.protocol=TLSv1.2\nssl.enabledProtocols=TLSv1.3", { versions: ["TLSv1.3"] }],
    ["ssl.clientAuth=none", { trustStore: undefined }],
    ["ssl.keyStore.passwordPath=/p", { keyStore: { passwordPath: "/p" } }],
    ["ssl.keyStore.passwordPath=", { keyStore: { passwordPath: undefined } }],
  ])("obeys %j", (lines, expected) => {
    const cfg = `${minimal}secureClientPort=2281\n${store}ssl.trustStore.location=/t.pem\n${lines}`;
    expect(load({ cfg }).config.tls).toMatchObject(expected);
  });

  test("has its keys named if no port speaks it", () => {
    expect(load({ cfg: minimal + store }).notices.map(({ fields }) => fields.keys)).toEqual([
      "ssl.keyStore.location, ssl.keyStore.password",
    ]);
  });
});

describe("TLS between servers", () => {
  const ensemble = `${minimal}initLimit=10\nsyncLimit=5\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n`;
  const key = "ssl.quorum.keyStore.location=/k.p12\nssl.quorum.keyStore.password=x\n";
  const trust = "ssl.quorum.trustStore.location=/t.pem\n";
  const tls = (lines: string) =>
    load({ cfg: ensemble + key + trust + lines, serverId: 1 }).config.ensemble?.tls;

  test("is turned on in three steps", () => {
    const plain = { dials: false, takesPlain: true };
    expect(tls("")).toBeUndefined();
    expect(tls("portUnification=true\n")).toEqual({
      ...plain,
      prefix: "ssl.quorum.",
      keyStore: { key: "ssl.quorum.keyStore", path: "/k.p12", password: "x", passwordPath: undefined },
      trustStore: { key: "ssl.quorum.trustStore", path: "/t.pem", password: "", passwordPath: undefined },
      clientAuth: "need",
      versions: ["TLSv1.2", "TLSv1.3"],
      cipherSuites: undefined,
      revokedPath: undefined,
      checksNames: true,
      checksCallers: true,
    });
    expect(tls("sslQuorum=true\nportUnification=true\n")).toMatchObject({ dials: true, takesPlain: true });
    expect(tls("sslQuorum=true\n")).toMatchObject({ dials: true, takesPlain: false });
  });

  test("does not check who connects if it checks no names at all", () => {
    expect(tls("sslQuorum=true\nssl.quorum.clientHostnameVerification=false\n")).toMatchObject({
      checksNames: true,
      checksCallers: false,
    });
    expect(tls("sslQuorum=true\nssl.quorum.hostnameVerification=false\n")).toMatchObject({
      checksNames: false,
      checksCallers: false,
    });
  });

  test("needs a key, and an authority", () => {
    const problem = (lines: string) => refusal({ cfg: ensemble + lines, serverId: 1 });
    expect(problem("sslQuorum=true\n")).toBe(
      "zoo.cfg:8: sslQuorum=true needs this server's key and certificate: add ssl.quorum.keyStore.location=FILE",
    );
    expect(problem(`portUnification=true\n${key}ssl.quorum.clientAuth=none\n`)).toContain(
      "portUnification=true needs a trust store to verify other servers: add ssl.quorum.trustStore.location=FILE",
    );
  });

  test("has its keys named if no server speaks it", () => {
    for (const cfg of [ensemble + key, `${minimal}sslQuorum=true\n${key}`]) {
      expect(load({ cfg, serverId: 1 }).notices.map(({ fields }) => fields.keys)).toContain(
        "ssl.quorum.keyStore.location, ssl.quorum.keyStore.password",
      );
    }
  });
});

describe("TLS on the ports for HTTP", () => {
  const stores = (prefix: string) => `${prefix}keyStore.location=/k\n${prefix}trustStore.location=/t\n`;
  const metrics =
    `${minimal}metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n`;

  test.each([
    [["forceHttps"], false, "none", 0],
    [["forceHttps", "needClientAuth"], false, "need", 0],
    [["portUnification"], true, "none", 0],
    [["portUnification", "needClientAuth"], true, "need", 1],
  ])(
    "with the admin keys %j takes plain text: %p; certificates: %s",
    (keys, takesPlain, clientAuth, warnings) => {
      const cfg = minimal + keys.map((key) => `admin.${key}=true\n`).join("");
      expect(refusal({ cfg })).toContain(`admin.${keys[0]}=true needs this server's key`);
      const { config, notices } = load({ cfg: cfg + stores("ssl.quorum.") });
      const trustStore = clientAuth === "none" ? undefined : { path: "/t" };
      expect(config.http.admin!.tls).toMatchObject({ takesPlain, clientAuth, trustStore });
      expect(notices.filter(({ fields }) => fields.key === "admin.needClientAuth")).toHaveLength(warnings);
    },
  );

  test.each([
    [[], false, "need", undefined],
    [["httpPort=7000"], true, "need", undefined],
    [["httpPort=7001"], false, "need", 7001],
    [["httpPort=0", "httpsPort=0"], false, "need", 0],
    [["ssl.need.client.auth=false"], false, "want", undefined],
    [
      ["ssl.need.client.auth=false", "ssl.want.client.auth=false", "ssl.trustStore.location="],
      false,
      "none",
      undefined,
    ],
  ])(
    "with the metrics keys %j takes plain text: %p; certificates: %s",
    (keys, takesPlain, clientAuth, plainPort) => {
      const lines = ["httpsPort=7000", ...keys].map((key) => `metricsProvider.${key}\n`).join("");
      // This flag does not apply to the metrics port.
      const environment = { JVMFLAGS: "-Dcom.sun.net.ssl.checkRevocation=true" };
      const { http } = load({ cfg: metrics + stores("metricsProvider.ssl.") + lines, environment }).config;
      expect(http.secureMetrics!.tls).toMatchObject({ takesPlain, clientAuth });
      expect(http.metrics?.port).toBe(plainPort);
    },
  );
});

describe("logins by SASL", () => {
  const jaas = 'Server { DigestLoginModule required user_bob="secret" user_super="top"; };';
  const cfg = (lines: string) => `${minimal}java.security.auth.login.config=/jaas.conf\n${lines}`;

  test("have their users from the JAAS file, and the super user's password from the key that wins", () => {
    const lines =
      "SASLAuthenticationProvider.superPassword=new\nsuperUser=bob\nsessionRequireClientSASLAuth=true\n";
    const { config } = load({ cfg: cfg(lines), files: { "/jaas.conf": jaas } });
    expect(config.auth.sasl).toEqual({
      passwords: { bob: "secret", super: "new" },
      superUsers: ["bob"],
      anyUserId: undefined,
      allowsFailed: false,
      kerberos: undefined,
    });
    expect(config.auth.enforcedSchemes).toEqual(["sasl"]);
    expect(config.settings["SASLAuthenticationProvider.superPassword"]).toBe("***");
  });

  test("can be enforced, unlike a scheme that is off", () => {
    const files = { "/jaas.conf": jaas };
    const enforce = cfg(
      "DigestAuthenticationProvider.enabled=false\nenforce.auth.enabled=true\nenforce.auth.schemes=",
    );
    expect(load({ cfg: `${enforce}sasl`, files }).config.auth.enforcedSchemes).toEqual(["sasl"]);
    expect(refusal({ cfg: `${enforce}digest`, files })).toContain("digest, which is not available");
  });

  test("are off with a file for clients alone, unless they are demanded", () => {
    const files = { "/jaas.conf": "Client { M required; };" };
    expect(load({ cfg: cfg(""), files }).config.auth.sasl).toBeUndefined();
    expect(refusal({ cfg: cfg("sasl.serverconfig=Own"), files })).toContain("needs a section Own");
    expect(refusal({ cfg: cfg("sessionRequireClientSASLAuth=true\n"), files })).toContain(
      "needs a section Server, which is missing from /jaas.conf",
    );
  });

  test("stop the start if the file is missing, broken, without users or principal", () => {
    const of = (text: string) => refusal({ cfg: cfg(""), files: { "/jaas.conf": text } });
    expect(refusal({ cfg: cfg("") })).toContain("/jaas.conf does not exist");
    expect(refusal({ cfg: cfg("fips-mode=true\n"), files: { "/jaas.conf": jaas } })).toContain(
      "use certificates",
    );
    expect(of("Server {")).toBe("/jaas.conf:1: expected a login module or }, found the end of the file");
    expect(of("Server { M required; };")).toContain("has no user in section Server");
    expect(of("Server { com.sun.security.auth.module.Krb5LoginModule required; };")).toContain(
      'has no principal="…"',
    );
  });

  test("are by Kerberos if the section says so", () => {
    const text =
      'Server { a.Krb5LoginModule required useKeyTab=true keyTab="/k" principal="zookeeper/h@R"; };';
    const { config } = load({
      cfg: cfg("kerberos.removeHostFromPrincipal=true\nfips-mode=true\n"),
      files: { "/jaas.conf": text },
    });
    expect(config.auth.sasl).toMatchObject({
      passwords: {},
      kerberos: { principal: "zookeeper/h@R", keyTab: "/k", removesHost: true, removesRealm: false },
    });
  });
});

describe("logins between servers", () => {
  const ensemble = `${minimal}initLimit=10\nsyncLimit=5\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n` +
    "java.security.auth.login.config=/jaas.conf\n";
  const learner = 'QuorumLearner { DigestLoginModule required username="qp" password="secret"; };';
  const server = 'QuorumServer { DigestLoginModule required user_qp="secret"; };';
  const sasl = (lines: string, text = server + learner) =>
    load({ cfg: ensemble + lines, files: { "/jaas.conf": text }, serverId: 1 }).config.ensemble?.sasl;
  const problem = (lines: string, text = server + learner) =>
    refusal({ cfg: ensemble + lines, files: { "/jaas.conf": text }, serverId: 1 });
  const kerberos = 'Krb5LoginModule required principal="zkquorum/a@R";';
  const enable = "quorum.auth.enableSasl=true\n";
  const learnerRequires = "quorum.auth.learnerRequireSasl=true\n";
  const serverRequires = "quorum.auth.serverRequireSasl=true\n";

  test("are turned on in three steps", () => {
    const users = {
      user: { username: "qp", password: "secret" },
      passwords: { qp: "secret" },
      kerberos: undefined,
    };
    expect(sasl("")).toBeUndefined();
    expect(sasl(enable)).toEqual({ logsIn: false, demandsLogin: false, ...users });
    expect(sasl(enable + learnerRequires)).toEqual({ logsIn: true, demandsLogin: false, ...users });
    expect(sasl(enable + learnerRequires + serverRequires)).toEqual({
      logsIn: true,
      demandsLogin: true,
      ...users,
    });
  });

  test("may be by Kerberos", () => {
    const module = (principal: string) =>
      `a.Krb5LoginModule required useKeyTab=true keyTab="/k" principal="${principal}";`;
    const text = `QuorumServer { ${module("zkquorum/a@R")} }; QuorumLearner { ${module("learner/a@R")} };`;
    const lines = `${enable}quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST\nfips-mode=true\n`;
    expect(sasl(lines, text)).toEqual({
      logsIn: false,
      demandsLogin: false,
      user: { principal: "learner/a@R", keyTab: "/k", target: "zkquorum/_HOST" },
      passwords: {},
      kerberos: { principal: "zkquorum/a@R", keyTab: "/k" },
    });
  });

  test("may have sections of other names", () => {
    const contexts = "quorum.auth.learner.saslLoginContext=L\nquorum.auth.server.saslLoginContext=S\n";
    const text = (server + learner).replace("QuorumServer", "S").replace("QuorumLearner", "L");
    expect(sasl(enable + contexts, text)?.passwords).toEqual({ qp: "secret" });
  });

  test.each([
    [
      learnerRequires,
      undefined,
      "zoo.cfg:9: quorum.auth.learnerRequireSasl=true needs quorum.auth.enableSasl=true",
    ],
    [enable + serverRequires, undefined, "serverRequireSasl=true needs quorum.auth.learnerRequireSasl=true"],
    [enable, server, "enableSasl=true needs a section QuorumLearner, which is missing from /jaas.conf"],
    [enable, learner, "needs a section QuorumServer, which is missing from /jaas.conf"],
    [enable, `${learner}QuorumServer { M required; };`, "/jaas.conf: section QuorumServer has no user"],
    [
      enable,
      `${server}QuorumLearner { M required; };`,
      '/jaas.conf: section QuorumLearner has no username="',
    ],
    [enable, `${learner}QuorumServer { Krb5LoginModule required; };`, 'QuorumServer has no principal="'],
    [`${enable}fips-mode=true\n`, undefined, "fips-mode=true forbids SASL password logins"],
    [`${enable}fips-mode=true\n`, `${learner}QuorumServer { ${kerberos} };`, "forbids SASL password logins"],
    [`${enable}fips-mode=true\n`, `${server}QuorumLearner { ${kerberos} };`, "forbids SASL password logins"],
    [`${enable}quorum.auth.server.saslLoginContext=S\n`, undefined, "saslLoginContext=S needs a section S"],
  ])("stop the start if something is missing: %j", (lines, text, message) => {
    expect(problem(lines, text)).toContain(message);
    expect(problem(lines, text)).not.toContain("secret");
  });

  test("mean nothing to a server that is alone", () => {
    expect(load({ cfg: `${minimal}${enable}` }).config.ensemble).toBeUndefined();
  });
});

test.each([
  ["admin.serverAddress=10.0.0.1", "10.0.0.1"],
  ["admin.enableServer=true\nclientPortAddress=10.0.0.1", ""],
])("with %j the admin port listens on %p", (lines, host) => {
  expect(load({ cfg: minimal + lines }).config.http.admin!.host).toBe(host);
});

test.each([
  ["", false],
  ["admin.serverAddress=127.0.0.1", true],
  ["admin.serverPort=0\nmetricsProvider.httpPort=0", true],
  ["admin.forceHttps=true\nssl.quorum.keyStore.location=/k.pem\nssl.quorum.trustStore.location=/t.pem", true],
])("with the admin port's number and %j, metrics have a listener of their own: %p", (lines, isOwn) => {
  const provider =
    "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
  const { config } = load({ cfg: `${minimal}${provider}\nadmin.serverPort=7000\n${lines}\n` });
  expect(config.http.metrics !== undefined).toBe(isOwn);
});

test("an empty address of an HTTP port gets a warning", () => {
  const { notices } = load({ cfg: `${minimal}admin.serverAddress=\n` });
  expect(notices.map(({ message }) => message).join()).toContain("An empty address means 127.0.0.1");
});
