import type { ZooKeeper } from "../../../../mod.ts";
import { commandTable } from "../../../../cli/shell/commands/command_table.ts";
import { Interpreter } from "../../../../cli/shell/script/interpreter.ts";
import { type ShellHost, ShellState } from "../../../../cli/shell/session/shell_state.ts";

/** A shell on a client, with what it has printed. */
export function shellOn(
  client: ZooKeeper,
  host: Partial<ShellHost> = {},
  given?: ReadonlyMap<string, string>,
) {
  const seen = { out: "", err: "" };
  const session = {
    servers: "zk1:2181",
    closed: false,
    ready: client,
    client: () => session.closed ? Promise.reject(new Error("Not connected")) : Promise.resolve(client),
    connect: () => Promise.resolve(),
    close() {
      session.closed = true;
      return Promise.resolve();
    },
    addAuth: () => Promise.resolve(),
  };
  const output = {
    isLost: false,
    problem: null,
    print: (text: string | Uint8Array) => void (seen.out += Buffer.from(text).toString()),
    warn: (text: string) => void (seen.err += text),
    keepUp() {},
  };
  const defaults = { source: "stdin", output, screen: null, showsProgress: false, json: false } as const;
  const shell = new ShellState(commandTable, session, { ...defaults, ...host });
  const interpreter = new Interpreter(shell, { variables: given });
  let number = 0;
  const run = async (text: string) => (await interpreter.runLine({ number: ++number, text })).exitCode;
  return { shell, interpreter, seen, run };
}
