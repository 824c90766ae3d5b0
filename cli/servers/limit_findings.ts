/** What `status` and `doctor` say about data that is near a limit. */
import { type HighCounter, sequenceRemedy } from "../../src/protocol/sequence_counter.ts";
import type { Finding } from "./finding.ts";

export function sequenceFinding({ path, numbersLeft }: HighCounter): Omit<Finding, "where"> {
  return {
    severity: numbersLeft === 0 ? "error" : "warning",
    seen: numbersLeft === 0
      ? `${path} has no sequence numbers left: sequential creates below it fail, and so do locks`
      : `${path} has ${numbersLeft} of 2147483647 sequence numbers left; then sequential creates below it fail`,
    advice: sequenceRemedy,
  };
}
