/** Bytes by which a logged txn is larger than its request: checksum, longer header and digest. */
const txnExtraBytes = 45;
/** Bytes of a request that opens or closes a session, or creates a znode, without path and data. */
export const bareBytes = { session: 14, create: 52 };

/**
 * What a run has added to the log of each server. A refused write counts, too: servers log it as an error.
 */
export class Written {
  txns = 0;
  /** Bytes added to the log, estimated from the sizes of the requests. */
  bytes = 0;

  add(requestBytes: number): void {
    this.txns++;
    this.bytes += requestBytes + txnExtraBytes;
  }
}
