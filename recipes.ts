/**
 * Recipes for ZooKeeper: locks, elections, queues, caches, groups, service discovery and more. They use the
 * client of `zoon`.
 *
 * @example
 * ```ts
 * await using zk = await connect("127.0.0.1:2181");
 * await new Mutex(zk, "/locks/report").run(async (lock) => await makeReport(lock.signal));
 * ```
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { channel } from "node:diagnostics_channel";
import { provideAsyncContext, provideEventChannel } from "./src/recipes/mod.ts";

export * from "./src/recipes/mod.ts";

// Finds calls that would wait for a lock that their caller holds.
provideAsyncContext(new AsyncLocalStorage());

// Tracing tools subscribe to this channel.
provideEventChannel(channel("zoon:recipes"));
