import { ZkError, type ZooKeeper } from "../../../mod.ts";
import { Barrier, DoubleBarrier, WaitTimeoutError } from "../../../src/recipes/mod.ts";
import { CliError, ExitCode, wrongUsage } from "../../lib/kit/errors.ts";
import { HeldRun } from "../../lib/user_command/held_command.ts";
import { writeErr } from "../../lib/kit/output.ts";
import { requireValidPath } from "../../lib/kit/znode_path.ts";
import { formatTimeout } from "../../lib/kit/text/timeouts.ts";
import type { BarrierFlags } from "./command.ts";

/**
 * Sets, removes or waits at a barrier.
 *
 * @returns The exit code.
 * @throws {CliError}
 */
export async function runBarrier(
  text: string,
  command: readonly string[],
  flags: BarrierFlags,
): Promise<number> {
  const path = requireValidPath(text);
  if (command.length > 0 && flags.count === undefined) {
    throw wrongUsage("a command needs --count; without it, use: zoon barrier PATH && COMMAND");
  }
  const waits = flags.set !== true && flags.remove !== true;
  await using run = new HeldRun(flags, waits ? flags.timeout ?? Infinity : 0);
  try {
    return await run.withSession((zk) =>
      flags.count === undefined
        ? runSimpleBarrier(new Barrier(zk, path), run, flags)
        : runDoubleBarrier(zk, path, flags.count, command, run, flags)
    );
  } catch (error) {
    if (run.signalExitCode !== null) return run.signalExitCode;
    if (waits && error instanceof WaitTimeoutError) {
      writeErr(`zoon: ${path}: ${describeTimeout(flags)} within ${formatTimeout(flags.timeout!)}\n`);
      return ExitCode.timedOut;
    }
    throw error instanceof ZkError
      ? new CliError(ExitCode.zoonFailed, `the barrier ${path} failed: ${error.reason}`)
      : error;
  }
}

async function runSimpleBarrier(barrier: Barrier, run: HeldRun, flags: BarrierFlags): Promise<number> {
  if (flags.set === true) await barrier.set(run.answerLimits);
  else if (flags.remove === true) await barrier.remove(run.answerLimits);
  else await barrier.wait({ timeoutMs: flags.timeout, signal: run.signal });
  return ExitCode.done;
}

async function runDoubleBarrier(
  zk: ZooKeeper,
  path: string,
  count: number,
  command: readonly string[],
  run: HeldRun,
  { timeout }: BarrierFlags,
): Promise<number> {
  const round = await new DoubleBarrier(zk, path, count).enter({ timeoutMs: timeout, signal: run.signal });
  if (command.length === 0) return ExitCode.done;
  const exitCode = await run.runWithoutLock(command, { ZOON_BARRIER_PATH: path });
  await round.leave({ signal: run.signal });
  return exitCode;
}

function describeTimeout({ count }: BarrierFlags): string {
  return count === undefined ? "the barrier was not removed" : `fewer than ${count} programs arrived`;
}
