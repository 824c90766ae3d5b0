/** The opcode of each operation, and how its reply is decoded. The bodies are those of zookeeper.jute. */
import { JuteError, type JuteReader } from "../jute/reader.ts";
import { decodeAcl } from "../protocol/acl.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { readMultiHeader } from "../protocol/multi_header.ts";
import { OpCode } from "../protocol/op_code.ts";
import { decodeStat, type Stat, statBytes } from "../protocol/stat.ts";
import { withoutChroot } from "./connection_string.ts";
import { createZkError, describeRefusal, MultiError } from "./errors.ts";
import type { CreatedWithoutStat } from "./internals.ts";
import { ReadContent } from "./znode_content.ts";
import type { RequestKind } from "./pending_request.ts";
import { describeNeed, findNeed } from "./releases.ts";
import type {
  Created,
  Identity,
  NodeAcl,
  NodeChildren,
  NodeContent,
  RawReply,
  ReadOp,
  ReadResult,
  TransactionResult,
  WatcherType,
} from "./types.ts";

const nothing = (): void => {};

/** @param op The operation's name in error messages. @returns The request kind of a read-only operation. */
export function read<T>(op: string, code: number, decode: RequestKind<T>["decode"]): RequestKind<T> {
  return { op, code, decode };
}

function write<T>(op: string, code: number, decode: RequestKind<T>["decode"]): RequestKind<T> {
  return { op, code, decode, writes: true };
}

export const create = (code: number) =>
  write<Created | CreatedWithoutStat>(
    "create",
    code,
    code === OpCode.create ? decodeCreatedWithoutStat : decodeCreated,
  );
export const remove = write("delete", OpCode.delete, nothing);
export const setData = write("setData", OpCode.setData, decodeStat);
export const setAcl = write("setAcl", OpCode.setACL, decodeStat);
export const reconfig = write("reconfig", OpCode.reconfig, decodeContent);
export const raw = (code: number) => write("rawRequest", code, decodeRaw);

export const getAcl = read("getAcl", OpCode.getACL, decodeNodeAcl);
export const sync = read("sync", OpCode.sync, nothing);
export const getAllChildrenNumber = read(
  "getAllChildrenNumber",
  OpCode.getAllChildrenNumber,
  (reader) => reader.int(),
);
export const whoAmI = read("whoAmI", OpCode.whoAmI, (reader) => reader.vector(decodeIdentity) ?? []);

export const exists: RequestKind<Stat | null> = {
  ...read("exists", OpCode.exists, decodeStat),
  watch: "data",
  ifMissing: { value: null, watch: "exist" },
};

export const getData: RequestKind<NodeContent> = {
  ...read("getData", OpCode.getData, decodeContent),
  watch: "data",
};

export const getConfig: RequestKind<NodeContent> = {
  ...getData,
  op: "getConfig",
  ignoresChroot: true,
  findNeed: () => describeNeed("the list of members", "3.5"),
};

export const getChildren: RequestKind<NodeChildren> = {
  ...read("getChildren", OpCode.getChildren2, decodeChildren),
  watch: "child",
};

export const getChildrenPart: RequestKind<NodeChildren> = { ...getChildren, code: OpCode.getChildrenPart };

export const getEphemerals: RequestKind<string[]> = {
  ...read("getEphemerals", OpCode.getEphemerals, readStrings),
  ignoresChroot: true,
};

export function addWatch(watch: "persistent" | "recursive"): RequestKind<void> {
  // The Java client also registers the watch after NONODE, though no server is known to send that here.
  return { ...read("addWatch", OpCode.addWatch, nothing), watch, ifMissing: { value: undefined, watch } };
}

export function removeWatches(type: WatcherType, onRemoved: () => void): RequestKind<void> {
  const findNeed = type.startsWith("persistent")
    ? () => describeNeed("removing only persistent watches", "3.9")
    : undefined;
  return { ...read("removeWatches", OpCode.removeWatches, onRemoved), findNeed };
}

/** One operation of a transaction. The fields are used to decode its result and to name it in errors. */
export interface TransactionStep {
  readonly op: "check" | "create" | "setData" | "delete";
  readonly code: number;
  readonly path: string;
}

/** @returns The request kind of a multi with these steps. */
export function multi(steps: readonly TransactionStep[]): RequestKind<TransactionResult[]> {
  const decode = (reader: JuteReader, { chroot }: { readonly chroot: string }) => {
    const results: TransactionResult[] = [];
    const codes = decodeParts(reader, steps, (type, step) => {
      if (type === OpCode.error) return reader.int();
      results.push(decodeStepResult(reader, type, step, chroot));
      return ErrorCode.ok;
    });
    const index = codes.findIndex((code) => code !== ErrorCode.ok);
    if (index === -1) return results;
    const { op, code, path } = steps[index];
    throw new MultiError(
      index,
      codes,
      describeRefusal(codes[index], op, path, chroot, () => findNeed([code])),
    );
  };
  const findNewestNeed = () => findNeed(steps.map(({ code }) => code));
  return { op: "multi", code: OpCode.multi, decode, writes: true, findNeed: findNewestNeed };
}

