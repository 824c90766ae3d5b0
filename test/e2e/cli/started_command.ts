/** Waits until zoon has finished starting a command. Before that, `kill -9` may leave it running. */
import type { RunningProcess } from "../../kit/processes/process.ts";

/** The first words of the command, for `sh`. The rest runs after {@link finishStart}. */
export const awaitSignal = `trap 'got=1' USR1; echo waiting >&2; until [ "$got" ]; do sleep 0.02; done`;

/** Sends a signal that zoon passes on. Output from the rest of the command shows that the start is over. */
export async function finishStart(zoon: RunningProcess): Promise<void> {
  await zoon.until("the command to start", () => zoon.err.includes("waiting"));
  zoon.signal("SIGUSR1");
}
