import * as z from "zod/mini";
import { splitCommaList } from "../../base/text.ts";
import {
  defineAlwaysOnKey,
  defineNoEffectKey,
  defineRefusedKey,
  defineSecurityKey,
  defineSetting,
  describeApacheOnlyKeys,
  markFileOnly,
  markJavaOnly,
} from "../key_row.ts";
import {
  decimalInteger,
  flag,
  list,
  nonEmptyText,
  oneOf,
  path,
  port,
  text,
  type ValueType,
} from "../values.ts";

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

const allVersions: readonly TlsVersion[] = ["TLSv1.2", "TLSv1.3"];

const obsolete = /^(?:TLSv1(?:\.[01])?|SSLv3|SSLv2Hello)$/i;

/** @returns The TLS versions that a Java protocol name stands for. */
function expandVersionName(name: string): readonly TlsVersion[] {
  return allVersions.filter((version) => ["tls", "ssl", version.toLowerCase()].includes(name.toLowerCase()));
}

const versions: ValueType<readonly TlsVersion[]> = {
  schema: () =>
    z.pipe(
      list("").schema().check(
        z.refine((names) =>
          names.flatMap(expandVersionName).length > 0 &&
          names.every((name) => obsolete.test(name) || expandVersionName(name).length > 0)
        ),
      ),
      z.transform((names) =>
        allVersions.filter((version) => names.flatMap(expandVersionName).includes(version))
      ),
    ),
  expected: "TLSv1.3, TLSv1.2, or both, separated by a comma",
  listUnusedItems: (text) => splitCommaList(text).filter((name) => obsolete.test(name)),
};

/** The store type is not needed: the format is detected from the store's content. */
const storeType = defineAlwaysOnKey({
  ...oneOf({ "": "", jks: "", pem: "", pkcs12: "" }),
  expected:
    'PEM, PKCS12 or JKS. "keytool -importkeystore -srcstoretype BCFKS -srckeystore OLD -deststoretype PKCS12 ' +
    '-destkeystore NEW", with the provider of Bouncy Castle, converts a store of type BCFKS',
});

type Prefixed<P extends string, T> = { readonly [K in keyof T & string as `${P}${K}`]: T[K] };

function addPrefix<P extends string, T extends object>(prefix: P, keys: T): Prefixed<P, T> {
  return Object.fromEntries(
    Object.entries(keys).map(([name, row]) => [`${prefix}${name}`, row]),
  ) as Prefixed<P, T>;
}

/** As in Apache, an empty value means that no file is set. */
const fileOrNone = { ...path("a file"), schema: text.schema };

/** The keys of one key store or trust store. @param about What the store holds. */
function defineStoreKeys<Name extends string>(name: Name, about: string, defaultText?: string) {
  return addPrefix(`${name}.`, {
    location: defineSetting(fileOrNone, { about, defaultText }),
    password: defineSetting(text, { about: "password of that store" }),
    passwordPath: defineSetting(fileOrNone, { about: "a file with that password; overrides `password`" }),
    ...describeApacheOnlyKeys("the format of a store. Zoon detects it from the content", { type: storeType }),
  });
}

/** Keys for the key store, the trust store, and the versions and ciphers of TLS. */
export function defineKeyAndTrustStoreKeys<Prefix extends string>(prefix: Prefix) {
  return addPrefix(prefix, {
    ...defineStoreKeys("keyStore", "this server's key and certificate"),
    ...defineStoreKeys("trustStore", "the trusted certificate authorities"),
    enabledProtocols: defineSetting(versions, { default: allVersions, about: "versions of TLS" }),
    ciphersuites: defineSetting(list("cipher suites by their Java names, separated by commas"), {
      about:
        "the allowed cipher suites. With none of TLS 1.2, that version is off. Those of TLS 1.3 cannot be turned off",
    }),
  });
}

/**
 * Keys that TLS for clients has under `ssl.`, and TLS between servers under `ssl.quorum.`.
 *
 * @param clientKeyStore What `client.keyStore` is for.
 */
