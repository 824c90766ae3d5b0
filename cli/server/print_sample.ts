import { writeOut } from "../lib/kit/output.ts";
import { sampleConfig } from "./sample_config.ts" with { type: "macro" };

export function printSample(): void {
  writeOut(sampleConfig());
}
