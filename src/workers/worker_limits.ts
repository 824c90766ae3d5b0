import type { SessionIdShare } from "../session/session_ids.ts";

/**
 * Most processes of one server, the main one included. A power of two, because the session ids are divided by
 * it.
 */
export const serverProcessesMax = 64;

/** @returns The session ids that a process gives out. @param index 0 for the main process. */
export function makeSessionIdShare(index: number): SessionIdShare {
  return { index, step: serverProcessesMax };
}
