/**
 * Bun's default curves, and P-521, which Java and Node offer too. With TLS 1.2, a server can use an
 * elliptic-curve key only if the client offers the curve of that key.
 */
export const offeredCurves = "X25519MLKEM768:X25519:P-256:P-384:P-521";
