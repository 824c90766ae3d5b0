/**
 * Apache's answers to a four-letter word that is not executed: how servers write them, and how commands
 * recognise them. Only the start of an answer counts, since other answers contain paths that users chose.
 */

export const notServing = "This ZooKeeper instance is not currently serving requests";

export function saysNotServing(answer: string): boolean {
  // ClickHouse's keeper leaves out the name.
  return answer.startsWith(notServing) || answer.startsWith(notServing.replace("ZooKeeper ", ""));
}

export function formatNotInWhitelist(word: string): string {
  return `${word} is not executed because it is not in the whitelist.`;
}

export function saysNotInWhitelist(answer: string, word: string): boolean {
  return answer.startsWith(formatNotInWhitelist(word));
}
