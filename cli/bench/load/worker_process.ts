import { linesOf } from "../../lib/kit/text/lines.ts";
import { writeOut } from "../../lib/kit/output.ts";
import type { Cue } from "./cue.ts";
import { loadOf } from "./choose_load.ts";
import type { WorkerMessage, WorkerTask } from "./remote_load.ts";

/** Runs a worker as its parent process asks on stdin. Ends when stdin is closed. */
export async function runWorker(): Promise<void> {
  // Ctrl-C reaches all processes of a terminal. The parent process decides when the workers end.
  process.on("SIGINT", () => {});
  const lines = linesOf(Bun.stdin.stream());
  const first = await lines.next();
  if (first.done) return;
  const { plan, share } = JSON.parse(first.value) as WorkerTask;
  const load = loadOf(plan, share, (cue) => say({ kind: "cue", cue }));
  load.connect().then(() => say({ kind: "ready" }), tellProblem);
  for await (const order of lines) {
    if (order === "go") {
      load.run((tick) => say({ kind: "tick", tick })).then((end) => say({ kind: "end", end }), tellProblem);
    } else if (order === "stop") load.stop();
    else if (order === "close") break;
    else load.hear?.(JSON.parse(order) as Cue);
  }
  load.stop();
  await load.close();
  say({ kind: "closed" });
  process.exit(0);
}

function say(message: WorkerMessage): void {
  writeOut(`${JSON.stringify(message)}\n`);
}

function tellProblem(error: unknown): void {
  say({ kind: "problem", message: error instanceof Error ? error.message : String(error) });
}
