import { readFileSync } from "node:fs";
import { join } from "node:path";

/** A macro: the build puts its result into the executable. */
export function sampleConfig(): string {
  return readFileSync(join(import.meta.dir, "../../../conf/zoo_sample.cfg"), "utf8");
}
