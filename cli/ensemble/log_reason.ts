/**
 * Finds the line in a server's log that probably says why the server ended: the last error, else the last
 * line.
 *
 * @returns The line without its time; undefined if the log is empty.
 */
export function findExitReason(log: string): string | undefined {
  const lines = log.split("\n").map((line) => line.trim()).filter((line) => line !== "");
  const line = lines.findLast((each) => /^zoon: |^\S+ ERROR /.test(each)) ?? lines.at(-1);
  return line?.replace(/^zoon: /, "").replace(/^\d{4}-\d\d-\d\dT\S+ +[A-Z]+ +/, "");
}
