import { Command, InvalidArgumentError } from "@commander-js/extra-typings";
import { decodeApacheText } from "../../src/base/text_files.ts";
import { readWholeFile } from "../../src/io/disk/read_input.ts";
import { credentialFlagRows, credentialsVariable } from "../lib/connect/client_flags.ts";
import { withTlsFlags } from "../lib/connect/tls_flags.ts";
import type { Expected } from "../lib/kit/command_line/expected_word.ts";
import {
  argument,
  type FlagRows,
  milliseconds,
  repeated,
  text,
  withFlags,
} from "../lib/kit/command_line/flag_rows.ts";
import { refuseReplacedBytes } from "../lib/kit/command_line/replaced_bytes.ts";
import { wrongUsage } from "../lib/kit/errors.ts";
import { dropUnknownFlags, findClientConfigProblem, fromApacheFlags } from "./apache_flags.ts";

const more = `
It has the commands and flags of ZooKeeper's zkCli.sh, and more. "zoon shell help create" explains one
command. Without a command it shows a prompt, or runs a script from -f or a pipe. For variables,
transactions and waiting, see "zoon help guide scripts".

Without -s it uses the servers in the variable ZOON_SERVER, else your running "zoon ensemble", else
the installed server, else localhost:2181. -s comes before the command; --server works anywhere.
Credentials can also come from the variable ${credentialsVariable}, which keeps them out of the output of ps.

Commands:
  znodes     ls get set edit create stat exists delete deleteall tree find du cp mv export import getAllChildrenNumber getEphemerals
  scripts    begin check commit rollback expect wait sleep echo
  watches    addWatch removewatches printwatches
  access     getAcl setAcl addauth digest whoami
  quotas     setquota listquota delquota
  ensemble   status sessions ensemble sync config reconfig
  shell      cd pwd clear connect close history redo version help quit

Exit code: 0 done, 1 refused or failed, 2 wrong usage, 130 stopped by a signal. 3 means that the reply
to a write was lost, so it may have been done. For exists, expect and wait, 1 means no, and 3 that the
server could not be reached.

Examples:
  $ zoon shell ls /
  $ zoon shell -s zk1:2181,zk2:2181/app create /a "two words"
  $ zoon shell --json get /a
  $ zoon shell --auth-file ~/.zk-auth set /app/config -f config.json
  $ zoon shell -f deploy.zk --var env=prod --var PASSWORD
  $ zoon shell --pipeline < generated.zk`;

/**
 * Accepts the flags of Apache's shell as well as ours. Words after the command's name are left to the
 * command.
 */
class ShellCommandLine extends Command {
  override parseOptions(args: string[]): { operands: string[]; unknown: string[] } {
    const known = args[0] === "--as-zkcli" ? dropUnknownFlags(args, this.options) : args;
    const ours = fromApacheFlags(known, this.options, (flag, advice) => {
      this.error(`error: unknown option '${flag}'\n(${advice})`);
    });
    return super.parseOptions(ours);
  }
}

const flagRows = {
  // An empty one gets a warning, and counts as absent.
  server: { short: "s", value: text("hosts"), about: "servers to connect to: host:port,host:port…/chroot" },
  timeout: {
    value: milliseconds(0x7fff_ffff),
    default: "30000",
    about: "session timeout to request, in ms or with a unit, such as 5s",
  },
  "read-only": { short: "r", about: "accept a read-only server" },
  "wait-for-connection": { about: "keep trying to connect for the session timeout, instead of 5 s" },
  ...credentialFlagRows,
  "client-configuration": {
    value: { name: "file", kind: "file", read: checkClientConfigFile },
    about: "client configuration file in Apache's format",
  },
  json: { about: "print each result as one line of JSON" },
  "keep-going": { short: "k", about: "continue a script after a failure" },
  pipeline: { about: "send the lines of a script without waiting for replies; implies -k" },
  file: {
    short: "f",
    value: repeated(text("script", "input")),
    about: "check and run a script (- for standard input); may be repeated",
  },
  var: {
    value: { name: "name[=value]", kind: "setting", repeats: true, read: collectVariable },
    about: "set a script variable; if the value is omitted, use the environment variable; may be repeated",
  },
  check: { about: "check the script without running it" },
  strict: { about: "treat warnings as errors, except those that a correct script may cause" },
  "as-zkcli": {},
} satisfies FlagRows;

