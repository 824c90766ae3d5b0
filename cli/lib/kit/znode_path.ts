import { checkPath } from "./path_check.ts";
import { wrongUsage } from "./errors.ts";

/**
 * @returns The path.
 * @throws {CliError} If it is malformed. The message suggests the path that was probably meant.
 */
export function requireValidPath(path: string): string {
  try {
    return checkPath(path);
  } catch (error) {
    throw wrongUsage((error as Error).message);
  }
}
