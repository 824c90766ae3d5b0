import type { AddWatchMode, WatcherType } from "../../../mod.ts";
import { defineCommand } from "../session/shell_command.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import type { Word } from "../words/words.ts";

/** The `addWatch` modes, keyed by their names in Apache's shell. */
const modes: Readonly<Record<string, AddWatchMode>> = {
  PERSISTENT: "persistent",
  PERSISTENT_RECURSIVE: "persistentRecursive",
};

function readMode({ text }: Word): AddWatchMode {
  const mode = modes[text.toUpperCase()];
  if (mode === undefined) {
    throw wrongUsage(`The mode must be one of ${Object.keys(modes).join(", ")}, not ${text}`);
  }
  return mode;
}

/** @see Apache's AddWatchCommand, which also remembers the mode for the next call */
export const addWatchCommand = defineCommand({
  name: "addWatch",
  family: "watches",
  usage:
    "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE",
  about: "Watch a znode, or a subtree, until the watch is removed",
  flags: {
    mode: {
      short: "m",
      value: "mode",
      about: "PERSISTENT or PERSISTENT_RECURSIVE; becomes the default for later calls",
      read: readMode,
      choices: Object.keys(modes),
    },
  },
  operands: [{ name: "path", kind: "path" }],
  examples: ["addWatch /a", "addWatch -m PERSISTENT /a"],
  async run(call, shell) {
    const path = call.text(0);
    shell.addWatchMode = call.flags.mode ?? shell.addWatchMode;
    const { client } = shell;
    await client.addWatch(path, shell.addWatchMode, shell.watcher(path));
    return { text: null, json: () => ({ path, mode: shell.addWatchMode }) };
  },
});

/** @see Apache's RemoveWatchesCommand */
export const removeWatchesCommand = defineCommand({
  name: "removewatches",
  family: "watches",
  usage: "path [-c|-d|-a|-p|-r] [-l]",
  about: "Remove this session's watches from a znode",
  flags: {
    children: { short: "c", about: "Child watches" },
    data: { short: "d", about: "Data watches" },
    any: { short: "a", about: "All kinds, the default" },
    persistent: { short: "p", about: "Persistent watches (ZooKeeper 3.9 or later)" },
    recursive: { short: "r", about: "Persistent recursive watches (ZooKeeper 3.9 or later)" },
    local: { short: "l", about: "Remove them locally even if the server is unreachable" },
  },
  operands: [{ name: "path", kind: "path" }],
  examples: ["removewatches /a", "removewatches /a -d"],
  worksDisconnected: ({ flags }) => flags.local,
  check({ flags: { children, data, persistent, recursive, any } }) {
    if ([children, data, persistent, recursive, any].filter(Boolean).length > 1) {
      throw wrongUsage("only one of -c, -d, -a, -p and -r can be given");
    }
  },
  async run(call, { client }) {
    const path = call.text(0);
    const { children, data, persistent, recursive, local } = call.flags;
    const type: WatcherType = children
      ? "children"
      : data
      ? "data"
      : persistent
      ? "persistent"
      : recursive
      ? "persistentRecursive"
      : "any";
    await client.removeWatches(path, type, { local });
    return { text: null, json: () => ({ path, type }) };
  },
});

/** @see Apache's ZooKeeperMain.processZKCmd */
export const printWatchesCommand = defineCommand({
  name: "printwatches",
  family: "watches",
  usage: "on|off",
  about: "Turn the printing of watch events on or off, or show the setting",
  operands: [{ name: "on|off", kind: ["on", "off"], optional: true }],
  examples: ["printwatches off"],
  needsSession: false,
  run(call, shell) {
    const told = call.operands.length === 0;
    if (!told) shell.printWatches = call.text(0) === "on";
    const state = shell.printWatches ? "on" : "off";
    return ({
      text: told ? `printwatches is ${state}` : null,
      json: () => ({ printwatches: state }),
    });
  },
});
