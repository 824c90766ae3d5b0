import type { Mutation } from "./mutation.ts";

const leases = "src/serving/session_leases.ts";
const watches = "src/watch/watch_manager.ts";

/** Sessions, their ephemerals and their watches. */
export const sessions: readonly Mutation[] = [
  {
    bug: "a follower forwards writes of a session's old connection while a new one asks for the session",
    file: "src/replication/learner/learner_role.ts",
    from: "    if (this.sessions.isAsked(session.id)) return ErrorCode.sessionMoved;\n",
    to: "",
    noticedBy: ["test/unit/replication/learner_sessions_test.ts"],
  },
  {
    bug: "a session's old connection stays open if the new one has left before the leader's answer",
    file: "src/replication/learner/learner_sessions.ts",
    from: "    if (isValid) clients.detach(id, claimant);\n",
    to: "",
    noticedBy: ["test/unit/replication/learner_sessions_test.ts"],
  },
  {
    bug: "a worker's write is relayed while its session is being moved",
    file: "src/workers/worker_requests.ts",
    from: " && !role.sessions.isAsked(sessionId)",
    to: "",
    noticedBy: ["test/unit/workers/member_test.ts"],
  },
  {
    bug: "a lease lasts for half of the timeout",
    file: leases,
    from: "const leasePart = 0.3;",
    to: "const leasePart = 0.5;",
    noticedBy: ["cut-off-and-frozen"],
  },
  {
    bug: "a connection without a lease stays open until its session has expired",
    file: leases,
    from: "const gracePart = 0.5;",
    to: "const gracePart = 1;",
    noticedBy: ["cut-off-learner"],
  },
  {
    bug: "a leader replies without a quorum's confirmation",
    file: leases,
    from: "Math.min(session.heardMs, followedMs)",
    to: "session.heardMs",
    noticedBy: ["two-of-five-cut-off", "seeds"],
  },
  {
    bug: "a leader renews a follower's leases although the two are no quorum",
    file: "src/consensus/quorum_check.ts",
    from: " && this.#host.isQuorumWith(askers)",
    to: "",
    noticedBy: ["two-of-five-cut-off"],
  },
  {
    bug: "a lease ends before the next ping of an idle client",
    file: leases,
    from: "const reserveIntervals = 1.5;",
    to: "const reserveIntervals = 0;",
    noticedBy: ["reads-do-not-wait-for-a-lease"],
  },
  {
    bug: "the next leader does not know that a session has got a longer timeout",
    file: "src/replication/leader/leader_role.ts",
    from: "timeoutMs > session.recordedTimeoutMs && ",
    to: "timeoutMs < 0 && ",
    noticedBy: ["longer-timeout-at-another-server"],
  },
  {
    bug: "a local session stays global here although its upgrade was lost",
    file: "src/serving/held_connections.ts",
    from: "      this.#clients.undoLostUpgrade(connection);\n",
    to: "",
    noticedBy: ["upgrade-in-an-election"],
  },
  {
    bug: "sessions expire before their timeout",
    file: "src/session/session_tracker.ts",
    from: "(Math.floor((heardMs + timeoutMs) / this.#tickMs) + 1) * this.#tickMs",
    to: "Math.floor((heardMs + timeoutMs) / this.#tickMs) * this.#tickMs",
    noticedBy: ["test/unit/session/session_tracker_test.ts"],
  },
  {
    bug: "a session that was heard from expires",
    file: "src/session/session_tracker.ts",
    from: "if (this.deadlineOf(session) > nowMs) this.#place(session);\n        else {",
    to: "{",
    noticedBy: ["test/unit/session/session_tracker_test.ts"],
  },
  {
    bug: "any password continues a session",
    file: "src/serving/client_sessions.ts",
    from: "if (!sameBytes(request.password, sessionPassword(request.sessionId))) {",
    to: "if (request.password === null && sameBytes === null) {",
    noticedBy: ["test/unit/serving/client_hub_test.ts"],
  },
  {
    bug: "a session's earlier connection can still write",
    file: "src/replication/leader/leader_role.ts",
    from: "if (session.owner !== connection) return ErrorCode.sessionMoved;",
    to: "",
    noticedBy: ["test/unit/serving/client_hub_test.ts", "seeds"],
  },
  {
    bug: "a session's ephemerals stay for the requests right behind its end",
    file: "src/pipeline/pending_changes.ts",
    from: "this.#closing.add(session, zxid, parents);",
    to: "",
    noticedBy: ["test/unit/pipeline/preparation_test.ts", "seeds"],
  },
  {
    bug: "a standard watch fires more than once",
    file: watches,
    from: "this.#removeModes(paths, path, before, standard);",
    to: "",
    noticedBy: ["test/unit/watch/watch_manager_test.ts"],
  },
  {
    bug: "a deletion does not fire the watches on the parent's children",
    file: watches,
    from: "this.#endChange(this.#metrics.nodeDeletedWatches);\n" +
      "    this.#fireChild(EventType.nodeChildrenChanged, parentPath, parentAclKey, zxid);",
    to: "this.#endChange(this.#metrics.nodeDeletedWatches);",
    noticedBy: ["test/unit/watch/watch_manager_test.ts"],
  },
  {
    bug: "a recursive watch misses znodes right below the root",
    file: watches,
    from: "slash >= 0; slash = path.lastIndexOf",
    to: "slash > 0; slash = path.lastIndexOf",
    noticedBy: ["test/unit/watch/watch_manager_test.ts"],
  },
];
