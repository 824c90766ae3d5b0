import { useNativeChecksums } from "../base/native_checksums.ts";
import { resolve } from "node:path";
import type { Logger } from "../base/log.ts";
import type { ServerConfig } from "../config/server_config.ts";
import type { ServerEnvironment } from "../server/environment.ts";
import { ZnodeStore } from "../tree/znode_store.ts";
import { BunNetwork } from "./network/bun_network.ts";
import { useIpVersions } from "./network/system_names.ts";
import { nodeDisk } from "./disk/node_disk.ts";
import { packerFor } from "./disk/packers.ts";
import { limitGarbage } from "./process/garbage.ts";
import { memoryLimit } from "./process/memory_limit.ts";
import { processIdentity } from "./process/process_identity.ts";
import { createKerberosAcceptor } from "./kerberos/gssapi.ts";
import { KerberosTickets } from "./kerberos/kerberos_tickets.ts";
import { processStatus } from "./process/process_info.ts";
import { SystemClock } from "./system_clock.ts";
import { systemHasher } from "./system_hasher.ts";
import { systemRandom } from "./system_random.ts";
import type { TlsIdentity } from "./tls/tls_identity.ts";

/**
 * The parts of this machine that the main process and the workers use alike.
 * @param identity For TLS on the client ports.
 */
export function createMachineEnvironment(
  config: ServerConfig,
  logger: Logger,
  identity: TlsIdentity | undefined,
): ServerEnvironment {
  const [clock, random] = [new SystemClock(), systemRandom()];
  useNativeChecksums(Bun.hash);
  useIpVersions(config.ipVersions);
  return {
    clock,
    disk: nodeDisk,
    network: new BunNetwork({
      keepAlive: config.clientTcpKeepAlive,
      // A server dials only other servers. One end of a connection is enough for keepalive.
      dialKeepAlive: config.ensemble?.tcpKeepAlive,
      openFilesMax: processStatus.openFilesMax(),
      tls: identity && { identity, logger, checksClientHosts: config.tls?.checksClientHosts },
    }),
    absolutePath: (path) => resolve(path),
    hasher: systemHasher,
    kerberos: createKerberosAcceptor,
    kerberosTickets: (own) => new KerberosTickets(own, clock, logger),
    random,
    logger,
    process: processStatus,
    memoryBytes: memoryLimit(config.memoryBytesMax),
    limitGarbage,
    lockHolder: processIdentity,
    makeStore: (ownerRules) => new ZnodeStore({ ownerRules, random }),
    packerFor,
    halt(error) {
      // During the exit, the logger writes a line before it returns.
      process.on(
        "exit",
        () => logger.error("The server is stopping because of an error", { error: error.message }),
      );
      return process.exit(1);
    },
  };
}
