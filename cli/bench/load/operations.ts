/** The operations of `--mix`. `docs/internals/adding.md` says what a new one needs. */

export interface Operation {
  /** The load that sends its requests. Only the operations of "mix" can be mixed: see `request_mix.ts`. */
  readonly load: "mix" | "watch" | "connect" | "lock";
  /** True if it is one request that changes the tree. */
  readonly isWrite: boolean;
  /** The znodes that are prepared for it: see `layout.ts`. */
  readonly znodes: "keys" | "created" | "ephemeral" | "watched" | "lock" | null;
  /** Number of values of `--value-size` in one request; 1 for a request that only needs such a znode. */
  readonly values: number;
  /** Its name in a sentence of the report. */
  readonly plural: string;
}

/** In the order of the report. */
const operationTable = {
  get: { load: "mix", isWrite: false, znodes: "keys", values: 1, plural: "gets" },
  exists: { load: "mix", isWrite: false, znodes: "keys", values: 1, plural: "exists requests" },
  children: { load: "mix", isWrite: false, znodes: "keys", values: 1, plural: "children requests" },
  set: { load: "mix", isWrite: true, znodes: "keys", values: 1, plural: "sets" },
  create: { load: "mix", isWrite: true, znodes: "created", values: 1, plural: "creates" },
  delete: { load: "mix", isWrite: true, znodes: "created", values: 1, plural: "deletes" },
  "create-ephemeral": {
    load: "mix",
    isWrite: true,
    znodes: "ephemeral",
    values: 1,
    plural: "create-ephemeral requests",
  },
  multi: { load: "mix", isWrite: true, znodes: "keys", values: 2, plural: "multis" },
  sync: { load: "mix", isWrite: false, znodes: null, values: 0, plural: "syncs" },
  watch: { load: "watch", isWrite: false, znodes: "watched", values: 1, plural: "watch requests" },
  connect: { load: "connect", isWrite: false, znodes: null, values: 0, plural: "connects" },
  lock: { load: "lock", isWrite: false, znodes: "lock", values: 0, plural: "hand-overs" },
  "herd-lock": { load: "lock", isWrite: false, znodes: "lock", values: 0, plural: "hand-overs" },
} as const satisfies Record<string, Operation>;

export type OperationName = keyof typeof operationTable;

export const operationNames = Object.keys(operationTable) as readonly OperationName[];

/** The name that reports and goals give to the refreshes of `--watches`. They are no part of a mix. */
export const refreshRow = "refresh";

/** @param name An unknown name counts as a read. A saved run can have any name. */
export function getOperation(name: string): Operation {
  return Object.hasOwn(operationTable, name) ? operationTable[name as OperationName] : {
    load: "mix",
    isWrite: false,
    znodes: null,
    values: 1,
    plural: name === refreshRow ? "refreshes" : `${name}s`,
  };
}

/** Numeric tag of each operation: its index in `operationNames`. */
export const tagOf = Object.fromEntries(operationNames.map((name, tag) => [name, tag])) as Readonly<
  Record<OperationName, number>
>;

/** An operation and its share of the mix. */
export interface MixPart {
  readonly operation: OperationName;
  /** Relative weight; must be greater than 0. */
  readonly weight: number;
}

/** @returns True if the operation changes the tree. */
export function isWrite(operation: string): boolean {
  return getOperation(operation).isWrite;
}

/** @returns True if the operation waits for a txn to be logged: writes, locks, `watch` and `connect`. */
export function causesFsyncs(operation: string): boolean {
  return isWrite(operation) || mustRunAlone(operation);
}

const writeTags = operationNames.map(isWrite);

export function isWriteTag(tag: number): boolean {
  return writeTags[tag];
}

/** The default mix: ten reads per write. */
export const defaultMix: readonly MixPart[] = [
  { operation: "get", weight: 10 },
  { operation: "set", weight: 1 },
];

/**
 * Reads `get=10,set=1`; an operation without a number has weight 1.
 *
 * @returns The mix, or a message that says what is wrong.
 */
export function parseMix(text: string): readonly MixPart[] | string {
  const weights = new Map<OperationName, number>();
  for (const part of text.split(",")) {
    const [name, weightText = "1"] = part.trim().split("=", 2);
    const operation = operationNames.find((each) => each === name);
    if (operation === undefined) return `"${name}" is not one of ${operationNames.join(", ")}.`;
    const weight = /^\d{1,9}(\.\d{1,6})?$/.test(weightText) ? Number(weightText) : -1;
    if (weight < 0) return `The weight of ${operation} must be a number, not "${weightText}".`;
    if (weights.has(operation)) return `${operation} is named twice.`;
    if (weight > 0) weights.set(operation, weight);
  }
  const mix = operationNames.filter((operation) => weights.has(operation))
    .map((operation) => ({ operation, weight: weights.get(operation)! }));
  if (mix.length === 0) return "No operation has a weight above 0.";
  const lone = mix.find(({ operation }) => mustRunAlone(operation));
  if (lone !== undefined && mix.length > 1) return `${lone.operation} cannot be mixed with other operations.`;
  return mix;
}

/** @returns True if the operation cannot be mixed with others. It then has one request in flight. */
export function mustRunAlone(operation: string): boolean {
  return getOperation(operation).load !== "mix";
}

/** @returns True if the znodes of the operation have values of `--value-size`. */
export function hasValues(operation: string): boolean {
  return getOperation(operation).values > 0;
}

export function isLock(operation: string): boolean {
  return getOperation(operation).load === "lock";
}

/** @returns True if the operation reads or writes the znodes of `--keys`. */
export function needsKeys(operation: string): boolean {
  return getOperation(operation).znodes === "keys";
}

/** @returns True if the operation changes the znodes of `--keys`, so that caches get events. */
export function changesKeys(operation: string): boolean {
  return needsKeys(operation) && isWrite(operation);
}

/** @returns A mix of get and set. @param ratio Share of gets, from 0 to 1. */
export function buildReadWriteMix(ratio: number): readonly MixPart[] {
  const mix: MixPart[] = [
    { operation: "get", weight: ratio },
    { operation: "set", weight: 1 - ratio },
  ];
  return mix.filter(({ weight }) => weight > 0);
}
