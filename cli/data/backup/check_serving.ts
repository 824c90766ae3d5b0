import { hasFallenBehind } from "../../../src/admin/sickness_text.ts";
import { readConnectionString } from "../../lib/kit/connect/server_addresses.ts";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { writeErr } from "../../lib/kit/output.ts";
import { locateOwnServer, type OwnServer } from "../../lib/server_files/own_server.ts";
import type { ServerStorage } from "../../lib/server_files/server_storage.ts";
import {
  describeStaleData,
  isRunning,
  isUnloggedObserver,
  logsNothing,
  notRunning,
  warnOfUnloggedObserver,
} from "../../lib/server_files/stale_data.ts";
import { readStatus } from "../../lib/servers/server_evidence.ts";
import { stateOf } from "../../lib/servers/server_status.ts";

const answerMaxMs = 5_000;

/**
 * Warns if the data of a server may be out of date.
 *
 * @throws {CliError} Instead of the warning, with `--require-serving`.
 */
export async function checkServing(storage: ServerStorage, isRequired: boolean): Promise<void> {
  if (isUnloggedObserver(storage)) {
    if (isRequired) {
      throw failure(`${describeStaleData(storage, logsNothing)}. Nothing was saved: use a voter`);
    }
    return warnOfUnloggedObserver(storage);
  }
  const { configFile } = storage.config;
  const own = configFile === undefined ? undefined : await locateOwnServer(configFile);
  if (isRequired && !own?.address) {
    throw wrongUsage(
      "--require-serving contacts the server: name its zoo.cfg, which must set the client port",
    );
  }
  const problem = await findProblem(storage, own);
  if (problem === undefined) return;
  const text = describeStaleData(storage, problem);
  if (isRequired) throw failure(`${text}. Nothing was saved: use a server that is serving clients`);
  writeErr(`zoon: warning: ${text}\n`);
}

async function findProblem(storage: ServerStorage, own: OwnServer | undefined): Promise<string | undefined> {
  const { address, ask } = own ?? {};
  if (!address) return isRunning(storage) ? undefined : notRunning;
  const status = await readStatus(readConnectionString(address).servers[0], answerMaxMs, ask);
  if (stateOf(status) === "looking") return "has no leader";
  if (!status.report) return isRunning(storage) ? `does not answer at ${address}` : notRunning;
  if (status.report.mode === "read-only") return "is read-only";
  return hasFallenBehind(status.sickness) ? "has a disk that cannot keep up" : undefined;
}
