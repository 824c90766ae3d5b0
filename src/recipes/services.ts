import type { Clock } from "../base/clock.ts";
import { type Random, randomBelow } from "../base/random.ts";
import type { ZkError } from "../client/errors.ts";
import { childPath } from "../protocol/path.ts";
import type { Deadline, WaitOptions } from "./_deadline.ts";
import { Presence, type PresenceMode } from "./_presence.ts";
import { type AclOption, Recipe } from "./_recipe.ts";
import {
  instanceFromJson,
  instanceToJson,
  isUriSpec,
  type ServiceInstance,
  serviceTypes,
} from "./_service_instance.ts";
import type { RecipeSession } from "./_session.ts";
import { Cache } from "./cache.ts";
import { retryAcrossSessions, sessionOf, type SessionSource } from "./sessions.ts";
import { findNameProblem, throwIfProblem } from "./_arguments.ts";
import {
  type Check,
  findBooleanProblem,
  findNumberProblem,
  findOptionValueProblem,
  findStringProblem,
  makeChoiceCheck,
} from "../client/arguments.ts";

export type { ServiceInstance } from "./_service_instance.ts";

/** A service instance to register. */
export interface Registration extends Partial<ServiceInstance> {
  readonly name: string;
  readonly address: string;
}

/**
 * A registered instance. It stays registered while the session lives; with `Sessions` also in later ones. A
 * `STATIC` or `PERMANENT` one also outlives its program.
 */
export interface RegisteredService extends AsyncDisposable {
  readonly instance: ServiceInstance;
  /** Aborts when the session ends and no new one follows, or another instance has taken this id. */
  readonly signal: AbortSignal;
  /**
   * Changes what others see, such as `{ enabled: false }` before maintenance. `serviceType` cannot change.
   *
   * @throws {LockLostError} Another instance has taken this id.
   */
  update(changes: Partial<Omit<ServiceInstance, "name" | "id">>, options?: WaitOptions): Promise<void>;
  /** Removes the instance, of any `serviceType`. Disposing of this object does the same. Never rejects. */
  unregister(): Promise<void>;
}

/**
 * How {@linkcode Service.pick} chooses: one after another, at random, or the same one as long as it is
 * registered.
 */
export type PickStrategy = "roundRobin" | "random" | "sticky";

const modes: Readonly<Record<ServiceInstance["serviceType"], PresenceMode>> = {
  DYNAMIC: "ephemeral",
  DYNAMIC_SEQUENTIAL: "sequential",
  STATIC: "persistent",
  PERMANENT: "persistent",
};

const instanceChecks: Readonly<Record<keyof ServiceInstance, Check>> = {
  name: (value) => findNameProblem(value, "a service's name"),
  id: (value) => findNameProblem(value, "an id"),
  address: findStringProblem,
  port: findNumberProblem,
  sslPort: findNumberProblem,
  payload: () => null,
  registrationTimeUTC: findNumberProblem,
  serviceType: makeChoiceCheck(...serviceTypes),
  uriSpec: (value) =>
    isUriSpec(value) ? null : 'uriSpec is { parts: [{ value: "address", variable: true }, …] }',
  enabled: findBooleanProblem,
};

/** Validates the argument of `register()`. @returns An error message, or null. */
function findRegistrationProblem(registration: unknown): string | null {
  const { name, address } = (registration ?? {}) as Partial<Registration>;
  if (typeof registration !== "object" || typeof address !== "string") {
    return 'a service needs a name and an address: { name: "api", address: "10.0.0.7", port: 8080 }';
  }
  return findNameProblem(name, "a service's name") ?? findOptionValueProblem(registration, instanceChecks);
}

/** Validates the argument of `update()`. @returns An error message, or null. */
function findUpdateProblem(changes: Partial<ServiceInstance>, instance: ServiceInstance): string | null {
  const fixed = (["name", "id", "serviceType"] as const)
    .find((field) => (changes?.[field] ?? instance[field]) !== instance[field]);
  return fixed === undefined
    ? findOptionValueProblem(changes, instanceChecks)
    : `${fixed} cannot change: unregister the instance, and register a new one`;
}

