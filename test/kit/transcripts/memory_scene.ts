/** Runs the lines of a transcript that call `zoon shell` in this process, with a server in memory. */
import { spyOn } from "bun:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { listStopSignals } from "../../../cli/lib/kit/process/stop_signals.ts";
import { defineShellCommand } from "../../../cli/shell/command.ts";
import { Output } from "../../../cli/shell/output/output.ts";
import * as input from "../../../src/io/disk/read_input.ts";
import * as terminal from "../../../src/io/process/is_terminal.ts";
import * as library from "../../../src/library/client.ts";
import { run } from "../../unit/cli/_run.ts";
import { MemoryServer } from "../../unit/cli/memory_server.ts";
import { collectPrinted } from "../printed.ts";
import { type Finished, runProcess } from "../processes/process.ts";
import { makeTempDir } from "../processes/temporary.ts";
import type { Case, Scene } from "./transcript.ts";

const address = "memory.invalid:2181";

/** A word in which `sh` expands nothing. */
const word = /(?:[^\s'"\\$`|&;<>()*?[{#~]|'[^']*')+/g;
const plainCall = new RegExp(`^zoon shell(?: ${word.source})*$`);

/** True if each line is either a plain call of `zoon shell`, or needs neither `zoon` nor a variable. */
export function runsInMemory({ setUp, steps }: Case): boolean {
  return [...setUp, ...steps].every(({ command }) => plainCall.test(command) || !/zoon|\$/.test(command));
}

export function openMemoryScene(): Scene {
  const server = new MemoryServer(["extendedTypesEnabled=true"]);
  const variables = { ZOON_SERVER: address, PWD: makeTempDir(), XDG_STATE_HOME: makeTempDir() };
  const home = process.cwd();
  process.chdir(variables.PWD);
  process.env.XDG_STATE_HOME = variables.XDG_STATE_HOME;
  return {
    variables,
    run: (command, input) =>
      plainCall.test(command)
        ? runShell(server, command.match(word)!.slice(1).map((each) => each.replaceAll("'", "")), input)
        : runProcess(["sh", "-c", command], { input }),
    [Symbol.asyncDispose]: () => Promise.resolve(process.chdir(home)),
  };
}

/** Runs the whole command, from its flags to its exit code. Only the process and the network are replaced. */
async function runShell(server: MemoryServer, words: readonly string[], stdin: string): Promise<Finished> {
  using printed = collectPrinted();
  using spies = new DisposableStack();
  const print = (stream: "out" | "err") => (text: string | Uint8Array) =>
    void (printed[stream] += Buffer.from(text).toString());
  spies.use(spyOn(Output.prototype, "print").mockImplementation(print("out")));
  spies.use(spyOn(Output.prototype, "warn").mockImplementation(print("err")));
  spies.use(spyOn(input, "streamStdin").mockReturnValue([Buffer.from(stdin)]));
  spies.use(spyOn(terminal, "isTerminal").mockReturnValue(false));
  spies.use(
    spyOn(library, "openClient").mockImplementation((hosts, options) => server.openClient(hosts, options)),
  );
  spies.use(spyOn(process, "exit").mockReturnValue(undefined as never));
  for (const signal of listStopSignals()) {
    const before = process.listeners(signal);
    spies.defer(() => {
      for (const added of process.listeners(signal)) if (!before.includes(added)) process.off(signal, added);
    });
  }
  spies.defer(() => void (process.exitCode = 0));
  // A process reads ZOON_SERVER only once, so a flag names the server. `--as-zkcli` must come first.
  const withServer = words.toSpliced(words[1] === "--as-zkcli" ? 2 : 1, 0, "-s", address);
  const { out, err, exitCode } = await run([defineShellCommand()], withServer, "zoon: ");
  // The command calls `process.exit` in the next event-loop turn.
  await nextTurn();
  return { out: printed.out + out, err: printed.err + err, code: exitCode ?? Number(process.exitCode ?? 0) };
}
