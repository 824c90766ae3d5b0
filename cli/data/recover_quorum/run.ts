import { splitCommaList } from "../../../src/base/text.ts";
import { chooseBestData } from "../../../src/consensus/data_order.ts";
import { lacksCommitted } from "../../../src/consensus/history.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import {
  type EnsembleMember,
  findMember,
  makeQuorum,
  type Membership,
  votersOf,
} from "../../../src/quorum/membership.ts";
import type { ServerId } from "../../../src/quorum/quorum.ts";
import { findOldData } from "../../../src/storage/recovery/restore.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { hasMismatch, seeMismatchSteps } from "../../lib/server_data/digest_mismatch.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { refuseDataInUse } from "../../lib/server_data/data_user.ts";
import { replaceWithTree } from "../../lib/server_data/replace_data.ts";
import { findStorage, getDataDirectory, type ServerStorage } from "../../lib/server_data/server_storage.ts";
import { makeOnlyMember } from "./list_only.ts";
import { type OtherMember, probeMember } from "./other_member.ts";
import { readSource, type Source } from "./sources.ts";
import { formatFoundData, formatNextSteps, formatRecoveryPlan, formatServerIds } from "./texts.ts";
import type { RecoverQuorumFlags } from "./command.ts";

const mismatchAdvice =
  "There is a digest mismatch, so a start could replace the right tree with a wrong one.\n" +
  `Compare the servers before you start any: ${seeMismatchSteps}.`;

/**
 * Makes a server the only member of its ensemble, with the newest data that is left.
 *
 * @param zooCfg Of the server that goes on.
 * @param data Data directories or zoo.cfg of other servers that are left.
 * @throws {CliError} If other members may be alive, or there is no data. No file has changed then.
 */
export async function recoverQuorum(
  zooCfg: string,
  data: readonly string[],
  { lost, yes }: RecoverQuorumFlags,
): Promise<ExitCode> {
  const ids = readIds(lost);
  const target = findStorage(zooCfg);
  const { own, membership } = findOwnMember(zooCfg, target);
  const old = findOldData(nodeDisk, target.dirs);
  // This server's disk may be new, and the data may come from another server's disk.
  const words = old.files.length === 0 && data.length > 0 ? data : [zooCfg, ...data];
  const sources = words.map(readSource);
  refuseDataInUse([target, ...sources.map(({ storage }) => storage)]);
  const best = chooseBestData(sources.map((source) => ({ ...source.survivor.data, source })))!.source;

  const members = listAllMembers(membership, sources);
  const here = new Set([own.id, ...sources.map(({ id }) => id)]);
  const others = await Promise.all(
    members.filter(({ id }) => !here.has(id)).map((member) => probeMember(member, target.config.client)),
  );
  writeOut(formatFoundData(sources, best, others));
  refuseIfOthersAlive(others, ids, sources);
  refuseIfQuorumSurvives(membership, sources);
  refuseForeignData(sources);

  const gone = members.filter(({ id }) => id !== own.id).map(({ id }) => id);
  writeOut(formatRecoveryPlan(own.id, gone, best, sources));
  if (!yes && !/^y(es)?$/i.test(prompt("Go on? (yes/no)")?.trim() ?? "")) {
    throw failure("nothing was changed. Use --yes to skip the confirmation");
  }
  const moved = replaceWithTree(best.survivor.tree, [{ ...target, old }], {
    kind: "recover-quorum",
    seen: sources.map(({ survivor }) => survivor.old),
  });
  const oldConfig = makeOnlyMember(target.config.configFile!, own);
  writeOut(formatNextSteps(own.id, gone, zooCfg, [...moved, oldConfig], sources));
  return ExitCode.done;
}

/** @throws {CliError} If the server is not part of an ensemble, or is the only member. */
function findOwnMember(
  word: string,
  { isConfigured, config: { ensemble, serverId = -1 } }: ServerStorage,
): { own: EnsembleMember; membership: Membership } {
  if (!isConfigured) {
    throw wrongUsage(`${word} is not a zoo.cfg. Name the zoo.cfg of the surviving server`);
  }
  const membership = ensemble?.membership;
  const own = membership && findMember(membership, serverId);
  if (own !== undefined && membership!.servers.length > 1) return { own, membership: membership! };
  throw wrongUsage(
    `${word} lists no other servers, so there is no quorum to recover. If the data is damaged: zoon backup repair`,
  );
}

/** @returns The servers that zoo.cfg lists, and those of newer memberships that the data names. */
function listAllMembers(listed: Membership, sources: readonly Source[]): EnsembleMember[] {
  const newer = sources.flatMap(({ memberships }) => memberships)
    .filter(({ version }) => version > listed.version)
    .sort((one, other) => one.version - other.version);
  const servers = [listed, ...newer].flatMap((membership) => membership.servers);
  return [...new Map(servers.map((server) => [server.id, server])).values()];
}

function readIds(text = ""): ReadonlySet<ServerId> {
  const ids = splitCommaList(text);
  if (ids.some((id) => !/^[0-9]{1,15}$/.test(id))) {
    throw wrongUsage(`--lost ${text} must be server ids, such as 2,3`);
  }
  return new Set(ids.map(Number));
}

/** @throws {CliError} If another member may be alive. */
function refuseIfOthersAlive(
  others: readonly OtherMember[],
  lost: ReadonlySet<ServerId>,
  sources: readonly Source[],
): void {
  const alive = others.filter(({ id, answers }) => answers && !lost.has(id)).map(({ id }) => id);
  if (alive.length === 0) return;
  throw failure([
    `${formatServerIds(alive)} may be alive, so nothing was changed.`,
    ...hasAnyMismatch(sources)
      ? [
        mismatchAdvice,
        "After that, if too few servers are left for a quorum, stop them, and continue with a right one.",
      ]
      : [
        "If enough servers are left for a quorum, start them all: then nothing is lost.",
        "If not, stop them, and continue with the one that has the newest txn.",
      ],
    `If an unrelated program is answering at that address, add --lost ${alive.join()}`,
  ].join("\n"));
}

/** @throws {CliError} If enough servers with intact data are left to form a quorum. */
function refuseIfQuorumSurvives(membership: Membership, sources: readonly Source[]): void {
  const whole = sources.filter(({ survivor }) => survivor.data.state === "whole").map(({ id }) => id ?? -1);
  if (!makeQuorum(membership).contains(new Set(whole))) return;
  const quorum = `${formatServerIds(whole)} are a quorum of the ${votersOf(membership).length} voters`;
  throw failure(
    hasAnyMismatch(sources)
      ? `${quorum}, so nothing was changed.\n${mismatchAdvice}`
      : `${quorum}, and their data is intact: start them, and nothing is lost`,
  );
}

function hasAnyMismatch(sources: readonly Source[]): boolean {
  return sources.some(({ survivor }) => hasMismatch(survivor.tree));
}

/** @throws {CliError} If the sources hold data from more than one ensemble. */
function refuseForeignData([first, ...rest]: readonly Source[]): void {
  const own = first.survivor.data;
  // If two servers share one history, one of them is simply behind the other.
  const at = rest.findIndex(({ survivor: { data } }) =>
    lacksCommitted(data, { ...own, committed: 0 }) && lacksCommitted(own, { ...data, committed: 0 })
  );
  if (at < 0) return;
  throw failure(
    `The data in ${getDataDirectory(rest[at].storage)} belongs to a different ensemble than the data in ` +
      `${getDataDirectory(first.storage)}: name only one of them`,
  );
}
