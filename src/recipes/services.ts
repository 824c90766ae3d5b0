import type { Clock } from "../base/clock.ts";
import { type Random, randomBelow } from "../base/random.ts";
import { childPath } from "../protocol/path.ts";
import type { WaitOptions } from "./_deadline.ts";
import { Presence } from "./_presence.ts";
import { type AclOption, Recipe } from "./_recipe.ts";
import { instanceFromJson, instanceToJson, type ServiceInstance } from "./_service_instance.ts";
import type { RecipeSession } from "./_session.ts";
import { Cache } from "./cache.ts";
import { inAnySession, sessionOf, type SessionSource } from "./sessions.ts";
import { isName, refuse } from "./_arguments.ts";
import { isFlag, isNumber, isOneOf, valuesProblem } from "../client/arguments.ts";

export type { ServiceInstance } from "./_service_instance.ts";

/** A service instance to register. */
export interface Registration extends Partial<ServiceInstance> {
  readonly name: string;
  readonly address: string;
}

/** A registered instance. It stays registered while the session lives; with `Sessions` also in later ones. */
export interface RegisteredService extends AsyncDisposable {
  readonly instance: ServiceInstance;
  /** Aborts when there is no session any more, or another instance has taken this id. */
  readonly signal: AbortSignal;
  /** Changes what others see, such as `{ enabled: false }` before maintenance. */
  update(changes: Partial<Omit<ServiceInstance, "name" | "id">>, options?: WaitOptions): Promise<void>;
  unregister(): Promise<void>;
}

/**
 * How {@linkcode Service.pick} chooses: one after another, at random, or the same one as long as it is
 * registered.
 */
export type PickStrategy = "roundRobin" | "random" | "sticky";

/** The other fields of a {@linkcode ServiceInstance}. */
const instanceFields = ["name", "id", "address", "payload", "registrationTimeUTC", "serviceType", "uriSpec"];

/** @param registration What `register()` takes. */
function registrationProblem(registration: unknown): string | null {
  const { name, address, id } = (registration ?? {}) as Partial<Registration>;
  if (typeof registration !== "object" || typeof address !== "string") {
    return 'a service has a name and an address: { name: "api", address: "10.0.0.7", port: 8080 }';
  }
  const checks = { port: isNumber, sslPort: isNumber, enabled: isFlag };
  return isName(name, "a service's name") ?? (id === undefined ? null : isName(id, "an id")) ??
    valuesProblem(registration, checks, {}, instanceFields);
}

/**
 * Registers services and finds them, in the format of Curator's `ServiceDiscovery`.
 *
 * @example
 * ```ts
 * const services = new Services(zk, "/services");
 * await services.register({ name: "api", address: "10.0.0.7", port: 8080 });
 * const api = await services.discover("api");
 * const instance = api.pick();
 * ```
 */
export class Services extends Recipe<SessionSource> {
  /** @param source A client; or `Sessions`, so that registrations outlive their session. */
  constructor(source: SessionSource, path: string, options: AclOption = {}) {
    super("services", { source, path, options, isLasting: true });
  }

  /** Registers an instance, as long as the session lives. Its default id is a UUID. */
  async register(registration: Registration, options: WaitOptions = {}): Promise<RegisteredService> {
    refuse("register", this.path, registrationProblem(registration));
    const session = sessionOf(this.source);
    let instance: ServiceInstance = {
      id: session.uuid(),
      port: null,
      sslPort: null,
      payload: null,
      registrationTimeUTC: session.clock.wallMs(),
      serviceType: "DYNAMIC",
      uriSpec: null,
      enabled: true,
      ...registration,
    };
    const presence = new Presence(this.source, childPath(this.path, instance.name), instance.id, {
      recipe: "service",
      data: instanceToJson(instance),
      acl: this.acl,
    });
    await this.within("register", options, (_session, deadline) => presence.begin(deadline));
    return {
      get instance() {
        return instance;
      },
      signal: presence.signal,
      update: (changes, limits = {}) => {
        instance = { ...instance, ...changes };
        return this.within("update", limits, () => presence.update(instanceToJson(instance)), presence.path);
      },
      unregister: () => presence.leave(),
      [Symbol.asyncDispose]: () => presence.leave(),
    };
  }

  /** @returns Names of all services that have been registered, sorted. @throws {WaitTimeoutError} */
  names(options: WaitOptions = {}): Promise<string[]> {
    const list = async (session: RecipeSession) => (await session.freshChildren(this.path)).sort();
    return this.within("list", options, () => inAnySession(this.source, list));
  }

