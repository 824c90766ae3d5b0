/** Operations that can be mixed, in the order of the report. */
const mixableOperations = [
  "get",
  "exists",
  "children",
  "set",
  "create",
  "delete",
  "create-ephemeral",
  "multi",
  "sync",
] as const;

/** Operations that cannot be mixed. */
const loneOperations = ["watch", "connect", "lock", "herd-lock"] as const;

export const operationNames = [...mixableOperations, ...loneOperations] as const;

export type OperationName = (typeof operationNames)[number];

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

const changing: ReadonlySet<OperationName> = new Set([
  "set",
  "create",
  "delete",
  "create-ephemeral",
  "multi",
]);

/** @returns True if the operation changes the tree. */
export function isWrite(operation: OperationName): boolean {
  return changing.has(operation);
}

/** @returns True if the operation waits for a txn to be logged: writes, locks, `watch` and `connect`. */
export function causesFsyncs(operation: string): boolean {
  return [...changing, ...loneOperations].some((each) => each === operation);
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
  return loneOperations.some((lone) => lone === operation);
}

/** @returns True if the znodes of the operation have values of `--value-size`. */
export function hasValues(operation: string): boolean {
  return operation !== "sync" && operation !== "connect" && !isLock(operation);
}

export function isLock(operation: string): boolean {
  return operation === "lock" || operation === "herd-lock";
}

/** @returns A mix of get and set. @param ratio Share of gets, from 0 to 1. */
export function buildReadWriteMix(ratio: number): readonly MixPart[] {
  const mix: MixPart[] = [
    { operation: "get", weight: ratio },
    { operation: "set", weight: 1 - ratio },
  ];
  return mix.filter(({ weight }) => weight > 0);
}
