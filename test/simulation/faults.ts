import type { DiskErrorCode } from "../../src/base/disk.ts";
import type { TraceEvent } from "../../src/base/trace.ts";
import { type FaultKind, faultKinds, type Parameters } from "./parameters.ts";
import { ConfigError } from "../../src/config/config_error.ts";
import { flipDigest, flipStat, flipValue } from "../kit/storage/bad_memory.ts";
import { serverOf } from "./checkers/checker.ts";
import { znodesOf } from "./checkers/equal_trees.ts";
import { askToExpire } from "./clients/ask_to_expire.ts";
import { sendCrowd } from "./clients/crowd.ts";
import { DeletedFiles } from "./deleted_files.ts";
import { DiskDamage } from "./disk_damage.ts";
import { ports, serverLine } from "./sim_config.ts";
import type { SimEnsemble } from "./sim_ensemble.ts";
import { StalledQuorum } from "./stalled_quorum.ts";
import type { Chance } from "../kit/memory/chance.ts";
import type { SimHost } from "./machine/sim_network.ts";
import type { SimProcess } from "./machine/sim_process.ts";
import type { SimServer } from "./machine/sim_server.ts";
import type { SimWorker } from "./machine/sim_worker.ts";

const minuteMs = 60_000;
/** Most bytes of one piece of garbage. */
const garbageBytesMax = 200;

/** Duration of a split without any quorum, ms. Servers become read-only after 2000. */
const noQuorumMs = [2100, 5000] as const;

/** Longest time for which a disk is slow, ms. After 1000 its server is sick. */
const slowDiskMsMax = 4000;

/** Chance that a fault of a single server hits the leader. */
const leaderChance = 0.4;

/** Causes faults of the kinds and at the rates of its parameters, until it has to heal everything. */
export class Faults {
  /** Faults done so far, by kind. */
  readonly counts = new Map<FaultKind, number>();
  readonly #ensemble: SimEnsemble;
  readonly #parameters: Parameters;
  readonly #chance: Chance;
  readonly #foreignMachine: ReturnType<SimEnsemble["addForeignMachine"]>;
  readonly #tell: (what: string) => void;
  readonly #damage: DiskDamage;
  readonly #deletedFiles: DeletedFiles;
  readonly #stalledQuorum: StalledQuorum;
  /** Servers that lose power in their next synchronization, after so many disk calls. */
  readonly #crashesInSync = new Map<SimServer, number>();
  /** A former leader that is cut off until another one is elected. */
  #formerLeader: SimServer | null = null;
  /** They arrive when the next leader is elected, which does not know who has their sessions. */
  readonly #lateWrites: (() => void)[] = [];
  /** The one machine of the run that has faulty memory. */
  #withBadMemory: SimServer | undefined;
  /** True if the next follower that gets a proposal loses its ack. */
  #losesNextAck = false;
  #isOver = false;

