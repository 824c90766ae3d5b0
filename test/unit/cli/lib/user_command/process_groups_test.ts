import { expect, test } from "bun:test";
import { ProcessGroups } from "../../../../../cli/lib/user_command/process_groups.ts";
import { readProcessStat } from "../../../../../src/io/process/system_file.ts";
import { startProcess } from "../../../../kit/processes/process.ts";
import { until } from "../../../../kit/wait.ts";

test.skipIf(process.platform !== "linux")(
  "a command runs while it is frozen, and has ended once only zombies are left",
  async () => {
    // The shell becomes a program that never collects its child.
    const script = "setsid sh -c 'echo $$; exec sleep 600' & exec sleep 600";
    await using parent = startProcess(["sh", "-c", script]);
    const pid = Number((await parent.line(/\d+/))[0]);
    const groups = new ProcessGroups(pid);
    try {
      groups.sendToAll("SIGSTOP");
      await until("the command to freeze", () => readProcessStat(pid)[0] === "T");
      await until(
        "the shell to be replaced",
        async () => await Bun.file(`/proc/${parent.pid}/comm`).text() === "sleep\n",
      );
      expect(groups.sendToAll(0)).toBe(true);
    } finally {
      groups.sendToAll("SIGKILL");
    }
    await until("the command to end", () => readProcessStat(pid)[0] === "Z");
    expect(groups.sendToAll(0)).toBe(false);
  },
);
