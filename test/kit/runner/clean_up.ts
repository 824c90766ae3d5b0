/**
 * Ends the processes and removes the directories that tests have left.
 *
 * A script cleans up when it exits. `bun test` emits no "exit" event, so preload.ts cleans up instead: after
 * each file with `--isolate` or `--parallel`, and otherwise after the last file. A run that is killed, or
 * ends by `--bail`, leaves that to its watchdog (watchdog.ts).
 */

const steps = new Set<() => void>();
process.on("exit", cleanUp);

/** Adds a step to the clean-up. @returns A function that takes the step back. */
export function onCleanUp(step: () => void): () => void {
  steps.add(step);
  return () => void steps.delete(step);
}

/** Runs the newest step first, so that a process ends before its directory is removed. */
export function cleanUp(): void {
  const pending = [...steps].reverse();
  steps.clear();
  for (const step of pending) step();
}
