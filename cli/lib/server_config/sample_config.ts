import { readFileSync } from "node:fs";
import { join } from "node:path";

/** This is a Bun macro: the build embeds its result in the executable. */
export function sampleConfig(): string {
  return readFileSync(join(import.meta.dir, "../../../conf/zoo_sample.cfg"), "utf8");
}