/** @returns `instance` with `changes`. Undefined keeps a field, and null clears an optional one. */
function applyChanges(instance: ServiceInstance, changes: Partial<ServiceInstance> = {}): ServiceInstance {
  const isOptional = (field: string) => ["address", "port", "sslPort", "payload", "uriSpec"].includes(field);
  const given = Object.entries(changes)
    .filter(([field, value]) => value !== undefined && (value !== null || isOptional(field)));
  return { ...instance, ...Object.fromEntries(given) };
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

  /** Registers an instance. Its default id is a UUID, and its `serviceType` says how long it stays. */
  async register(registration: Registration, options: WaitOptions = {}): Promise<RegisteredService> {
    throwIfProblem("register", this.path, findRegistrationProblem(registration));
    const session = sessionOf(this.source);
    let instance = applyChanges({
      name: registration.name,
      id: session.uuid(),
      address: null,
      port: null,
      sslPort: null,
      payload: null,
      registrationTimeUTC: session.clock.wallMs(),
      serviceType: "DYNAMIC",
      uriSpec: null,
      enabled: true,
    }, registration);
    const presence = new Presence(this.source, childPath(this.path, instance.name), instance.id, {
      recipe: "service",
      mode: modes[instance.serviceType],
      data: instanceToJson(instance),
      acl: this.acl,
    });
    await this.within("register", options, (_session, deadline) => presence.begin(deadline));
    return {
      get instance() {
        return instance;
      },
      get signal() {
        return presence.signal;
      },
      update: async (changes, limits = {}) => {
        throwIfProblem("update", presence.path, findUpdateProblem(changes, instance));
        const before = instance;
        const after = instance = applyChanges(instance, changes);
        const write = (_session: RecipeSession, deadline: Deadline) =>
          presence.update(instanceToJson(after), deadline).catch((error: unknown) => {
            if (instance === after) instance = before;
            throw error;
          });
        await this.within("update", limits, write, presence.path);
      },
      unregister: () => presence.leave(),
      [Symbol.asyncDispose]: () => presence.leave(),
    };
  }

  /**
   * @returns Names of all services that have been registered, sorted.
   * @throws {WaitTimeoutError}
   */
  names(options: WaitOptions = {}): Promise<string[]> {
    const list = async (session: RecipeSession) => (await session.syncAndListChildren(this.path)).sort();
    return this.within("list", options, () => retryAcrossSessions(this.source, list));
  }

  /**
   * Watches the instances of a service. There may be none at first.
   * @throws {WaitTimeoutError}
   */
  async discover(
    name: string,
    options: WaitOptions & { readonly strategy?: PickStrategy | undefined } = {},
  ): Promise<Service> {
    const { strategy } = options;
    const findStrategyProblem = makeChoiceCheck("roundRobin", "random", "sticky");
    throwIfProblem(
      "discover",
      this.path,
      findNameProblem(name, "a service's name") ??
        (strategy === undefined ? null : findStrategyProblem(strategy, "strategy")),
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
  /** Times of the failures of each instance, in ms, by {@linkcode makeKey}. */
  readonly #failures = new Map<string, number[]>();
  #instances: ServiceInstance[] = [];
  #revision = -1;
  #count = 0;
  #stickyKey: string | null = null;

  /** @ignore */
  constructor(cache: Cache, strategy: PickStrategy, clock: Clock, random: Random) {
    this.#cache = cache;
    this.#strategy = strategy;
    this.#clock = clock;
    this.#random = random;
  }

  /** False while the connection is lost or changes are being read, and after the service has stopped. */
  get isCurrent(): boolean {
    return this.#cache.isCurrent;
  }

  /** The error that stopped the service, or that keeps it from reading an instance; null if there is none. */
  get problem(): ZkError | null {
    return this.#cache.problem;
  }

  /** All enabled instances, sorted by id. */
  get instances(): readonly ServiceInstance[] {
    const cache = this.#cache;
    if (cache.revision !== this.#revision) {
      this.#revision = cache.revision;
      this.#instances = cache.children()
        .map((id) => instanceFromJson(cache.get(childPath(cache.path, id))?.data ?? null))
        .filter((instance) => instance?.enabled === true) as ServiceInstance[];
      const keys = new Set(this.#instances.map(makeKey));
      for (const key of this.#failures.keys()) if (!keys.has(key)) this.#failures.delete(key);
    }
    return this.#instances;
  }

  /** @returns An instance to use now; null if there is none. */
  pick(): ServiceInstance | null {
    const all = this.instances;
    const healthy = this.#failures.size === 0
      ? all
      : all.filter((one) => !this.#hasFailedTooOften(makeKey(one)));
    // If all instances have failed, the fault may be on this client's side.
    const usable = healthy.length > 0 ? healthy : all;
    if (usable.length === 0) return null;
    if (this.#strategy === "roundRobin") return usable[this.#count++ % usable.length];
    const sticky = this.#strategy === "sticky"
      ? usable.find((one) => makeKey(one) === this.#stickyKey)
      : undefined;
    const picked = sticky ?? usable[randomBelow(this.#random, usable.length)];
    this.#stickyKey = makeKey(picked);
    return picked;
  }

  /** Reports that an instance failed. After two failures within 30 s it is not picked for 30 s. */
  failed(instance: ServiceInstance): void {
    const key = makeKey(instance);
    this.#failures.set(
      key,
      [...this.#listRecentFailures(key), this.#clock.monotonicMs()].slice(-failuresMax),
    );
  }

  /** Stops watching. The last known instances stay. */
  close(): Promise<void> {
    return this.#cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #hasFailedTooOften(key: string): boolean {
    const times = this.#failures.get(key) ?? [];
    return times.length === failuresMax && this.#clock.monotonicMs() - times[failuresMax - 1] < failureMs;
  }

  #listRecentFailures(key: string): number[] {
    const sinceMs = this.#clock.monotonicMs() - failureMs;
    return (this.#failures.get(key) ?? []).filter((atMs) => atMs > sinceMs);
  }
}

/** @returns A key that identifies an instance. Sequential instances may share their id. */
function makeKey({ id, serviceType, address, port, sslPort }: ServiceInstance): string {
  return serviceType === "DYNAMIC_SEQUENTIAL" ? `${id} ${address} ${port} ${sslPort}` : id;
}

/** Schemes that use TLS. A final "s" is not enough: "redis" and "nats" do not use TLS. */
const tlsScheme = /^(?:http|ws|grpc|ftp|ldap|amqp|mqtt|redis|imap|smtp|sip|coap|rtsp|tcp)s$|ssl|tls/i;

/**
 * @param scheme Default: `https` if the instance has an `sslPort`, else `http`. If it has both ports, a
 *   scheme with TLS, such as `https` or `wss`, gets `sslPort`, and any other gets `port`.
 * @returns The URL of an instance: made from its `uriSpec` if it has one, else `scheme://address:port`.
 * @throws {BadArgumentsError} There is no instance, or it has neither an address nor a `uriSpec`.
 */
export function uriOf(instance: ServiceInstance, scheme?: string): string {
  throwIfProblem(
    "uriOf",
    null,
    instance ? null : "there is no instance: pick() returns null if none is registered",
  );
  const { address = null, port = null, sslPort = null, uriSpec = null } = instance;
  scheme ??= sslPort === null ? "http" : "https";
  if (uriSpec === null) {
    throwIfProblem(
      "uriOf",
      null,
      address ? null : `the instance "${instance.id}" has neither address nor uriSpec`,
    );
    const chosen = tlsScheme.test(scheme) ? sslPort ?? port : port ?? sslPort;
    return `${scheme}://${formatHost(address!)}${chosen === null ? "" : `:${chosen}`}`;
  }
  const variables = new Map<string, unknown>(Object.entries({
    scheme,
    name: instance.name,
    id: instance.id,
    address,
    port,
    "ssl-port": sslPort,
    "registration-time-utc": instance.registrationTimeUTC,
    "service-type": instance.serviceType.toLowerCase(),
    "[": "{",
    "]": "}",
  }));
  let uri = "";
  for (const { value, variable } of uriSpec.parts) {
    const text = variable ? String(variables.get(value) ?? "") : value;
    if (variable && value === "address" && /(?:^|\/\/|@)$/.test(uri)) uri += formatHost(text);
    else if (variable && value.endsWith("port") && text === "") uri = uri.replace(/:$/, "");
    else uri += text;
  }
  return uri;
}

/** @returns The address for a URL: an IPv6 address gets brackets, and the "%" of its zone is escaped. */
function formatHost(address: string): string {
  return /^[^[:]*:[^:]*:/.test(address) ? `[${address.replace("%", "%25")}]` : address;
}
