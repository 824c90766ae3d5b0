/** What the scenes for keys share: the executable with a zoo.cfg, and the files that its lines name. */
import { connect } from "node:net";
import { join } from "node:path";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import type { Lines } from "../../kit/config/key_effect.ts";
import { type RunningServer, startServer } from "../../kit/processes/server.ts";

export const prometheus = {
  "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
} as const;

/**
 * - `password.txt` has the password of the stores in `test/unit/tls/stores`.
 * - `other_ca.pem` has signed `other.pem`, `revoked.pem`, and the list `other_crl.pem`.
 * - `authorities.pem` has the certificates of `other_ca.pem`, and of the stores `ca.pem` and `service.pem`.
 */
export function locateFile(name: string): string {
  return join(import.meta.dir, "files", name);
}

/** @param port The start is over when this port is open. Default: when the server serves clients. */
export async function startWith(lines: Lines, port?: number, host = "127.0.0.1"): Promise<RunningServer> {
  const cfg = { preAllocSize: "64", ...lines };
  if (port === undefined) return await startServer({ cfg });
  const server = await startServer({
    cfg,
    flags: "server.1" in lines ? ["--id", "1"] : [],
    readyTimeoutMs: 0,
  });
  await server.until(`port ${port}`, () => isOpen(port, host));
  return server;
}

/** @returns The lines of server 1 of two, and the ports. Server 2 never starts, so a test can play it. */
export async function planMember(): Promise<
  { lines: Lines; quorum: number; election: number; other: number }
> {
  const [quorum, election, other] = [await freePort(), await freePort(), await freePort()];
  const lines = {
    initLimit: "30",
    syncLimit: "30",
    "server.1": `127.0.0.1:${quorum}:${election}`,
    "server.2": `127.0.0.1:${await freePort()}:${other}`,
  };
  return { lines, quorum, election, other };
}

export function isOpen(port: number, host = "127.0.0.1"): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host, () => {
      socket.destroy();
      resolve(true);
    }).on("error", () => resolve(false));
  });
}

/** @returns The names for which `isSo` holds, with spaces between them. They are tried in order. */
export async function listWhere<Name extends string>(
  names: readonly Name[],
  isSo: (name: Name) => Promise<boolean>,
): Promise<string> {
  const found = [];
  for (const name of names) if (await isSo(name)) found.push(name);
  return found.join(" ");
}