/** `zoon shell`: ZooKeeper's shell, interactive, for scripts, or for a single command. */
export function defineShellCommand() {
  return withFlags(withTlsFlags(new ShellCommandLine("shell")), flagRows)
    .description("Read and change znodes, at a prompt or in a script.")
    .addArgument(
      argument(
        "[command...]",
        "data",
        "a command and its arguments (default: read commands from standard input)",
      ),
    )
    .passThroughOptions()
    .addHelpText("after", more)
    .action(async (words, flags, command) => {
      const { runShell } = await import("./run.ts");
      const { readCredentials } = await import("../lib/connect/credentials.ts");
      const isScript = flags.file !== undefined || flags.check === true || flags.var !== undefined;
      if (isScript && words.length > 0) {
        throw wrongUsage(
          `-f, --var and --check are for scripts, not for a single command such as ${words[0]}`,
        );
      }
      // Flags that Apache's shell lacks turn zkCli mode off.
      const isZkCli = flags.asZkcli === true && !isScript && !(flags.json || flags.strict || flags.pipeline);
      const target = await import("../lib/connect/which_server/target.ts");
      const server = await target.chooseServers(flags.server, {
        findUsualServers: () => target.findInstalledServer("localhost"),
        // `zkCli.sh` does not search other directories for an ensemble.
        ...flags.asZkcli && { findDefaultEnsemble: () => Promise.resolve(undefined) },
      });
      try {
        process.exitCode = await runShell({
          server,
          serverSource: target.findNamedServers(flags.server)?.source ?? "default",
          timeoutMs: flags.timeout,
          hasTimeoutFlag: command.getOptionValueSource("timeout") === "cli",
          readOnly: flags.readOnly === true,
          waitForConnection: flags.waitForConnection === true,
          ...readCredentials({ ...flags, isZkCli }),
          json: flags.json === true,
          keepGoing: flags.keepGoing === true || flags.pipeline === true,
          isPipeline: flags.pipeline === true,
          files: flags.file ?? [],
          checkOnly: flags.check === true,
          isStrict: flags.strict === true,
          variables: flags.var ?? new Map(),
          isZkCli,
        }, words);
      } finally {
        // An open session or stdin would keep the process alive. The exit is deferred so that an error can be
        // printed first.
        setImmediate(() => process.exit());
      }
    });
}

/** Finds what bash, zsh and fish may complete next in a command that follows `zoon shell`. */
export async function findExpectedShellWord(before: readonly string[], isFlag: boolean): Promise<Expected> {
  const { commandTable } = await import("./commands/command_table.ts");
  return (await import("./call/expected_word.ts")).findExpectedWord(commandTable, before, isFlag);
}

function collectVariable(text: string, earlier?: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const [, name, given] = /^([A-Za-z_]\w*)(?:=(.*))?$/s.exec(text) ?? [];
  if (name === undefined) {
    throw new InvalidArgumentError("Expected NAME=VALUE or NAME. A name consists of letters, digits and _.");
  }
  const value = given ?? process.env[name];
  // CI systems pass a missing secret as an empty variable.
  if (typeof value !== "string" || (given === undefined && value === "")) {
    throw new InvalidArgumentError(
      value === ""
        ? `The environment variable ${name} is empty: give it a value. For an empty value, write --var ${name}=`
        : `The environment variable ${name} is not set: export it, or write --var ${name}=VALUE.`,
    );
  }
  if (given === undefined) refuseReplacedBytes(`the variable ${name}`, value, "environ");
  return new Map(earlier).set(name, value);
}

/** Checks a configuration file of Apache's client. Only its keys for TLS and SASL are used. */
function checkClientConfigFile(file: string): string {
  let problem: string | null;
  try {
    problem = findClientConfigProblem(decodeApacheText(readWholeFile(file)));
  } catch (error) {
    throw new InvalidArgumentError(error instanceof Error ? error.message : String(error));
  }
  if (problem !== null) throw new InvalidArgumentError(problem);
  return file;
}
