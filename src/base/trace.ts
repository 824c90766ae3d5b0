/**
 * One step of a server, for the simulator, which checks the steps of all servers. `peer` is the id of the
 * other server.
 */
export type TraceEvent =
  /** The server's state in elections, and the leader if one is elected. */
  | {
    readonly kind: "state";
    readonly state: "LOOKING" | "FOLLOWING" | "LEADING" | "OBSERVING";
    readonly leader?: number;
  }
  /** The accepted or current epoch has been durably written to its epoch file. */
  | { readonly kind: "acceptedEpoch" | "currentEpoch"; readonly epoch: number }
  /** A quorum acked the leader's NEWLEADER: the broadcast phase begins. */
  | { readonly kind: "established"; readonly epoch: number }
  /** A learner got UPTODATE and serves clients from now on. */
  | { readonly kind: "upToDate"; readonly epoch: number; readonly peer: number }
  /** A leader chose how to synchronize a learner, or the learner received that choice. */
  | {
    readonly kind: "sync";
    readonly how: "DIFF" | "TRUNC" | "SNAP";
    readonly zxid: number;
    readonly peer: number;
  }
  /** A leader made a proposal. `entry` holds its bytes, which are valid during the call only. */
  | { readonly kind: "propose"; readonly zxid: number; readonly entry: Uint8Array }
  /** A txn was written to the log, and not fsynced yet. */
  | { readonly kind: "log"; readonly zxid: number }
  /** The disk was full: the log has lost this txn and all later ones. */
  | { readonly kind: "refuse"; readonly zxid: number }
  /** The log is fsynced up to this zxid. */
  | { readonly kind: "durable"; readonly zxid: number }
  /** A proposal is committed: a leader has the acks of a quorum, or a learner received the commit. */
  | { readonly kind: "commit"; readonly zxid: number }
  /**
   * A txn was applied. `entry` holds its bytes, valid during the call only; `digest` is the tree's digest
   * after it.
   */
  | { readonly kind: "apply"; readonly zxid: number; readonly entry: Uint8Array; readonly digest: bigint }
  /** The log was truncated after this zxid, as the leader ordered by TRUNC. */
  | { readonly kind: "truncate"; readonly zxid: number }
  /**
   * The tree is at this zxid: loaded from disk or from a leader's snapshot, or brought to the end of the log
   * after a leadership. Its last txns may be uncommitted.
   */
  | {
    readonly kind: "load";
    readonly zxid: number;
    readonly from: "disk" | "leader";
    readonly digest: bigint;
    /** Number of open sessions, if the tree was loaded from files. The digest does not cover sessions. */
    readonly sessions?: number;
  }
  /**
   * The server is read-only, as there is no leader. Until its next state it serves reads from its tree, at
   * this zxid.
   */
  | { readonly kind: "readOnly"; readonly zxid: number }
  /**
   * The role has ended, and this session's connection is held. `heardMs`: when the leader was last heard,
   * monotonic.
   */
  | { readonly kind: "hold"; readonly session: bigint; readonly timeoutMs: number; readonly heardMs: number }
  /** The hold on a client connection ended: either it is served again, or the server stopped waiting. */
  | { readonly kind: "holdEnd"; readonly session: bigint; readonly isKept: boolean }
  /** The server gives a session to a client's connection, new or held. `zxid` is that of its tree. */
  | { readonly kind: "session"; readonly session: bigint; readonly zxid: number }
  /** A packet between servers; `packet` is its name in ZooKeeper. */
  | {
    readonly kind: "send" | "receive";
    readonly peer: number;
    readonly packet: string;
    readonly zxid: number;
  }
  /**
   * A learner introduced itself on connection `link` to this server, its leader, with the newest epoch it has
   * accepted.
   */
  | { readonly kind: "learnerInfo"; readonly peer: number; readonly link: number; readonly epoch: number }
  /** The learner's connection `link` ended. */
  | { readonly kind: "learnerLeft"; readonly peer: number; readonly link: number }
  /**
   * ACKEPOCH, sent or received: the learner's newest zxid and its current epoch. With epoch -1 the ack does
   * not count, as the learner had accepted the leader's epoch before.
   */
  | { readonly kind: "ackEpoch"; readonly peer: number; readonly zxid: number; readonly epoch: number }
  /** A new membership is in force. */
  | { readonly kind: "config"; readonly version: number; readonly text: string }
  /** Another server sent something that the protocol forbids. */
  | { readonly kind: "violation"; readonly peer: number; readonly reason: string };

/** Called synchronously for each event. It must not call back into the server. */
export type Trace = (event: TraceEvent) => void;
