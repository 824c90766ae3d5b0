/**
 * A KDC of MIT's Kerberos for tests: on a port of its own, with all of its files in one directory.
 *
 * Its programs come from Debian's packages. They are unpacked into `.cache/krb5`, which git ignores, and not
 * installed, so that no service starts.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { freePort } from "../../local_ensemble/free_port.ts";
import { until } from "../kit/wait.ts";

const realm = "ZOON.TEST";
const cache = resolve(import.meta.dir, "../../.cache/krb5");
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
export interface Kdc {
  /** Its `krb5.conf`, for Java; the variables name it to everybody else. */
  readonly configFile: string;
  readonly env: Readonly<Record<string, string>>;
  /** A keytab with the keys of all principals. */
  readonly keyTab: string;
  stop(): void;
}

/** @throws {Error} The packages cannot be had, or a program fails; the message has its output. */
function run(
  command: string,
  args: string[],
  options: { cwd?: string; env?: Record<string, string> } = {},
): void {
  const { status, stdout, stderr, error } = spawnSync(command, args, {
    cwd: options.cwd,
    env: { ...process.env, ...options.env },
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(`${command} ${args[0]} failed: ${error?.message ?? stdout + stderr}`);
}

function ensurePrograms(): void {
  if (existsSync(cache)) return;
  const fresh = `${cache}.${process.pid}`;
  mkdirSync(fresh, { recursive: true });
  run("apt-get", ["download", ...packages], { cwd: fresh });
  for (const name of readdirSync(fresh)) {
    run("dpkg", ["-x", join(fresh, name), fresh]);
    rmSync(join(fresh, name));
  }
  // Another suite may have fetched them meanwhile.
  if (existsSync(cache)) rmSync(fresh, { recursive: true });
  else renameSync(fresh, cache);
}

/** Starts a KDC that knows these principals, such as `ada`. Their realm is ZOON.TEST. */
export async function startKdc(directory: string, principals: readonly string[]): Promise<Kdc> {
  ensurePrograms();
  mkdirSync(directory, { recursive: true });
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
  run(program("kdb5_util"), ["create", "-s", "-r", realm, "-P", "master"], { env: ownEnv });
  for (const principal of principals) {
    run(program("kadmin.local"), ["-q", `addprinc -randkey ${principal}`], { env: ownEnv });
    run(program("kadmin.local"), ["-q", `ktadd -k ${file("keytab")} ${principal}`], { env: ownEnv });
  }
  const child: ChildProcess = spawn(program("krb5kdc"), ["-n", "-r", realm], {
    env: { ...process.env, ...ownEnv },
  });
  let output = "";
  for (const stream of [child.stdout!, child.stderr!]) stream.on("data", (bytes) => output += String(bytes));
  await until("the KDC to start", () => output.includes("starting") || undefined);
  return { configFile: env.KRB5_CONFIG, env, keyTab: file("keytab"), stop: () => void child.kill("SIGKILL") };
}
