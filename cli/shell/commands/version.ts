import { zoonVersion } from "../../../src/admin/version.ts";
import { defineCommand } from "../session/shell_command.ts";

/** @see Apache's VersionCommand, which also prints only the client's version */
export const versionCommand = defineCommand({
  name: "version",
  family: "shell",
  about: "Print the version of this shell",
  examples: ["version"],
  needsSession: false,
  run() {
    return ({
      text: `ZooKeeper CLI version: ${zoonVersion} (Zoon)`,
      json: () => ({ version: zoonVersion }),
    });
  },
});
