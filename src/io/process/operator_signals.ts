import process from "node:process";

/**
 * Signals that operators send without meaning to stop a server: SIGQUIT asks a JVM for a thread dump, and
 * SIGUSR1 and SIGUSR2 ask many servers to reopen their logs. Each ends a process that has no handler for it.
 * Windows lacks them.
 */
export const operatorSignals: readonly NodeJS.Signals[] = process.platform === "win32"
  ? []
  : ["SIGQUIT", "SIGUSR1", "SIGUSR2"];
