import { type Random, randomBelow } from "../../../src/base/random.ts";
import type { Vote } from "../../../src/consensus/vote.ts";
import { ElectionDriver } from "../../../src/consensus/election_driver.ts";
import {
  decodeNotification,
  encodeNotification,
  type PeerState,
} from "../../../src/protocol/notification.ts";
import { Majority } from "../../../src/quorum/majority.ts";
import type { ServerId } from "../../../src/quorum/quorum.ts";
import { type Disk, selfOf } from "./histories.ts";
import { Scheduler } from "../../simulation/machine/scheduler.ts";

/** How the world treats its servers; all times in milliseconds. */
export interface Weather {
  readonly latencyMsMax: number;
  /** Out of 1000 events, how many links break, processes crash, or processes stand still for a while. */
  readonly breaks: number;
  readonly crashes: number;
  readonly pauses: number;
}

interface Link {
  /** Messages sent and not arrived, per direction; they arrive in order. */
  readonly arrivesAtMs: [number, number];
  broken: boolean;
}

/** After so long without a quorum a leader gives up, and without its leader a follower. */
const quorumWaitMsMax = 300;

class Server {
  readonly sid: ServerId;
  readonly disk: Disk;
  driver!: ElectionDriver;
  /** Changes with each process: what was meant for an older one never arrives. */
  process = 0;
  running = false;
  highestZxidSeen = 0;
  pausedUntilMs = 0;
  sought = new Set<ServerId>();
  last = new Map<ServerId, Uint8Array>();
  /** Since when the role it has makes no progress. */
  hopelessSinceMs: number | undefined;
  timerMs = Infinity;

  constructor(sid: ServerId, disk: Disk) {
    this.sid = sid;
    this.disk = disk;
  }
}

/**
 * Servers that hold elections over links that break, in processes that crash and stall, by one random seed.
 * Roles are no more than this: a leader gives up when no quorum follows it for {@link quorumWaitMsMax}, a
 * follower when its leader does not lead or cannot be reached. Links behave as the election port's: one per
 * pair, in order, and over a new one the last message is sent again.
 */
export class ElectionWorld {
  readonly servers: readonly Server[];
  readonly #voters: readonly ServerId[];
  readonly #random: Random;
  #weather: Weather;
  readonly #links = new Map<string, Link>();
  readonly #dialling = new Set<string>();
  #cut = new Set<string>();
  readonly #scheduler = new Scheduler();
  #epoch = 10;
  /** Called at each decision. */
  onDecided: (sid: ServerId, vote: Vote, state: PeerState) => void = () => {};

  constructor(
    random: Random,
    voters: ReadonlyMap<ServerId, Disk>,
    observers: readonly ServerId[],
    weather: Weather,
  ) {
    this.#random = random;
    this.#weather = weather;
    this.#voters = [...voters.keys()];
    this.servers = [
      ...[...voters].map(([sid, disk]) => new Server(sid, disk)),
      ...observers.map((sid) => new Server(sid, { zxid: 0, peerEpoch: 0 })),
    ];
    this.#judgeRolesLater();
  }

  get nowMs(): number {
    return this.#scheduler.nowMs;
  }

  /** Starts a process, as after a crash. */
  start(sid: ServerId): void {
    const server = this.#server(sid);
    server.process++;
    server.running = true;
    server.sought.clear();
    server.last.clear();
    const observes = !this.#voters.includes(sid);
    server.driver = new ElectionDriver(
      {
        self: sid,
        selfVotes: !observes,
        selfObserves: observes,
        quorums: [new Majority(this.#voters)],
        weightOf: () => 1,
        configText: "version=0",
      },
      {
        notificationMsMin: 200,
        notificationMsMax: 60_000,
        startWaitMs: 0,
        observerWaitMs: 1000,
        initLimitMs: 20_000,
      },
      {
        self: () =>
          selfOf(server.disk, server.highestZxidSeen > 0 ? { hadAtLeast: server.highestZxidSeen } : {}),
        noteZxidSeen: (zxid) => server.highestZxidSeen = zxid,
        isMember: () => true,
        stepDown: () => {},
        send: (to, notification) => {
          const bytes = encodeNotification(notification);
          server.last.set(to, bytes);
          const link = this.#links.get(pair(sid, to));
          if (link === undefined) this.#dial(server, this.#server(to));
          else this.#carry(link, server, this.#server(to), bytes);
        },
        connect: (peers) => {
          server.sought = new Set(peers);
          for (const to of peers) this.#dial(server, this.#server(to));
        },
        decided: (vote, state) => {
          server.sought.clear();
          server.last.clear();
          server.hopelessSinceMs = undefined;
          this.onDecided(sid, vote, state);
        },
        configSeen: () => false,
        peerLooking: () => {},
        leaderLeft: () =>
          this.#at(this.nowMs, () => {
            if (server.running && server.driver.election.state !== "LOOKING") this.#look(server);
          }),
      },
    );
    this.#look(server);
  }

