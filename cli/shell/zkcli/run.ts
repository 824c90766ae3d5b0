import { streamStdin } from "../../../src/io/disk/read_input.ts";
import { decodeLines } from "../../lib/kit/text/lines.ts";
import { createBatchHost, runBatch } from "../session/batch.ts";
import { commandTable } from "../commands/command_table.ts";
import { streamHistoryBytesMax } from "../session/line_history.ts";
import type { ShellOptions } from "../session/shell_options.ts";
import { ShellSession } from "../session/shell_session.ts";
import { ShellState } from "../session/shell_state.ts";
import { ZkCli } from "./zkcli.ts";

/**
 * Runs one command, or all lines of standard input, as Apache's zkCli.sh does. Like that, it closes the
 * session only at `quit`: otherwise its ephemeral znodes stay until it expires.
 *
 * @returns The exit code of the last line; 1 if the output could not be written.
 */
export function runZkCli(options: ShellOptions, words: readonly string[]): Promise<number> {
  const host = { ...createBatchHost(words.length > 0 ? "words" : "stdin", false), isZkCli: true };
  const session = new ShellSession(options, {
    interactive: false,
    onNotice: () => {},
    onState: ({ state }) => zkCli.onState(state),
  });
  const shell = new ShellState(commandTable, session, host);
  shell.history.bytesMax = streamHistoryBytesMax;
  const zkCli: ZkCli = new ZkCli(shell, options.waitForConnection);
  const run = async () => {
    shell.printLine(`Connecting to ${options.server}`);
    const greet = () =>
      words.length === 0 && shell.printLine("Welcome to ZooKeeper!\nJLine support is disabled");
    if (!options.waitForConnection) greet();
    await zkCli.start();
    if (shell.quitting) return zkCli.exitCode;
    if (options.waitForConnection) greet();
    if (words.length > 0) await zkCli.runWords(words);
    else {
      for await (const text of decodeLines(streamStdin(), { isLenient: true })) {
        if (!shell.signal.aborted) await zkCli.runLine({ number: shell.history.length, text });
        if (shell.quitting || shell.signal.aborted) break;
      }
    }
    await host.output.flush();
    if (host.output.problem === null) return zkCli.exitCode;
    shell.warn(`zoon: ${host.output.problem}`);
    return 1;
  };
  return runBatch(shell, host, run, () => shell.signal.aborted ? session.close() : Promise.resolve());
}
