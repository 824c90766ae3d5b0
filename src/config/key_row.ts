import type { ValueType } from "./values.ts";

/** Why a key stops the server from starting. */
export interface Refusal {
  /** The protection that is missing. */
  readonly protection: string;
  /** What to write into zoo.cfg in place of the key. */
  readonly instead: string;
}

/** A key of zoo.cfg: its valid values, whether it works in Zoon, and its text in keys.md. */
export interface KeyRow<T> extends ValueType<T> {
  /** What the key does. For a key without effect: what it does in Apache ZooKeeper. */
  readonly about?: string;
  /** Zoon accepts the key but ignores it. */
  readonly isOnlyInApache?: true;
  /** The value if the key is not set. */
  readonly default?: T;
  /** Describes a computed default, such as "2 ticks". */
  readonly defaultText?: string;
  /**
   * For a key that has no effect here: true if a value asks for something, so that a warning must name the
   * key.
   */
  isMissed?(value: T): boolean;
  /** Set if the key asks for a security feature that Zoon lacks. The server then refuses to start. */
  readonly refusal?: Refusal;
  /**
   * For a key that protects the server: true if a value asks for that. If such a key is misspelt, the server
   * refuses to start.
   */
  asksForProtection?(value: T): boolean;
  /** Apache reads the key from `-D` flags only, not from zoo.cfg. */
  readonly isJavaOnly?: true;
  /** Apache reads the key from zoo.cfg only, not from `-D` flags (QuorumPeerConfig.parseProperties). */
  readonly isFileOnly?: true;
}

/** Defines a key that takes effect in Zoon. */
export function defineSetting<T>(
  type: KeyRow<T>,
  facts: { readonly default: NoInfer<T>; readonly about: string },
): KeyRow<T> & { readonly default: T };
export function defineSetting<T>(
  type: KeyRow<T>,
  facts: { readonly defaultText?: string; readonly about: string },
): KeyRow<T>;
export function defineSetting<T>(type: KeyRow<T>, facts: Partial<KeyRow<T>>): KeyRow<T> {
  return { ...type, ...facts };
}

/** Marks keys as ignored by Zoon. @param about What the keys do in Apache ZooKeeper. */
export function describeApacheOnlyKeys<Rows extends Record<string, object>>(about: string, rows: Rows): Rows {
  return Object.fromEntries(
    Object.entries(rows).map(([key, row]) => [key, { ...row, about, isOnlyInApache: true }]),
  ) as Rows;
}

/** Defines a key that Zoon ignores. @param asksNothing Apache's default value, which causes no warning. */
export function defineNoEffectKey<T>(type: ValueType<T>, asksNothing?: T): KeyRow<T> {
  return { ...type, isMissed: (value) => value !== asksNothing };
}

/** Defines a key for a feature that is always on in Zoon. */
export function defineAlwaysOnKey<T>(type: ValueType<T>): KeyRow<T> {
  return { ...type, isMissed: () => false };
}

/** Defines a key that asks for a security feature that Zoon lacks. */
export function defineRefusedKey<T>(type: ValueType<T>, refusal: Refusal, asksNothing?: T): KeyRow<T> {
  return { ...defineSecurityKey(defineNoEffectKey(type, asksNothing), asksNothing), refusal };
}

/** Defines a key that protects the server unless its value is `off`. */
export function defineSecurityKey<T>(type: KeyRow<T>, off?: T): KeyRow<T> {
  return { ...type, asksForProtection: (value) => value !== off };
}

/** Marks a key that Apache reads only from `-D` flags. Zoon also reads it from zoo.cfg. */
export function markJavaOnly<T>(type: KeyRow<T>): KeyRow<T> {
  return { ...type, isJavaOnly: true };
}

/** Marks a key that Apache reads only from zoo.cfg. Zoon also reads it from `-D` flags. */
export function markFileOnly<T>(type: KeyRow<T>): KeyRow<T> {
  return { ...type, isFileOnly: true };
}
