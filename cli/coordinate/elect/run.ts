import { ZkError } from "../../../mod.ts";
import { type Candidate, Election, LockTimeoutError } from "../../../src/recipes/mod.ts";
import { CliError, ExitCode, wrongUsage } from "../../lib/kit/errors.ts";
import { chooseGraceMs, formatHeldLock, type HeldEnd, HeldRun } from "../../lib/user_command/held_command.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import { requireValidPath } from "../../lib/kit/znode_path.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { refuseMixedLockKinds } from "../../lib/user_command/lock_kinds.ts";
import { formatTimeout } from "../../lib/kit/text/timeouts.ts";
import type { ElectFlags } from "./command.ts";

/**
 * Campaigns, and runs a command while leading; or prints who leads.
 *
 * @returns The exit code.
 * @throws {CliError}
 */
export async function runElect(text: string, command: readonly string[], flags: ElectFlags): Promise<number> {
  const path = requireValidPath(text);
  if (flags.observe === true && command.length > 0) {
    throw wrongUsage("--observe runs no command. Leave it out to take part in the election");
  }
  await using run = new HeldRun(flags, flags.timeout ?? Infinity);
  try {
    if (flags.observe === true) return await observe(path, run, flags);
    for (;;) {
      const end = await lead(path, command, run, flags);
      if (end.lost === null) return end.exitCode;
      writeErr(`zoon: leadership of ${path} was lost: ${end.lost}\n`);
      if (run.signalExitCode !== null) return run.signalExitCode;
      if (flags.once === true) return ExitCode.lost;
    }
  } catch (error) {
    if (run.signalExitCode !== null) return run.signalExitCode;
    if (error instanceof LockTimeoutError) {
      const leader = error.holder === null || error.holder === "" ? "another candidate" : error.holder;
      writeErr(`zoon: not elected within ${formatTimeout(flags.timeout!)}: ${leader} leads ${path}\n`);
      return ExitCode.timedOut;
    }
    throw error instanceof ZkError
      ? new CliError(ExitCode.zoonFailed, `the election on ${path} failed: ${error.reason}`)
      : error;
  }
}

/** Campaigns, runs the command while leading, and resigns. */
async function lead(
  path: string,
  command: readonly string[],
  run: HeldRun,
  flags: ElectFlags,
): Promise<HeldEnd> {
  let graceMs = 0;
  const deadlineMs = performance.now() + (flags.timeout ?? Infinity);
  const leadership = await run.withSession(async (zk) => {
    graceMs = chooseGraceMs(zk, flags.grace);
    if (flags.timeout === undefined) await run.refuseSelfDeadlock(zk, path);
    const election = new Election(zk, path, { id: flags.id, graceMs, strict: flags.strict === true });
    // Leave enough time for one reply, even if connecting used up the timeout.
    const timeoutMs = Math.max(deadlineMs - performance.now(), Math.min(flags.timeout ?? Infinity, 1_000));
    const held = await election.campaign({ timeoutMs, signal: run.signal });
    await refuseMixedLockKinds("lock", zk, path, held);
    return held;
  });
  try {
    if (command.length === 0) writeOut(formatHeldLock(leadership, flags.json === true));
    const env = {
      ZOON_LEADER_PATH: path,
      ZOON_LEADER_NODE: leadership.path,
      ZOON_LEADER_TOKEN: String(leadership.token),
    };
    return await run.run(leadership, command, { env, graceMs });
  } finally {
    // After a loss there may be no server to resign to. The znode then ends with the session, so this does
    // not wait.
    if (leadership.held) await leadership.release();
    else void leadership.release();
  }
}

/** Prints the leader at each change, until a signal arrives. */
async function observe(path: string, run: HeldRun, flags: ElectFlags): Promise<never> {
  return await run.withSession(async (zk) => {
    for await (const leader of new Election(zk, path).leaders({ signal: run.signal })) {
      writeOut(flags.json === true ? `${JSON.stringify({ leader })}\n` : `${formatLeader(leader)}\n`);
    }
    throw run.signal.reason;
  });
}

function formatLeader(leader: Candidate | null): string {
  return leader === null ? "nobody" : showText(leader.id === "" ? leader.path : leader.id);
}
