/** The logins of a session. A server replaces an `auth` entry of an ACL by an entry for each login. */
import { type Identity, ZkError, type ZooKeeper } from "../../../mod.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { hasKeeperFeatures, sendRaw, waitForReconnect } from "./keeper_server.ts";
import { kindOf } from "./znode_kind.ts";

/** Null if the server does not report logins: ClickHouse Keeper, and Apache before 3.7. */
export type Logins = readonly Identity[] | null;

/**
 * Asks the server. No other request should be in flight: a server without `whoAmI` closes the connection.
 *
 * @throws {ZkError} If the session has ended.
 */
export async function readLogins(client: ZooKeeper): Promise<Logins> {
  // ClickHouse Keeper closes the session on `whoAmI`. Zoon has Keeper's features too, but unlike Keeper it
  // reports znode kinds.
  if (await hasKeeperFeatures(client) && await kindOf(client, "/").catch(() => "refused") === null) {
    return null;
  }
  try {
    // Send the raw request, since the shell would repeat `client.whoAmI` on each new connection.
    const reply = await sendRaw(client, OpCode.whoAmI, () => {});
    const ids = reply.vector(() => ({ scheme: reply.string() ?? "", user: reply.string() ?? "" })) ?? [];
    return ids.filter(({ scheme }) => scheme !== "ip");
  } catch (error) {
    if (!(error instanceof ZkError)) throw error;
    await waitForReconnect(client);
    return null;
  }
}
