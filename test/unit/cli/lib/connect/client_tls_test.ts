import { describe, expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { loadTlsOptions } from "../../../../../cli/lib/connect/client_tls.ts";
import { CliError } from "../../../../../cli/lib/kit/errors.ts";
import { collectPrinted } from "../../../../kit/printed.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";
import { locateStore } from "../../../../kit/tls/tls_stores.ts";

/** As in zkCli.sh, a space ends a flag. So the path must not contain that of the clone. */
const locateForJava = (name: string) => relative(process.cwd(), locateStore(name));

describe("TLS of commands", () => {
  test("is off unless something asks for it", () => {
    expect(loadTlsOptions({})).toBeUndefined();
    expect(loadTlsOptions({ ZOON_TLS: "false" })).toBeUndefined();
    expect(loadTlsOptions({ ZOON_TLS: "true" })).toEqual({});
  });

  test("takes authority, certificate and key from files of any format", () => {
    for (const ca of ["ca.pem", "openssl_trust.p12", "trust.jks"]) {
      const options = loadTlsOptions({ ZOON_CA: locateStore(ca), ZOON_KEY_PASSWORD: "changeit" });
      expect(options?.ca).toHaveLength(1);
    }
    for (const cert of ["client.pem", "keytool.p12"]) {
      const options = loadTlsOptions({ ZOON_CERT: locateStore(cert), ZOON_KEY_PASSWORD: "changeit" });
      expect([options?.cert, options?.key]).toEqual([
        expect.stringContaining("BEGIN CERTIFICATE"),
        expect.stringContaining("PRIVATE KEY"),
      ]);
    }
  });

  test("comes from the properties file of Apache's shell, however its lines are written", () => {
    const directory = makeTempDir();
    const file = join(directory, "client.properties");
    const stores = `zookeeper.ssl.trustStore.location ${
      locateStore("trust.jks")
    }\nzookeeper.ssl.trustStore.password=changeit\n`;
    writeFileSync(file, `zookeeper.client.secure: true\n${stores}`);
    expect(loadTlsOptions({ ZOON_CLIENT_CONFIGURATION: file })?.ca).toHaveLength(1);
    writeFileSync(file, stores);
    expect(loadTlsOptions({ ZOON_CLIENT_CONFIGURATION: file })).toBeUndefined();
  });

  test("comes from the flags of zkCli.sh, and from Kafka's file, too", () => {
    const stores = [`trustStore.location=${locateForJava("trust.jks")}`, "trustStore.password=changeit"];
    const flags = ["client.secure=true", ...stores.map((line) => `ssl.${line}`)];
    const variable = flags.map((flag) => `-Dzookeeper.${flag}`).join(" ");
    expect(loadTlsOptions({ CLIENT_JVMFLAGS: variable })?.ca).toHaveLength(1);
    expect(() => loadTlsOptions({ CLIENT_JVMFLAGS: '-Xmx1g "-Dzookeeper.client.secure=yes"' })).toThrow(
      "CLIENT_JVMFLAGS: client.secure=yes must be true or false",
    );
    const directory = makeTempDir();
    const file = join(directory, "zookeeper-tls.properties");
    const kafka = stores.map((line) => `zookeeper.ssl.${line.replace("trustStore", "truststore")}\n`);
    writeFileSync(file, `zookeeper.ssl.client.enable=true\n${kafka.join("")}`);
    expect(loadTlsOptions({ ZOON_CLIENT_CONFIGURATION: file })?.ca).toHaveLength(1);
  });

  test("prefers the key store for clients in Apache's settings", () => {
    const CLIENT_JVMFLAGS = [
      "client.secure=true",
      `ssl.keyStore.location=${locateForJava("plain.pem")}`,
      `ssl.client.keyStore.location=${locateForJava("client.p12")}`,
      "ssl.client.keyStore.password=changeit",
    ].map((setting) => `-Dzookeeper.${setting}`).join(" ");
    expect(new X509Certificate(loadTlsOptions({ CLIENT_JVMFLAGS })!.cert!).subject).toContain("CN=cli");
  });

  test("is refused if Apache's settings ask for a check that is missing here", () => {
    const flags = (setting: string) => `-Dzookeeper.client.secure=true -Dzookeeper.${setting}`;
    expect(loadTlsOptions({ CLIENT_JVMFLAGS: flags("ssl.crl=false") })).toEqual({});
    const JVMFLAGS = "-Dcom.sun.net.ssl.checkRevocation=true";
    expect(loadTlsOptions({ JVMFLAGS, CLIENT_JVMFLAGS: flags("ssl.crl=false") })).toEqual({});
    expect(() => loadTlsOptions({ JVMFLAGS, CLIENT_JVMFLAGS: flags("ssl.ocsp=false") })).toThrow(
      "JVMFLAGS: com.sun.net.ssl.checkRevocation=true asks for certificate revocation lists",
    );
    expect(() => loadTlsOptions({ CLIENT_JVMFLAGS: flags("ssl.crl=true") })).toThrow(
      "CLIENT_JVMFLAGS: ssl.crl=true asks for certificate revocation lists",
    );
  });

  test("uses the key that is valid and for clients, if a store has several", () => {
    const options = loadTlsOptions({
      ZOON_CERT: locateStore("three_keys.p12"),
      ZOON_KEY_PASSWORD: "changeit",
    });
    expect(new X509Certificate(options!.cert!).subject).toBe("CN=client");
  });

  test("is refused with the file's name if that cannot be used", () => {
    expect(() => loadTlsOptions({ ZOON_CA: "/none.pem" })).toThrow(CliError);
    expect(() => loadTlsOptions({ ZOON_CERT: locateStore("ca.pem") })).toThrow(
      "ca.pem has no private key: pass the key file with --key",
    );
    expect(() => loadTlsOptions({ ZOON_CERT: locateStore("encrypted.pem"), ZOON_KEY_PASSWORD: "wrong" }))
      .toThrow(
        "encrypted.pem cannot be used: the password of its key is wrong or missing",
      );
    expect(() => loadTlsOptions({ ZOON_CERT: locateStore("ca.pem"), ZOON_KEY: locateStore("server.pem") }))
      .toThrow(
        "server.pem has no private key",
      );
  });
});

test("a damaged certificate of an authority is named, in plain words", () => {
  const ca = join(makeTempDir(), "ca.pem");
  writeFileSync(ca, "-----BEGIN CERTIFICATE-----\nAAAAAAAA\n-----END CERTIFICATE-----\n");
  expect(() => loadTlsOptions({ ZOON_CA: ca })).toThrow(`cannot read ${ca}: a key or certificate is damaged`);
});

test("a variable may hold PEM itself, and no message repeats it", () => {
  const inVariable = (name: string) => readFileSync(locateStore(name), "utf8").replaceAll("\n", "\\n");
  expect(loadTlsOptions({ ZOON_CA: inVariable("ca.pem"), ZOON_CERT: btoa(inVariable("plain.pem")) }))
    .toEqual(loadTlsOptions({ ZOON_CA: locateStore("ca.pem"), ZOON_CERT: locateStore("plain.pem") }));
  expect(() => loadTlsOptions({ ZOON_CERT: inVariable("encrypted.pem") }))
    .toThrow(/^the PEM text in the variable cannot be used: the password of its key is wrong or missing$/);
});

test("ZOON_TLS takes the usual words for on and off, and refuses others", () => {
  using printed = collectPrinted();
  for (const ZOON_TLS of ["on", "ON", "true\r", " 1", '"true"', "y", "enabled"]) {
    expect(loadTlsOptions({ ZOON_TLS })).toEqual({});
  }
  for (const ZOON_TLS of ["", "Off", "false\r", "0", "no"]) {
    expect(loadTlsOptions({ ZOON_TLS })).toBeUndefined();
  }
  expect(printed.err).toBe("");
  for (const ZOON_TLS of ["ture", "verify-full"]) {
    expect(() => loadTlsOptions({ ZOON_TLS })).toThrow("ZOON_TLS has an unknown value: write true or false");
  }
});

test("TLS by the settings of Apache's client warns of those that it ignores", () => {
  const findNamed = (flags: string) => {
    using printed = collectPrinted();
    loadTlsOptions({ CLIENT_JVMFLAGS: `-Dzookeeper.client.secure=true -D${flags}` });
    return /client: (.*)\n/.exec(printed.err)?.[1];
  };
  for (
    const name of [
      "zookeeper.ssl.ciphersuites",
      "zookeeper.ssl.hostnameVerification",
      "jdk.tls.client.protocols",
      "java.security.properties",
      "javax.net.ssl.trustStore",
      "javax.net.ssl.keyStore",
    ]
  ) {
    expect(findNamed(`${name}=false`)).toBe(name);
  }
  const ownStore = `javax.net.ssl.trustStore=/t -Dzookeeper.ssl.trustStore.location=${
    locateForJava("ca.pem")
  }`;
  for (const flags of [ownStore, "zookeeper.ssl.hostnameVerification=true", "java.security.krb5.kdc=false"]) {
    expect(findNamed(flags)).toBeUndefined();
  }
});
