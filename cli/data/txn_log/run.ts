import { basename, dirname, join, resolve } from "node:path";
import { DiskError, type DiskFile } from "../../../src/base/disk.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { JuteError, JuteReader } from "../../../src/jute/reader.ts";
import { decodeTxnBody, decodeTxnHeader, UnknownTxnError } from "../../../src/protocol/txn.ts";
import { CorruptLogError } from "../../../src/storage/errors.ts";
import { partialName } from "../../../src/storage/file_names.ts";
import { LogEntryBuffer } from "../../../src/storage/log/log_entry_buffer.ts";
import { LogFileReader } from "../../../src/storage/log/log_file_reader.ts";
import { logHeader } from "../../../src/storage/log/txn_log_format.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { LineOutput, writeErr, writeOut } from "../../lib/kit/output.ts";
import { adviseOnDamage, findStorage } from "../../lib/server_data/server_storage.ts";
import { readZxid } from "../../lib/kit/text/times.ts";
import { formatTxnLine } from "./txn_text.ts";
import { runCallBlocking } from "../../../src/base/file_calls.ts";
import type { TxnLogFlags } from "./command.ts";

/** A copy is written in pieces of this size, in bytes. */
const chunkBytes = 256 * 1024;

/** @returns The exit code. @throws {CliError} If the file cannot be read, or the copy cannot be written. */
export function runTxnLog(path: string, flags: TxnLogFlags): ExitCode {
  const damages: string[] = [];
  using reader = new LogFileReader({
    disk: nodeDisk,
    logger: silentLogger,
    readsBadChecksums: true,
    ...(flags.recover ? { onDamage: (damage: CorruptLogError) => damages.push(damage.what) } : {}),
  });
  try {
    reader.open(path, true);
    if (flags.chop) return chop(reader, path, parseChopZxid(flags.zxid));
    return flags.recover ? recover(reader, path, flags, damages) : dump(reader);
  } catch (error) {
    if (!(error instanceof CorruptLogError) && !(error instanceof DiskError)) throw error;
    throw failure(error.message);
  }
}

function parseChopZxid(text: string | undefined): number {
  const zxid = text === undefined ? null : readZxid(text);
  if (zxid === null) {
    throw wrongUsage("--chop needs --zxid, the last txn to keep, such as 0x1a3");
  }
  return zxid;
}

function dump(reader: LogFileReader): ExitCode {
  const output = new LineOutput();
  output.print(headLine);
  let count = 0;
  try {
    for (; reader.isOpen && reader.next(); count++) {
      const line = formatEntry(reader);
      output.print(reader.hasBadChecksum ? `CRC ERROR - ${line}\n${line}\n` : `${line}\n`);
    }
  } finally {
    output.end();
  }
  writeOut(`EOF reached after ${count} txns.\n`);
  return ExitCode.done;
}

/** Copies all intact entries, including those after damage. @param damages Collects what was skipped. */
function recover(
  reader: LogFileReader,
  path: string,
  { yes, verbose }: TxnLogFlags,
  damages: readonly string[],
): ExitCode {
  writeOut(headLine);
  const copy = new LogCopy(`${path}.fixed`);
  let fixed = 0;
  while (reader.isOpen && reader.next()) {
    if (reader.hasBadChecksum) {
      const line = formatEntry(reader);
      writeOut(yes ? `CRC FIXED - ${line}\n` : `CRC ERROR - ${line}\n`);
      const answer = yes
        ? "y"
        : prompt("Would you like to fix it (Yes/No/Abort) ? ")?.trim().toLowerCase()[0] ?? "a";
      if (answer === "a") {
        copy.remove();
        writeErr("Recovery aborted.\n");
        return ExitCode.done;
      }
      // If this txn is not fixed, stop here: no server would load the txns after a gap.
      if (answer !== "y") break;
      fixed++;
    } else if (verbose) {
      writeOut(`${formatEntry(reader)}\n`);
    }
    // Drop digests from the first damaged txn on: each of them would be a mismatch.
    copy.add(reader, fixed + damages.length > 0 ? findBodyEnd(reader) : reader.end);
  }
  copy.finish();
  writeOut(`Recovery file ${copy.path} has been written with ${fixed} fixed CRC error(s)\n`);
  if (damages.length > 0) {
    writeErr(
      damages.map((damage) => `Left out: ${damage}\n`).join("") +
        "A server does not start with a log that lacks txns. " +
        `Instead, ${adviseOnDamage(findStorage(dirname(resolve(path))))}\n`,
    );
  }
  return ExitCode.done;
}

