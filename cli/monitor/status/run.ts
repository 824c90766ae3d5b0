import { findNamedServers } from "../../lib/connect/which_server/target.ts";
import type { ExitCode } from "../../lib/kit/errors.ts";
import { adviseOnStartingServer } from "../../lib/connect/which_server/installed_config.ts";
import { writeErr } from "../../lib/kit/output.ts";
import {
  chooseDefaultServers,
  locateByZooCfg,
  locateInstalledServers,
} from "../../lib/server_config/installed_server.ts";
import { printAnswer } from "../../lib/kit/servers_answer.ts";
import { askStatus } from "../../lib/status/status_answer.ts";
import type { StatusFlags } from "./command.ts";

/** Asks the servers and prints a table. @throws {CliError} The connection string is not valid. */
export async function runStatus({ zooCfg, server, timeout, all, json }: StatusFlags): Promise<ExitCode> {
  const listed = zooCfg === undefined
    ? undefined
    : await locateByZooCfg(zooCfg, server, locateInstalledServers);
  const answer = await askStatus(
    listed?.all ?? server ?? await chooseDefaultServers(),
    timeout,
    listed?.voters,
    all,
  );
  const exitCode = printAnswer(answer, json === true);
  const isNoneHere = (zooCfg ?? findNamedServers(server)) === undefined && answer.nothingListens;
  if (isNoneHere && json !== true) writeErr(`\n${adviseOnStartingServer()}.\n`);
  return exitCode;
}
