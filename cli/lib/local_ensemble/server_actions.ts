import { fsyncDelayMs } from "../../../src/local_ensemble/fsync_delay.ts";
import { ensembleDirWithoutFlag } from "../connect/which_server/default_directories.ts";

/** Actions that cause or undo faults in a local ensemble. `zoon ensemble` and the shell both have them. */
export const serverActions = {
  kill: { about: "Kill servers (SIGKILL)", example: "leader" },
  stop: { about: "Stop servers cleanly", example: "1 2" },
  start: { about: "Start servers that are down", example: "3" },
  pause: { about: "Freeze servers (SIGSTOP)", example: "leader" },
  resume: { about: "Unfreeze paused servers", example: "1" },
  cut: { about: "Cut servers off from the other servers", example: "leader" },
  heal: { about: "Reconnect servers that were cut off", example: "3" },
  slow: { about: "Give servers a slow disk", example: "leader --delay 300ms" },
  fast: { about: "Return servers to normal disk speed", example: "3" },
} as const;

export type ServerAction = keyof typeof serverActions;

export const serverActionNames = Object.keys(serverActions) as ServerAction[];

/** The server state that each action undoes. Without ids, the action applies to all servers in that state. */
export const undoneStates: Partial<Record<ServerAction, string>> = {
  start: "down",
  resume: "paused",
  heal: "cut off",
  fast: "slow",
};

export const delayHelp = `time added to each fsync, such as 300ms (default: ${fsyncDelayMs.default / 1000}s)`;

export const runningDataDirHelp =
  `directory of the ensemble (default: that of the named servers; without any, ${ensembleDirWithoutFlag} if it exists, else that of the ensemble on port 2181)`;
