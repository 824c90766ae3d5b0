/**
 * A KDC of MIT's Kerberos for tests: on a port of its own, with all of its files in one directory.
 */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { type RunningProcess, runProcess, startProcess } from "../kit/processes/process.ts";
import { ensureCached, unpackDebianPackages } from "./install.ts";

const realm = "ZOON.TEST";
const packages = [
  ["krb5-kdc", "krb5-admin-server", "libkadm5srv-mit12", "libkadm5clnt-mit12", "libkdb5-10", "libgssrpc4"],
  [
    "libkrb5-3",
    "libkrb5support0",
    "libk5crypto3",
    "libgssapi-krb5-2",
    "libverto1",
    "libverto-libev1",
    "libev4",
  ],
].flat();

/** A KDC that runs. */
export interface Kdc extends RunningProcess {
  /** Its `krb5.conf`, for Java; the variables name it to everybody else. */
  readonly configFile: string;
  readonly env: Readonly<Record<string, string>>;
  /** A keytab with the keys of all principals. */
  readonly keyTab: string;
  /** Runs a command of `kadmin`. @returns Its output. */
  admin(command: string): Promise<string>;
  /** @returns A section of a JAAS file that logs a principal in with {@link keyTab}. */
  section(name: string, principal: string): string;
}

/** Starts a KDC that knows these principals, such as `ada`. Their realm is ZOON.TEST. */
export async function startKdc(directory: string, principals: readonly string[]): Promise<Kdc> {
  const cache = ensureCached("krb5", (folder) => unpackDebianPackages(packages, folder));
  const address = `127.0.0.1:${await freePort()}`;
  const file = (name: string) => join(directory, name);
  const [libraries] = readdirSync(join(cache, "usr/lib")).filter((name) => name.includes("-linux-"));
  const libraryPath = join(cache, "usr/lib", libraries);
  writeFileSync(
    file("krb5.conf"),
    `[libdefaults]
default_realm = ${realm}
dns_lookup_kdc = false
rdns = false
dns_canonicalize_hostname = false
[realms]
${realm} = {
 kdc = ${address}
}
`,
  );
  writeFileSync(
    file("kdc.conf"),
    `[kdcdefaults]
kdc_listen = ${address}
kdc_tcp_listen = ${address}
[realms]
${realm} = {
 database_name = ${file("principal")}
 key_stash_file = ${file("stash")}
}
[dbmodules]
db_module_dir = ${join(libraryPath, "krb5/plugins/kdb")}
`,
  );
  const env = { KRB5_CONFIG: file("krb5.conf") };
  const ownEnv = { ...env, KRB5_KDC_PROFILE: file("kdc.conf"), LD_LIBRARY_PATH: libraryPath };
  const program = (name: string) => join(cache, "usr/sbin", name);
  const run = (name: string, ...args: string[]) =>
    runProcess([program(name), ...args], { env: ownEnv, mustSucceed: true });
  await run("kdb5_util", "create", "-s", "-r", realm, "-P", "master");
  const keyTab = file("keytab");
  const admin = async (command: string) => (await run("kadmin.local", "-q", command)).out;
  const section = (name: string, principal: string) =>
    `${name} { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true ` +
    `useTicketCache=false keyTab="${keyTab}" principal="${principal}"; };\n`;
  for (const principal of principals) {
    await admin(`addprinc -randkey ${principal}`);
    await admin(`ktadd -k ${keyTab} ${principal}`);
  }
  const kdc = startProcess([program("krb5kdc"), "-n", "-r", realm], { env: ownEnv });
  await kdc.until("the KDC to start", () => (kdc.out + kdc.err).includes("starting"));
  return Object.assign(kdc, { configFile: env.KRB5_CONFIG, env, keyTab, admin, section });
}

/** @returns The keys of zoo.cfg with which servers must log in to each other as `zkquorum/HOST`. */
export function makeQuorumCfg(jaasFile: string): Record<string, string> {
  return {
    "java.security.auth.login.config": jaasFile,
    "quorum.auth.enableSasl": "true",
    "quorum.auth.learnerRequireSasl": "true",
    "quorum.auth.serverRequireSasl": "true",
    "quorum.auth.kerberos.servicePrincipal": "zkquorum/_HOST",
  };
}