function chop(reader: LogFileReader, path: string, lastZxid: number): ExitCode {
  const copy = new LogCopy(`${path}.chopped${lastZxid}`);
  let count = 0;
  let found = false;
  while (!found && reader.isOpen && reader.next() && reader.zxid <= lastZxid) {
    copy.add(reader, reader.end);
    count++;
    found = reader.zxid === lastZxid;
  }
  if (!found) {
    copy.remove();
    throw failure(`${path} has no txn 0x${lastZxid.toString(16)}: nothing was written`);
  }
  copy.finish();
  writeOut(`Chopping at ${lastZxid} new log has ${count} records\n`);
  return ExitCode.done;
}

const headLine = "ZooKeeper Transactional Log File with dbid 0 txnlog format version 2\n";

/** A damaged txn may have no readable body. */
function formatEntry({ bytes, start, end }: LogFileReader): string {
  const reader = new JuteReader(bytes, start, end);
  const header = decodeTxnHeader(reader);
  try {
    return formatTxnLine(header, decodeTxnBody(header.type, reader));
  } catch (error) {
    if (!(error instanceof JuteError) && !(error instanceof UnknownTxnError)) throw error;
    return `txn 0x${header.zxid.toString(16)} of type ${header.type} cannot be read: ${error.message}`;
  }
}

/** @returns Where the body of the current txn ends, and its digest begins. */
function findBodyEnd({ bytes, start, end }: LogFileReader): number {
  const reader = new JuteReader(bytes, start, end);
  try {
    decodeTxnBody(decodeTxnHeader(reader).type, reader);
    return reader.position;
  } catch (error) {
    if (!(error instanceof JuteError) && !(error instanceof UnknownTxnError)) throw error;
    return end;
  }
}

/**
 * A log file that is written with new checksums. It must not exist, and gets its name when it is complete.
 */
class LogCopy {
  readonly path: string;
  readonly #partialPath: string;
  readonly #file: DiskFile;
  readonly #buffer = new LogEntryBuffer();
  #position = logHeader.length;

  constructor(path: string) {
    this.path = path;
    if (nodeDisk.exists(path)) {
      throw failure(`${path} exists: remove it or move it elsewhere`);
    }
    this.#partialPath = join(dirname(path), partialName(basename(path)));
    this.#file = nodeDisk.open(this.#partialPath, "create");
    this.#file.writeAt(logHeader, 0);
  }

  /**
   * Appends the reader's current txn to the copy.
   * @param end Offset of the txn's end in the reader's bytes.
   */
  add({ bytes, start, zxid }: LogFileReader, end: number): void {
    this.#buffer.append(bytes, start, end, zxid);
    if (this.#buffer.length >= chunkBytes) this.#write();
  }

  finish(): void {
    this.#write();
    this.#file.fsync();
    this.#file.close();
    nodeDisk.rename(this.#partialPath, this.path);
    nodeDisk.fsyncDirectory(dirname(this.path));
  }

  remove(): void {
    this.#file.close();
    nodeDisk.remove(this.#partialPath);
  }

  #write(): void {
    const { chunks, bytes } = this.#buffer.take();
    runCallBlocking(nodeDisk, { op: "write", file: this.#file, chunks, position: this.#position });
    this.#position += bytes;
    this.#buffer.release();
  }
}
