/** A fault of a configuration, a server or an ensemble, and what to do about it. */
export interface Finding {
  /**
   * An error loses data or service now or at the next restart; a warning may do so one day. A note is no
   * fault.
   */
  readonly severity: "error" | "warning" | "note";
  /** The server or file that the finding is about. */
  readonly where: string;
  /** What was observed, including any measured values. */
  readonly seen: string;
  /** What to do, with the line to change if there is one. */
  readonly advice: string;
}

/** Adds a finding. `where` is the examined zoo.cfg unless it is given. */
export type AddFinding = (
  severity: Finding["severity"],
  seen: string,
  advice: string,
  where?: string,
) => void;

/**
 * Groups findings so that each remedy is printed once.
 *
 * @returns A group for each remedy, in the order of their first findings. Within a group, findings that
 *   differ only in their server become one finding that names all of these servers. A finding without a
 *   remedy shares its group only with those.
 */
export function groupByRemedy<Each extends Pick<Finding, "where" | "seen"> & Partial<Finding>>(
  findings: readonly Each[],
): Each[][] {
  return Map.groupBy(findings, ({ advice, seen }) => advice ?? seen).values().map((group) =>
    Map.groupBy(group, ({ severity, seen }) => `${severity} ${seen}`).values().map((same) => ({
      ...same[0],
      where: [...new Set(same.map(({ where }) => where))].join(", "),
    })).toArray()
  ).toArray();
}
