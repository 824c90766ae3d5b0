/**
 * The table of commands. A start of `zoon` loads only the definition of the command that it runs, which in
 * turn loads its code.
 */
import type { CommandUnknownOpts } from "@commander-js/extra-typings";

type Definitions = Readonly<Record<string, () => Promise<CommandUnknownOpts>>>;

/** Commands by their heading in the help. */
const shown: Readonly<Record<string, Definitions>> = {
  "Main commands:": {
    server: async () => (await import("./server/command.ts")).defineServerCommand(),
    ensemble: async () => (await import("./ensemble/command.ts")).defineEnsembleCommand(),
    shell: async () => (await import("./shell/command.ts")).defineShellCommand(),
    bench: async () => (await import("./bench/command.ts")).defineBenchCommand(),
  },
  "Copy and secure an ensemble:": {
    mirror: async () => (await import("./mirror/command.ts")).defineMirrorCommand(),
    certificates: async () => (await import("./certificates/command.ts")).defineCertificatesCommand(),
    secure: async () => (await import("./secure/command.ts")).defineSecureCommand(),
  },
  "Work with znodes:": {
    console: async () => (await import("./console/command.ts")).defineConsoleCommand(),
    watch: async () => (await import("./watch/command.ts")).defineWatchCommand(),
    lock: async () => (await import("./lock/command.ts")).defineLockCommand(),
    elect: async () => (await import("./elect/command.ts")).defineElectCommand(),
    barrier: async () => (await import("./barrier/command.ts")).defineBarrierCommand(),
    discover: async () => (await import("./discover/command.ts")).defineDiscoverCommand(),
  },
  "Monitor servers:": {
    status: async () => (await import("./status/command.ts")).defineStatusCommand(),
    top: async () => (await import("./top/command.ts")).defineTopCommand(),
    health: async () => (await import("./health/command.ts")).defineHealthCommand(),
    doctor: async () => (await import("./doctor/command.ts")).defineDoctorCommand(),
    "upgrade-check": async () =>
      (await import("./doctor/upgrade_check/command.ts")).defineUpgradeCheckCommand(),
  },
  "Backups and earlier states:": {
    backup: async () => (await import("./backup/command.ts")).defineBackupCommand(),
    restore: async () => (await import("./restore/command.ts")).defineRestoreCommand(),
    "recover-quorum": async () => (await import("./recover_quorum/command.ts")).defineRecoverQuorumCommand(),
    history: async () => (await import("./history/command.ts")).defineHistoryCommand(),
    at: async () => (await import("./shell/at/command.ts")).defineAtCommand(),
    diff: async () => (await import("./diff/command.ts")).defineDiffCommand(),
    undelete: async () => (await import("./undelete/command.ts")).defineUndeleteCommand(),
  },
  "Files of a server:": {
    "txn-log": async () => (await import("./txn_log/command.ts")).defineTxnLogCommand(),
    snapshot: async () => (await import("./snapshot/command.ts")).defineSnapshotCommand(),
    purge: async () => (await import("./zk_scripts/purge/command.ts")).definePurgeCommand(),
  },
  "Other:": {
    "install-links": async () => (await import("./zk_scripts/command.ts")).defineInstallLinksCommand(),
    completion: async () => (await import("./completion/command.ts")).defineCompletionCommand(),
  },
};

/** Commands that the help does not list. */
const hidden: Definitions = {
  complete: async () => (await import("./completion/command.ts")).defineCompleteCommand(),
  "server-worker": async () => (await import("./server_worker/command.ts")).defineServerWorkerCommand(),
  "kerberos-ticket": async () => (await import("./kerberos_ticket/command.ts")).defineKerberosTicketCommand(),
  foreground: async () => (await import("./foreground/command.ts")).defineForegroundCommand(),
  container: async () => (await import("./container/command.ts")).defineContainerCommand(),
  "zk-server": async () => (await import("./zk_scripts/command.ts")).defineZkServerCommand(),
  "zk-server-initialize": async () => (await import("./zk_scripts/command.ts")).defineInitializeCommand(),
};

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
export function isUnknown(first = "help"): boolean {
  return first !== "help" && !first.startsWith("-") && !names.includes(first);
}

/** What `zoon` has. */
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
  const needsAll = !["--version", ...names].includes(first) || ["completion", "complete"].includes(first);
  const load = (definitions: Definitions) => {
    const needed = Object.entries(definitions).filter(([name]) => needsAll || name === first);
    return Promise.all(needed.map(([, define]) => define()));
  };
  const groups: Record<string, readonly CommandUnknownOpts[]> = {};
  for (const [heading, definitions] of Object.entries(shown)) groups[heading] = await load(definitions);
  return { groups, hidden: await load(hidden) };
}
