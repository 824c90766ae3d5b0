import type { JuteWriter } from "../jute/writer.ts";
import { type Acl, encodeAcl, openAcl } from "../protocol/acl.ts";
import { CreateFlag, ttlMsMax } from "../protocol/create_mode.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { OpCode } from "../protocol/op_code.ts";
import { findPathProblem } from "../protocol/path.ts";
import {
  createOptionNames,
  describeValue,
  findAclTypeProblem,
  findDataProblem,
  findOptionsProblem,
  findPathTypeProblem,
} from "./arguments.ts";
import { withoutStatKey } from "./environment.ts";
import type { OptionsWithoutStat } from "./internals.ts";
import { InvalidAclError, makeBadArgumentsError, type ZkError } from "./errors.ts";
import type { CreateMode, CreateOptions, DataInput } from "./types.ts";

const noOptions: CreateOptions = {};
const createModes = ["persistent", "ephemeral", "container"] satisfies CreateMode[];

/**
 * What is wrong with the arguments of a call: the reason of a BadArgumentsError, or another error. Null if
 * nothing is.
 */
export type Problem = string | ZkError | null;

export function toArgumentError(op: string, path: string | null, problem: Problem): ZkError | null {
  return typeof problem === "string" ? makeBadArgumentsError(op, path, problem) : problem;
}

/** @returns The error if a new ACL is malformed or empty; else null. The server validates schemes and ids. */
export function findNewAclProblem(op: string, path: string, acl: readonly Acl[]): Problem {
  const problem = findAclTypeProblem(acl);
  if (problem !== null || acl.length > 0) return problem;
  const reason = "an ACL needs at least one entry, such as openAcl";
  return new InvalidAclError(ErrorCode.invalidACL, { op, path, reason });
}

/** @see Apache's ZooKeeper.create, EphemeralType.validateTTL */
export function findCreateProblem(
  path: string,
  data: DataInput,
  options: CreateOptions = noOptions,
): Problem {
  const wrongType = findPathTypeProblem(path) ?? findDataProblem(data) ??
    findOptionsProblem(options, createOptionNames);
  if (wrongType !== null) return wrongType;
  const { mode = "persistent", sequential = false, parents = false, ttlMs, acl } = options;
  if (typeof sequential !== "boolean") return "sequential must be true or false";
  if (typeof parents !== "boolean") return "parents must be true or false";
  // The server appends digits to a sequential path, so "/a/" is valid here.
  const problem = findPathProblem(sequential ? `${path}1` : path);
  if (problem !== null) return problem;
  // JavaScript has no types to catch a misspelt mode, and a persistent znode in place of an ephemeral one
  // would stay.
  if (!createModes.includes(mode)) {
    return `a mode must be one of ${createModes.join(", ")}, not ${JSON.stringify(mode)}`;
  }
  if (ttlMs !== undefined) {
    if (mode !== "persistent") return `only persistent znodes take a time to live, not ${mode} ones`;
    if (!Number.isInteger(ttlMs) || ttlMs < 1 || ttlMs > ttlMsMax) {
      return `a time to live must be 1 to ${ttlMsMax} ms, not ${describeValue(ttlMs)}`;
    }
  }
  if (mode === "container" && sequential) return "containers cannot be sequential";
  return acl === undefined ? null : findNewAclProblem("create", path, acl);
}

/** @returns The opcode for creating a znode with these options. */
export function chooseCreateOpCode(options: Partial<OptionsWithoutStat> | undefined): number {
  if (options?.mode === "container") return OpCode.createContainer;
  if (options?.ttlMs !== undefined) return OpCode.createTTL;
  return options?.[withoutStatKey] ? OpCode.create : OpCode.create2;
}

/** Writes the fields that follow the path in a create request, to match {@linkcode chooseCreateOpCode}. */
export function encodeCreate(
  writer: JuteWriter,
  data: DataInput,
  options: CreateOptions = noOptions,
): void {
  const { mode, sequential = false, ttlMs, acl = openAcl } = options;
  encodeData(writer, data);
  writer.vector(acl, encodeAcl);
  if (mode === "container") writer.int(CreateFlag.container);
  else if (mode === "ephemeral") {
    writer.int(sequential ? CreateFlag.ephemeralSequential : CreateFlag.ephemeral);
  } else if (ttlMs === undefined) {
    writer.int(sequential ? CreateFlag.persistentSequential : CreateFlag.persistent);
  } else {
    writer.int(sequential ? CreateFlag.persistentSequentialWithTtl : CreateFlag.persistentWithTtl);
    writer.longNumber(ttlMs);
  }
}

/** Writes a znode's data. Strings and buffers have the same wire format. */
export function encodeData(writer: JuteWriter, data: DataInput): void {
  if (typeof data === "string") writer.string(data);
  else writer.buffer(data);
}
