/** Workers run in the root directory, so each file that they read needs an absolute path. */
import { isAbsolute } from "node:path";
import type { ServerConfig } from "../../config/server_config.ts";
import type { DialStores, StoreFile } from "../../config/tls_config.ts";

export function resolveWorkerFiles(config: ServerConfig): ServerConfig {
  const { tls, auth, auth: { sasl } } = config;
  const kerberos = sasl?.kerberos && { ...sasl.kerberos, keyTab: resolveKerberosName(sasl.kerberos.keyTab) };
  return {
    ...config,
    tls: tls && {
      ...tls,
      ...resolveStores(tls),
      dialStores: tls.dialStores && resolveStores(tls.dialStores),
      revokedPath: tls.revokedPath && toAbsolute(tls.revokedPath),
    },
    auth: { ...auth, sasl: sasl && { ...sasl, kerberos } },
  };
}

/** Resolves the variables that name files for the Kerberos library. */
export function resolveWorkerVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return {
    ...env,
    KRB5_CONFIG: env.KRB5_CONFIG?.replace(/[^:]+/g, (path) => toAbsolute(path)),
    KRB5_KTNAME: resolveKerberosName(env.KRB5_KTNAME),
    KRB5RCACHEDIR: resolveKerberosName(env.KRB5RCACHEDIR),
  };
}

function resolveStores({ keyStore, trustStore }: DialStores): DialStores {
  return { keyStore: resolveStore(keyStore), trustStore: trustStore && resolveStore(trustStore) };
}

function resolveStore(store: StoreFile): StoreFile {
  return {
    ...store,
    path: toAbsolute(store.path),
    passwordPath: store.passwordPath && toAbsolute(store.passwordPath),
  };
}

/** Kerberos allows a type before the path, as in `FILE:zk.keytab`. */
function resolveKerberosName(name: string | undefined): string | undefined {
  return name?.replace(/^((?:WR)?FILE:)?([^:]+)$/, (_all, type = "", path) => type + toAbsolute(path));
}

/** Keeps each `..`: after a symbolic link, only the kernel knows where it leads. */
function toAbsolute(path: string): string {
  return isAbsolute(path) ? path : `${process.cwd()}/${path}`;
}
