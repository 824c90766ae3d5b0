import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { ExitCode } from "../../lib/kit/errors.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { readSurvivingData } from "../../lib/server_data/read_rest.ts";
import {
  findDiscardedTxns,
  formatDiscardedTxns,
  replaceWithTree,
} from "../../lib/server_data/replace_data.ts";
import { findStorage, getDataDirectory, isMember, isSetAside } from "../../lib/server_data/server_storage.ts";
import { refuseIfRunning } from "./restore.ts";

/**
 * Makes new data for a server from all that can be read of its damaged data.
 *
 * @returns The exit code.
 * @throws {CliError} If there is no data, or a server of the ensemble runs. No file has changed then.
 */
export async function repairData(word: string, { json }: { readonly json?: true }): Promise<ExitCode> {
  const storage = findStorage(word);
  await refuseIfRunning(
    [storage],
    "If they have a leader, just start this server: it will copy their data. If not, stop them first",
  );
  const { tree, damages, old } = readSurvivingData(storage);
  const directory = getDataDirectory(storage);
  const found = {
    directory,
    damages,
    znodes: tree.store.size,
    readUpTo: `0x${zxidToHex(tree.lastProcessedZxid)}`,
  };
  if (damages.length === 0) {
    writeOut(
      json
        ? `${JSON.stringify({ ...found, oldData: [] })}\n`
        : `The data in ${directory} is intact: nothing was changed\n`,
    );
    return ExitCode.done;
  }
  const discarded = findDiscardedTxns(tree.lastProcessedZxid, [old]);
  const oldData = replaceWithTree(tree, [{ ...storage, old }], { kind: "repair" });
  const lines = [
    ...damages.map((damage) => `Damaged: ${damage}`),
    `Kept ${found.znodes} znodes, with all txns up to ${found.readUpTo} that can be read`,
    ...formatDiscardedTxns(discarded),
    ...oldData.map((directory) => `Old data: ${directory}`),
    isSetAside(storage)
      ? `Next: zoon backup save ${quoteForShell(directory)} FILE`
      : !isMember(storage)
      ? "Next: start the server"
      : "Next: start all servers. They copy this data, unless one of them has intact data with all of its txns",
  ];
  writeOut(`${json ? JSON.stringify({ ...found, givenUp: discarded, oldData }) : lines.join("\n")}\n`);
  return ExitCode.done;
}
