import { availableParallelism } from "node:os";
import { z } from "zod/mini";
import type { Logger } from "../../../src/base/log.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import type { WorkersOptions } from "../../../src/io/workers/start_with_workers.ts";
import { serverProcessesMax } from "../../../src/workers/worker_limits.ts";
import { wrongUsage } from "../kit/errors.ts";
import { getOwnCommand } from "../kit/self.ts";
import type { ServerFlags } from "../server_config/server_flags.ts";

const countSchema = z.pipe(
  z.pipe(z.string().check(z.regex(/^[0-9]{1,4}$/)), z.transform(Number)),
  z.number().check(z.gte(1), z.lte(serverProcessesMax)),
);

/**
 * Reads `--workers`.
 *
 * @returns undefined for a server of one process.
 * @throws {CliError} If it is no valid number, or does not work on this system or with this configuration.
 */
export function readWorkers(
  { workers, logLevel, logFormat }: ServerFlags,
  config: ServerConfig,
  platform: string = process.platform,
): WorkersOptions | undefined {
  if (workers === undefined) return undefined;
  const count = countSchema.safeParse(workers);
  if (!count.success) {
    throw wrongUsage(`--workers ${workers} must be a whole number from 1 to ${serverProcessesMax}`);
  }
  if (count.data === 1) return undefined;
  if (platform !== "linux") {
    throw wrongUsage(
      `--workers ${workers} needs Linux, which spreads clients over the processes that share a port; ${platform} does not`,
    );
  }
  if (config.ensemble?.localSessions === true) {
    throw wrongUsage(
      `--workers ${workers} cannot be combined with localSessionsEnabled=true: only one process knows a local session, so the session ends if its client reconnects to another`,
    );
  }
  if (config.tls?.port?.port === 0) {
    throw wrongUsage(`--workers ${workers} needs a fixed secureClientPort, not 0`);
  }
  if (config.client === undefined && config.tls?.port === undefined) {
    throw wrongUsage(`--workers ${workers} needs a client port, and none is configured`);
  }
  return { count: count.data - 1, command: [...getOwnCommand(), "server-worker"], logLevel, logFormat };
}

/** Warns if there are more processes than cores. */
export function warnOfManyWorkers(workers: WorkersOptions | undefined, logger: Logger): void {
  const cores = availableParallelism();
  if (workers === undefined || workers.count + 1 <= cores) return;
  logger.warn("Running more processes than cores does not speed up reads", {
    workers: workers.count + 1,
    cores,
  });
}
