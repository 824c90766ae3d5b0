import type { Zxid } from "../../protocol/zxid.ts";
import {
  type Caller,
  type CommandHost,
  type CommandOutcome,
  refuseIfNotAllowed,
  refuseIfTooSoon,
} from "./snapshot_command.ts";

/** The server interface that the `restore` command uses. */
export interface RestoreCommandHost extends CommandHost {
  /**
   * Replaces all data by those of a snapshot. Absent if this server cannot do that while it runs.
   *
   * @returns The first zxid of the new data.
   * @throws {RestoreError} If the data could not be replaced. Nothing has changed then.
   */
  restore?(snapshot: AsyncIterable<Uint8Array>): Promise<Zxid>;
}

/** A restore failed and left the data unchanged. The message gives the cause. */
export class RestoreError extends Error {
  override name = "RestoreError";
}

const notPossible =
  "only a standalone server without workers accepts this command. Restore into the running ensemble with zoon restore FILE --path /, " +
  "or stop all servers and use zoon backup restore";

/**
 * The command `restore`: replaces all data by the snapshot in the request's body, for the super user
 * (Commands.RestoreCommand).
 */
export class RestoreCommand {
  #lastMs = -Infinity;

  async run(
    host: RestoreCommandHost,
    caller: Caller,
    body: AsyncIterable<Uint8Array> | null,
  ): Promise<CommandOutcome> {
    const { restore, errors } = host;
    const refusal = refuseIfNotAllowed("restore", host, caller);
    if (refusal !== undefined) return refusal;
    if (restore === undefined) return { status: 409, error: notPossible };
    if (body === null) return { status: 400, error: "send the snapshot as the request's body" };
    const before = this.#lastMs;
    const limited = refuseIfTooSoon("restore", host, before);
    if (limited !== undefined) return limited;
    this.#lastMs = host.nowMs();
    try {
      return { status: 200, fields: { last_zxid: await restore(body) } };
    } catch (error) {
      if (!(error instanceof RestoreError)) throw error;
      this.#lastMs = before;
      errors.add(1);
      return { status: 500, error: error.message };
    }
  }
}
