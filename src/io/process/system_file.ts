import { readFileSync } from "node:fs";

/** @returns The text of a file that not every system has, such as those in /proc; "" if it cannot be read. */
export function systemFile(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
