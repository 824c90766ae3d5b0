/**
 * The table of commands. A start of `zoon` loads only the definition of the command that it runs, which in
 * turn loads its code.
 */
import type { CommandUnknownOpts } from "@commander-js/extra-typings";

type Definitions = Readonly<Record<string, () => Promise<CommandUnknownOpts>>>;

/** The visible commands, grouped by their heading in the help. */
const shown: Readonly<Record<string, Definitions>> = {
  "Main commands:": {
    server: async () => (await import("./server/command.ts")).defineServerCommand(),
    ensemble: async () => (await import("./ensemble/command.ts")).defineEnsembleCommand(),
    shell: async () => (await import("./shell/command.ts")).defineShellCommand(),
    bench: async () => (await import("./bench/command.ts")).defineBenchCommand(),
    console: async () => (await import("./console/command.ts")).defineConsoleCommand(),
  },
  "Coordinate programs:": {
    lock: async () => (await import("./coordinate/lock/command.ts")).defineLockCommand(),
    elect: async () => (await import("./coordinate/elect/command.ts")).defineElectCommand(),
    barrier: async () => (await import("./coordinate/barrier/command.ts")).defineBarrierCommand(),
    watch: async () => (await import("./coordinate/watch/command.ts")).defineWatchCommand(),
    discover: async () => (await import("./coordinate/discover/command.ts")).defineDiscoverCommand(),
  },
  "Monitor servers:": {
    status: async () => (await import("./monitor/status/command.ts")).defineStatusCommand(),
    top: async () => (await import("./monitor/top/command.ts")).defineTopCommand(),
    health: async () => (await import("./monitor/health/command.ts")).defineHealthCommand(),
    doctor: async () => (await import("./monitor/doctor/command.ts")).defineDoctorCommand(),
    "upgrade-check": async () =>
      (await import("./monitor/upgrade_check/command.ts")).defineUpgradeCheckCommand(),
  },
  "Backups, earlier states and files:": {
    backup: async () => (await import("./data/backup/command.ts")).defineBackupCommand(),
    restore: async () => (await import("./data/restore/command.ts")).defineRestoreCommand(),
    history: async () => (await import("./data/history/command.ts")).defineHistoryCommand(),
    at: async () => (await import("./data/at/command.ts")).defineAtCommand(),
    diff: async () => (await import("./data/diff/command.ts")).defineDiffCommand(),
    undelete: async () => (await import("./data/undelete/command.ts")).defineUndeleteCommand(),
    snapshot: async () => (await import("./data/snapshot/command.ts")).defineSnapshotCommand(),
    "txn-log": async () => (await import("./data/txn_log/command.ts")).defineTxnLogCommand(),
    purge: async () => (await import("./data/purge/command.ts")).definePurgeCommand(),
    mirror: async () => (await import("./data/mirror/command.ts")).defineMirrorCommand(),
    "recover-quorum": async () =>
      (await import("./data/recover_quorum/command.ts")).defineRecoverQuorumCommand(),
  },
  "Set up:": {
    certificates: async () => (await import("./setup/certificates/command.ts")).defineCertificatesCommand(),
    secure: async () => (await import("./setup/secure/command.ts")).defineSecureCommand(),
    "install-links": async () => (await import("./setup/zk_scripts/command.ts")).defineInstallLinksCommand(),
    completion: async () => (await import("./setup/completion/command.ts")).defineCompletionCommand(),
  },
};

/** Commands that the help does not list. */
const hidden: Definitions = {
  "help guide": async () => (await import("./setup/guide/command.ts")).defineGuideCommand(),
  complete: async () => {
    const { findExpectedShellWord } = await import("./shell/command.ts");
    return (await import("./setup/completion/command.ts")).defineCompleteCommand(findExpectedShellWord);
  },
  "server-worker": async () => (await import("./server/worker/command.ts")).defineServerWorkerCommand(),
  "kerberos-ticket": async () => (await import("./server/kerberos_ticket.ts")).defineKerberosTicketCommand(),
  foreground: async () => (await import("./coordinate/hidden_commands.ts")).defineForegroundCommand(),
  "kill-command": async () => (await import("./coordinate/hidden_commands.ts")).defineKillCommand(),
  container: async () => (await import("./setup/container/command.ts")).defineContainerCommand(),
  "zk-server": async () => (await import("./setup/zk_scripts/command.ts")).defineZkServerCommand(),
  "zk-server-initialize": async () =>
    (await import("./setup/zk_scripts/command.ts")).defineInitializeCommand(),
};

/** Pages of the manual, with the commands that they explain. The help of a command names its page. */
export const manualPages: Readonly<Record<string, readonly string[]>> = {
  server: ["server"],
  ensemble: ["ensemble"],
  shell: ["shell"],
  bench: ["bench"],
  console: ["console"],
  locks: ["lock", "elect", "barrier", "watch", "discover"],
  operations: ["status", "top", "health", "purge"],
  troubleshooting: ["doctor"],
  migrating: ["upgrade-check", "mirror", "install-links"],
  backup: ["backup", "restore"],
  "look-back": ["history", "at", "diff", "undelete"],
  damage: ["recover-quorum"],
  security: ["certificates", "secure"],
  containers: ["container"],
};

function addManualPage(command: CommandUnknownOpts): CommandUnknownOpts {
  const page = Object.keys(manualPages).find((each) => manualPages[each].includes(command.name()));
  return page === undefined ? command : command.addHelpText("after", `\nManual: zoon help guide ${page}`);
}

/**
 * Commands that print while they change files or znodes. A closed pipe or a full disk must not stop them
 * halfway.
 */
export const changingCommands: ReadonlySet<string> = new Set([
  "backup",
  "certificates",
  "install-links",
  "purge",
  "recover-quorum",
  "restore",
  "secure",
  "undelete",
  "zk-server",
]);

const names = [...Object.values(shown), hidden].flatMap(Object.keys);

/**
 * @param first The first argument of `zoon`.
 * @returns True if it is in the place of a command, but no command has that name.
 */
export function isUnknownCommand(first = "help"): boolean {
  return first !== "help" && !first.startsWith("-") && !names.includes(first);
}

/** @param first The first argument of `zoon`. */
export function isHiddenCommand(first = ""): boolean {
  return Object.hasOwn(hidden, first);
}

/** All commands of `zoon`: those in the help, by heading, and the hidden ones. */
export interface Commands {
  readonly groups: Readonly<Record<string, readonly CommandUnknownOpts[]>>;
  readonly hidden: readonly CommandUnknownOpts[];
}

/**
 * Loads the commands that a call of `zoon` needs. That is the one that it names, or none for `--version`.
 * Help, completion and the correction of a misspelt name need all.
 *
 * @param first The first argument of `zoon`.
 */
export async function loadCommands(first = ""): Promise<Commands> {
  const needsAll = !["--version", ...names].includes(first) || first === "complete";
  const load = (definitions: Definitions) => {
    const needed = Object.entries(definitions).filter(([name]) => needsAll || name === first);
    return Promise.all(needed.map(([, define]) => define().then(addManualPage)));
  };
  const groups: Record<string, readonly CommandUnknownOpts[]> = {};
  for (const [heading, definitions] of Object.entries(shown)) groups[heading] = await load(definitions);
  return { groups, hidden: await load(hidden) };
}
