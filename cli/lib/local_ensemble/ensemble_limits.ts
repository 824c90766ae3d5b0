/** Distance from a server's client port to its quorum port, and from there to its election port. */
export const portStride = 100;

/** Maximum numbers of voters and observers. Their sum is the port stride, so no two servers share a port. */
export const votersMax = 50;
export const observersMax = 50;

/** Highest base port that leaves room for all ports. */
export const basePortMax = 65_535 - 3 * portStride + 1;
