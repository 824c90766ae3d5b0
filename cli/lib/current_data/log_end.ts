import { dirname, resolve } from "node:path";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import type { TimeUse } from "../kit/text/times.ts";
import { loadMoment } from "../server_data/look_back/load_moment.ts";
import { isMember, type ServerStorage } from "../server_data/server_storage.ts";
import { isUnloggedObserver, warnOfStaleData } from "../server_data/stale_data.ts";
import { chooseMemberDataDir } from "../server_data/look_back/target_data.ts";

/**
 * For a request that reaches the end of a server's logs. A member that is cut off lacks the newest txns.
 *
 * @param ending How the message ends, after the advice to read another member's data.
 * @throws {CliError} If the server does not serve, and another member does.
 */
export async function checkLogEnd(storage: ServerStorage, ending = ""): Promise<void> {
  if (!isMember(storage)) return;
  const dataDir = resolve(storage.config.storage.dataDir);
  // The member of a local ensemble that wrote last lacks nothing.
  if (!isUnloggedObserver(storage) && chooseMemberDataDir(dirname(dirname(dataDir))) === dataDir) {
    return warnOfStaleData(storage);
  }
  // Imported lazily, because it would slow down the start of each command.
  const { checkServing } = await import("./check_serving.ts");
  await checkServing(storage, (server) => `Use the data of ${server}, which serves clients${ending}`);
}

/** Like {@link loadMoment}, but refuses a time that the ensemble may have passed without this server. */
export function loadCheckedMoment(
  dataDir: string | undefined,
  moment: string,
  use?: TimeUse,
): Promise<DataTree> {
  return loadMoment(
    dataDir,
    moment,
    use,
    (storage, zxid) =>
      checkLogEnd(storage, `. To use this server's data anyway, write 0x${zxidToHex(zxid)} as the time`),
  );
}
