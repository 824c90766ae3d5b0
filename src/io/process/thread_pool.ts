/**
 * The runtime runs file calls, name lookups and the writes of log lines in one pool, which has a thread for
 * each core. On two cores, two calls that hang would stop all others.
 *
 * So a server makes the pool larger than the number of calls that it can have in flight: 16 lookups, one
 * write of log lines, one call for each of a dozen queues of file work, and one for each port's TLS files. A
 * thread starts only when it is needed.
 */
import { setLibcVariable } from "./libc.ts";

const threads = 40;

/**
 * Must be called before the pool is first used. The runtime then reads the size from the C library's
 * environment, which `process.env` does not change. In a run from the sources, loading modules has used the
 * pool already.
 */
export function enlargeThreadPool(): void {
  if (Number(process.env.UV_THREADPOOL_SIZE) >= threads) return;
  // Windows has no libc to load, so its pool keeps the default size.
  setLibcVariable("UV_THREADPOOL_SIZE", String(threads));
}
