/** Implements the shell's `status` and `ensemble` commands. */
import { chooseEnsemble } from "../../lib/connect/which_server/target.ts";
import type { ServersAnswer } from "../../lib/kit/servers_answer.ts";
import type { Json } from "../../lib/kit/text/json.ts";
import { plain } from "../../lib/kit/text/style.ts";
import {
  fetchEnsembleState,
  runServerAction,
  showEnsemble,
  stopLocalEnsemble,
} from "../../lib/local_ensemble/ensemble_orders.ts";
import { hasSettled } from "../../lib/local_ensemble/has_settled.ts";
import type { ServerAction } from "../../lib/local_ensemble/server_actions.ts";
import { askStatus } from "../../lib/status/status_answer.ts";
import type { Call } from "../call/command_syntax.ts";
import type { Answer, Shell } from "../session/shell_command.ts";
import type { ensembleFlags } from "./status_and_ensemble.ts";

/** After a fault, the longest time that the next line waits for the election to end, in ms. */
const settleMaxMs = 15_000;
const settlePollMs = 50;

export async function runStatus(
  hosts: string,
  timeoutMs: number,
  isJson: boolean,
  shell: Shell,
): Promise<Answer> {
  const answer = await askStatus(hosts, timeoutMs);
  // The shell may be given only some of the servers, so a list without the leader is not a failure.
  return await print({ ...answer, isGood: answer.isGood || answer.areAllLearners }, isJson, shell);
}

export async function runEnsembleAction(
  { operands, flags, json: isJson }: Call<typeof ensembleFlags>,
  shell: Shell,
): Promise<Answer> {
  const [action, ...ids] = operands.map(({ text }) => text);
  const dataDir = await chooseEnsemble({ server: shell.session.servers, dataDir: flags["data-dir"] });
  if (action === "status") return await print(await showEnsemble(dataDir), isJson, shell);
  if (action === "down") return await print(await stopLocalEnsemble(dataDir), isJson, shell);
  const answer = await print(
    await runServerAction(dataDir, action as ServerAction, ids, flags.delay),
    isJson,
    shell,
  );
  shell.onFault();
  // Wait for the election to finish. Otherwise the next line of a script would find no leader.
  const endMs = performance.now() + settleMaxMs;
  while (
    !shell.signal.aborted && performance.now() < endMs &&
    !hasSettled((await fetchEnsembleState(dataDir)).servers)
  ) {
    await Bun.sleep(settlePollMs);
  }
  return answer;
}

/** Prints a text answer immediately. JSON and problems are returned for the shell to print. */
async function print(answer: ServersAnswer, isJson: boolean, shell: Shell): Promise<Answer> {
  const { paint = plain, columns = Infinity } = shell.screen ?? {};
  if (!isJson) await shell.printAll([answer.text({ paint, width: columns })]);
  const incomplete = answer.isGood ? undefined : answer.problems?.join("\n") ?? "No single server leads";
  return { text: null, json: () => answer.json as Json, incomplete };
}
