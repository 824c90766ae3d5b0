/** `config` and `reconfig`: the members of the ensemble. */
import {
  BadArgumentsError,
  BadVersionError,
  errorName,
  NoAuthError,
  type ReconfigRequest,
  ZkError,
  type ZooKeeper,
} from "../../../mod.ts";
import { decodeApacheText } from "../../../src/base/text_files.ts";
import { findPlaintextMembers, formatPlaintextPortWarning } from "../../../src/quorum/membership.ts";
import { parseMembershipText } from "../../../src/quorum/membership_text.ts";
import { getClientTls } from "../../lib/connect/client_tls.ts";
import { formatZkError } from "../../lib/kit/error_text.ts";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { showText } from "../../lib/kit/text/show.ts";
import type { FlagTable, FlagValues } from "../call/command_syntax.ts";
import { explainBadReconfig, extractMemberLines, formatClientConfig } from "../output/config_text.ts";
import { formatStat, statToJson } from "../output/stat_text.ts";
import { defineCommand, type Shell } from "../session/shell_command.ts";

/** @see Apache's GetConfigCommand */
export const configCommand = defineCommand({
  name: "config",
  family: "ensemble",
  usage: "[-c] [-w] [-s]",
  about: "Print the members of the ensemble",
  flags: {
    client: { short: "c", about: "Print the config's version and a connection string" },
    watch: { short: "w", about: "Report the next change" },
    stat: { short: "s", about: "Print the Stat too" },
  },
  examples: ["config", "config -c"],
  async run(call, shell) {
    const { client } = shell;
    const { data, stat } = await client.getConfig(
      call.flags.watch ? { watch: shell.watcher("/zookeeper/config") } : undefined,
    );
    const config = data === null ? "null" : new TextDecoder().decode(data);
    const text = call.flags.client ? formatClientConfig(config) : showText(config);
    return {
      text: call.flags.stat ? `${text}\n${formatStat(stat)}` : text,
      json: () => ({ config, client: formatClientConfig(config), stat: statToJson(stat) }),
    };
  },
});

const reconfigFlags = {
  stat: { short: "s", about: "Print the Stat too" },
  version: { short: "v", value: "version", about: "Only if the config has this version, in hexadecimal" },
  file: { value: "path", kind: "file", about: "Local file with the complete new member list" },
  members: { value: "members", about: "The complete new member list", repeats: true },
  add: { value: "members", about: "Members to add or change", repeats: true },
  remove: { value: "ids", about: "Members to remove", repeats: true },
} as const satisfies FlagTable;

type ReconfigFlags = FlagValues<typeof reconfigFlags>;

/** @see Apache's ReconfigCommand */
export const reconfigCommand = defineCommand({
  name: "reconfig",
  family: "ensemble",
  usage: "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | " +
    "[-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]",
  about: "Change the members of the ensemble",
  flags: reconfigFlags,
  details: "Needs the super user, or a server that skips ACLs.",
  examples: ["reconfig -remove 3", 'reconfig -add "server.4=zk4:2888:3888;2181"'],
  check: ({ flags }) => checkReconfig(flags),
  async dryRun({ flags: { file } }, shell) {
    if (file !== undefined) await shell.peekInput(file);
  },
  async run(call, shell) {
    const request = await readReconfig(call.flags, shell);
    const { client } = shell;
    const { data, stat } = await client.reconfig(request).catch(async (error: unknown) => {
      if (!(error instanceof ZkError)) throw error;
      const problem = await findReconfigProblem(error, request, client);
      if (problem === undefined) throw error;
      throw failure(`${formatZkError(error)}${problem}`, { code: errorName(error.code), cause: error });
    });
    const config = new TextDecoder().decode(data ?? new Uint8Array());
    if (getClientTls() !== undefined) {
      for (const member of findPlaintextMembers(parseMembershipText(config))) {
        shell.warn(formatPlaintextPortWarning(member));
      }
    }
    const text = `Committed new configuration:\n${showText(config)}`;
    return {
      text: call.flags.stat ? `${text}\n${formatStat(stat)}` : text,
      json: () => ({ config, stat: statToJson(stat) }),
    };
  },
});

/** @returns Why a reconfig has failed; undefined if the cause is unknown. */
async function findReconfigProblem(
  error: ZkError,
  request: ReconfigRequest,
  client: ZooKeeper,
): Promise<string | undefined> {
  if (error instanceof NoAuthError) {
    return "only the super user may do it (addauth digest super:…), or anybody if zoo.cfg has skipACL=yes";
  }
  if (!(error instanceof BadArgumentsError) && !(error instanceof BadVersionError)) return undefined;
  const { data } = await client.getConfig();
  const config = new TextDecoder().decode(data ?? new Uint8Array());
  if (error instanceof BadArgumentsError) return explainBadReconfig(request, config);
  const version = /^version=(.*)$/m.exec(config)?.[1];
  return version === undefined ? undefined : `the configuration is now at version ${version}`;
}

/** @throws {CliError} If the flags are invalid. The message is Apache's. */
function checkReconfig(flags: ReconfigFlags): void {
  const { file, members, add, remove } = flags;
  const whole = file !== undefined || members !== undefined;
  const parts = add !== undefined || remove !== undefined;
  if (!whole && !parts) throw wrongUsage(`reconfig ${reconfigCommand.usage}`);
  if (flags.version !== undefined && !/^-?[0-9a-fA-F]{1,13}$/.test(flags.version)) {
    throw wrongUsage("-v must be followed by a long (configuration version)");
  }
  if (whole && parts) {
    throw wrongUsage(
      "Can't use -file or -members together with -add or -remove (mixing incremental" +
        " and non-incremental modes is not allowed)",
    );
  }
  if (file !== undefined && members !== undefined) {
    throw wrongUsage("Can't use -file and -members together (conflicting non-incremental modes)");
  }
}

async function readReconfig(
  { version, file, members, add, remove }: ReconfigFlags,
  shell: Shell,
): Promise<ReconfigRequest> {
  const fromConfig = version === undefined ? -1 : parseInt(version, 16);
  if (add !== undefined || remove !== undefined) {
    return { joining: add?.toLowerCase(), leaving: remove?.toLowerCase(), fromConfig };
  }
  const newMembers = file === undefined ? members?.toLowerCase() : await readMembers(file, shell);
  return { newMembers, fromConfig };
}

async function readMembers(file: string, shell: Shell): Promise<string> {
  try {
    return extractMemberLines(decodeApacheText(await shell.readInput(file)));
  } catch (error) {
    throw wrongUsage(`Error processing ${file}: ${error instanceof Error ? error.message : error}`);
  }
}
