/** An ensemble with read-only mode, in which one follower can be left without a quorum. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { alike, createEnsemble, type Ensemble, type Member } from "./ensemble.ts";
import { until } from "../wait.ts";

export class LoneSurvivor {
  private constructor(readonly ensemble: Ensemble, readonly member: Member) {}

  /** Starts the ensemble and waits until all of it serves. */
  static async start(): Promise<LoneSurvivor> {
    const ensemble = await createEnsemble(alike("zoon"), { cfg: { "readonlymode.enabled": "true" } });
    const leader = await ensemble.start();
    return new LoneSurvivor(ensemble, ensemble.members.find((member) => member !== leader)!);
  }

  /** Kills the others and waits until the survivor serves read-only clients. */
  async partition(): Promise<void> {
    await Promise.all(
      this.ensemble.members.filter((each) => each !== this.member).map((each) => each.kill()),
    );
    await this.#until("ro");
  }

  /** Restarts the others and waits until all servers serve all clients. */
  async heal(): Promise<void> {
    await this.ensemble.start();
    await this.#until("rw");
  }

  /** @returns Names and contents of the survivor's data files. */
  files(): [string, Uint8Array][] {
    const { versionDir } = this.member;
    return readdirSync(versionDir).sort().map((name) => [name, readFileSync(join(versionDir, name))]);
  }

  #until(isro: "ro" | "rw"): Promise<boolean> {
    return until(`isro to answer ${isro}`, async () => await this.member.word("isro") === isro || undefined);
  }
}
