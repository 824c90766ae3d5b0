import type { MirrorStatus } from "../status_view.ts";

/** @returns A mirror's current state, such as `Following server 2 (zk2:2888)`. */
export function describeMirror({ phase, leader }: MirrorStatus): string {
  if (phase === "looking") return "Looking for the leader";
  return `${phase === "copying" ? "Copying from" : "Following"} ${leader}`;
}
