import { join } from "node:path";
import { ensureCached, unpackDebianPackages } from "./install.ts";

/** Finds Prometheus, or unpacks Debian's package. @returns The path of the executable. */
export function ensurePrometheus(): string {
  const unpack = (directory: string) => unpackDebianPackages(["prometheus"], directory);
  return Bun.which("prometheus") ?? join(ensureCached("prometheus", unpack), "usr", "bin", "prometheus");
}
