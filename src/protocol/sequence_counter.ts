/**
 * The sequence counter of a znode (its stored cversion) counts the children that were ever created. A
 * sequential child gets the counter's value as its number.
 *
 * The counter has 31 bits. At its end it stays where it is, and the leader refuses sequential children: no
 * number is given twice, and none is smaller than an earlier one. Data of ZooKeeper 3.4 may have a counter
 * that has wrapped to a negative value. It has ended, too.
 */

/** The value at which a sequence counter stops. No child gets this number. */
export const sequenceEnd = 0x7fffffff;

export function sequenceNumbersLeft(counter: number): number {
  return counter < 0 ? 0 : sequenceEnd - counter;
}

/** The remedy for a sequence counter that runs out. */
export const sequenceRemedy =
  "delete the znode while it has no children and create it again, or let its clients use another path";

/** A znode that has used half of its sequence numbers, or more. */
export interface HighCounter {
  readonly path: string;
  readonly numbersLeft: number;
}
