import { expect, test } from "bun:test";
import { runStatus } from "../../../../../cli/shell/commands/status_and_ensemble_run.ts";
import type { Shell } from "../../../../../cli/shell/session/shell_command.ts";
import { srvr } from "../../../../../src/admin/words/stat.ts";
import { statusOf } from "../../../../kit/serving/status.ts";

test.each(
  [
    [["follower"], undefined],
    [["follower", "observer"], undefined],
    [["follower", "leader"], undefined],
    [["follower", "read-only"], "No single server leads"],
    [["leader", "leader"], "No single server leads"],
  ] as const,
)("the shell's status for %j fails with %p", async (modes, problem) => {
  using stack = new DisposableStack();
  const hosts = modes.map((mode) => {
    const socket = { data: (raw: Bun.Socket) => void raw.end(srvr(statusOf({ mode }))) };
    return `127.0.0.1:${stack.use(Bun.listen({ hostname: "127.0.0.1", port: 0, socket })).port}`;
  });
  expect((await runStatus(hosts.join(), 60_000, true, {} as Shell)).incomplete).toBe(problem);
});
