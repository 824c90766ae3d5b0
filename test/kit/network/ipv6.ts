import { networkInterfaces } from "node:os";

/** False where loopback has no `::1`, as in many containers. Tests that need it are skipped there. */
export const hasIpv6: boolean = Object.values(networkInterfaces()).flat().some((each) =>
  each?.address === "::1"
);
