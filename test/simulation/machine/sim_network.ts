import { HostNames, noAddress } from "../../../src/base/host_names.ts";
import {
  type Listener,
  ListenError,
  type Network,
  type PortSharing,
  type Socket,
  type SocketEvents,
} from "../../../src/base/network.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import type { Scheduler } from "./scheduler.ts";
import {
  type ConnectedHost,
  Endpoint,
  type EndpointParts,
  type Link,
  Pipe,
  type PortRule,
  type StreamSettings,
} from "./sim_connection.ts";
import type { SimProcess } from "./sim_process.ts";

/** A machine on the network. */
export interface SimHost extends ConnectedHost {
  /** Listeners of each port. Several are processes of one server. */
  readonly listeners: Map<number, readonly Listening[]>;
  /** What is wrong with the DNS lookups that this machine makes; null for nothing. */
  dnsFault: { readonly delayMs: number; readonly fails: boolean } | null;
}

interface Listening {
  readonly process: SimProcess;
  readonly accept: (socket: Socket) => SocketEvents;
  readonly isShared: boolean;
}

/** How the network behaves in a simulation. Times in ms. */
export interface NetworkSettings extends StreamSettings {
  readonly latencyMs: number;
  readonly jitterMs: number;
  /** Chance that a dial opens a second connection that the dialler does not know. */
  ghostChance: number;
  /** Chance that a lookup fails or is slow, and that a machine has a new address after a power cut. */
  noNameChance: number;
}

/** Between two processes of one machine, ms. */
const localLatencyMs = 0.02;

/** The time of a DNS lookup, and the longest time of a slow one, ms. */
const lookupMs = 0.05;
const slowLookupMsMax = 3000;

/** Bytes of a dialler that its ghost sends too: as much as a handshake. */
const ghostBytes = 64;
const firstEphemeralPort = 40_000;

/**
 * The network between simulated machines. The bytes of a connection stay in order; those of different
 * connections may not. Links can be cut in one or both directions, and packets in flight then wait. A
 * firewall can block a single port, and connections can be reset. After a power cut, the peers of a machine
 * still believe that they are connected.
 */
export class SimNetwork {
  readonly hosts: SimHost[] = [];
  readonly settings: NetworkSettings;
  readonly #scheduler: Scheduler;
  readonly #chance: Chance;
  readonly #byName = new Map<string, SimHost>();
  readonly #links = new Map<string, Link>();
  readonly #parts: EndpointParts;
  #moves = 0;
  #nextPort = firstEphemeralPort;
  /** Number of connections that were opened twice. */
  ghosts = 0;

  constructor(scheduler: Scheduler, chance: Chance, settings: NetworkSettings) {
    this.#scheduler = scheduler;
    this.#chance = chance;
    this.settings = settings;
    this.#parts = { scheduler, chance, sendReset: (from, to) => this.#sendReset(from, to) };
  }

  addHost(name: string, address: string): SimHost {
    const host: SimHost = {
      name,
      address,
      isUp: true,
      dnsFault: null,
      listeners: new Map(),
      endpoints: new Set(),
      waiting: new Set(),
      blockedPorts: new Map(),
    };
    this.hosts.push(host);
    this.#byName.set(name, host);
    this.#byName.set(address, host);
    return host;
  }

