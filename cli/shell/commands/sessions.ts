import { defineCommand } from "../session/shell_command.ts";

/** Not in Apache's shell. */
export const sessionsCommand = defineCommand({
  name: "sessions",
  family: "ensemble",
  usage: "[path]",
  about: "Show the clients of all sessions, or of a lock",
  operands: [{ name: "path", kind: "path", optional: true }],
  details: [
    "It sends the four-letter word cons to each server of this shell, so name all servers with -s. Each line " +
    "has a session's id, client and server, the age of its connection, and its timeout. In a pipe the " +
    "times are in ms, with tabs between the fields, and - stands for what is not known.",
    "",
    "With a path, each line is for an ephemeral znode at or below that path. The oldest znode comes first, " +
    "so the holder of a lock is on top.",
    "",
    "It fails if a server does not list its clients, or if a znode may not be read.",
  ].join("\n"),
  examples: ["sessions", "sessions /locks/nightly"],
  async run(call, shell) {
    const { runSessions } = await import("./sessions_run.ts");
    return await runSessions(call.operands.length === 0 ? undefined : call.text(0), shell);
  },
});
