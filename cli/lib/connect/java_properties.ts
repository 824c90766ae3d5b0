import { homedir, tmpdir } from "node:os";
import { sep } from "node:path";
import { userName } from "../../../src/io/process/process_info.ts";

const properties = new Map<string, () => string>([
  ["user.home", homedir],
  ["user.name", userName],
  ["user.dir", () => process.cwd()],
  ["java.io.tmpdir", tmpdir],
  ["file.separator", () => sep],
  ["/", () => sep],
]);

/** @returns A system property that Java sets itself, for `${name}` in a JAAS file. */
export function getBuiltInProperty(name: string): string | undefined {
  return properties.get(name)?.();
}
