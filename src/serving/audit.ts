import { JuteError, JuteReader } from "../jute/reader.ts";
import { type Acl, decodeAcl } from "../protocol/acl.ts";
import { CreateFlag } from "../protocol/create_mode.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { readMultiHeader } from "../protocol/multi_header.ts";
import { statBytes } from "../protocol/stat.ts";
import { OpCode } from "../protocol/op_code.ts";

/**
 * A change that a request asked for. Keys, values and their order are those of Apache's audit log
 * (AuditHelper, AuditEvent), so that tools for that log can read Zoon's.
 */
export type AuditedChange = Readonly<Record<string, string>>;

const operations: ReadonlyMap<number, string> = new Map([
  [OpCode.create, "create"],
  [OpCode.create2, "create"],
  [OpCode.createContainer, "create"],
  [OpCode.createTTL, "create"],
  [OpCode.createIfNotExists, "create"],
  [OpCode.delete, "delete"],
  [OpCode.tryRemove, "delete"],
  [OpCode.removeRecursive, "delete"],
  [OpCode.setData, "setData"],
  [OpCode.setACL, "setAcl"],
  [OpCode.reconfig, "reconfig"],
]);

/** The parts of a multi that only check a condition, each with the number of bytes that follow its path. */
const conditionBytes: ReadonlyMap<number, number> = new Map([
  [OpCode.check, 4],
  [OpCode.checkNotExists, 4],
  [OpCode.checkStat, 4 + statBytes],
]);

const znodeTypes: ReadonlyMap<number, string> = new Map([
  [CreateFlag.persistent, "persistent"],
  [CreateFlag.ephemeral, "ephemeral"],
  [CreateFlag.persistentSequential, "persistent_sequential"],
  [CreateFlag.ephemeralSequential, "ephemeral_sequential"],
  [CreateFlag.container, "container"],
  [CreateFlag.persistentWithTtl, "persistent_with_ttl"],
  [CreateFlag.persistentSequentialWithTtl, "persistent_sequential_with_ttl"],
]);

/** @returns True if a request succeeded. A failed multi has no error in its header, only in its results. */
export function hasSucceeded(code: number, error: ErrorCode, reply: Uint8Array): boolean {
  if (error !== ErrorCode.ok || code !== OpCode.multi) return error === ErrorCode.ok;
  return new JuteReader(reply).int() !== OpCode.error;
}

/**
 * @param body The request after its header.
 * @param isDone See {@link hasSucceeded}.
 * @param reply The reply after its header. It has the real path of a sequential znode.
 * @returns The changes that the request asked for; none for a request that changes no znode, such as
 *   closeSession.
 */
export function listAuditedChanges(
  code: number,
  body: Uint8Array,
  isDone: boolean,
  reply: Uint8Array,
): AuditedChange[] {
  try {
    const reader = new JuteReader(body);
    const created = isDone ? readCreatedPaths(code, reply) : [];
    if (code !== OpCode.multi) return readChange(code, reader, created[0]);
    // A failed multi gets one line, without its parts.
    if (!isDone) return [{ operation: "multiOperation" }];
    const changes: AuditedChange[] = [];
    for (let type = readMultiHeader(reader); type !== null; type = readMultiHeader(reader)) {
      const isCreate = operations.get(type) === "create";
      changes.push(...readChange(type, reader, isCreate ? created.shift() : undefined));
    }
    return changes;
  } catch (thrown) {
    if (!(thrown instanceof JuteError)) throw thrown;
    return [{ operation: operations.get(code) ?? "multiOperation" }];
  }
}

/** Reads a request to its end, so that the next part of a multi can follow. */
function readChange(code: number, reader: JuteReader, created: string | undefined): AuditedChange[] {
  const operation = operations.get(code);
  const condition = conditionBytes.get(code);
  if (condition !== undefined) {
    reader.string();
    reader.skip(condition);
    return [];
  }
  if (operation === undefined) return [];
  if (operation === "reconfig") return [{ operation }];
  const path = reader.string() ?? "";
  if (operation === "create") {
    reader.buffer();
    readAcl(reader);
    const flags = reader.int();
    if (code === OpCode.createTTL) reader.long();
    return [{ operation, znode: created ?? path, znode_type: znodeTypes.get(flags) ?? String(flags) }];
  }
  if (operation === "setData") reader.buffer();
  const acl: AuditedChange = operation === "setAcl"
    ? { acl: readAcl(reader).map(formatAclEntry).join(",") }
    : {};
  reader.int();
  return [{ operation, znode: path, ...acl }];
}

/** @returns The paths of the znodes that a request created. */
function readCreatedPaths(code: number, reply: Uint8Array): string[] {
  const reader = new JuteReader(reply);
  if (operations.get(code) === "create") return [reader.string() ?? ""];
  if (code !== OpCode.multi) return [];
  const paths: string[] = [];
  for (let type = readMultiHeader(reader); type !== null; type = readMultiHeader(reader)) {
    if (type === OpCode.create || type === OpCode.create2) paths.push(reader.string() ?? "");
    if (type === OpCode.create2 || type === OpCode.setData) reader.skip(statBytes);
  }
  return paths;
}

function readAcl(reader: JuteReader): Acl[] {
  const length = reader.int();
  const entries: Acl[] = [];
  for (let index = 0; index < length; index++) entries.push(decodeAcl(reader));
  return entries;
}

function formatAclEntry({ scheme, id, perms }: Acl): string {
  const letters = [[4, "c"], [8, "d"], [1, "r"], [2, "w"], [16, "a"]] as const;
  return `${scheme}:${id}:${letters.map(([bit, letter]) => (perms & bit) !== 0 ? letter : "").join("")}`;
}
