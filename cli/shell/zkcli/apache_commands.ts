/** The commands of Apache's 3.9 shell, where their syntax or messages differ from ours. */
import { NoNodeError, ZkError } from "../../../mod.ts";
import { childPath } from "../../../src/protocol/path.ts";
import { formatKeeperException } from "../../lib/kit/error_text.ts";
import { failure, type FailureKind } from "../../lib/kit/errors.ts";
import { parseAcl } from "../../lib/kit/text/acl_text.ts";
import { listSubtree } from "../../lib/subtrees/subtree.ts";
import type { Call } from "../call/command_syntax.ts";
import { deleteAllCommand } from "../commands/delete_all.ts";
import { formatSubtreeListing } from "../commands/ls.ts";
import type { Answer, Shell } from "../session/shell_command.ts";

export interface ApacheCommand {
  /** The usage line after the command's name. */
  readonly usage: string;
  /** What follows the usage line if operands are missing. */
  readonly flagsHelp?: string;
  /** The flag letters; a colon follows each that takes a value. Absent if the command reads no flags. */
  readonly letters?: string;
  /** Minimum and maximum number of operands. Further operands are ignored. */
  readonly operands: readonly [number, number];
  /** The kind or code of the failure that Apache's shell prints, but for which it exits with 0. */
  readonly forgiven?: FailureKind | "AUTHFAILED";
  /** @returns A replacement for our command in this call; null to run our command. */
  readonly runOf?: (call: Call) => ((call: Call, shell: Shell) => Promise<Answer | null>) | null;
}

const onePath = { usage: "path", letters: "", operands: [1, 1] } as const;
const nothing = { usage: "", operands: [0, 0] } as const;

export const apacheCommands: ReadonlyMap<string, ApacheCommand> = new Map(Object.entries(
  {
    addWatch: {
      usage:
        "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE",
      letters: "m:",
      operands: [1, 1],
    },
    addauth: { usage: "scheme auth", letters: "", operands: [1, 2], forgiven: "AUTHFAILED" },
    close: nothing,
    config: { usage: "[-c] [-w] [-s]", letters: "cws", operands: [0, 0] },
    connect: { usage: "host:port", operands: [0, 1] },
    create: { usage: "[-s] [-e] [-c] [-t ttl] path [data] [acl]", letters: "sect:", operands: [1, 3] },
    delete: { usage: "[-v version] path", letters: "v:", operands: [1, 1] },
    deleteall: {
      usage: "path [-b batch size]",
      letters: "b:",
      operands: [1, 1],
      forgiven: "partly deleted",
      runOf: (call) => call.text(0) === "/" ? deleteRoot : null,
    },
    delquota: { usage: "[-n|-b|-N|-B] path", letters: "nbNB", operands: [1, 1] },
    get: {
      usage: "[-s] [-w] [-b] [-x] path",
      flagsHelp: " -b   Output data in base64 format\n -s   Print znode stats additionally\n" +
        " -w   Watch for changes on the znode\n -x   Output data in hexdump format\n",
      letters: "swbx",
      operands: [1, 1],
    },
    getAcl: { usage: "[-s] path", letters: "s", operands: [1, 1] },
    getAllChildrenNumber: onePath,
    getEphemerals: { usage: "path", letters: "", operands: [0, 1] },
    history: nothing,
    listquota: { ...onePath, forgiven: "no quota" },
    ls: {
      usage: "[-s] [-w] [-R] path",
      letters: "swR",
      operands: [1, 1],
      runOf: ({ flags }) => flags.recursive ? listUntilForbidden : null,
    },
    printwatches: { usage: "on|off", operands: [0, 1] },
    quit: nothing,
    reconfig: {
      usage: "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | " +
        "[-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]",
      operands: [0, 0],
    },
    redo: { usage: "cmdno", operands: [0, 1] },
    removewatches: { usage: "path [-c|-d|-a] [-l]", letters: "cdpral", operands: [1, 1] },
    set: {
      usage: "path data [-s] [-v version] [-b]",
      flagsHelp: " -b         Supply data in base64 format\n -s         Print znode stats additionally\n" +
        " -v <arg>   Set with an expected version\n",
      letters: "sv:b",
      operands: [2, 2],
    },
    setAcl: {
      usage: "[-s] [-v version] [-R] path acl",
      letters: "sv:R",
      operands: [2, 2],
      runOf: ({ flags }) => flags.recursive ? setAclsSequentially : null,
    },
    setquota: {
      usage: "-n|-b|-N|-B val path",
      letters: "n:b:N:B:",
      operands: [1, 1],
      forgiven: "invalid quota",
    },
    stat: { usage: "[-w] path", letters: "w", operands: [1, 1] },
    sync: onePath,
    version: { ...nothing, letters: "" },
    whoami: nothing,
  } satisfies Record<string, ApacheCommand>,
));

/** @returns The usage text that Apache's shell prints for an unknown command. */
export function formatApacheUsage(): string {
  const lines = Array.from(apacheCommands, ([name, { usage }]) => `\t${name} ${usage}`);
  return ["ZooKeeper -server host:port -client-configuration properties-file cmd args", ...lines].join("\n");
}

async function listUntilForbidden(call: Call, shell: Shell): Promise<null> {
  const root = call.text(0);
  const watch = call.flags.watch === true ? shell.watcher(root) : undefined;
  await shell.printAll(formatSubtreeListing(shell, root, { signal: shell.signal, watch }));
  return null;
}

/**
 * Apache's shell lists the whole tree, and fails only when it comes to the server's own znodes. Here nothing
 * is deleted then.
 */
async function deleteRoot(call: Call, shell: Shell): Promise<Answer | null> {
  if (shell.client.chroot !== "") return await deleteAllCommand.run!(call, shell);
  await listSubtree(shell.client, "/", { signal: shell.signal });
  throw failure("/ cannot be deleted, only what is below it", {
    kind: "partly deleted",
    sentence: "Failed to delete some node(s) in the subtree!",
  });
}

/**
 * Sets the ACL of each znode, then lists its children. An ACL without `r` stops the recursion; an ACL that
 * the server rejects does not.
 */
async function setAclsSequentially(call: Call, shell: Shell): Promise<null> {
  const { client } = shell;
  const { acl } = parseAcl(call.text(1));
  const set = (path: string) =>
    client.setAcl(path, acl, call.flags.version as number | undefined).then(() => "", (error: unknown) => {
      if (!(error instanceof ZkError)) throw error;
      return acl.length === 0 ? "KeeperErrorCode = InvalidACL" : formatKeeperException(error);
    });
  const setBelow = async (parent: string): Promise<void> => {
    const listed = await client.getChildren(parent).catch((error: unknown) => {
      if (!(error instanceof NoNodeError)) throw error;
    });
    const paths = (listed?.children ?? []).sort().map((name) => childPath(parent, name));
    for (const path of paths) await shell.printAll([await set(path)]);
    for (const path of paths) await setBelow(path);
  };
  await client.getData(call.text(0));
  await shell.printAll([await set(call.text(0))]);
  await setBelow(call.text(0));
  return null;
}
