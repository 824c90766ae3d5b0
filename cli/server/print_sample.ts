import { writeOut } from "../lib/kit/output.ts";
import { sampleConfig } from "../lib/server_files/sample_config.ts" with { type: "macro" };

export function printSample(): void {
  writeOut(sampleConfig());
}
