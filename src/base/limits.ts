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
  /**
   * Maximum length of a decoded vector. A longer one cannot fit in a frame, and is rejected before
   * allocation.
   */
  vectorCountMax: 0x200000,
  /**
   * Bytes of a multiRead from ClickHouse, which may exceed `jute.maxbuffer`. A longer one gets BADARGUMENTS.
   */
  longReadBytesMax: 64 * 1024 * 1024,
  /** Largest reply, in bytes, that Apache's clients accept with their default `jute.maxbuffer`. */
  apacheReplyBytesMax: 0xfffff,
  /**
   * Bytes of a reply that the kernel takes at once. Larger data and lists exist once for all their replies
   * (`SharedCopies`), and a read with a larger reply may have to wait for memory.
   */
  smallReplyBytesMax: 64 * 1024,
  /**
   * Requests above this size may have to wait for memory. A single socket read often returns this much
   * anyway.
   */
  smallRequestBytesMax: 64 * 1024,
  /** Bytes queued for a slow client. Above this, the server stops reading the client's requests. */
  outboundBytesPause: 4 * 1024 * 1024,
  /** Bytes queued for a slow client. Above this, the client is disconnected. The longest reply must fit. */
  outboundBytesMax: 64 * 1024 * 1024,
  /**
   * Maximum unsent bytes that the kernel buffers per client. They count toward the container's memory usage.
   */
  socketUnsentBytesMax: 128 * 1024,
  /** Maximum connections without a session while the server is full. Above this, the oldest is closed. */
  sessionlessConnectionsMax: 1024,
  /**
   * Maximum requests per connection queued behind a write. Above this, the server stops reading the socket.
   */
  connectionRequestsPendingMax: 4096,
  /** Maximum reads per connection queued behind a write. Above this, the server stops reading the socket. */
  connectionReadsPendingMax: 64,
  /**
   * In one event-loop turn the server reads at most `turnRequestsFactor * globalOutstandingLimit` requests,
   * as it sends no reply before the turn ends.
   */
  turnRequestsFactor: 16,
  /** Maximum uncommitted proposals. `globalOutstandingLimit` throttles clients before this is reached. */
  proposalsOutstandingMax: 100_000,
  /**
   * Parts of a txn in which removeRecursive deletes znodes. With more it is refused: while a txn is prepared
   * and applied, other clients wait. These take up to 90 ms on a server that has just started, and a fifth of
   * that later.
   */
  removedZnodesMax: 1_000,
  /** Maximum znodes in a tree, just below the store's capacity of 2^26. Further growth is refused. */
  znodesMax: 66_000_000,
  /** Maximum packet size for a learner that is not up to date yet. A larger packet closes the connection. */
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
  /** Maximum learners that have not yet identified themselves. Above this, the oldest is disconnected. */
  learnerGreetingsMax: 256,
  /** Maximum connected learners that are not members. Additional ones are refused. */
  nonMemberLearnersMax: 256,
  /** Maximum non-member learners that may synchronize concurrently. The others wait. */
  nonMemberSyncsMax: 2,
  /**
   * Bytes and number of a client's ids. Further ids are refused. A packet between servers with more closes
   * the connection.
   */
  authIdBytesMax: 0xfffff,
  authIdsMax: 4096,
  /** Maximum size of an election notification. A larger one closes the connection (QuorumCnxManager). */
  electionMessageBytesMax: 512 * 1024,
  /** Maximum bytes of a notification from a non-member, such as a server that is about to join. */
  electionNonMemberBytesMax: 64 * 1024,
  /** Maximum servers that the election port tracks. Above this, non-members are refused. */
  electionPeersMax: 1024,
  /** Maximum election port connections that are awaiting a handshake. Above this, the oldest is closed. */
  electionGreetingsMax: 256,
  /**
   * Connections of servers that have not logged in yet (`quorum.auth.enableSasl`). With more, the oldest is
   * closed.
   */
  peerLoginsMax: 256,
  /** Maximum learners that connect before this server knows that it leads. See {@linkcode QuorumPort}. */
  earlyLearnersMax: 64,
  /** Maximum bytes of unsent requests that the client library buffers. Above this, new requests fail. */
  clientWaitingBytesMax: 64 * 1024 * 1024,
  /** Maximum unanswered requests in the client library. Above this, new requests fail. */
  clientRequestsMax: 100_000,
  /** Maximum reply size that the client library accepts. A larger reply closes the connection. */
  clientReplyBytesMax: 64 * 1024 * 1024,
  /** Maximum unread events that a watch stream buffers. Above this, the stream ends with an error. */
  watchStreamEventsMax: 65_536,
} as const;
