import { digestBytes } from "../../base/digest_algorithms.ts";
import { authToLocal } from "../auth_to_local.ts";
import {
  defineNoEffectKey,
  defineSecurityKey,
  defineSetting,
  markFileOnly,
  markJavaOnly,
} from "../key_row.ts";
import { flag, list, nonEmptyText, oneOf, path, text, yesOrNo } from "../values.ts";

/** Accepts any of Java's names for a supported hash algorithm. */
const digestAlgorithm = {
  ...oneOf<string>({
    "sha": "SHA1",
    "sha-1": "SHA1",
    ...Object.fromEntries(
      Object.keys(digestBytes).flatMap((name) =>
        [name, name.replace("SHA-", "SHA")].map((alias) => [alias.toLowerCase(), name])
      ),
    ),
  }),
  expected: `one of ${Object.keys(digestBytes).join(", ")}`,
};

/** Keys for the logins of clients and servers, and for ACLs. */
export const loginKeys = {
  skipACL: defineSetting(yesOrNo("yes"), {
    default: false,
    about: "with `yes`, ACLs are not checked",
  }),
  "enforce.auth.enabled": defineSetting(defineSecurityKey(flag, false), {
    default: false,
    about: "refuse clients that have not authenticated with one of `enforce.auth.schemes`",
  }),
  "enforce.auth.schemes": defineSetting(text, {
    about: "the schemes for `enforce.auth.enabled`, separated by commas",
  }),
  ensembleAuthName: defineSetting(list("the ensemble's names, separated by commas"), {
    about: "a client that names another ensemble is disconnected",
  }),
  "DigestAuthenticationProvider.enabled": defineSetting(flag, {
    default: true,
    about: "allow the scheme `digest`",
  }),
  "DigestAuthenticationProvider.digestAlg": defineSetting(digestAlgorithm, {
    default: "SHA1",
    about: "hash algorithm of the scheme `digest`; must be the same on all servers",
  }),
  "DigestAuthenticationProvider.superDigest": defineSetting(nonEmptyText("super:<base64 of SHA-1>"), {
    about: "[the super user](../guide/security.md#the-super-user), by password",
  }),
  "X509AuthenticationProvider.superUser": defineSetting(nonEmptyText("the subject of a certificate"), {
    about: "the super user, by certificate",
  }),
  "java.security.auth.login.config": defineSetting(markJavaOnly(path("a JAAS file")), {
    about: "the JAAS file: users and passwords, or the Kerberos principal",
  }),
  "java.security.krb5.conf": defineSetting(markJavaOnly({ ...text, expected: "a file" }), {
    defaultText: "`/etc/krb5.conf`",
    about: "the configuration of Kerberos, unless `KRB5_CONFIG` is set",
  }),
  "sasl.serverconfig": defineSetting(text, {
    default: "Server",
    about: "section of the JAAS file for client logins",
  }),
  sessionRequireClientSASLAuth: defineSetting(defineSecurityKey(flag, false), {
    default: false,
    about: "refuse clients that do not log in by SASL",
  }),
  allowSaslFailedClients: defineSetting(flag, {
    default: false,
    about: "treat clients whose login fails as anonymous",
  }),
  letAnySaslUserDoX: defineSetting(text, {
    about: "a `sasl` ACL entry with this id matches every user who has logged in",
  }),
  "SASLAuthenticationProvider.superPassword": defineSetting(text, { about: "password of the user `super`" }),
  "fips-mode": defineSetting(defineNoEffectKey(flag, false), {
    default: false,
    about: "with `true`, a server with passwords for SASL does not start. It has no other effect",
  }),
  "kerberos.removeHostFromPrincipal": defineSetting(flag, {
    default: false,
    about: "`ada/laptop@REALM` is the user `ada@REALM`",
  }),
  "kerberos.removeRealmFromPrincipal": defineSetting(flag, {
    default: false,
    about: "`ada@REALM` is the user `ada`, in the server's own realm",
  }),
  "security.auth_to_local": defineSetting(authToLocal, {
    default: ["DEFAULT"],
    about: "rules that map Kerberos principals to user names",
  }),
  "quorum.auth.enableSasl": defineSetting(markFileOnly(defineSecurityKey(flag, false)), {
    default: false,
    about: "accept SASL logins from other servers",
  }),
  "quorum.auth.learnerRequireSasl": defineSetting(markFileOnly(defineSecurityKey(flag, false)), {
    default: false,
    about: "this server logs in when it connects to another server",
  }),
  "quorum.auth.serverRequireSasl": defineSetting(markFileOnly(defineSecurityKey(flag, false)), {
    default: false,
    about: "require SASL logins from other servers",
  }),
  "quorum.auth.learner.saslLoginContext": defineSetting(
    markFileOnly(nonEmptyText("a section of the JAAS file")),
    {
      default: "QuorumLearner",
      about: "JAAS section with this server's own login",
    },
  ),
  "quorum.auth.server.saslLoginContext": defineSetting(
    markFileOnly(nonEmptyText("a section of the JAAS file")),
    {
      default: "QuorumServer",
      about: "JAAS section with the logins of other servers",
    },
  ),
  "quorum.auth.kerberos.servicePrincipal": defineSetting(
    markFileOnly(nonEmptyText("the servers' principal, such as zkquorum/_HOST")),
    {
      default: "zkquorum/localhost",
      about: "Kerberos principal of the servers; `_HOST` stands for the host of each server",
    },
  ),
};
