/** The process of the watchdog: see watchdog.ts. */
import { rmSync } from "node:fs";
import type { Leftover, WatchdogOrder } from "./watchdog.ts";

// When a test times out, Bun sends SIGTERM to the processes that the test has started.
process.on("SIGTERM", () => {});

const leftovers = new Set<Leftover>();
for await (const line of console) {
  if (line === "") continue;
  const [verb, leftover]: WatchdogOrder = JSON.parse(line);
  if (verb === "add") leftovers.add(leftover);
  else leftovers.delete(leftover);
}

// The newest first, so that a process ends before its directory is removed.
for (const leftover of [...leftovers].reverse()) {
  try {
    if (typeof leftover === "number") process.kill(leftover, "SIGKILL");
    else rmSync(leftover, { recursive: true, force: true, maxRetries: 10 });
  } catch { /* The process has ended, or the directory is in use. The others still need their turn. */ }
}
