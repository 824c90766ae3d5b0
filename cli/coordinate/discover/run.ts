import { NoNodeError, ZkError, type ZooKeeper } from "../../../mod.ts";
import { childPath } from "../../../src/protocol/path.ts";
import {
  Cache,
  type Registration,
  type ServiceInstance,
  Services,
  type WaitOptions,
} from "../../../src/recipes/mod.ts";
import { storedData } from "../../../src/recipes/internals.ts";
import { CliError, ExitCode, wrongUsage } from "../../lib/kit/errors.ts";
import { HeldRun } from "../../lib/user_command/held_command.ts";
import { warnOnce, writeOut } from "../../lib/kit/output.ts";
import { canPublishHost } from "../../lib/kit/published_host.ts";
import { requireValidPath } from "../../lib/kit/znode_path.ts";
import { formatServer } from "../../../src/client/connection_string.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { formatTimeout } from "../../lib/kit/text/timeouts.ts";
import { awaitWithTimeout } from "../../lib/kit/await_with_timeout.ts";
import type { DiscoverFlags } from "./command.ts";

/**
 * Prints services or instances, or registers one.
 *
 * @returns The exit code.
 * @throws {CliError}
 */
export async function runDiscover(
  text: string,
  name: string | undefined,
  command: readonly string[],
  flags: DiscoverFlags,
): Promise<number> {
  const path = requireValidPath(text);
  const registration = parseRegistration(name, flags);
  if (registration === null && command.length > 0) {
    throw wrongUsage(`unexpected argument "${command[0]}": a command needs --register`);
  }
  const waits = flags.wait === true || flags.timeout !== undefined;
  if (waits && name === undefined) throw wrongUsage("--wait needs the name of the service after the path");
  await using run = new HeldRun(flags, waits || registration !== null ? flags.timeout ?? Infinity : 0);
  try {
    if (registration !== null) return await register(path, registration, command, run);
    const query = { path, name: name!, one: flags.one === true };
    const found = name === undefined
      ? await run.withSession((zk) => new Services(zk, path).names(run.answerLimits))
      : waits
      ? await waitForInstances(query, run, flags.timeout)
      : await run.withSession((zk) => readInstances(zk, query, run.answerLimits));
    print(found, flags.json === true);
    return found.length === 0 ? ExitCode.failed : ExitCode.done;
  } catch (error) {
    if (run.signalExitCode !== null) return run.signalExitCode;
    if (error instanceof NoNodeError) return ExitCode.failed;
    throw error instanceof ZkError
      ? new CliError(ExitCode.zoonFailed, `cannot use the services in ${path}: ${error.reason}`)
      : error;
  }
}

interface Query {
  readonly path: string;
  readonly name: string;
  /** True to pick one instance at random. */
  readonly one: boolean;
}

async function readInstances(
  zk: ZooKeeper,
  { path, name, one }: Query,
  limits: WaitOptions,
): Promise<ServiceInstance[]> {
  await using service = await new Services(zk, path).discover(name, { ...limits, strategy: "random" });
  return one ? [service.pick()].filter((each) => each !== null) : [...service.instances];
}

/** Waits until a service has an instance, across reconnects and expired sessions. @throws {CliError} */
async function waitForInstances(query: Query, run: HeldRun, timeoutMs?: number): Promise<ServiceInstance[]> {
  const endMs = performance.now() + (timeoutMs ?? Infinity);
  // Check once before waiting, so that an existing instance is found even with a very short timeout.
  const present = await run.withSession((zk) => readInstances(zk, query, run.answerLimits));
  if (present.length > 0) return present;
  const done = new AbortController();
  const signal = AbortSignal.any([run.signal, done.signal]);
  const waiting = run.withSession(async (zk) => {
    signal.throwIfAborted();
    await using cache = await Cache.open(zk, childPath(query.path, query.name), { signal });
    for (const changes = cache.changes({ signal });; await changes.next()) {
      const found = await readInstances(zk, query, { signal });
      if (found.length > 0) return found;
    }
  });
  if (timeoutMs === undefined) return await waiting;
  const found = await awaitWithTimeout(waiting, Math.max(0, endMs - performance.now()));
  if (found !== undefined) return found;
  done.abort();
  const where = `${showText(query.name)} in ${query.path}`;
  throw new CliError(ExitCode.timedOut, `no instance of ${where} within ${formatTimeout(timeoutMs)}`);
}