/** @returns The request kind of a multiRead with these reads. */
export function multiRead(reads: readonly ReadOp[]): RequestKind<ReadResult[]> {
  return read(
    "multiRead",
    OpCode.multiRead,
    (reader, { chroot }) =>
      decodeParts(reader, reads, (type, { op, path }): ReadResult => {
        if (type === OpCode.error) {
          const code = reader.int();
          return { op: "error", path, error: createZkError(code, describeRefusal(code, op, path, chroot)) };
        }
        if (type !== OpCode.getData) return { op: "getChildren", path, children: readStrings(reader) };
        return Object.assign(decodeContent(reader, { path }), { op: "getData" as const, path });
      }),
  );
}

/** Decodes a result for each part of the request. @throws {JuteError} If there are more results, or fewer. */
function decodeParts<Part, Result>(
  reader: JuteReader,
  parts: readonly Part[],
  decode: (type: number, part: Part) => Result,
): Result[] {
  const results: Result[] = [];
  for (let type; (type = readMultiHeader(reader)) !== null;) {
    if (results.length === parts.length) throw new JuteError(`received more than ${parts.length} results`);
    results.push(decode(type, parts[results.length]));
  }
  if (results.length === parts.length) return results;
  throw new JuteError(`received ${results.length} results for ${parts.length} operations`);
}

function decodeStepResult(
  reader: JuteReader,
  type: number,
  step: TransactionStep,
  chroot: string,
): TransactionResult {
  switch (type) {
    case OpCode.create:
      return { op: "create", ...decodeCreatedWithoutStat(reader, { chroot }), stat: null };
    case OpCode.create2:
      return { op: "create", ...decodeCreated(reader, { chroot }) };
    case OpCode.setData:
      return { op: "setData", path: step.path, stat: decodeStat(reader) };
    default:
      return { op: step.op === "check" ? "check" : "delete", path: step.path };
  }
}

function decodeCreatedWithoutStat(
  reader: JuteReader,
  { chroot }: { readonly chroot: string },
): CreatedWithoutStat {
  return { path: withoutChroot(chroot, readString(reader)) };
}

function decodeCreated(reader: JuteReader, { chroot }: { readonly chroot: string }): Created {
  return { path: withoutChroot(chroot, readString(reader)), stat: decodeStat(reader) };
}

function decodeNodeAcl(reader: JuteReader): NodeAcl {
  return { acl: reader.vector(decodeAcl) ?? [], stat: decodeStat(reader) };
}

function decodeChildren(reader: JuteReader): NodeChildren {
  return { children: decodeAsciiNames(reader, statBytes) ?? readStrings(reader), stat: decodeStat(reader) };
}

function decodeRaw(reader: JuteReader, { zxid }: { readonly zxid: number }): RawReply {
  return { zxid, body: reader.bytes.slice(reader.position, reader.end) };
}

function decodeContent(reader: JuteReader, { path }: { readonly path: string | null }): NodeContent {
  const length = reader.fieldLength();
  if (length === -1) return new ReadContent(null, decodeStat(reader), path);
  // Copy the data: a view would keep the whole received chunk in memory.
  const data = reader.bytes.slice(reader.position, reader.position + length);
  reader.skip(length);
  return new ReadContent(data, decodeStat(reader), path);
}

function decodeIdentity(reader: JuteReader): Identity {
  return { scheme: readString(reader), user: readString(reader) };
}

function readString(reader: JuteReader): string {
  return reader.string() ?? "";
}

const textDecoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * Longest list that {@link decodeAsciiNames} reads, in bytes. Each name may keep the text of the whole list
 * in memory.
 */
const namesBytesMax = 16_384;

/**
 * Reads a short list of names several times faster than name by name: it decodes all of it as one text, and
 * cuts that.
 *
 * @param rest Number of bytes after the list.
 * @returns Null for a list that is too long or has other characters than ASCII. Nothing was read then.
 */
function decodeAsciiNames(reader: JuteReader, rest: number): string[] | null {
  const start = reader.position;
  const length = reader.remaining - rest;
  if (length < 4 || length > namesBytesMax) return null;
  const all = textDecoder.decode(reader.bytes.subarray(start, start + length));
  // With non-ASCII names, positions in the text would differ from positions in the bytes.
  if (all.length !== length) return null;
  const names: string[] = [];
  for (let count = reader.vectorCount(); count > 0; count--) {
    const nameLength = Math.max(0, reader.fieldLength());
    const at = reader.position - start;
    names.push(all.slice(at, at + nameLength));
    reader.skip(nameLength);
  }
  return names;
}

function readStrings(reader: JuteReader): string[] {
  return reader.vector(reader.remaining > namesBytesMax ? readCompactString : readString) ?? [];
}

/**
 * `reader.string()` concatenates a short text character by character. Until the text is first used, that
 * takes about 30 bytes of memory per character.
 */
function readCompactString(reader: JuteReader): string {
  const length = Math.max(0, reader.fieldLength());
  const start = reader.position;
  reader.skip(length);
  return textDecoder.decode(reader.bytes.subarray(start, start + length));
}