  /** Watches the instances of a service. There may be none at first. @throws {WaitTimeoutError} */
  async discover(
    name: string,
    options: WaitOptions & { readonly strategy?: PickStrategy | undefined } = {},
  ): Promise<Service> {
    const { strategy } = options;
    const isKnown = isOneOf("roundRobin", "random", "sticky");
    refuse(
      "discover",
      this.path,
      isName(name, "a service's name") ?? (strategy === undefined ? null : isKnown(strategy, "strategy")),
    );
    const { clock, random } = sessionOf(this.source);
    const cache = await Cache.open(this.source, childPath(this.path, name), options);
    return new Service(cache, strategy ?? "roundRobin", clock, random);
  }
}

/** An instance with this many failures within {@linkcode failureMs} is not picked for that time. */
const failuresMax = 2;
const failureMs = 30_000;

/** The instances of one service, kept up to date. {@linkcode Services.discover} returns it. */
export class Service implements AsyncDisposable {
  readonly #cache: Cache;
  readonly #strategy: PickStrategy;
  readonly #clock: Clock;
  readonly #random: Random;
  /** Times of the failures of each instance, in ms. */
  readonly #failures = new Map<string, number[]>();
  #instances: ServiceInstance[] = [];
  #revision = -1;
  #count = 0;
  #stickyId: string | null = null;

  /** @ignore */
  constructor(cache: Cache, strategy: PickStrategy, clock: Clock, random: Random) {
    this.#cache = cache;
    this.#strategy = strategy;
    this.#clock = clock;
    this.#random = random;
  }

  /** All instances that are enabled, by id. */
  get instances(): readonly ServiceInstance[] {
    const cache = this.#cache;
    if (cache.revision !== this.#revision) {
      this.#revision = cache.revision;
      this.#instances = cache.children()
        .map((id) => instanceFromJson(cache.get(childPath(cache.path, id))?.data ?? null))
        .filter((instance) => instance?.enabled === true) as ServiceInstance[];
      const ids = new Set(this.#instances.map(({ id }) => id));
      for (const id of this.#failures.keys()) if (!ids.has(id)) this.#failures.delete(id);
    }
    return this.#instances;
  }

  /** @returns An instance to use now; null if there is none. */
  pick(): ServiceInstance | null {
    const all = this.instances;
    const healthy = all.filter(({ id }) => !this.#isOut(id));
    // If all have failed, the fault may be on this side.
    const usable = healthy.length > 0 ? healthy : all;
    if (usable.length === 0) return null;
    if (this.#strategy === "roundRobin") return usable[this.#count++ % usable.length];
    const sticky = this.#strategy === "sticky" ? usable.find(({ id }) => id === this.#stickyId) : undefined;
    const picked = sticky ?? usable[randomBelow(this.#random, usable.length)];
    this.#stickyId = picked.id;
    return picked;
  }

  /** Reports that an instance failed. After two failures within 30 s it is not picked for 30 s. */
  failed(instance: ServiceInstance): void {
    const recent = this.#recentFailures(instance.id);
    this.#failures.set(instance.id, [...recent, this.#clock.monotonicMs()].slice(-failuresMax));
  }

  /** Stops watching. The last known instances stay. */
  close(): Promise<void> {
    return this.#cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #isOut(id: string): boolean {
    const times = this.#failures.get(id) ?? [];
    return times.length === failuresMax && this.#clock.monotonicMs() - times[failuresMax - 1] < failureMs;
  }

  #recentFailures(id: string): number[] {
    const sinceMs = this.#clock.monotonicMs() - failureMs;
    return (this.#failures.get(id) ?? []).filter((atMs) => atMs > sinceMs);
  }
}

/** @returns The URL of an instance: made from its `uriSpec` if it has one, else `http://address:port`. */
export function uriOf(instance: ServiceInstance, scheme?: string): string {
  refuse("uriOf", null, instance ? null : "there is no instance: pick() returns null if none is registered");
  const { address, port, sslPort, uriSpec } = instance;
  const usualScheme = scheme ?? (sslPort === null ? "http" : "https");
  if (uriSpec === null) return `${usualScheme}://${address}:${sslPort ?? port}`;
  const variables: Readonly<Record<string, unknown>> = {
    scheme: usualScheme,
    name: instance.name,
    id: instance.id,
    address,
    port,
    "ssl-port": sslPort,
    "registration-time-utc": instance.registrationTimeUTC,
    "service-type": instance.serviceType.toLowerCase(),
    "[": "{",
    "]": "}",
  };
  return uriSpec.parts.map(({ value, variable }) => variable ? String(variables[value] ?? "") : value).join(
    "",
  );
}
