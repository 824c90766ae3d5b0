import type { Membership } from "../../../src/quorum/membership.ts";
import { MembershipTextError, parseMembershipText } from "../../../src/quorum/membership_text.ts";
import type { ServerId } from "../../../src/quorum/quorum.ts";
import type { Survivor } from "../../../src/storage/recovery/survivor.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { readSurvivingData } from "../../lib/server_data/read_rest.ts";
import { findStorage, requireLog, type ServerStorage } from "../../lib/server_data/server_storage.ts";

/** A server whose data can be read here. */
export interface Source {
  /** Undefined if its data directory has no `myid`. */
  readonly id: ServerId | undefined;
  readonly storage: ServerStorage;
  readonly survivor: Survivor;
  /** The memberships recorded in the server's files. */
  readonly memberships: readonly Membership[];
}

/** @param word Path of a zoo.cfg or a data directory. @throws {CliError} If no data is found there. */
export function readSource(word: string): Source {
  const storage = findStorage(word);
  const { ensemble, serverId: id } = storage.config;
  const survivor = readSurvivingData(storage);
  requireLog(word, storage);
  const listed = ensemble === undefined
    ? []
    : [ensemble.membership, ensemble.lastSeen ?? ensemble.membership];
  return { id, storage, survivor, memberships: [...listed, ...readMembership(survivor.tree)] };
}

/** @returns The membership in /zookeeper/config, if there is one. */
function readMembership(tree: DataTree): Membership[] {
  try {
    return tree.configData() === "" ? [] : [parseMembershipText(tree.configData())];
  } catch (error) {
    if (!(error instanceof MembershipTextError)) throw error;
    return [];
  }
}
