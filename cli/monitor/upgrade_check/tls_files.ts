import { accessSync, constants } from "node:fs";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { checkCertificates } from "../../lib/checks/certificate_checks.ts";
import type { Finding } from "../../lib/status/finding.ts";

/**
 * @returns The errors that `doctor` finds in the TLS files, its warnings of failed handshakes with clients,
 *   and the files that this user may not read.
 */
export async function checkTlsFiles(
  config: ServerConfig,
): Promise<{ readonly obstacles: Finding[]; readonly changes: string[]; readonly unchecked: string[] }> {
  const findings = await checkCertificates(config);
  const errors = findings.filter(({ severity }) => severity === "error");
  const unchecked = [...new Set(errors.map(({ where }) => where))].filter(isReadDenied);
  const obstacles = errors.filter(({ where }) => !unchecked.includes(where))
    .map(({ severity, where, seen, advice }) => ({ severity, where, seen, advice }));
  const changes = findings.filter(({ severity, failsHandshake }) => severity === "warning" && failsHandshake)
    .map(({ where, seen, advice }) => `${where}: ${seen} → ${advice}`);
  return { obstacles, changes, unchecked };
}

export function isReadDenied(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES";
  }
}
