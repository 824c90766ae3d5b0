import { NoNodeError, ZkError } from "../../../mod.ts";
import { type Registration, type ServiceInstance, Services } from "../../../src/recipes/mod.ts";
import { CliError, ExitCode, wrongUsage } from "../../lib/kit/errors.ts";
import { HeldRun } from "../../lib/kit/process/held_command.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { checkedPath } from "../../lib/kit/znode_path.ts";
import { formatServer } from "../../../src/client/connection_string.ts";
import { showText } from "../../lib/kit/text/show.ts";
import type { ClientFlags } from "../../lib/kit/connect/client_flags.ts";

export interface DiscoverFlags extends ClientFlags {
  readonly one?: true;
  readonly register?: string;
  readonly payload?: string;
  readonly json?: true;
}

export interface DiscoverOperands {
  readonly path: string;
  readonly name: string | undefined;
  readonly command: readonly string[];
}

/**
 * Prints services or instances, or registers one.
 *
 * @returns The exit code.
 * @throws {CliError}
 */
export async function runDiscover(operands: DiscoverOperands, flags: DiscoverFlags): Promise<number> {
  const path = checkedPath(operands.path);
  const { name, command } = operands;
  const registration = registrationOf(name, flags);
  if (registration === null && command.length > 0) {
    throw wrongUsage(`a command needs --register; "${command[0]}" is one word too many`);
  }
  await using run = new HeldRun(flags, registration === null ? 0 : Infinity);
  try {
    if (registration !== null) return await register(path, registration, command, run);
    const found = await run.withSession(async (zk) => {
      const services = new Services(zk, path);
      if (name === undefined) return await services.names(run.answerLimits);
      await using service = await services.discover(name, run.answerLimits);
      return flags.one === true ? [service.pick()].filter((each) => each !== null) : [...service.instances];
    });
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

/** @returns Null without `--register`. @throws {CliError} */
function registrationOf(name: string | undefined, { register, payload }: DiscoverFlags): Registration | null {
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
  return { name, address, port: Number(port), payload: parsedPayload(payload) };
}

function parsedPayload(payload: string | undefined): unknown {
  if (payload === undefined) return null;
  try {
    return JSON.parse(payload);
  } catch (error) {
    throw wrongUsage(`--payload is not JSON: ${(error as Error).message}`);
  }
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
    if (command.length > 0) return await run.runAlone(command, { ZOON_SERVICE_NAME: registration.name });
    await keeping;
    return ExitCode.done;
  } finally {
    done.abort();
    await keeping;
  }
}

/** Registers the instance, and again after each loss, until `signal` aborts. */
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
  if (json) return writeOut(`${JSON.stringify(found)}\n`);
  const lines = found.map((each) =>
    typeof each === "string"
      ? each
      : formatServer({ host: each.address ?? "", port: each.port ?? each.sslPort ?? 0 })
  );
  writeOut(lines.map((line) => `${showText(line)}\n`).join(""));
}
