import type { ValueType } from "./values.ts";

/** Why a key stops the start. */
export interface Refusal {
  /** The protection that is missing. */
  readonly protection: string;
  /** What to write into zoo.cfg in place of the key. */
  readonly instead: string;
}

/**
 * A key of Apache's: what its value may be, and whether it works here. A plain {@link ValueType} is a key
 * that works.
 */
export interface KeyRow<T> extends ValueType<T> {
  /**
   * For a key that has no effect here: true if a value asks for something, so that a warning must name the
   * key.
   */
  isMissed?(value: T): boolean;
  /** For a key that asks for protection which Zoon does not have: the server refuses to start. */
  readonly refusal?: Refusal;
  /**
   * For a key that protects the server: true if a value asks for that. If such a key is misspelt, the server
   * refuses to start.
   */
  demands?(value: T): boolean;
  /** Apache reads the key from `-D` flags only, not from zoo.cfg. */
  readonly isJavaOnly?: true;
}

/** A key that has no effect here. @param asksNothing Apache's default, which needs no warning. */
export function noEffect<T>(type: ValueType<T>, asksNothing?: T): KeyRow<T> {
  return { ...type, isMissed: (value) => value !== asksNothing };
}

/** A key that asks for something that Zoon always does. */
export function always<T>(type: ValueType<T>): KeyRow<T> {
  return { ...type, isMissed: () => false };
}

/** A key that asks for protection which Zoon does not have. */
export function refused<T>(type: ValueType<T>, refusal: Refusal, asksNothing?: T): KeyRow<T> {
  return { ...protects(noEffect(type, asksNothing), asksNothing), refusal };
}

/** A key that protects the server unless its value is `off`. */
export function protects<T>(type: KeyRow<T>, off?: T): KeyRow<T> {
  return { ...type, demands: (value) => value !== off };
}

/** A key that Apache reads only from `-D` flags. Here it works in zoo.cfg, too. */
export function javaOnly<T>(type: KeyRow<T>): KeyRow<T> {
  return { ...type, isJavaOnly: true };
}
