import { hasFallenBehind } from "../../../src/admin/sickness_text.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { findMember, isWildcard } from "../../../src/quorum/membership.ts";
import { findNewestTxn, readLogEnd } from "../../../src/storage/recovery/inspect.ts";
import { getClientTls } from "../connect/client_tls.ts";
import { readInstalledAddresses } from "../connect/which_server/installed_addresses.ts";
import { readConnectionString } from "../connect/server_addresses.ts";
import { failure, wrongUsage } from "../kit/errors.ts";
import { writeErr } from "../kit/output.ts";
import { locateOwnServer } from "../server_config/own_server.ts";
import { findConfiguredStorage, isSetAside, type ServerStorage } from "../server_data/server_storage.ts";
import {
  describeStaleData,
  isRunning,
  isUnloggedObserver,
  logsNothing,
  notRunning,
} from "../server_data/stale_data.ts";
import { readStatus, type ServerEvidence } from "../status/server_evidence.ts";
import { isServingLearner, stateOf } from "../status/server_status.ts";

const answerMaxMs = 5_000;
/** A member that serves has logged a committed txn after this long, in ms. */
const logDelayMaxMs = 1_000;

/**
 * Warns if the data of a server may be out of date.
 *
 * @param advise Gets the address of a member that serves. Returns what to do, as sentences.
 * @throws {CliError} Instead of the warning, with `--require-serving`, or if another member serves.
 */
export async function checkServing(
  named: ServerStorage,
  advise: (server: string) => string,
  isRequired = false,
): Promise<void> {
  const storage = named.isConfigured ? named : findConfiguredStorage(named.config.storage.dataDir) ?? named;
  const { configFile } = storage.config;
  const own = configFile === undefined ? undefined : await locateOwnServer(configFile);
  if (isRequired && !own?.address) {
    throw wrongUsage(
      "--require-serving contacts the server: name its zoo.cfg, which must set the client port",
    );
  }
  const { ownByName, all = "" } =
    configFile && readInstalledAddresses(configFile, getClientTls() !== undefined) || {};
  const ask = (address: string) =>
    readStatus(readConnectionString(address).servers[0], answerMaxMs, own?.ask);

  let status = own?.address ? await ask(own.address) : undefined;
  // A job in another container or pod finds nobody on loopback.
  if (status?.problem !== undefined && ownByName !== undefined && ownByName !== own?.address) {
    status = await ask(ownByName);
  }
  const isUnlogged = isUnloggedObserver(storage);
  const problem = isUnlogged ? logsNothing : findProblem(storage, status);
  if (problem === undefined) return;
  const text = describeStaleData(storage, problem);
  if (isRequired) {
    throw failure(
      `${text}. Nothing was saved: use ${isUnlogged ? "a voter" : "a server that is serving clients"}`,
    );
  }
  if (ownByName !== undefined && !isSetAside(storage) && (isUnlogged || !isServing(status))) {
    const others = await Promise.all(all.split(",").filter((each) => each !== ownByName).map(ask));
    const other = others.find((each) => each.report?.mode === "leader") ?? others.find(isServing);
    if (other !== undefined && !(status?.problem && await keepsUpWithoutName(storage, other))) {
      throw failure(`${text}. ${advise(other.server)}`);
    }
  }
  writeErr(`zoon: warning: ${text}${isUnlogged ? ". Use a voter" : ""}\n`);
}

/** Another container cannot ask a member with 0.0.0.0 in its own line, but can read its log. */
async function keepsUpWithoutName({ config, dirs }: ServerStorage, other: ServerEvidence): Promise<boolean> {
  const member = config.ensemble && findMember(config.ensemble.membership, config.serverId!);
  if (member === undefined || !isWildcard(member.addresses[0].host)) return false;
  await Bun.sleep(logDelayMaxMs);
  return readLogEnd(nodeDisk, dirs).zxid >= findNewestTxn([Number(other.report!.zxid)]);
}

function isServing(status: ServerEvidence | undefined): boolean {
  return status !== undefined && (status.report?.mode === "leader" || isServingLearner(status));
}

/** @param status Undefined if the server's address is unknown. */
function findProblem(storage: ServerStorage, status: ServerEvidence | undefined): string | undefined {
  if (status === undefined) return isRunning(storage) ? undefined : notRunning;
  if (stateOf(status) === "looking") return "has no leader";
  if (!status.report) return isRunning(storage) ? `does not answer at ${status.server}` : notRunning;
  if (status.report.mode === "read-only") return "is read-only";
  return hasFallenBehind(status.sickness) ? "has a disk that cannot keep up" : undefined;
}
