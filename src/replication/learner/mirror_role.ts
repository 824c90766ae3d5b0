import type { DiskError } from "../../base/disk.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ClientHub } from "../../serving/client_hub.ts";
import { ReadOnlyRole } from "../../serving/read_only_role.ts";
import type { LearnerRole } from "./learner_role.ts";

/**
 * The role of a mirror that follows a leader. To clients it is a read-only server, so none of their requests
 * reaches the leader. The {@link LearnerRole} logs and applies what the leader sends.
 */
export class MirrorRole extends ReadOnlyRole {
  readonly #learner: LearnerRole;

  constructor(hub: Pick<ClientHub, "clients">, learner: LearnerRole) {
    super(hub);
    this.#learner = learner;
  }

  override onTurnEnd(): void {
    this.#learner.onTurnEnd();
  }

  override onDurable(zxid: Zxid): void {
    this.#learner.onDurable(zxid);
  }

  override onRefused(firstZxid: Zxid, error: DiskError): void {
    this.#learner.onRefused(firstZxid, error);
  }
}
