import { existsSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { bracketIpv6 } from "../../../src/base/host.ts";
import { splitCommaList } from "../../../src/base/text.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { type MemberLine, parseMemberLines } from "../../../src/quorum/member_lines.ts";
import { escapeValue } from "../../../src/base/properties_file.ts";
import { findOldData } from "../../../src/storage/recovery/restore.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { hasMismatch } from "../../lib/server_data/digest_mismatch.ts";
import { loadData } from "../../lib/server_data/load_data.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { findProcessUsingData } from "../../lib/server_data/data_user.ts";
import { replaceWithTree } from "../../lib/server_data/replace_data.ts";
import { makeMirrorStorage, readSource, removeSource } from "./copy_directory.ts";
import type { MirrorFlags } from "./command.ts";

const onlyOldDataShowsMismatch =
  "The copy differed from the source's digest. Only the old data still shows " +
  "that: keep the source's data, too, until you have compared both";

/**
 * Makes the copy in a directory the data of a new ensemble, and writes its zoo.cfg.
 *
 * @returns The exit code. @throws {CliError}
 */
export function promoteMirror(words: readonly string[], flags: MirrorFlags): ExitCode {
  const [directory] = words;
  if (words.length !== 1) {
    throw wrongUsage("with --promote, name only the directory of the copy");
  }
  if (readSource(directory) === undefined) {
    throw wrongUsage(`${directory} does not hold a copy made by zoon mirror`);
  }
  const zooCfg = join(resolve(directory), "zoo.cfg");
  if (existsSync(zooCfg)) {
    throw wrongUsage(`${zooCfg} exists: move it elsewhere, as a new zoo.cfg is written for the new ensemble`);
  }
  const servers = buildServerLines(flags.members);
  const storage = makeMirrorStorage(directory);
  const user = findProcessUsingData(storage);
  if (user !== undefined) {
    throw failure(`The copy in ${directory} is in use: ${user}. Stop that process first`);
  }
  const tree = loadData(storage.config);
  if ("problem" in tree) {
    throw failure(
      `${tree.problem}. To promote the data that can still be read, first run: ` +
        `zoon backup repair ${quoteForShell(directory)}`,
    );
  }
  if (tree.lastProcessedZxid === 0) {
    throw failure(`The copy in ${directory} is not complete yet: keep zoon mirror running`);
  }
  const copied = `0x${zxidToHex(tree.lastProcessedZxid)}`;
  const digestDiffers = hasMismatch(tree);
  const target = { ...storage, old: findOldData(nodeDisk, storage.dirs) };
  const oldData = replaceWithTree(tree, [target], { kind: "promote", keepsSessions: true });
  writeFileSync(zooCfg, formatZooCfg(resolve(directory), servers, tree, flags));
  removeSource(directory);
  const promoted = {
    directory,
    copiedZxid: copied,
    zxid: `0x${zxidToHex(tree.lastProcessedZxid)}`,
    znodes: tree.store.size,
    config: zooCfg,
    oldData,
    ...digestDiffers && { digestDiffers },
  };
  const start = `zoon server ${quoteForShell(zooCfg)}`;
  const lines = [
    `The copy in ${directory} is a new ensemble: ${promoted.znodes} znodes, up to zxid ${copied} of the source`,
    `It begins at ${promoted.zxid}. Clients that reach it before their session times out keep their session`,
    ...oldData.map((path) => `Old data, which you ${digestDiffers ? "should keep" : "may remove"}: ${path}`),
    ...digestDiffers ? [onlyOldDataShowsMismatch] : [],
    servers.length === 0
      ? `Next: ${start}`
      : `Next: copy ${directory} to the same place on each of the ${servers.length} machines, ` +
        `write the number of its server.N line into ${directory}/myid there, and start all: ${start}`,
  ];
  writeOut(`${flags.json ? JSON.stringify(promoted) : lines.join("\n")}\n`);
  return ExitCode.done;
}

/** @returns The server.N lines of the new ensemble; none for a single server. @throws {CliError} */
function buildServerLines(members: string | undefined): MemberLine[] {
  const lines = splitCommaList(members ?? "").map((host, index) => ({
    key: `server.${index + 1}`,
    value: /:[0-9]+:[0-9]+$/.test(host) ? host : `${bracketIpv6(host)}:2888:3888`,
  }));
  const [problem] = parseMemberLines(lines, { version: 0, multiAddress: false }).problems;
  if (problem === undefined) return lines;
  throw wrongUsage(`--members ${members}: ${problem.line.value} ${problem.rule}`);
}

function formatZooCfg(
  dataDir: string,
  servers: readonly MemberLine[],
  { hasTtlZnodes }: DataTree,
  { clientPort = 2181 }: MirrorFlags,
): string {
  const lines: MemberLine[] = [
    { key: "dataDir", value: dataDir },
    { key: "clientPort", value: String(clientPort) },
    { key: "tickTime", value: "2000" },
    { key: "initLimit", value: "10" },
    { key: "syncLimit", value: "5" },
    // Without this key, Apache's servers delete TTL znodes when they start.
    ...(hasTtlZnodes ? [{ key: "extendedTypesEnabled", value: "true" }] : []),
    ...servers,
  ];
  return lines.map(({ key, value }) => `${key}=${escapeValue(value)}\n`).join("");
}
