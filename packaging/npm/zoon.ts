#!/usr/bin/env node
/** The command `zoon` of the npm package: runs on Node, and starts the program itself with Bun. */
import { spawn } from "node:child_process";
import process from "node:process";
import { onParentEnd } from "../../src/io/process/parent_process.ts";
import { resolveZoonCommand } from "../../src/io/zoon_program.ts";

const stop = (error: unknown): never => {
  console.error(`zoon: ${error instanceof Error ? error.message : error}`);
  process.exit(1);
};

resolveZoonCommand((message) => console.error(message)).then(([executable, ...words]) => {
  const isNpx = process.env.npm_command === "exec";
  const child = spawn(executable, [...words, ...process.argv.slice(2)], {
    stdio: "inherit",
    env: { ...process.env, ZOON_CALLED_AS: isNpx ? "npx zoon" : "zoon" },
  });
  child.on("error", stop);
  const signals = ["SIGTERM", "SIGHUP", "SIGINT"] as const;
  for (const signal of signals) {
    process.on(signal, () => {
      // Ctrl-C on a terminal reaches the child by itself, and a second signal would end it without a clean
      // stop.
      if (signal !== "SIGINT" || !process.stdin.isTTY) child.kill(signal);
    });
  }
  child.on("exit", (code, signal) => {
    if (signal === null) process.exit(code ?? 1);
    for (const each of signals) process.removeAllListeners(each);
    process.kill(process.pid, signal);
  });
  // npx passes no signals on. When it ends, this program must end, too.
  if (isNpx) onParentEnd(() => child.kill("SIGTERM"));
}).catch(stop);
