import { describe, expect, test } from "bun:test";
import { findExitReason } from "../../../../cli/ensemble/log_reason.ts";

const line = (level: string, message: string) => `2026-11-27T10:38:08.866Z ${level.padEnd(5)} ${message}\n`;

describe("findExitReason()", () => {
  test("prefers an error to later lines", () => {
    const text = line("INFO", "Starting") + line("ERROR", "A sync failed") + line("INFO", "Stopping");
    expect(findExitReason(text)).toBe("A sync failed");
    expect(findExitReason(`${line("INFO", "Starting")}zoon: cannot listen on 127.0.0.1:2181\n`))
      .toBe("cannot listen on 127.0.0.1:2181");
  });

  test("takes the last of several errors, whether logged or printed", () => {
    const [first, second] = [line("ERROR", "A write failed"), line("ERROR", "A sync failed")];
    const printed = "zoon: the disk is full\n";
    const stopping = line("INFO", "Stopping");
    expect(findExitReason(first + second + stopping)).toBe("A sync failed");
    expect(findExitReason(first + printed + stopping)).toBe("the disk is full");
    expect(findExitReason(printed + second + stopping)).toBe("A sync failed");
  });

  test("else gives the last line, if there is one", () => {
    expect(findExitReason(line("INFO", "Starting") + line("INFO", "Stopping reason=SIGTERM")))
      .toBe("Stopping reason=SIGTERM");
    expect(findExitReason("panic: out of memory")).toBe("panic: out of memory");
    expect(findExitReason("")).toBeUndefined();
  });
});
