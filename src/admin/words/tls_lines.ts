/**
 * Lines that a server with TLS adds to `srvr`, the only word that is always allowed. By them `zoon secure`,
 * `doctor` and `status` learn which other ports to try, and how the server connects to others, which cannot
 * be seen from outside.
 */
import type { ServerConfig } from "../../config/server_config.ts";

/** The labels of the lines that `srvr` adds on a server with TLS. */
export const tlsLineNames = {
  clientPort: "Client port",
  secureClientPort: "Secure client port",
  httpPort: "HTTP port",
  dialsByTls: "Connects to servers by TLS",
} as const;

/** @returns The TLS lines of `srvr`, each ending in a newline; none for a server without TLS. */
export function formatTlsLines({ client, tls, ensemble, http: { admin } }: ServerConfig): string {
  if (tls === undefined && ensemble?.tls === undefined) return "";
  const values: Record<keyof typeof tlsLineNames, number | boolean | undefined> = {
    clientPort: client?.port,
    secureClientPort: tls?.port?.port,
    httpPort: /^(?:127\.0\.0\.1|::1|localhost)$/.test(admin?.host ?? "") ? undefined : admin?.port,
    dialsByTls: ensemble && (ensemble.tls?.dials ?? false),
  };
  return Object.entries(values).filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${tlsLineNames[name as keyof typeof values]}: ${value}\n`).join("");
}
