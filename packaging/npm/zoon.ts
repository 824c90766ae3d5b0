#!/usr/bin/env node
/** The command `zoon` of the npm package: runs on Node, and starts the program itself with Bun. */
import { type ChildProcess, spawn } from "node:child_process";
import process from "node:process";
import { operatorSignals } from "../../src/io/process/operator_signals.ts";
import { onParentEnd } from "../../src/io/process/parent_process.ts";
import { resolveZoonCommand } from "../../src/io/process/zoon_program.ts";

const stop = (error: unknown): never => {
  console.error(`zoon: ${error instanceof Error ? error.message : error}`);
  process.exit(1);
};

function endBySignal(signal: NodeJS.Signals): void {
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

let child: ChildProcess | undefined;
// Listen before Bun is fetched: without a listener, SIGUSR1 opens Node's debugger.
for (const signal of ["SIGTERM", "SIGHUP", ...operatorSignals] as const) {
  process.on(signal, () => child === undefined ? endBySignal(signal) : child.kill(signal));
}

resolveZoonCommand((message) => console.error(message)).then(([executable, ...words]) => {
  const isNpx = process.env.npm_command === "exec";
  const zoon = child = spawn(executable, [...words, ...process.argv.slice(2)], {
    stdio: "inherit",
    env: { ...process.env, ZOON_CALLED_AS: isNpx ? "npx zoon" : "zoon", ZOON_NODE_PID: `${process.pid}` },
  });
  zoon.on("error", stop);
  process.on("SIGINT", () => {
    // Ctrl-C on a terminal reaches the child by itself, and a second signal would end it without a clean
    // stop.
    if (!process.stdin.isTTY) zoon.kill("SIGINT");
  });
  zoon.on("exit", (code, signal) => signal === null ? process.exit(code ?? 1) : endBySignal(signal));
  // npx passes no signals on. When it ends, this program must end, too.
  if (isNpx) onParentEnd(() => zoon.kill("SIGTERM"));
}).catch(stop);
