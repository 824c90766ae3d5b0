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
