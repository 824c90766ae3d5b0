/** Words for the CPU that a run may use. */
import { formatCount } from "../../lib/kit/text/quantities.ts";

/** @returns Undefined if the run may use all cores of the machine. */
export function nameUsableCores({ cores, machineCores = cores }: { cores: number; machineCores?: number }) {
  return cores < machineCores ? `the ${formatCount(cores, "core")} that the run may use` : undefined;
}

/** A quota may be a fraction of a core. */
export function formatQuota(cores: number): string {
  return `${cores} ${cores === 1 ? "core" : "cores"}`;
}

export function describeThrottling(share: number): string {
  return `throttled the run in ${Math.max(1, Math.round(100 * share))} % of its periods`;
}