  /** @param tell Called with a text for each fault. */
  constructor(ensemble: SimEnsemble, tell: (what: string) => void) {
    this.#ensemble = ensemble;
    this.#tell = tell;
    this.#parameters = ensemble.parameters;
    this.#chance = ensemble.chance.fork();
    this.#foreignMachine = ensemble.addForeignMachine();
    this.#damage = new DiskDamage(ensemble, this.#chance.fork());
    this.#deletedFiles = new DeletedFiles(ensemble, this.#chance);
    this.#stalledQuorum = new StalledQuorum(ensemble, this.#chance, this.#foreignMachine);
    ensemble.listeners.push({ onTrace: (server, event) => this.#onTrace(server, event) });
    ensemble.restartMs = () => this.#isOver ? 10 : this.#chance.exponential(this.#parameters.faultMs);
  }

  /** See {@link DiskDamage.hasLostAfter}. */
  hasLostAfter(zxid: number): boolean {
    return this.#damage.hasLostAfter(zxid);
  }

  /** See {@link DeletedFiles.demandRepairs}. */
  demandRepairs(): void {
    this.#deletedFiles.demandRepairs();
  }

  /**
   * In a run with stalls, lets the first one pass before the other faults begin. Among those faults, few
   * leaders outlast a stall.
   */
  stallFirst(): void {
    const { faults, tickMs } = this.#parameters;
    if (faults.stallQuorum === 0) return;
    const ensemble = this.#ensemble;
    ensemble.run(10 * tickMs, () => ensemble.clients.every(({ lastWriteMs }) => lastWriteMs >= 0));
    this.#strike("stallQuorum");
    ensemble.run(this.#stalledQuorum.untilMs - ensemble.nowMs + tickMs);
  }

  /** Draws the time of the first fault of each kind. */
  begin(): void {
    for (const kind of faultKinds) if (this.#parameters.faults[kind] > 0) this.#plan(kind);
  }

  /** Ends every fault: links work, processes run, disks obey. It starts no server. */
  end(): void {
    this.#isOver = true;
    this.#crashesInSync.clear();
    this.#formerLeader = null;
    this.#losesNextAck = false;
    const { network, servers, clientProcesses } = this.#ensemble;
    network.settings.ghostChance = 0;
    network.settings.noNameChance = 0;
    network.healAll();
    for (const server of servers) {
      server.diskFault = null;
      server.handshakeFault = null;
      server.callsUntilPowerCut = -1;
      server.disk.capacityBytes = Infinity;
      server.diskTimes.slowChance = 0;
      server.diskTimes.slowed = server.diskTimes.hung = undefined;
      server.process?.resume();
      for (const worker of server.workers) worker.process?.resume();
    }
    for (const process of clientProcesses) process.resume();
  }

  /** Ends every fault, and starts all servers. */
  heal(): void {
    this.end();
    this.#ensemble.startAll();
    // Also the machines of servers that cannot start: a client without a read timeout waits for their reset.
    for (const { host } of this.#ensemble.servers) if (!host.isUp) this.#ensemble.network.powerOn(host);
  }

  /** Sends a crowd to a server that serves, and returns when it has sent its requests. */
  sendLastCrowd(): void {
    const server = this.#chance.pick(this.#ensemble.servers.filter(({ isServing }) => isServing));
    sendCrowd(this.#ensemble, server, this.#chance);
    this.#ensemble.run(3 * this.#parameters.tickMs);
  }

  #plan(kind: FaultKind): void {
    const delayMs = this.#chance.exponential(minuteMs / this.#parameters.faults[kind]);
    this.#ensemble.scheduler.after(delayMs, () => {
      if (this.#isOver) return;
      this.#strike(kind);
      this.#plan(kind);
    });
  }

  #strike(kind: FaultKind): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
    this.#tell(`fault: ${kind}`);
    this.#do(kind);
  }

  #do(kind: FaultKind): void {
    const leader = this.#ensemble.leader();
    // Faults of the leader show most.
    const server = leader !== undefined && this.#chance.happens(leaderChance)
      ? leader
      : this.#chance.pick(this.#ensemble.servers);
    switch (kind) {
      case "cut":
      case "cutOneWay":
        return this.#cut(kind === "cut");
      case "partition":
      case "partitionOneWay":
        return this.#partition(kind === "partition");
      case "isolate":
        return this.#isolate(server);
      case "leaderReturns":
        return this.#isolateUntilElection(leader);
      case "slowLink":
        return this.#slowLink();
      case "reset":
        return this.#reset();
      case "garbage":
        return this.#sendGarbage(server);
      case "pause":
        return this.#pause(server.process);
      case "clientPause":
        return this.#pauseClient();
      case "clockStep":
        server.time.wallBaseMs += this.#chance.between(-100_000, 100_000);
        return;
      case "kill":
        return server.kill();
      case "powerCut":
        return this.#cutPower(server);
      case "blackout":
        for (const each of this.#ensemble.servers) this.#cutPower(each, "everything");
        return;
      case "crashInCall":
        return this.#crashInCall(server);
      case "stop":
        return server.stop();
      case "failSync":
        return this.#failDisk(server, "fsync", "EIO");
      case "failWrite":
        return this.#failDisk(server, "write", this.#chance.pick(["EIO", "ENOSPC"] as const));
      case "fullDisk":
        return this.#fillDisk(server);
      case "reconfig":
        return this.#reconfigure();
      case "killWorker":
        return this.#pickWorker()?.kill();
      case "pauseWorker":
        return this.#pause(this.#pickWorker()?.process ?? null);
      case "noQuorum":
        return this.#scatter();
      case "failHandshakes":
        server.handshakeFault = this.#chance.pick(["refuses", "refuses late", "is silent"] as const);
        return this.#lasting(() => server.handshakeFault = null);
      case "damageDisk": {
        const what = this.#damage.strike();
        if (what !== null) this.#tell(what);
        return;
      }
      case "deleteFiles":
        return this.#tell(`server ${server.id} loses [${this.#deletedFiles.strike(server).join(" ")}]`);
      case "failRead":
        return this.#failDisk(server, "read", "EIO");
      case "hangSync":
        return this.#hangSync(server);
      case "slowDisk":
        return this.#slowDisk(server);
      case "stallQuorum":
        return this.#stalledQuorum.strike(() => this.#isOver);
      case "endHeldSession":
        return this.#endHeldSession();
      case "crowd":
        return sendCrowd(this.#ensemble, server, this.#chance);
      case "badMemory":
        return this.#changeMemory(this.#withBadMemory ??= server);
      case "handOver":
        return this.#ensemble.sendWord(server, server === leader ? "ydld" : "rqld");
      case "busy":
        return server.process?.work(this.#chance.exponential(this.#parameters.tickMs));
      case "lateWrites":
        // The runs of recipes have other clients.
        if (this.#ensemble.clients.length === 0) return;
        return this.#chance.pick(this.#ensemble.clients).moveBeforeWrite((deliver) => {
          if (this.#chance.happens(0.3)) this.#lasting(deliver);
          else this.#lateWrites.push(deliver);
        });
      case "lostAck":
        this.#losesNextAck = true;
        return;
      case "resetQuorumLink": {
        const links = this.#ensemble.quorumLinks();
        if (links.length > 0) this.#ensemble.network.reset(this.#chance.pick(links));
        return;
      }
    }
  }

  /**
   * Every other time the server first has to find a leader, and crashes while it takes over that leader's
   * epoch and data.
   */
  #crashInCall(server: SimServer): void {
    const calls = this.#chance.whole(0, 160);
    if (calls % 2 === 0) server.callsUntilPowerCut = calls;
    else this.#crashesInSync.set(server, (calls - 1) / 2);
  }

  /** Often that server becomes the leader afterwards, or servers restart. */
  #changeMemory(server: SimServer): void {
    if (!server.isServing) return;
    const chance = this.#chance;
    const path = chance.pick(
      [...znodesOf(server.store!).keys()].filter((one) => !one.startsWith("/zookeeper/")),
    );
    // A wrong version or counter would get into a leader's txns, as in Apache.
    const what = chance.pick(["value", "value", "ctime", "mtime", "aversion", "digest"] as const);
    this.#tell(`server ${server.id} gets a wrong ${what} at ${path}`);
    this.#ensemble.changeMemory(server, (tree) => {
      if (what === "value") flipValue(tree, path);
      else if (what === "digest") flipDigest(tree);
      else flipStat(tree, path, what);
    });
    if (chance.happens(0.3)) this.#ensemble.sendWord(server, "rqld");
    const { servers } = this.#ensemble;
    const restarted = chance.pick([[], [], [], [chance.pick(servers)], servers]);
    this.#lasting(() => {
      if (!this.#isOver) restarted.forEach((each) => each.kill());
    });
  }

