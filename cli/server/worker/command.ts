import { Command } from "@commander-js/extra-typings";

/** `zoon server-worker`: started by `zoon server --workers`. Hidden from users. */
export function defineServerWorkerCommand() {
  return new Command("server-worker")
    .description("Run a further process of a server, told what to do on its input.")
    .action(async () => {
      const { runServerWorker } = await import("./run.ts");
      await runServerWorker();
    });
}
