/** "unknown" if the servers are on another machine, or are another user's. */
export type Use = "yes" | "no" | "unknown";

/** A local ensemble, a data directory or a zoo.cfg. A command's faults and files come from a place. */
export interface Place {
  readonly path: string;
  /** The directory of the local ensemble that this place is, or is a part of. */
  readonly ensemble?: string;
  /** The servers that its files name. None for a data directory, or for files that this user may not read. */
  readonly servers?: string;
  readonly isRunning: boolean;
  /** True if its files name these servers: all of them for an ensemble, any of them for a zoo.cfg. */
  lists(servers: string): Promise<boolean>;
  isUsedBy(servers: string): Promise<Use>;
}

/** What can be seen of the data of one server. */
export interface ServerData extends Omit<Place, "isUsedBy"> {
  /** The one among `servers` that has this data. */
  readonly own?: string;
  readonly isMember: boolean;
  /** Tells by the processes that have their ports whether these servers use the data. */
  checkProcesses(servers: string): Promise<Use>;
}

/**
 * Asks the zoo.cfg, and then the processes. A zoo.cfg does not count if it is that of a stopped standalone
 * server, or if its server does not have the port that it names: another server may be using that port.
 */
export async function judgeUse(data: ServerData, servers: string): Promise<Use> {
  const isListed = (data.isRunning || data.isMember) && await data.lists(servers);
  const isCurrent = isListed && (data.own === undefined || await data.checkProcesses(data.own) !== "no");
  return isCurrent ? "yes" : await data.checkProcesses(servers);
}
