import { Command } from "@commander-js/extra-typings";

/** `zoon server-worker`: started by `zoon server --workers`. Hidden from users. */
export function defineServerWorkerCommand() {
  return new Command("server-worker")
    .description("Run a worker process of a server, controlled through standard input.")
    .action(async () => {
      const { runServerWorker } = await import("./run.ts");
      await runServerWorker();
    });
}