function defineCommonTlsKeys<Prefix extends string>(prefix: Prefix, clientKeyStore: string) {
  return {
    ...defineKeyAndTrustStoreKeys(prefix),
    ...addPrefix(prefix, {
      ...defineStoreKeys("client.keyStore", clientKeyStore, "`keyStore.location`"),
      ...defineStoreKeys(
        "server.trustStore",
        "certificate authorities trusted for incoming connections; see [single usage](../guide/security.md#certificates-with-a-single-usage)",
        "`trustStore.location`",
      ),
      protocol: defineSetting(versions, { about: "versions of TLS, if `enabledProtocols` is not set" }),
      clientAuth: defineSetting(
        oneOf<"need" | "want" | "none">({ need: "need", want: "want", none: "none" }),
        {
          default: "need",
          about: "whether the other side must have a certificate (`need`), may have one (`want`), " +
            "or is not asked (`none`)",
        },
      ),
      "crl.location": defineSetting(defineSecurityKey(path("a file")), {
        about: "file with certificate revocation lists",
      }),
      crl: defineSetting(defineSecurityKey(flag, false), {
        defaultText: "on with `crl.location`, or with `com.sun.net.ssl.checkRevocation`",
        about: "check certificates against the revocation lists",
      }),
      "context.supplier.class": defineRefusedKey(text, {
        protection: "a custom Java TLS context",
        instead:
          "keyStore.location and trustStore.location, with the same prefix, name the key store and the trust store",
      }, ""),
      ocsp: defineRefusedKey(flag, {
        protection: "OCSP certificate checks",
        instead:
          `${prefix}crl.location=FILE refuses the certificates on the authority's revocation list (CRL)`,
      }, false),
      ...describeApacheOnlyKeys("selects a Java class or library", {
        sslProvider: defineNoEffectKey(text, "JDK"),
      }),
      ...describeApacheOnlyKeys("timeout for detecting TLS connections", {
        handshakeDetectionTimeoutMillis: defineNoEffectKey(decimalInteger(), 5000),
      }),
      ...describeApacheOnlyKeys("allows reverse DNS lookups, which Zoon never makes", {
        allowReverseDnsLookup: defineAlwaysOnKey(flag),
      }),
    }),
  };
}

/** Keys of TLS for clients. */
export const clientTlsKeys = {
  secureClientPort: defineSetting(markFileOnly(defineSecurityKey(port)), {
    about: "port for clients with TLS",
  }),
  secureClientPortAddress: defineSetting(markFileOnly(nonEmptyText("a host name or address")), {
    defaultText: "all addresses",
    about: "address on which `secureClientPort` listens",
  }),
  "client.portUnification": defineSetting(defineSecurityKey(flag, false), {
    default: false,
    about: "`clientPort` accepts clients with and without TLS",
  }),
  ...defineCommonTlsKeys(
    "ssl.",
    "key and certificate with which commands on this machine connect to this server",
  ),
  "ssl.clientHostnameVerification": defineSetting(defineSecurityKey(flag, false), {
    default: false,
    about: "a client's certificate must name its host or address",
  }),
  "com.sun.net.ssl.checkRevocation": defineSetting(markJavaOnly(defineSecurityKey(flag, false)), {
    default: false,
    about: "the default of `ssl.crl` and `ssl.quorum.crl`, as in Apache 3.10",
  }),
  "ssl.authProvider": defineRefusedKey(text, {
    protection: "a custom Java provider for certificate authentication",
    instead:
      "ssl.authProvider=x509 accepts every certificate signed by a CA in ssl.trustStore.location, and ACLs identify " +
      "clients by their subject",
  }, "x509"),
  ...describeApacheOnlyKeys("applies only to clients", {
    "ssl.hostnameVerification": defineAlwaysOnKey(flag),
  }),
  ...describeApacheOnlyKeys("reloads changed stores, which Zoon always does", {
    "client.certReload": defineAlwaysOnKey(flag),
  }),
};

/** Keys of TLS between servers. */
export const quorumTlsKeys = {
  sslQuorum: defineSetting(markFileOnly(defineSecurityKey(flag, false)), {
    default: false,
    about: "connect to other servers by TLS, and refuse those without it",
  }),
  portUnification: defineSetting(markFileOnly(defineSecurityKey(flag, false)), {
    default: false,
    about: "accept other servers with and without TLS",
  }),
  ...defineCommonTlsKeys(
    "ssl.quorum.",
    "key and certificate with which this server connects to other servers",
  ),
  "ssl.quorum.hostnameVerification": defineSetting(flag, {
    default: true,
    about: "on outgoing connections, the other server's certificate must match its host name",
  }),
  "ssl.quorum.clientHostnameVerification": defineSetting(flag, {
    default: true,
    about: "on incoming connections, the other server's certificate must match its host name",
  }),
  ...describeApacheOnlyKeys("reloads changed stores, which Zoon always does", {
    sslQuorumReloadCertFiles: defineAlwaysOnKey(flag),
  }),
};
