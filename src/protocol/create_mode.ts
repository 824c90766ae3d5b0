import { containerOwner } from "./session_id.ts";

/** The flags word of a create request (CreateMode). */
export const CreateFlag = {
  persistent: 0,
  ephemeral: 1,
  persistentSequential: 2,
  ephemeralSequential: 3,
  container: 4,
  persistentWithTtl: 5,
  persistentSequentialWithTtl: 6,
} as const;

/** @returns True if the znode will be deleted with its session. */
export function isEphemeralFlag(flags: number): boolean {
  return flags === CreateFlag.ephemeral || flags === CreateFlag.ephemeralSequential;
}

/** @returns True if the name gets a sequence number. */
export function isSequentialFlag(flags: number): boolean {
  return flags === CreateFlag.persistentSequential || flags === CreateFlag.ephemeralSequential ||
    flags === CreateFlag.persistentSequentialWithTtl;
}

/** @returns True if the znode gets a TTL. */
export function isTtlFlag(flags: number): boolean {
  return flags === CreateFlag.persistentWithTtl || flags === CreateFlag.persistentSequentialWithTtl;
}

/** Longest TTL in ms: 2^40 - 1 (EphemeralType.TTL). */
export const ttlMsMax = 0xffffffffff;

const ttlTop = -0x100000000000000n; // 0xFF00000000000000

/** @returns The ephemeralOwner of a TTL znode: 0xFF in the top byte, milliseconds in the low 40 bits. */
export function encodeTtlOwner(ttlMs: number): bigint {
  return ttlTop | BigInt(ttlMs);
}

/** The kind of a znode, as derived from its ephemeralOwner (EphemeralType.get). */
export type OwnerKind = "persistent" | "ephemeral" | "container" | "ttl";

/**
 * Zoon's servers answer a getData of `/zookeeper/kind/a` with the kind of `/a`. A Stat hides containers and
 * TTLs.
 */
export const kindFolder = "/zookeeper/kind";

/** How to read the ephemeralOwner of stored znodes. */
export interface OwnerRules {
  /** True if TTL znodes are enabled, so that 0xFF in the top byte marks a TTL (`extendedTypesEnabled`). */
  readonly extendedTypes: boolean;
  /** True if the top bit alone marks a TTL, as in ZooKeeper 3.5.3 (`emulate353TTLNodes`). */
  readonly emulate353Ttl: boolean;
}

export function classifyOwner(owner: bigint, rules: OwnerRules): OwnerKind {
  if (owner === 0n) return "persistent";
  if (owner === containerOwner) return "container";
  if (rules.extendedTypes) {
    if (rules.emulate353Ttl && owner < 0n) return "ttl";
    if (looksLikeTtl(owner)) return "ttl";
  }
  return "ephemeral";
}

/** @returns The low 40 bits, also for the 3.5.3 format (EphemeralType.TTL.getValue). */
export function decodeTtlMs(owner: bigint): number {
  return Number(BigInt.asUintN(40, owner));
}

/**
 * True if an ephemeralOwner has the form of a TTL. It is one only with {@link OwnerRules.extendedTypes}, else
 * a session id.
 */
export function looksLikeTtl(owner: bigint): boolean {
  return ((owner >> 56n) & 0xffn) === 0xffn && ((owner >> 40n) & 0xffffn) === 0n;
}
