import { MultiError, NodeExistsError, NoNodeError } from "../client/errors.ts";
import { withoutStat } from "../client/internals.ts";
import type { Transaction } from "../client/zookeeper.ts";
import type { Acl } from "../protocol/acl.ts";
import { childPath } from "../protocol/path.ts";
import type { Deadline } from "./_deadline.ts";
import type { RecipeSession } from "./_session.ts";
import { isLostReply } from "./_session_lease.ts";
import { trackAttempts } from "./_write_attempts.ts";

/**
 * Commits a transaction exactly once, even if a reply is lost. The transaction also creates an ephemeral
 * znode, a marker: if that exists at the next attempt, the transaction was done before. The marker is deleted
 * in the background.
 *
 * @param parent Where the marker is created. If it is missing, it is created as a container.
 * @param fill Adds the operations. Called for each attempt.
 * @throws {MultiError} An operation failed, and nothing was done.
 * @throws The reason of the deadline. The transaction may have been done.
 */
export async function commitOnce(
  session: RecipeSession,
  deadline: Deadline,
  parent: string,
  fill: (transaction: Transaction) => unknown,
  acl?: readonly Acl[],
): Promise<void> {
  const marker = childPath(parent, `_c_${session.uuid()}-once`);
  const track = trackAttempts();
  const attempt = async (): Promise<void> => {
    for (;;) {
      if (deadline.isOver) break;
      const transaction = session.zk.multi().create(marker, null, withoutStat({ mode: "ephemeral", acl }));
      fill(transaction);
      try {
        deadline.isWriting = true;
        await track(transaction.commit()).finally(() => deadline.isWriting = false);
        break;
      } catch (error) {
        if (isLostReply(error)) continue;
        if (!(error instanceof MultiError) || error.index > 0) throw error;
        if (error.cause instanceof NodeExistsError) break;
        if (!(error.cause instanceof NoNodeError)) throw error;
        await session.makeParent(parent, acl);
      }
    }
    void session.remove(marker);
  };
  await deadline.race(attempt());
}
