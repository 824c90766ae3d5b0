/**
 * Limits, and what happens when each is exceeded. Those with `jute.…` are defaults of settings; the others
 * are fixed. Limits that depend on the server's memory are in memory_budget.ts.
 */
export const limits = {
  /**
   * Bytes of a client's frame (`jute.maxbuffer`). A larger one closes the connection (BinaryInputArchive).
   */
  frameBytesMax: 0xfffff,
  /**
   * A string or buffer in a record may be longer than a frame by this many bytes
   * (`jute.maxbuffer.extrasize`).
   */
  fieldBytesExtra: 0xfffff,
  /** Maximum elements of a decoded vector. More cannot fit in a frame, and are refused before allocation. */
  vectorCountMax: 0x200000,
  /**
   * Bytes of a multiRead from ClickHouse, which may exceed `jute.maxbuffer`. A longer one gets BADARGUMENTS.
   */
  longReadBytesMax: 64 * 1024 * 1024,
  /** Bytes of a reply that Apache's clients accept, unless their `jute.maxbuffer` is larger. */
  apacheReplyBytesMax: 0xfffff,
  /**
   * Bytes of a reply that the kernel takes at once. Larger data and lists exist once for all their replies
   * (`SharedCopies`), and a read with a larger reply may have to wait for memory.
   */
  smallReplyBytesMax: 64 * 1024,
  /** A larger request may have to wait for memory. A single socket read often returns this much anyway. */
  smallRequestBytesMax: 64 * 1024,
  /** Bytes queued for a slow client. Above this, the server stops reading the client's requests. */
  outboundBytesPause: 4 * 1024 * 1024,
  /** Bytes queued for a slow client. Above this, the client is disconnected. The longest reply must fit. */
  outboundBytesMax: 64 * 1024 * 1024,
  /** Unsent bytes that the kernel buffers for a client. They count as memory of the server's container. */
  socketUnsentBytesMax: 128 * 1024,
  /** Maximum connections without a session while the server is full. Above this, the oldest is closed. */
  sessionlessConnectionsMax: 1024,
  /** Requests of a connection that wait for an earlier write. Above this, the server stops reading it. */
  connectionRequestsPendingMax: 4096,
  /** Reads of a connection that wait for an earlier write. Above this, the server stops reading it. */
  connectionReadsPendingMax: 64,
  /**
   * In one event-loop turn the server reads at most `turnRequestsFactor * globalOutstandingLimit` requests,
   * as it sends no reply before the turn ends.
   */
  turnRequestsFactor: 16,
  /** Proposals that are not committed yet. `globalOutstandingLimit` slows clients earlier. */
  proposalsOutstandingMax: 100_000,
  /**
   * Parts of a txn in which removeRecursive deletes znodes. With more it is refused: while a txn is prepared
   * and applied, other clients wait. These take up to 90 ms on a server that has just started, and a fifth of
   * that later.
   */
  removedZnodesMax: 1_000,
  /** Maximum znodes in a tree, just below the store's capacity of 2^26. Further growth is refused. */
  znodesMax: 66_000_000,
  /** Bytes of a packet from a learner that is not up to date yet. A larger one closes the connection. */
  learnerGreetingBytesMax: 4096,
  /**
   * Bytes of undecided requests from learners that are not members, plus 512 for each request. With more, the
   * server does not read from them until half of that is decided.
   */
  nonMemberRequestBytesMax: 4 * 1024 * 1024,
  /**
   * Session lookups that wait until the leader has confirmed its quorum. A learner that sends more is
   * disconnected.
   */
  unconfirmedAnswersMax: 65_536,
  /** Learners that have not introduced themselves. Above this, the oldest is disconnected. */
  learnerGreetingsMax: 256,
  /** Connected learners that are not members. Further ones are refused. */
  nonMemberLearnersMax: 256,
  /** Non-member learners that are synchronized at the same time. The others wait. */
  nonMemberSyncsMax: 2,
  /**
   * Bytes and number of a client's ids. Further ids are refused. A packet between servers with more closes
   * the connection.
   */
  authIdBytesMax: 0xfffff,
  authIdsMax: 4096,
  /** Bytes of a notification between servers. A larger one closes the connection (QuorumCnxManager). */
  electionMessageBytesMax: 512 * 1024,
  /** Maximum bytes of a notification from a non-member, such as a server that is about to join. */
  electionNonMemberBytesMax: 64 * 1024,
  /** Maximum servers that the election port tracks. Above this, non-members are refused. */
  electionPeersMax: 1024,
  /** Connections on the election port without a handshake yet. Above this, the oldest is closed. */
  electionGreetingsMax: 256,
  /**
   * Connections of servers that have not logged in yet (`quorum.auth.enableSasl`). With more, the oldest is
   * closed.
   */
  peerLoginsMax: 256,
  /** Maximum learners that connect before this server knows that it leads. See {@linkcode QuorumPort}. */
  earlyLearnersMax: 64,
  /** Bytes of requests that the client library holds until the network takes them. Further requests fail. */
  clientWaitingBytesMax: 64 * 1024 * 1024,
  /** Unanswered requests of the client library. Further requests fail. */
  clientRequestsMax: 100_000,
  /** Bytes of a reply that the client library accepts. A larger one closes the connection. */
  clientReplyBytesMax: 64 * 1024 * 1024,
  /** Events that a watch stream holds for its reader. With more, the stream ends with an error. */
  watchStreamEventsMax: 65_536,
} as const;