  crash(sid: ServerId): void {
    const server = this.#server(sid);
    server.running = false;
    server.process++;
    for (const other of this.servers) this.#break(server, other);
  }

  /** From now on these servers and the others do not reach each other. */
  cut(side: ReadonlySet<ServerId>): void {
    this.#cut = new Set();
    for (const a of this.servers) {
      for (const b of this.servers) {
        if (!side.has(a.sid) || side.has(b.sid)) continue;
        this.#cut.add(pair(a.sid, b.sid));
        this.#break(a, b);
      }
    }
  }

  /** Ends all faults: links can be made, what crashed is started, what stood still goes on. */
  heal(weather: Weather): void {
    this.#weather = weather;
    this.#cut.clear();
    for (const server of this.servers) {
      server.pausedUntilMs = Math.min(server.pausedUntilMs, this.nowMs);
      if (!server.running) this.start(server.sid);
    }
  }

  /** Lets time pass, and the weather do what it does. */
  run(forMs: number): void {
    this.#scheduler.run(this.nowMs + forMs);
  }

  /** The leader that all running servers have, if it is so. */
  leader(): ServerId | undefined {
    const leader = this.servers.find((server) =>
      server.running && server.driver.election.state === "LEADING"
    );
    if (leader === undefined) return undefined;
    const all = this.servers.filter((server) => server !== leader && server.running).every((server) =>
      server.driver.election.state !== "LOOKING" && server.driver.election.state !== "LEADING" &&
      server.driver.election.currentVote!.leader === leader.sid
    );
    return all ? leader.sid : undefined;
  }

  /** Makes all links, as between servers that have known each other for long. */
  linkAll(): void {
    for (const a of this.servers) for (const b of this.servers) if (a.sid < b.sid) this.#join(a, b);
  }

