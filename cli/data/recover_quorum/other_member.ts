import { isAnyAddress } from "../../../src/config/client_address.ts";
import type { ClientAddress, EnsembleMember } from "../../../src/quorum/membership.ts";
import type { ServerId } from "../../../src/quorum/quorum.ts";
import { findConnectionProblem } from "../../lib/connect/connection_problem.ts";
import { readStatus } from "../../lib/status/server_evidence.ts";
import { findServerProblem } from "../../lib/status/server_status.ts";

const timeoutMs = 2_000;

/** The result of probing the ports of a member whose data is not on this machine. */
export interface OtherMember {
  readonly id: ServerId;
  readonly host: string;
  /** True if at least one of the member's ports accepts connections. */
  readonly answers: boolean;
  /** The ports on which the member answers and what it says, or why it does not answer. */
  readonly seen: string;
}

/**
 * Tries the quorum, election and client port of a member. Never rejects.
 *
 * @param client That of the server here. A member without one in its server line has the same port.
 */
export async function probeMember(
  { id, addresses, client: own }: EnsembleMember,
  client: ClientAddress | undefined,
): Promise<OtherMember> {
  const [{ host }] = addresses;
  const ports = addresses.flatMap((address) => [
    { name: "quorum port", host: address.host, port: address.quorumPort },
    { name: "election port", host: address.host, port: address.electionPort },
  ]);
  const port = own?.port ?? client?.port;
  const clientPort = port === undefined ? undefined : {
    name: "client port",
    host: own === undefined || isAnyAddress(own.host) ? host : own.host,
    port,
  };
  if (clientPort !== undefined) ports.push(clientPort);
  const problems = await Promise.all(
    ports.map((each) => findConnectionProblem(each.host, each.port, timeoutMs)),
  );
  const open = ports.filter((_, at) => problems[at] === undefined);
  if (open.length === 0) return { id, host, answers: false, seen: [...new Set(problems)].join("; ") };
  const names = open.map(({ name, port }) => `${name} ${port}`).join(", ");
  const state = clientPort !== undefined && open.includes(clientPort)
    ? await fetchServerState(clientPort)
    : undefined;
  return { id, host, answers: true, seen: `${names}${state === undefined ? "" : `: ${state}`}` };
}

async function fetchServerState(
  address: { readonly host: string; readonly port: number },
): Promise<string | undefined> {
  const status = await readStatus(address, timeoutMs);
  const { report, figures } = status;
  if (report !== undefined) return `${report.mode}, last txn ${report.zxid}`;
  const zxid = figures?.get("last_zxid");
  return zxid === undefined ? findServerProblem(status) ?? undefined : `has no quorum, last txn ${zxid}`;
}
