#!/usr/bin/env bun
/** `npm start`: builds dist/zoon and runs a local ensemble, which prints the next commands to try. */
import { spawn } from "node:child_process";
import { binary, buildHere } from "../packaging/executable/build.ts";
import { serverVariables } from "../src/config/java_flags.ts";

const args = process.argv.slice(2);
if (args.includes("--help") || args.includes("-h")) {
  console.log(`Usage: npm start [-- N] [FLAGS…]

Builds dist/zoon, unless nothing has changed, and runs "dist/zoon ensemble N FLAGS…": three servers on
127.0.0.1:2181, :2182 and :2183, their data in ./zoon-ensemble. "dist/zoon ensemble -h" lists the flags.
Example: npm start -- 5 --base-port 3181`);
  process.exit(0);
}

try {
  buildHere(() => console.error("Building dist/zoon …"));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}

// They are meant for the user's other servers and Java programs, and can keep these servers from starting.
for (const name of serverVariables.filter((name) => process.env[name]?.includes("-D"))) {
  console.error(`Ignoring ${name}. "dist/zoon ensemble" would pass its flags to the servers`);
  delete process.env[name];
}

const ensemble = spawn(binary, ["ensemble", "--exit-with-parent", ...args], { stdio: "inherit" });
for (const signal of ["SIGTERM", "SIGHUP", "SIGINT"] as const) {
  process.on(signal, () => {
    // On a terminal, Ctrl-C also reaches the ensemble.
    if (signal !== "SIGINT" || process.stdin.isTTY !== true) ensemble.kill(signal);
  });
}
ensemble.on("error", (error) => {
  console.error(error.message);
  process.exit(1);
});
ensemble.on("close", (code) => process.exit(code ?? 1));
