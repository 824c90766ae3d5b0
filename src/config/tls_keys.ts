import * as z from "zod/mini";
import { commaList } from "../base/text.ts";
import { always, noEffect, protects, refused } from "./key_row.ts";
import { flag, list, named, oneOf, path, text, type ValueType, whole } from "./values.ts";

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

const allVersions: readonly TlsVersion[] = ["TLSv1.2", "TLSv1.3"];

const obsolete = /^(?:TLSv1(?:\.[01])?|SSLv3|SSLv2Hello)$/i;

/** @returns The versions that one of Java's names stands for. */
function versionsOf(name: string): readonly TlsVersion[] {
  return allVersions.filter((version) => ["tls", "ssl", version.toLowerCase()].includes(name.toLowerCase()));
}

const versions: ValueType<readonly TlsVersion[]> = {
  schema: () =>
    z.pipe(
      list("").schema().check(z.refine((names) =>
        names.flatMap(versionsOf).length > 0 && names.every((name) =>
          obsolete.test(name) || versionsOf(name).length > 0
        )
      )),
      z.transform((names) =>
        allVersions.filter((version) => names.flatMap(versionsOf).includes(version))
      ),
    ),
  expected: "TLSv1.3, TLSv1.2, or both with a comma between them",
  leftOut: (text) => commaList(text).filter((name) => obsolete.test(name)),
};

/** Not needed: the format is recognized by the content of the store. */
const storeType = always({
  ...oneOf({ jks: "", pem: "", pkcs12: "" }),
  expected:
    'PEM, PKCS12 or JKS. "keytool -importkeystore -srcstoretype BCFKS -srckeystore OLD -deststoretype PKCS12 ' +
    '-destkeystore NEW", with the provider of Bouncy Castle, converts a store of type BCFKS',
});

/** Keys for the key store, the trust store, and the versions and ciphers of TLS. */
const storeKeys = {
  "keyStore.location": path("a file"),
  "keyStore.password": text,
  "keyStore.passwordPath": path("a file"),
  "keyStore.type": storeType,
  "trustStore.location": path("a file"),
  "trustStore.password": text,
  "trustStore.passwordPath": path("a file"),
  "trustStore.type": storeType,
  enabledProtocols: versions,
  ciphersuites: list("cipher suites by their names in Java, with commas between them"),
} as const;

/** Keys that TLS for clients has under `ssl.`, and TLS between servers under `ssl.quorum.`. */
export const sharedKeys = {
  ...storeKeys,
  clientAuth: oneOf<"need" | "want" | "none">({ need: "need", want: "want", none: "none" }),
  protocol: versions,
  crl: protects(flag, false),
  "crl.location": protects(path("a file")),
  "context.supplier.class": refused(text, {
    protection: "TLS by a Java class",
    instead:
      "keyStore.location and trustStore.location, with the same prefix, name the key store and the trust store",
  }, ""),
  sslProvider: noEffect(text, "JDK"),
  handshakeDetectionTimeoutMillis: noEffect(whole(), 5000),
} as const;

const ocsp = (prefix: string) =>
  refused(flag, {
    protection: "a check of certificates by OCSP",
    instead: `${prefix}crl.location=FILE refuses the certificates on the authority's revocation list (CRL)`,
  }, false);

type Prefixed<P extends string, T> = { readonly [K in keyof T & string as `${P}${K}`]: T[K] };

function under<P extends string, T extends object>(prefix: P, keys: T): Prefixed<P, T> {
  return Object.fromEntries(
    Object.entries(keys).map(([name, row]) => [`${prefix}${name}`, row]),
  ) as Prefixed<P, T>;
}

/** Keys of TLS; part of the table in `keys.ts`. */
export const tlsKeys = {
  ...under("ssl.", sharedKeys),
  "ssl.ocsp": ocsp("ssl."),
  "ssl.authProvider": refused(text, {
    protection: "authentication of certificates by a Java class",
    instead:
      "ssl.authProvider=x509 lets in every certificate of the authorities in ssl.trustStore.location, and ACLs name " +
      "clients by their subject",
  }, "x509"),
  "ssl.clientHostnameVerification": protects(flag, false),
  // It is about servers that this one would connect to.
  "ssl.hostnameVerification": always(flag),
  // Zoon never looks up the name of an address.
  "ssl.allowReverseDnsLookup": always(flag),
  // New files always come into force without a restart.
  "client.certReload": always(flag),
  "X509AuthenticationProvider.superUser": named("the subject of a certificate"),
  ...under("ssl.quorum.", sharedKeys),
  "ssl.quorum.ocsp": ocsp("ssl.quorum."),
  "ssl.quorum.hostnameVerification": flag,
  "ssl.quorum.clientHostnameVerification": flag,
  "ssl.quorum.allowReverseDnsLookup": always(flag),
  sslQuorumReloadCertFiles: always(flag),
  // From Apache 3.10 on.
  ...under("metricsProvider.ssl.", storeKeys),
  "metricsProvider.ssl.need.client.auth": flag,
  "metricsProvider.ssl.want.client.auth": flag,
} as const;