  #onTrace(server: SimServer, event: TraceEvent): void {
    if (event.kind === "state" && event.state === "LEADING") this.#onElected(server);
    if (event.kind !== "receive") return;
    if (event.packet === "PROPOSAL" && this.#losesNextAck && server.isServing) {
      this.#loseAck(server, this.#ensemble.server(event.peer));
    }
    if (event.packet !== "LEADERINFO") return;
    const calls = this.#crashesInSync.get(server);
    if (calls === undefined) return;
    this.#crashesInSync.delete(server);
    server.callsUntilPowerCut = calls;
  }

  /**
   * The leader does not hear the follower's ack, and the other disks are slow. So the follower may commit
   * alone. Then it returns: after a reset of its link, or after a restart with or without its data.
   */
  #loseAck(follower: SimServer, leader: SimServer): void {
    const { network, nowMs, scheduler, servers } = this.#ensemble;
    const { syncMs, latencyMs, jitterMs, faults } = this.#parameters;
    this.#losesNextAck = false;
    network.cut(follower.host, leader.host);
    const untilMs = nowMs + this.#chance.between(0, slowDiskMsMax);
    for (const server of servers) {
      if (server !== follower && server !== leader) server.diskTimes.slowed = { byMs: Infinity, untilMs };
    }
    scheduler.after(this.#chance.between(1, 10) * (syncMs + latencyMs + jitterMs), () => {
      if (this.#isOver) return;
      for (const endpoint of this.#ensemble.quorumLinks([follower, leader])) network.reset(endpoint);
      network.heal(follower.host, leader.host);
      const how = this.#chance.pick(["reset", "restart", "empty"]);
      if (how === "reset") return;
      // Other runs have faults that do not go with lost data: see `drawParameters`.
      const isEmptied = how === "empty" && faults.damageDisk > 0 && this.#damage.empty(follower);
      if (isEmptied) this.#tell(`disk of server ${follower.id} loses all files`);
      else follower.kill();
      follower.start();
    });
  }

  /** The holder of a lock hangs. An operator ends its session just as its server loses the leader. */
  #endHeldSession(): void {
    const ensemble = this.#ensemble;
    const clients = ensemble.clients.filter(({ session }) => session?.isEstablished);
    if (clients.length === 0) return;
    this.#chance.pick(clients).hangWithLock(this.#parameters.tickMs / 4, ({ id, server }) => {
      const [own, leader] = [ensemble.server(serverOf(server)), ensemble.leader()];
      if (this.#isOver || leader === undefined) return;
      for (const link of ensemble.quorumLinks([own, leader])) ensemble.network.reset(link);
      askToExpire(leader, id);
    });
  }

  #lasting(end: () => void): void {
    this.#ensemble.scheduler.after(this.#chance.exponential(this.#parameters.faultMs), end);
  }

  #others(some: readonly SimHost[]): SimHost[] {
    return this.#ensemble.network.hosts.filter((host) => !some.includes(host));
  }

  #serverHosts(): SimHost[] {
    return this.#ensemble.servers.map((server) => server.host);
  }

  #otherServers({ host }: SimServer): SimHost[] {
    return this.#serverHosts().filter((other) => other !== host);
  }

  #cut(bothWays: boolean): void {
    const hosts = this.#serverHosts();
    // Mostly between servers: clients are many.
    const from = this.#chance.pick(hosts);
    const to = this.#chance.pick(this.#chance.happens(0.8) ? hosts : this.#ensemble.network.hosts);
    if (from !== to) this.#separate([from], [to], bothWays);
  }

  #partition(bothWays: boolean): void {
    const hosts = this.#chance.shuffled(this.#ensemble.network.hosts);
    const side = hosts.slice(0, this.#chance.whole(1, hosts.length - 1));
    this.#separate(side, this.#others(side), bothWays);
  }

  /**
   * Cut off from all machines, or only from the other servers. Then its clients still send it requests that
   * it cannot do.
   */
  #isolate(server: SimServer): void {
    const { host } = server;
    const others = this.#chance.happens(0.5) ? this.#otherServers(server) : this.#others([host]);
    this.#separate([host], others, true);
  }

  /**
   * Cuts a leader off from the other servers. Its clients still reach it, so it logs what nobody else has.
   */
  #isolateUntilElection(leader: SimServer | undefined): void {
    if (leader === undefined || this.#formerLeader !== null) return;
    const { network, scheduler } = this.#ensemble;
    this.#formerLeader = leader;
    this.#each([leader.host], this.#otherServers(leader), true, (from, to) => network.cut(from, to));
    const { tickMs, syncLimit, initLimit } = this.#parameters;
    scheduler.after(2 * tickMs * (syncLimit + initLimit), () => {
      if (this.#formerLeader === leader) this.#reconnect(leader);
    });
  }

  /** The new leader needs the former one for a quorum, and so hears of newer data before its epoch begins. */
  #onElected(leader: SimServer): void {
    for (const deliver of this.#lateWrites.splice(0)) deliver();
    const former = this.#formerLeader;
    if (former === null || former === leader) return;
    this.#reconnect(former);
    const others = this.#otherServers(leader).filter((host) => host !== former.host);
    const needed = Math.floor(this.#ensemble.servers.length / 2) - 1;
    this.#separate([leader.host], this.#chance.shuffled(others).slice(needed), true);
  }

  #reconnect(former: SimServer): void {
    const { network } = this.#ensemble;
    this.#formerLeader = null;
    this.#each([former.host], this.#otherServers(former), true, (from, to) => network.heal(from, to));
  }

  /**
   * Parts the servers into so many sides that none has a quorum, for longer than it takes them to serve reads
   * only.
   */
  #scatter(): void {
    const { network, servers } = this.#ensemble;
    const sides = this.#chance.whole(2, servers.length);
    const sideOf = new Map(servers.map((server) => [server, this.#chance.whole(1, sides)]));
    const hasQuorum = [...sideOf.values()].some((side) =>
      this.#ensemble.isQuorum(new Set(servers.filter((one) => sideOf.get(one) === side).map(({ id }) => id)))
    );
    const cuts = servers.flatMap((from) =>
      servers.filter((to) => from !== to && (hasQuorum || sideOf.get(from) !== sideOf.get(to)))
        .map((to) => [from.host, to.host] as const)
    );
    for (const [from, to] of cuts) network.cut(from, to);
    this.#ensemble.scheduler.after(this.#chance.between(...noQuorumMs), () => {
      for (const [from, to] of cuts) network.heal(from, to);
    });
  }

  #separate(some: readonly SimHost[], others: readonly SimHost[], bothWays: boolean): void {
    const { network } = this.#ensemble;
    this.#each(some, others, bothWays, (from, to) => network.cut(from, to));
    this.#lasting(() => this.#each(some, others, bothWays, (from, to) => network.heal(from, to)));
  }

  #each(
    some: readonly SimHost[],
    others: readonly SimHost[],
    bothWays: boolean,
    act: (from: SimHost, to: SimHost) => void,
  ): void {
    for (const from of some) {
      for (const to of others) {
        act(from, to);
        if (bothWays) act(to, from);
      }
    }
  }

  #slowLink(): void {
    const { network } = this.#ensemble;
    const link = network.link(this.#chance.pick(this.#serverHosts()), this.#chance.pick(this.#serverHosts()));
    link.latencyMs = this.#chance.between(link.usualLatencyMs, this.#parameters.tickMs * 2);
    this.#lasting(() => link.latencyMs = link.usualLatencyMs);
  }

  #reset(): void {
    const { network } = this.#ensemble;
    const host = this.#chance.pick(network.hosts);
    const endpoints = [...host.endpoints].filter(({ peer }) => peer !== undefined);
    if (endpoints.length > 0) network.reset(this.#chance.pick(endpoints));
  }

  #sendGarbage(server: SimServer): void {
    const { host, process } = this.#foreignMachine;
    const chance = this.#chance;
    const bytes = new Uint8Array(chance.whole(1, garbageBytesMax)).map(() => chance.uint32());
    // The beginning of something sensible gets further in: a length, a version of the election handshake, or
    // neither.
    const head = chance.pick([[0, 0, 0, chance.whole(0, 40)], [255, 255, 255, 255, 255, 255, 0, 0], []]);
    bytes.set(head.slice(0, bytes.length));
    this.#ensemble.network.for(process, host).dial(
      server.host.name,
      chance.pick(Object.values(ports)),
      1000,
      (socket) => {
        socket.write(bytes);
        this.#lasting(() => chance.happens(0.5) ? socket.end() : socket.destroy());
        return { onData() {}, onDrain() {}, onClose() {} };
      },
    ).catch(() => {});
  }

  #pickWorker(): SimWorker | undefined {
    const workers = this.#ensemble.servers.flatMap((server) => server.workers);
    return workers.length > 0 ? this.#chance.pick(workers) : undefined;
  }

  #pause(process: SimProcess | null): void {
    if (process === null) return;
    process.pause();
    this.#lasting(() => process.resume());
  }

  #pauseClient(): void {
    const { clientProcesses } = this.#ensemble;
    if (clientProcesses.length === 0) return;
    const process = this.#chance.pick(clientProcesses);
    process.pause();
    this.#lasting(() => process.resume());
  }

  #cutPower(server: SimServer, loss?: "everything"): void {
    const { sectorLoss } = this.#parameters;
    if (loss === undefined && sectorLoss) this.#ensemble.mayRefuse.add(server.id);
    const wasOn = server.isOn;
    server.cutPower(
      loss ?? (sectorLoss ? "sectors" : this.#chance.pick(["order", "order", "everything"] as const)),
    );
    // One that was on is started by the rule for all that end.
    if (!wasOn && server.refusal === null) this.#lasting(() => server.start());
  }

  #failDisk(server: SimServer, operation: "fsync" | "write" | "read", code: DiskErrorCode): void {
    let left = this.#chance.whole(1, 3);
    server.diskFault = (call) => {
      if (call.operation !== operation || left === 0) return null;
      left--;
      this.#ensemble.mayRefuse.add(server.id);
      return code;
    };
    this.#lasting(() => server.diskFault = null);
  }

  /** Far beyond syncLimit. */
  #hangSync({ diskTimes }: SimServer): void {
    const { tickMs, syncLimit } = this.#parameters;
    diskTimes.nextSyncMs = 3 * tickMs * syncLimit;
  }

  /**
   * The server's memory gets ahead of its disk. Often the power fails meanwhile, of that machine or of all.
   */
  #slowDisk(server: SimServer): void {
    const { nowMs, scheduler, servers } = this.#ensemble;
    const forMs = this.#chance.between(0, slowDiskMsMax);
    const [how, untilMs] = [this.#chance.pick([100, Infinity, "changes", "all"] as const), nowMs + forMs];
    if (typeof how === "number") server.diskTimes.slowed = { byMs: how, untilMs };
    else server.diskTimes.hung = { calls: how, untilMs };
    const withoutPower = this.#chance.pick([[], [server], servers]);
    scheduler.after(this.#chance.between(0, forMs), () => {
      if (!this.#isOver) { for (const each of withoutPower) this.#cutPower(each); }
    });
  }

  #fillDisk(server: SimServer): void {
    server.disk.capacityBytes = server.disk.usedBytes + this.#chance.whole(0, 16_384);
    this.#lasting(() => server.disk.capacityBytes = Infinity);
  }

  /**
   * Asks for a change of the membership, by way of some client: servers leave, come back, or lose their
   * votes.
   */
  #reconfigure(): void {
    const { clients, membership, servers } = this.#ensemble;
    const session = clients.map((client) => client.session).find((one) => one?.isEstablished === true);
    if (session === null || session === undefined) return;
    const share = this.#chance.happens(0.3) ? 0.5 : 0;
    const picked = this.#chance.pick(servers);
    const joining: string[] = [];
    const leaving: number[] = [];
    for (const server of servers) {
      if (server !== picked && !this.#chance.happens(share)) continue;
      const { id } = server;
      const isMember = membership.servers.some((member) => member.id === id);
      if (isMember && this.#chance.happens(0.5)) leaving.push(id);
      else joining.push(this.#letIn(server));
    }
    session.submit({
      kind: "reconfig",
      path: "",
      joining: joining.join() || null,
      leaving: leaving.join() || null,
    });
  }

  /** @returns The line by which a server is to join; an operator starts one that is no member. */
  #letIn(server: SimServer): string {
    const own = serverLine(server.id, this.#chance.happens(0.3) ? "observer" : "participant");
    this.#startNonMember(server, own);
    return own;
  }

  /** An operator starts servers that are no members, as a change that is not committed may need them. */
  startNonMembers(): void {
    for (const server of this.#ensemble.servers) {
      this.#startNonMember(server, serverLine(server.id, "participant"));
    }
  }

  #startNonMember(server: SimServer, own: string): void {
    if (!(server.refusal instanceof ConfigError)) return;
    this.#ensemble.writeIn(server, own);
    server.start();
  }
}
