import { digestBytes } from "../../base/digest_algorithms.ts";
import { authToLocal } from "../auth_to_local.ts";
import { fileOnly, javaOnly, noEffect, protectiveKey, setting } from "../key_row.ts";
import { flag, list, nonEmptyText, oneOf, path, text, word } from "../values.ts";

/** A hash function by any of its names in Java. */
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
  skipACL: setting(word("yes"), { default: false, about: "with `yes`, everybody may do everything" }),
  "enforce.auth.enabled": setting(protectiveKey(flag, false), {
    default: false,
    about: "refuse clients that have not authenticated with one of `enforce.auth.schemes`",
  }),
  "enforce.auth.schemes": setting(text, {
    about: "the schemes for `enforce.auth.enabled`, separated by commas",
  }),
  ensembleAuthName: setting(list("the ensemble's names, separated by commas"), {
    about: "a client that names another ensemble is disconnected",
  }),
  "DigestAuthenticationProvider.enabled": setting(flag, {
    default: true,
    about: "allow the scheme `digest`",
  }),
  "DigestAuthenticationProvider.digestAlg": setting(digestAlgorithm, {
    default: "SHA1",
    about: "hash algorithm of the scheme `digest`; must be the same on all servers",
  }),
  "DigestAuthenticationProvider.superDigest": setting(nonEmptyText("super:<base64 of SHA-1>"), {
    about: "[the super user](security.md#the-super-user), by password",
  }),
  "X509AuthenticationProvider.superUser": setting(nonEmptyText("the subject of a certificate"), {
    about: "the super user, by certificate",
  }),
  "java.security.auth.login.config": setting(javaOnly(path("a JAAS file")), {
    about: "the JAAS file: users and passwords, or the Kerberos principal",
  }),
  "sasl.serverconfig": setting(text, {
    default: "Server",
    about: "section of the JAAS file for client logins",
  }),
  sessionRequireClientSASLAuth: setting(protectiveKey(flag, false), {
    default: false,
    about: "refuse clients that do not log in by SASL",
  }),
  allowSaslFailedClients: setting(flag, {
    default: false,
    about: "serve clients whose login fails, as anonymous clients",
  }),
  letAnySaslUserDoX: setting(text, {
    about: "a `sasl` ACL entry with this id matches every user who has logged in",
  }),
  "SASLAuthenticationProvider.superPassword": setting(text, { about: "password of the user `super`" }),
  "fips-mode": setting(noEffect(flag, false), {
    default: false,
    about: "with `true`, a server with passwords for SASL does not start. It has no other effect",
  }),
  "kerberos.removeHostFromPrincipal": setting(flag, {
    default: false,
    about: "`ada/laptop@REALM` is the user `ada@REALM`",
  }),
  "kerberos.removeRealmFromPrincipal": setting(flag, {
    default: false,
    about: "`ada@REALM` is the user `ada`, in the server's own realm",
  }),
  "security.auth_to_local": setting(authToLocal, {
    default: ["DEFAULT"],
    about: "rules that map Kerberos principals to user names",
  }),
  "quorum.auth.enableSasl": setting(fileOnly(protectiveKey(flag, false)), {
    default: false,
    about: "other servers may log in",
  }),
  "quorum.auth.learnerRequireSasl": setting(fileOnly(protectiveKey(flag, false)), {
    default: false,
    about: "this server logs in when it connects to another server",
  }),
  "quorum.auth.serverRequireSasl": setting(fileOnly(protectiveKey(flag, false)), {
    default: false,
    about: "other servers must log in",
  }),
  "quorum.auth.learner.saslLoginContext": setting(fileOnly(nonEmptyText("a section of the JAAS file")), {
    default: "QuorumLearner",
    about: "JAAS section with this server's own login",
  }),
  "quorum.auth.server.saslLoginContext": setting(fileOnly(nonEmptyText("a section of the JAAS file")), {
    default: "QuorumServer",
    about: "JAAS section with the logins of other servers",
  }),
  "quorum.auth.kerberos.servicePrincipal": setting(
    fileOnly(nonEmptyText("the servers' principal, such as zkquorum/_HOST")),
    {
      default: "zkquorum/localhost",
      about: "Kerberos principal of the servers; `_HOST` stands for the host of each server",
    },
  ),
};