  /** @returns The network as a process on that machine sees it. */
  for(process: SimProcess, host: SimHost): Network {
    const names = new HostNames((name) => this.#lookUp(process, host, name), process);
    return {
      names,
      listen: (address, port, accept, sharing) =>
        this.#listen(process, host, address || host.address, port, accept, sharing),
      resolve: (name) => names.resolveOrEmpty(name),
      // Processes of one machine connect by a Unix socket, which needs no lookup.
      dial: (name, port, timeoutMs, open) =>
        names.dial(
          name === host.name ? host.address : name,
          port,
          timeoutMs,
          (address, timeoutMs, signal) =>
            this.#dial(process, host, { address, port, timeoutMs, signal }, open),
        ),
    };
  }

  /** Gives a machine that is off a new address, as a pod gets. Nothing answers at the old one. */
  move(host: SimHost): void {
    this.#byName.delete(host.address);
    host.address = `10.1.${++this.#moves >> 8}.${this.#moves & 0xff}`;
    this.#byName.set(host.address, host);
  }

  #lookUp(process: SimProcess, from: SimHost, name: string): Promise<string[]> {
    const { delayMs, fails } = from.dnsFault ?? this.#drawLookup();
    return new Promise((resolve, reject) =>
      this.#scheduler.at(process.nowMs + delayMs, () =>
        process.take("io", () => {
          const address = this.#byName.get(name)?.address;
          if (!fails && address !== undefined) return resolve([address]);
          reject(Object.assign(new Error(`getaddrinfo ${name}`), { code: fails ? "EAI_AGAIN" : noAddress }));
        }))
    );
  }

  #drawLookup(): NonNullable<SimHost["dnsFault"]> {
    const chance = this.#chance;
    if (!chance.happens(this.settings.noNameChance)) return { delayMs: lookupMs, fails: false };
    const isSlow = chance.happens(0.2);
    return { delayMs: isSlow ? chance.between(0, slowLookupMsMax) : lookupMs, fails: !isSlow };
  }

  link(from: ConnectedHost, to: ConnectedHost): Link {
    const key = `${from.name}>${to.name}`;
    let link = this.#links.get(key);
    if (link === undefined) {
      const isLocal = from === to;
      const jitterMs = isLocal ? 0 : this.settings.jitterMs;
      const latencyMs = (isLocal ? localLatencyMs : this.settings.latencyMs) * this.#chance.between(0.5, 1.5);
      link = { isCut: false, latencyMs, usualLatencyMs: latencyMs, jitterMs, waiting: new Set() };
      this.#links.set(key, link);
    }
    return link;
  }

  /** Cuts the link from one machine to the other. */
  cut(from: SimHost, to: SimHost): void {
    this.link(from, to).isCut = true;
  }

  heal(from: SimHost, to: SimHost): void {
    const link = this.link(from, to);
    link.isCut = false;
    for (const pipe of takeAll(link.waiting)) pipe.retry();
  }

  /** Adds a firewall rule. It also holds for the connections that this port has accepted before. */
  blockPort(host: SimHost, port: number, rule: PortRule): void {
    host.blockedPorts.set(port, rule);
    if (rule === "drops") return;
    for (const endpoint of [...host.endpoints]) if (endpoint.peer.remotePort === port) this.reset(endpoint);
  }

  /** Restores all links and ports, and DNS. */
  healAll(): void {
    for (const host of this.hosts) host.dnsFault = null;
    for (const host of this.hosts) host.blockedPorts.clear();
    for (const from of this.hosts) for (const to of this.hosts) this.heal(from, to);
    for (const link of this.#links.values()) link.latencyMs = link.usualLatencyMs;
  }

  /** A machine has power again. It does not know its old connections. */
  powerOn(host: SimHost): void {
    if (!host.isUp && this.#chance.happens(this.settings.noNameChance)) this.move(host);
    host.isUp = true;
    for (const pipe of takeAll(host.waiting)) pipe.retry();
  }

  powerOff(host: SimHost): void {
    host.isUp = false;
    host.listeners.clear();
    for (const endpoint of [...host.endpoints]) endpoint.onPowerCut();
  }

  /** A process was killed: its machine ends its connections. */
  onKilled(host: SimHost, process: SimProcess): void {
    for (const listenings of [...host.listeners.values()]) {
      for (const one of listenings) if (one.process === process) this.#close(host, one);
    }
    for (const endpoint of [...host.endpoints]) if (endpoint.process === process) endpoint.onKilled();
  }

  /** @returns The connections between two machines, as the first has them. */
  connections(host: SimHost, other: SimHost): Endpoint[] {
    return [...host.endpoints].filter((endpoint) => endpoint.peer?.host === other);
  }

  /** Drops a connection for both sides, as a firewall does. */
  reset(endpoint: Endpoint): void {
    endpoint.onReset();
    endpoint.peer.onReset();
  }

  #listen(
    process: SimProcess,
    host: SimHost,
    address: string,
    port: number,
    accept: (socket: Socket) => SocketEvents,
    sharing: PortSharing | undefined,
  ): Promise<Listener> {
    if (!process.isAlive) return new Promise(() => {});
    const chosen = port === 0 ? this.#nextPort++ : port;
    const others = host.listeners.get(chosen) ?? [];
    if (others.length > 0 && (sharing !== "joins" || others.some(({ isShared }) => !isShared))) {
      return Promise.reject(
        new ListenError("EADDRINUSE", `Cannot listen on ${address}:${chosen}: the port is in use`),
      );
    }
    const listening: Listening = { process, accept, isShared: sharing !== undefined };
    host.listeners.set(chosen, [...others, listening]);
    return Promise.resolve({
      address: host.address,
      port: chosen,
      close: () => this.#close(host, listening),
    });
  }

  #close(host: SimHost, listening: Listening): void {
    for (const [port, listenings] of host.listeners) {
      if (!listenings.includes(listening)) continue;
      const left = listenings.filter((one) => one !== listening);
      if (left.length > 0) host.listeners.set(port, left);
      else host.listeners.delete(port);
    }
  }

  #dial(
    process: SimProcess,
    host: SimHost,
    { address, port, timeoutMs, signal }: {
      address: string;
      port: number;
      timeoutMs: number;
      signal: AbortSignal;
    },
    open: (socket: Socket) => SocketEvents,
  ): Promise<Socket> {
    const { promise, resolve, reject } = Promise.withResolvers<Socket>();
    if (!process.isAlive) return promise;
    let isOver = false;
    const fail = (why: string) =>
      process.take("io", () => {
        if (isOver) return;
        isOver = true;
        timer.cancel();
        reject(new Error(`Cannot connect to ${address}:${port}: ${why}`));
      });
    const timer = process.setTimer(timeoutMs, () => fail(`no answer within ${Math.round(timeoutMs)} ms`));
    signal.onabort = () =>
      this.#scheduler.at(process.nowMs, () => fail("the host name now resolves to a different address"));
    const target = this.#byName.get(address);
    if (target === undefined) return promise;
    const isLocal = target === host;
    const near = new Endpoint(this.#parts, host, process, { address, port });
    // Bytes that arrive before the owner knows of the connection wait.
    near.pause();
    const connected = () => {
      if (!process.isAlive) return near.onKilled();
      process.take("io", () => {
        if (isOver) return near.destroy();
        isOver = true;
        timer.cancel();
        near.own(open(near));
        near.resume();
        resolve(near);
      });
    };
    const arrive = () => {
      if (!target.isUp || target.address !== address) return;
      const listenings = target.listeners.get(port);
      if (listenings === undefined || target.blockedPorts.has(port)) {
        return this.#send(target, host, this.#scheduler.nowMs, () => fail("ECONNREFUSED"));
      }
      const listening = listenings.length === 1 ? listenings[0] : this.#chance.pick(listenings);
      this.#accept(near, target, listening);
      this.#send(target, host, this.#scheduler.nowMs, connected);
      if (!isLocal && this.#chance.happens(this.settings.ghostChance)) this.#haunt(near, target, listening);
    };
    this.#send(host, target, process.nowMs, arrive, port);
    return promise;
  }

  /** Makes the other side of a connection. */
  #accept(near: Endpoint, target: SimHost, listening: Listening): Endpoint {
    const far = new Endpoint(this.#parts, target, listening.process, {
      address: near.host.address,
      port: this.#nextPort++,
    });
    near.connect(this.#pipe(near, far), far);
    far.connect(this.#pipe(far, near), near);
    near.host.endpoints.add(near);
    target.endpoints.add(far);
    listening.process.take("io", () => {
      if (!far.isClosed) far.own(listening.accept(far));
    });
    return far;
  }

  /** Opens a second connection, which repeats the first bytes of the first one. */
  #haunt(original: Endpoint, target: SimHost, listening: Listening): void {
    this.ghosts++;
    const ghost = new Endpoint(this.#parts, original.host, null, { address: target.address, port: 0 });
    this.#accept(ghost, target, listening);
    let left = ghostBytes;
    original.onWrite = (bytes) => {
      ghost.write(bytes.subarray(0, left));
      left = Math.max(left - bytes.length, 0);
      if (left === 0) original.onWrite = null;
    };
    this.#scheduler.after(this.#chance.exponential(3000), () => ghost.destroy());
  }

  #pipe(from: Endpoint, to: Endpoint): Pipe {
    const link = this.link(from.host, to.host);
    const { settings } = this;
    return new Pipe({ scheduler: this.#scheduler, chance: this.#chance, settings, link }, from, to);
  }

  /** Sends one packet outside of any stream. If it is lost, it is sent again after a while. */
  #send(from: SimHost, to: SimHost, nowMs: number, arrive: () => void, port = 0): void {
    const link = this.link(from, to);
    const attempt = (atMs: number, triesLeft: number) =>
      this.#scheduler.at(atMs + link.latencyMs + this.#chance.exponential(link.jitterMs), () => {
        if (!link.isCut && to.blockedPorts.get(port) !== "drops") arrive();
        else if (triesLeft > 0) attempt(this.#scheduler.nowMs + 1000, triesLeft - 1);
      });
    attempt(nowMs, 5);
  }

  /**
   * Sends a reset, once. If the link is cut it is lost, and the other side still believes that it is
   * connected.
   */
  #sendReset(from: Endpoint, to: Endpoint): void {
    const link = this.link(from.host, to.host);
    if (link.isCut) return;
    const nowMs = from.process?.nowMs ?? this.#scheduler.nowMs;
    const arriveMs = Math.max(nowMs + link.latencyMs, from.outgoing.lastArriveMs);
    this.#scheduler.at(arriveMs, () => {
      if (!link.isCut && to.host.isUp && !to.isBehindFirewall) to.onReset();
    });
  }
}

function takeAll(pipes: Set<Pipe>): Pipe[] {
  const all = [...pipes];
  pipes.clear();
  return all;
}
