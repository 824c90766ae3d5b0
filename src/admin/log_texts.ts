/** The parts of log lines that `zoon doctor --log` searches for. */
export const logTexts = {
  foreignProtocol: (protocol: string) => `it speaks ${protocol}, and this port is`,
  slowFsync: "Slow fsync of the txn log",
  sick: "This server is sick",
  /** A part of the reason, for each cause of sickness. */
  sickBecause: { disk: "an fsync in", standstill: "stood still", port: "its quorum port" },
  diskRefuses: "The disk does not take writes",
  treeFull: "Write refused: the tree is full",
  noSequenceNumbers: "Sequential create refused",
  tlsClientRefused: "TLS connection refused",
  tlsServerRefused: "TLS connection of another server refused",
  connectionRefused: "Connection refused",
} as const;
