/** Who can own a session. Owners are compared with `===`. */
import type { ServerId } from "../quorum/quorum.ts";
import type { Session } from "./session_tracker.ts";

/** Owner of a session at this server: its client's connection, or the worker process with that connection. */
export interface SessionOwner {
  /** The client has moved the session to another connection. Closes this one. */
  onSessionTaken(session: Session): void;
}

/**
 * At the leader, the owner of a session whose client is at a learner: the learner's server id. A learner with
 * a negative id, which several may have, is known by its link.
 */
export type LearnerId = ServerId | { readonly progress: { readonly serverId: ServerId } };

/** A learner or a worker process: it forwards the requests of its clients, and owns their sessions. */
export type Forwarder = LearnerId | SessionOwner;

/** @returns True if the owner is at this server. */
export function isSessionOwner(owner: Session["owner"]): owner is SessionOwner {
  return typeof owner === "object" && owner !== null && "onSessionTaken" in owner;
}
