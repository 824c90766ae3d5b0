import { beforeEach, describe, expect, test } from "bun:test";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findExitReason } from "../../../cli/ensemble/log_reason.ts";
import { LocalServer } from "../../../src/local_ensemble/local_server.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";

let home = "";
beforeEach(() => {
  home = makeTempDir();
});

/** A server that logs this text and ends. */
function serverOf(text: string): LocalServer {
  const ports = { client: 0, quorum: 0, election: 0 };
  return new LocalServer(
    { id: 1, isObserver: false, home, logFile: join(home, "zoon.log"), ports },
    { command: () => [process.execPath, "-e", `process.stderr.write(${JSON.stringify(text)})`] },
  );
}

const line = (level: string, message: string) => `2026-11-27T10:38:08.866Z ${level.padEnd(5)} ${message}\n`;

describe("a server's log", () => {
  test("has the last run only", async () => {
    for (const [text, reason] of [[line("INFO", "Starting"), "Starting"], ["", undefined]] as const) {
      const server = serverOf(text);
      writeFileSync(server.logFile, line("ERROR", "long ago"));
      server.start();
      await server.ready;
      expect(server.log()).toBe(text);
      expect(findExitReason(server.log())).toBe(reason);
    }
  });

  test("is read from its end if it is long, and is empty if the file is missing", () => {
    const server = serverOf("");
    writeFileSync(server.logFile, "x".repeat(1_000_000) + "\n" + line("ERROR", "at last"));
    expect(server.log(1000)).toHaveLength(1000);
    expect(findExitReason(server.log(1000))).toBe("at last");
    rmSync(server.logFile);
    expect(server.log()).toBe("");
    expect(findExitReason(server.log())).toBeUndefined();
  });
});