/** @returns Null without `--register`. @throws {CliError} */
function parseRegistration(
  name: string | undefined,
  { register, payload }: DiscoverFlags,
): Registration | null {
  if (register === undefined) {
    if (payload !== undefined) throw wrongUsage("--payload needs --register");
    return null;
  }
  if (name === undefined) {
    throw wrongUsage("--register needs the name of the service after the path");
  }
  const [, address, port] = /^\[?(.+?)\]?:(\d{1,5})$/.exec(register) ?? [];
  if (address === undefined || Number(port) > 65535) {
    throw wrongUsage(`--register takes address:port, not "${register}"`);
  }
  if (!canPublishHost(address) || Number(port) === 0) {
    warnOnce(
      `--register publishes "${showText(register)}", to which clients cannot connect; ` +
        "write one host and its port, such as 10.0.0.7:8080",
    );
  }
  return { name, address, port: Number(port), payload: parsePayload(payload) };
}

function parsePayload(payload: string | undefined): unknown {
  if (payload === undefined) return null;
  try {
    return parseKeepingDigits(payload);
  } catch (error) {
    throw wrongUsage(`--payload is not JSON: ${(error as Error).message}`);
  }
}

/** @returns A value whose numbers `JSON.stringify` writes as they are in the text. */
function parseKeepingDigits(text: string): unknown {
  const { rawJSON } = JSON as unknown as { rawJSON(text?: string): unknown };
  return JSON.parse(
    text,
    (_key, value, context?: { source: string }) =>
      typeof value === "number" ? rawJSON(context?.source) : value,
  );
}

function withStoredPayload(found: string | ServiceInstance): string | ServiceInstance {
  if (typeof found === "string") return found;
  const { payload = null } = parseKeepingDigits(new TextDecoder().decode(storedData.get(found)!)) as Partial<
    ServiceInstance
  >;
  return { ...found, payload };
}

/** Registers an instance while a command runs, or until a signal. */
async function register(
  path: string,
  registration: Registration,
  command: readonly string[],
  run: HeldRun,
): Promise<number> {
  const done = new AbortController();
  const registered = Promise.withResolvers<void>();
  const keeping = keepRegistered(
    path,
    registration,
    run,
    AbortSignal.any([done.signal, run.signal]),
    registered.resolve,
  );
  keeping.catch(registered.reject);
  await registered.promise;
  try {
    if (command.length > 0) {
      return await run.runWithoutLock(command, { ZOON_SERVICE_NAME: registration.name });
    }
    await keeping;
    return ExitCode.done;
  } finally {
    done.abort();
    await keeping;
  }
}

/** Registers the instance, and registers it again whenever it is lost, until `signal` aborts. */
async function keepRegistered(
  path: string,
  registration: Registration,
  run: HeldRun,
  signal: AbortSignal,
  onRegistered: () => void,
): Promise<void> {
  while (!signal.aborted) {
    const service = await run.withSession((zk) => new Services(zk, path).register(registration, { signal }));
    onRegistered();
    const end = AbortSignal.any([signal, service.signal]);
    if (!end.aborted) await new Promise((ended) => end.addEventListener("abort", ended, { once: true }));
    if (signal.aborted) await service.unregister();
  }
}

function print(found: readonly (string | ServiceInstance)[], json: boolean): void {
  if (json) return writeOut(`${JSON.stringify(found.map(withStoredPayload))}\n`);
  const lines = found.map((each) =>
    typeof each === "string"
      ? each
      : formatServer({ host: each.address ?? "", port: each.port ?? each.sslPort ?? 0 })
  );
  writeOut(lines.map((line) => `${showText(line)}\n`).join(""));
}