  /** The role is over: it speaks for nobody any more, and after some time looks again. */
  lookAgain(sid: ServerId, afterMs: number): void {
    const server = this.#server(sid);
    const { process } = server;
    server.driver.leave(this.nowMs);
    this.#at(this.nowMs + afterMs, () => {
      if (server.process === process) this.#look(server);
    });
  }

  #look(server: Server): void {
    server.hopelessSinceMs = undefined;
    server.driver.look(this.nowMs);
    this.#arm(server);
  }

  #server(sid: ServerId): Server {
    return this.servers.find((server) => server.sid === sid)!;
  }

  /** Called after each input of a server. */
  #arm(server: Server): void {
    server.driver.checkInvariants();
    const dueMs = server.driver.deadlineMs;
    if (dueMs === server.timerMs) return;
    server.timerMs = dueMs;
    if (dueMs === Infinity) return;
    const { process } = server;
    this.#at(Math.max(dueMs, server.pausedUntilMs), () => {
      if (server.process !== process || server.timerMs !== dueMs) return;
      server.timerMs = Infinity;
      server.driver.onTimer(this.nowMs);
      this.#arm(server);
    });
  }

  #dial(from: Server, to: Server): void {
    const key = pair(from.sid, to.sid);
    if (this.#links.has(key) || this.#dialling.has(key)) return;
    this.#dialling.add(key);
    const { process } = from;
    this.#at(this.nowMs + this.#latency(), () => {
      this.#dialling.delete(key);
      if (!from.running || this.#links.has(key)) return;
      if (to.running && !this.#cut.has(key)) return this.#join(from, to);
      if (from.process !== process) return;
      from.driver.onLinkDown(to.sid, this.nowMs);
      this.#arm(from);
      if (!from.sought.has(to.sid)) return;
      this.#at(this.nowMs + 10 + randomBelow(this.#random, 500), () => {
        if (from.process === process && from.sought.has(to.sid)) this.#dial(from, to);
      });
    });
  }

  #join(a: Server, b: Server): void {
    const link: Link = { arrivesAtMs: [this.nowMs, this.nowMs], broken: false };
    this.#links.set(pair(a.sid, b.sid), link);
    for (const [from, to] of [[a, b], [b, a]]) {
      from.driver.onLinkUp(to.sid, this.nowMs);
      const last = from.last.get(to.sid);
      if (last !== undefined) this.#carry(link, from, to, last);
    }
    for (const server of [a, b]) this.#arm(server);
  }

  #carry(link: Link, from: Server, to: Server, bytes: Uint8Array): void {
    const direction = from.sid < to.sid ? 0 : 1;
    const arriveAtMs = Math.max(link.arrivesAtMs[direction], this.nowMs + this.#latency());
    link.arrivesAtMs[direction] = arriveAtMs;
    const { process } = to;
    const arrive = () => {
      if (link.broken || to.process !== process) return;
      // What comes while a process stands still waits in its socket.
      if (to.pausedUntilMs > this.nowMs) return this.#at(to.pausedUntilMs, arrive);
      to.driver.onNotification(from.sid, decodeNotification(bytes)!, this.nowMs);
      this.#arm(to);
    };
    this.#at(arriveAtMs, arrive);
  }

  #break(a: Server, b: Server): void {
    const key = pair(a.sid, b.sid);
    const link = this.#links.get(key);
    if (link === undefined) return;
    link.broken = true;
    this.#links.delete(key);
    for (const [server, other] of [[a, b], [b, a]]) {
      if (!server.running) continue;
      server.driver.onLinkDown(other.sid, this.nowMs);
      this.#arm(server);
      if (server.sought.has(other.sid)) this.#dial(server, other);
    }
  }

  #latency(): number {
    return 1 + randomBelow(this.#random, this.#weather.latencyMsMax);
  }

  /** The weather may strike after each event. */
  #at(atMs: number, run: () => void): void {
    this.#scheduler.at(atMs, () => {
      run();
      this.#storm();
    });
  }

  #judgeRolesLater(): void {
    this.#at(this.nowMs + 50, () => {
      this.#judgeRoles();
      this.#judgeRolesLater();
    });
  }

  #judgeRoles(): void {
    for (const server of this.servers) {
      if (
        !server.running || server.pausedUntilMs > this.nowMs || server.driver.election.state === "LOOKING"
      ) {
        continue;
      }
      if (this.#fares(server)) {
        server.hopelessSinceMs = undefined;
        continue;
      }
      server.hopelessSinceMs ??= this.nowMs;
      if (this.nowMs - server.hopelessSinceMs >= quorumWaitMsMax) this.#look(server);
    }
  }

  #fares(server: Server): boolean {
    const leads = (candidate: Server) =>
      candidate.running && candidate.pausedUntilMs <= this.nowMs &&
      candidate.driver.election.state === "LEADING";
    const reaches = (other: Server) => !this.#cut.has(pair(server.sid, other.sid));
    if (server.driver.election.state !== "LEADING") {
      const leader = this.#server(server.driver.election.currentVote!.leader);
      return leads(leader) && reaches(leader);
    }
    const followers = this.servers.filter((other) =>
      other === server ||
      (other.running && other.driver.election.state === "FOLLOWING" &&
        other.driver.election.currentVote!.leader === server.sid && reaches(other))
    );
    if (!new Majority(this.#voters).contains(new Set(followers.map((follower) => follower.sid)))) {
      return false;
    }
    // An established leader has a new epoch, and so have its followers, though not all at the same moment.
    const epoch = server.hopelessSinceMs === undefined
      ? server.driver.election.currentVote!.peerEpoch
      : ++this.#epoch;
    for (const follower of followers) {
      if (follower === server || randomBelow(this.#random, 2) === 0) follower.driver.setPeerEpoch(epoch);
    }
    return true;
  }

  #storm(): void {
    const draw = randomBelow(this.#random, 1000);
    const { breaks, crashes, pauses } = this.#weather;
    const any = () => this.servers[randomBelow(this.#random, this.servers.length)];
    if (draw < breaks) {
      this.#break(any(), any());
    } else if (draw < breaks + crashes) {
      const { sid, running } = any();
      if (running) this.crash(sid);
      else this.start(sid);
    } else if (draw < breaks + crashes + pauses) {
      any().pausedUntilMs = this.nowMs + randomBelow(this.#random, 1000);
    }
  }
}

/** The voters from the best to the worst: by epoch, then by zxid, then by id. */
export function ranking(voters: ReadonlyMap<ServerId, Disk>): ServerId[] {
  const key = (sid: ServerId) => {
    const { peerEpoch, zxid } = voters.get(sid)!;
    return [peerEpoch, zxid, sid].map((part) => String(part).padStart(20, "0")).join();
  };
  return [...voters.keys()].sort((a, b) => key(a) < key(b) ? 1 : -1);
}

/** @returns True if a majority of the voters is no better than this one. */
export function mayLead(leader: ServerId, voters: ReadonlyMap<ServerId, Disk>): boolean {
  return ranking(voters).indexOf(leader) < voters.size / 2;
}

function pair(a: ServerId, b: ServerId): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`;
}
