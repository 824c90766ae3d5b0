import { noZnode, type ZnodeRef } from "../../../src/tree/znode_store.ts";
import { Stage, type StageOptions } from "../scenarios/stage.ts";
import { Actor, type ActorOptions, type Task } from "./actor.ts";

/** Session timeout of actors on a stage, in ms. */
export const sessionTimeoutMs = 2_000;

/** Three servers without faults of their own, and programs with recipes. A test causes each fault. */
export class RecipeStage extends Stage {
  constructor(options: StageOptions = {}) {
    super(options);
    this.start();
  }

  actor(options: ActorOptions = {}): Actor {
    const actor = new Actor(this.ensemble, { sessionTimeoutMs, ...options });
    this.until("a session", () => actor.zk.state === "connected");
    return actor;
  }

  /** Lets time pass until a task ends. @returns Its result. @throws Its error. */
  result<T>(task: Task<T>): T {
    this.until("a task", () => task.isOver);
    return task.result;
  }

  /** Cuts an actor off until its session has expired. `meanwhile` happens before it is back. */
  expire(actor: Actor, meanwhile: () => void = () => {}): void {
    const { zk } = actor;
    actor.cut();
    this.until("the end of the session", () => zk.state === "expired");
    meanwhile();
    actor.heal();
  }

  /** @returns Names of a znode's children in the newest committed state, in their order. */
  children(path: string): string[] {
    // A follower may have committed more than the leader.
    const newest = this.others.reduce(
      (best, server) => server.isServing && server.zxid > best.zxid ? server : best,
      this.leader,
    );
    const store = newest.store!;
    const names: string[] = [];
    const parent: ZnodeRef = store.findPath(path);
    if (parent === noZnode) return names;
    for (let child = store.firstChildOf(parent); child !== noZnode; child = store.nextSiblingOf(child)) {
      names.push(store.pathOf(child).slice(path.length + 1));
    }
    return names.sort((one, other) => one.slice(-10) < other.slice(-10) ? -1 : 1);
  }
}
