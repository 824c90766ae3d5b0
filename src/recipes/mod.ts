/** All recipes, as exported by `zoon/recipes`. */
export { type AsyncContext, provideAsyncContext } from "../client/async_context.ts";
export type { SignalOption, WaitOptions } from "./_deadline.ts";
export type { Layout } from "./_line.ts";
export { type EventChannel, provideEventChannel, type RecipeEvent } from "./_events.ts";
export { Barrier } from "./barrier.ts";
export { Cache, type CacheChange } from "./cache.ts";
export { Config, type ConfigOptions, type StandardSchema } from "./config.ts";
export { Counter, type CounterFormat, type CounterOptions } from "./counter.ts";
export { DoubleBarrier, type Round } from "./double_barrier.ts";
export { eachSession } from "./each_session.ts";
export { type Candidate, Election, type ElectionOptions } from "./election.ts";
export {
  InvalidDataError,
  LockLostError,
  LockTimeoutError,
  type LossReason,
  NotHeldError,
  SelfDeadlockError,
  WaitTimeoutError,
} from "./errors.ts";
export { Group, type Member, type Membership } from "./group.ts";
export type { HoldOptions, Lock, Lockable, LockOptions } from "./lock.ts";
export { MultiLock } from "./multi_lock.ts";
export { Mutex } from "./mutex.ts";
export { Queue, type QueueItem } from "./queue.ts";
export { ReadWriteLock } from "./read_write_lock.ts";
export { Semaphore } from "./semaphore.ts";
export { Sessions, type SessionSource } from "./sessions.ts";
export {
  type PickStrategy,
  type RegisteredService,
  type Registration,
  Service,
  type ServiceInstance,
  Services,
  uriOf,
} from "./services.ts";
export { UniqueIds, type UniqueIdsOptions } from "./unique_ids.ts";
export { WorkSplit, type WorkSplitOptions } from "./work_split.ts";
