import type { Chance } from "../../kit/memory/chance.ts";
import type { MultiPart, Operation, Request } from "./operation.ts";

/** Shares of the operations. */
export type Mix = Readonly<
  Record<
    | "setData"
    | "compareAndSet"
    | "read"
    | "watch"
    | "addWatch"
    | "create"
    | "createEphemeral"
    | "createSequential"
    | "delete"
    | "container"
    | "multi"
    | "keeper"
    | "sync",
    number
  >
>;

/** Znodes that exist before the first request. */
export const basePaths: readonly string[] = ["/r", "/n", "/e", "/s"];

const keeperParts = [
  "checkNotExists",
  "createIfNotExists",
  "createIfNotExists",
  "removeRecursive",
  "tryRemove",
  "setData",
] as const;

/** Most sequential znodes of one client. */
const sequentialsMax = 40;

/** Settings of all clients of a simulation. */
export interface WorkloadSettings {
  readonly mix: Mix;
  /** Znodes that all clients write to, few enough for conflicts. */
  readonly registers: number;
  /** Names of znodes that are created and deleted. */
  readonly names: number;
}

/**
 * Draws a client's next request: on few znodes, so that clients conflict. Each value is written once, so that
 * a read identifies the write.
 */
export class Workload {
  readonly #client: string;
  readonly #chance: Chance;
  readonly #settings: WorkloadSettings;
  /** Versions of registers as this client last saw them. */
  readonly #versions = new Map<string, number>();
  #values = 0;
  #sequentials = 0;

  constructor(client: string, chance: Chance, settings: WorkloadSettings) {
    this.#client = client;
    this.#chance = chance;
    this.#settings = settings;
  }

  next(): Request {
    const chance = this.#chance;
    switch (chance.weighted(this.#settings.mix)) {
      case "setData":
        return { kind: "setData", path: this.#register(), data: this.#value(), version: -1 };
      case "compareAndSet": {
        const path = this.#register();
        return { kind: "setData", path, data: this.#value(), version: this.#versions.get(path) ?? 0 };
      }
      case "read":
        return this.#read(false);
      case "watch":
        return this.#read(true);
      case "addWatch":
        return this.#addWatch();
      case "create":
        return {
          kind: "create",
          path: this.#name(),
          data: this.#value(),
          ephemeral: false,
          sequential: false,
        };
      case "createEphemeral":
        return {
          kind: "create",
          path: `/e/${chance.whole(1, this.#settings.names)}`,
          data: this.#value(),
          ephemeral: true,
          sequential: chance.happens(0.3),
        };
      case "createSequential":
        // They are never deleted, and more of them would only slow everything down.
        if (++this.#sequentials > sequentialsMax) return this.#read(false);
        return { kind: "create", path: "/s/q-", data: this.#value(), ephemeral: false, sequential: true };
      case "delete":
        return {
          kind: "delete",
          path: chance.happens(0.7) ? this.#name() : `/e/${chance.whole(1, this.#settings.names)}`,
          version: -1,
        };
      case "container":
        return this.#container();
      case "multi":
        return this.#multi();
      case "keeper":
        return this.#keeper();
      case "sync":
        return { kind: "sync", path: "/r" };
    }
  }

  /** Remembers what later requests build on. */
  learn({ request, error, stat }: Operation): void {
    if (error === 0 && stat !== null && "path" in request) this.#versions.set(request.path, stat.version);
  }

  #read(watch: boolean): Request {
    const chance = this.#chance;
    if (chance.happens(0.2)) return { kind: "getChildren", path: chance.pick(basePaths), watch };
    const path = chance.happens(0.6)
      ? this.#register()
      : chance.happens(0.5)
      ? this.#name()
      : `/e/${chance.whole(1, this.#settings.names)}`;
    return { kind: chance.happens(0.5) ? "getData" : "exists", path, watch };
  }

  /** One kind for each path: for two kinds at one path Apache's releases differ. */
  #addWatch(): Request {
    const chance = this.#chance;
    if (chance.happens(0.3)) {
      return { kind: "addWatch", path: chance.pick(["/r", "/n"]), isRecursive: true };
    }
    const path = chance.happens(0.4) ? this.#register() : chance.happens(0.5) ? this.#name() : "/e";
    return { kind: "addWatch", path, isRecursive: false };
  }

  /** Makes and uses containers where other requests create ordinary znodes. */
  #container(): Request {
    const path = this.#name();
    const create = { kind: "create", data: this.#value(), ephemeral: false, sequential: false } as const;
    switch (this.#chance.whole(1, 3)) {
      case 1:
        return { ...create, path, container: true };
      case 2:
        return { ...create, path: `${path}/c` };
      default:
        return { kind: "delete", path: `${path}/c`, version: -1 };
    }
  }

  /**
   * A write of ClickHouse Keeper, or a multi with some, where other requests create and delete znodes and
   * their children.
   */
  #keeper(): Request {
    const chance = this.#chance;
    const path = () => chance.happens(0.6) ? this.#name() : `${this.#name()}/c`;
    const version = () => chance.pick([-1, -1, 0, 1]);
    const part = (): MultiPart => {
      const kind = chance.pick(keeperParts);
      const data = kind === "createIfNotExists" || kind === "setData" ? this.#value() : null;
      return {
        kind,
        path: path(),
        data,
        version: kind === "removeRecursive" ? chance.whole(1, 4) : version(),
      };
    };
    switch (chance.whole(1, 5)) {
      case 1:
        return { kind: "tryRemove", path: path(), version: version() };
      case 2:
        return { kind: "removeRecursive", path: path(), limit: chance.whole(0, 3) };
      case 3: {
        const parts = Array.from({ length: chance.whole(1, 4) }, part);
        return { kind: "multi", path: parts[0].path, parts };
      }
      default:
        return { kind: "createIfNotExists", path: path(), data: this.#value() };
    }
  }

  #multi(): Request {
    const parts: MultiPart[] = [];
    const count = this.#chance.whole(1, 4);
    for (let index = 0; index < count; index++) {
      const kind = this.#chance.pick(["check", "create", "setData", "setData", "delete"] as const);
      const path = kind === "setData" || kind === "check" ? this.#register() : this.#name();
      const data = kind === "create" || kind === "setData" ? this.#value() : null;
      const version = kind === "check" ? this.#versions.get(path) ?? 0 : -1;
      parts.push({ kind, path, data, version });
    }
    return { kind: "multi", path: parts[0].path, parts };
  }

  #register(): string {
    return `/r/${this.#chance.whole(1, this.#settings.registers)}`;
  }

  #name(): string {
    return `/n/${this.#chance.whole(1, this.#settings.names)}`;
  }

  #value(): string {
    return `${this.#client}.${++this.#values}`;
  }
}
