import { expect, test } from "bun:test";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { fileURLToPath } from "node:url";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { makeZxid, type Zxid } from "../../../src/protocol/zxid.ts";
import { Majority } from "../../../src/quorum/majority.ts";
import { votesInAny } from "../../../src/quorum/quorum.ts";
import { LeaderProtocol, type LeaderProtocolEffects } from "../../../src/consensus/leader_protocol.ts";
import type { LearnerIntroduction } from "../../../src/consensus/leader_protocol_host.ts";
import type { LearnerProgress } from "../../../src/consensus/learner_progress.ts";
import { option, plain, quorum, show, zxid } from "../../kit/replication/zab.ts";
import { runScript } from "./script.ts";

/** A leader whose effects become lines of text. Its learners are found by the names of their connections. */
class ScriptedLeader implements LeaderProtocolEffects {
  readonly protocol: LeaderProtocol;
  nowMs = 0;
  /** The newest txn in the leader's tree. */
  applied = Infinity;
  readonly #learners = new Map<string, LearnerProgress>();
  /** Learners that need no snapshot. */
  readonly #byDiff: readonly number[];
  #lines: string[] = [];

  constructor(words: readonly string[]) {
    const [self] = plain(words);
    const quorums = option(words, "of")!.split("+").map(quorum);
    this.#byDiff = (option(words, "byDiff") ?? "").split(",").map(Number);
    this.protocol = new LeaderProtocol({
      self: Number(self),
      acceptedEpoch: Number(option(words, "accepted")),
      currentEpoch: Number(option(words, "current")),
      lastZxid: zxid(option(words, "zxid")!),
      quorums,
      tickMs: 100,
      initLimitTicks: 10,
      syncLimitTicks: 5,
      configVersion: zxid(option(words, "config") ?? "0.0"),
      nowMs: 0,
      concurrentSnapshotSyncsMax: Number(option(words, "snapshotSyncs") ?? 10),
      concurrentDiffSyncsMax: Number(option(words, "diffSyncs") ?? 100),
      isMember: (id) => id >= 0 && id < 100,
      mayLead: (id) => votesInAny(quorums, id) && id !== Number(option(words, "never")),
      isUnapplied: (zxid) => zxid > this.applied,
    }, this);
  }

  take(): string[] {
    return this.#lines.splice(0);
  }

  learner(link: string): LearnerProgress {
    const learner = this.#learners.get(link);
    if (learner === undefined) throw new Error(`no such learner: ${link}`);
    return learner;
  }

  connect(link: string): LearnerProgress {
    const learner = this.protocol.onConnected(this.#learners.size + 1, this.nowMs);
    this.#learners.set(link, learner);
    return learner;
  }

  acceptEpoch(epoch: number, onStaged: () => void, then: (nowMs: number) => void): void {
    this.#lines.push(`accept epoch ${epoch}`);
    onStaged();
    this.#write(then);
  }

  skipToEpoch(epoch: number): void {
    this.#lines.push(`skip to epoch ${epoch}`);
  }

  /** With a slow disk: ends the write of an epoch. */
  unwritten: ((nowMs: number) => void) | null = null;

  beginEpoch(epoch: number, then: (nowMs: number) => void): void {
    this.#lines.push(`begin epoch ${epoch}`);
    this.#write(then);
  }

  #write(then: (nowMs: number) => void): void {
    if (this.unwritten === null) then(this.nowMs);
    else this.unwritten = then;
  }

  sendLeaderInfo(learner: LearnerProgress, epoch: number): void {
    this.#tell(learner, `LEADERINFO ${epoch}.0`);
  }

  synchronize(learner: LearnerProgress): void {
    learner.isSentSnapshot = !this.#byDiff.includes(learner.serverId);
    this.#tell(learner, "history and NEWLEADER");
  }

  establish(epoch: number): void {
    this.#lines.push(`serve in epoch ${epoch}`);
  }

  sendUpToDate(learner: LearnerProgress): void {
    this.#tell(learner, "UPTODATE");
  }

  ping(learner: LearnerProgress): void {
    this.#tell(learner, "PING");
  }

  sendLeaderAck(learner: LearnerProgress, zxid: Zxid): void {
    this.#tell(learner, `LEADERACK ${show(zxid)}`);
  }

  explainWait(learner: LearnerProgress, zxid: Zxid): void {
    this.#lines.push(`log that ${this.#name(learner)} waits for ${show(zxid)}`);
  }

  confirmed(round: number): void {
    this.#lines.push(`confirmed in round ${round}`);
  }

  drop(learner: LearnerProgress, reason: string): void {
    this.#lines.push(`drop ${this.#name(learner)}: ${reason}`);
  }

  stepDown(reason: string): void {
    this.#lines.push(`step down: ${reason}`);
  }

  /** The same to several learners is one line. */
  #tell(learner: LearnerProgress, what: string): void {
    const last = this.#lines.at(-1);
    if (last?.startsWith(`${what} to `)) {
      this.#lines[this.#lines.length - 1] = `${last}, ${this.#name(learner)}`;
    } else this.#lines.push(`${what} to ${this.#name(learner)}`);
  }

  #name(learner: LearnerProgress): string {
    for (const [name, one] of this.#learners) if (one === learner) return name;
    throw new Error("this learner never connected");
  }
}

function introduction(serverId: number, isObserver = false): LearnerIntroduction {
  return {
    serverId,
    isObserver,
    isApache: false,
    takesLeaderAcks: true,
    acceptedEpoch: 0,
    configVersion: 0,
    isBehind: false,
  };
}

test("a leader does what leader_protocol.txt says", () => {
  let leader = new ScriptedLeader(["leader", "1", "of=1", "accepted=0", "current=0", "zxid=0.0"]);
  const failures = runScript(
    fileURLToPath(new URL("leader_protocol.txt", import.meta.url)),
    (command, words) => {
      const [verb, link, ...rest] = words;
      switch (verb) {
        case "leader":
          leader = new ScriptedLeader(words);
          leader.protocol.start(0);
          break;
        case "connect":
          leader.connect(link);
          break;
        case "follower":
        case "observer":
          leader.protocol.onInfo(leader.connect(link), {
            serverId: Number(/^-?\d+/.exec(link)![0]),
            isObserver: verb === "observer",
            isApache: rest.includes("apache"),
            takesLeaderAcks: !rest.includes("apache") && !rest.includes("older"),
            acceptedEpoch: Number(option(rest, "accepted") ?? 0),
            configVersion: zxid(option(rest, "config") ?? "0.0"),
            isBehind: rest.includes("behind"),
          }, leader.nowMs);
          break;
        case "again":
          leader.protocol.onInfo(leader.learner(link), introduction(Number(link)), leader.nowMs);
          break;
        case "ACKEPOCH":
          leader.protocol.onAckEpoch(
            leader.learner(link),
            zxid(option(rest, "zxid")!),
            Number(option(rest, "current")),
            leader.nowMs,
            option(rest, "durable") === undefined ? null : zxid(option(rest, "durable")!),
          );
          break;
        case "ACK":
          leader.protocol.onNewLeaderAck(leader.learner(link), zxid(rest[0]), leader.nowMs);
          break;
        case "joins": {
          const learner = leader.connect(link);
          leader.protocol.onInfo(learner, introduction(Number(link)), leader.nowMs);
          leader.protocol.onAckEpoch(learner, 0, 0, leader.nowMs);
          leader.protocol.onNewLeaderAck(learner, makeZxid(leader.protocol.epoch, 0), leader.nowMs);
          break;
        }
        // Learners that introduce themselves and ack the epoch, one after another.
        case "observers": {
          const [first, last] = link.split("-").map(Number);
          for (let serverId = first; serverId <= last; serverId++) {
            const learner = leader.connect(String(serverId));
            leader.protocol.onInfo(learner, introduction(serverId, true), leader.nowMs);
            leader.protocol.onAckEpoch(learner, 0, 0, leader.nowMs);
          }
          return leader.take().filter((line) => !line.startsWith("LEADERINFO"));
        }
        case "silent":
          for (let count = 0; count < Number(rest[0]); count++) leader.connect(`${link}${count}`);
          break;
        case "close":
          leader.protocol.onClosed(leader.learner(link));
          break;
        case "heard":
          for (const name of [link, ...rest]) leader.protocol.onHeard(leader.learner(name), leader.nowMs);
          break;
        case "confirm":
          leader.protocol.check.start();
          break;
        case "durable":
          leader.protocol.onDurable(zxid(link));
          break;
        case "applied":
          leader.applied = zxid(link);
          leader.protocol.synchronizeQueued();
          break;
        case "moves":
          leader.learner(link).unansweredMoves = Number(rest[0]);
          break;
        case "told":
          return [show(leader.protocol.highestTold)];
        case "queued-ack": {
          const acked = leader.protocol.findQueuedAck(leader.learner(link));
          return [acked < 0 ? "none" : show(acked)];
        }
        case "SICK":
          leader.learner(link).isSick = true;
          break;
        case "slow-disk":
          leader.unwritten = () => {};
          break;
        case "written":
          leader.unwritten!(leader.nowMs);
          break;
        case "pong":
          leader.protocol.onPong(leader.learner(link));
          break;
        case "PROPOSAL":
          leader.learner(link).onProposal(zxid(rest[0]), 100, leader.nowMs);
          break;
        case "acked":
          leader.learner(link).onAck(zxid(rest[0]), leader.nowMs);
          break;
        case "membership":
          leader.protocol.setMembership(link.split("+").map(quorum), zxid(option(rest, "config") ?? "0.0"));
          break;
        case "paused":
          leader.protocol.onPause(Number(link));
          break;
        case "at":
          leader.nowMs = Number(link);
          leader.protocol.onTimer(leader.nowMs, zxid(option(rest, "held") ?? "9.9"));
          break;
        case "alone":
          return [leader.protocol.isWithoutFollowers ? "yes" : "no"];
        case "state": {
          const { epoch, phaseName, deadlineMs } = leader.protocol;
          const learners = [...leader.protocol.learners()].map((learner) =>
            `${learner.serverId} ${learner.phase}`
          );
          return [
            `epoch ${epoch}, ${phaseName}, next look at ${deadlineMs}`,
            `learners: ${learners.join(", ") || "none"}`,
          ];
        }
        default:
          throw new Error(`unknown command: ${command}`);
      }
      return leader.take();
    },
    () => leader.protocol,
  );
  expect(failures).toEqual([]);
});

/**
 * Learners connect, disconnect, answer and delay in any order. The test counts by itself that the new epoch
 * is above all that a quorum had accepted, that it begins when a quorum has accepted it, and that the leader
 * serves when a quorum has its history.
 */
slowTest(
  "each step of a protocol waits for its quorum and for nothing else, whatever the learners do",
  () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = seededRandom(seed);
      const voters = Array.from({ length: 1 + 2 * randomBelow(random, 3) }, (_, index) => index + 1);
      const servers = [...voters, 8, 9];
      const majority = (set: ReadonlySet<number>) =>
        2 * voters.filter((voter) => voter === 1 || set.has(voter)).length > voters.length;
      const told = new Map<number, number>();
      const accepted = new Set<number>();
      const synced = new Set<number>();
      let [chosen, begun, served] = [false, false, false];
      let steppedDown = false;
      const wanted = { chosen: false, begun: false, served: false };

      const learners = new Map<LearnerProgress, { readonly server: number; readonly observes: boolean }>();
      const leader: LeaderProtocol = new LeaderProtocol({
        self: 1,
        acceptedEpoch: 3,
        currentEpoch: 3,
        lastZxid: makeZxid(3, 7),
        quorums: [new Majority(voters)],
        tickMs: 100,
        initLimitTicks: 10,
        syncLimitTicks: 5,
        configVersion: 0,
        isUnapplied: () => false,
        nowMs: 0,
        concurrentSnapshotSyncsMax: 10,
        concurrentDiffSyncsMax: 100,
        isMember: (id) => id !== 8,
        mayLead: (id) => voters.includes(id),
      }, {
        acceptEpoch: (epoch, onStaged, then) => {
          expect(chosen).toBe(false);
          expect(majority(new Set(told.keys()))).toBe(true);
          expect(epoch).toBe(Math.max(3, ...told.values()) + 1);
          chosen = true;
          onStaged();
          then(0);
        },
        skipToEpoch: (epoch) => expect(epoch).toBeGreaterThan(leader.epoch),
        beginEpoch: (_epoch, then) => {
          expect([chosen, begun, majority(accepted)]).toEqual([true, false, true]);
          begun = true;
          then(0);
        },
        sendLeaderInfo: () => expect(chosen).toBe(true),
        synchronize: () => expect(begun).toBe(true),
        establish: () => {
          expect([begun, served, majority(synced)]).toEqual([true, false, true]);
          served = true;
        },
        sendUpToDate: (learner) => {
          expect(served).toBe(true);
          expect(synced.has(learner.serverId) || learners.get(learner)!.observes).toBe(true);
        },
        ping: (learner) => expect(learner.phase).toBe("broadcast"),
        sendLeaderAck: () => {},
        explainWait: () => {},
        confirmed: () => {},
        drop: (learner) => void learners.delete(learner),
        stepDown: () => steppedDown = true,
      });
      const look = () => {
        leader.checkInvariants();
        wanted.chosen ||= majority(new Set(told.keys()));
        wanted.begun ||= wanted.chosen && majority(accepted);
        wanted.served ||= wanted.begun && majority(synced);
        expect([chosen, begun, served]).toEqual([wanted.chosen, wanted.begun, wanted.served]);
      };
      leader.start(0);
      look();
      for (let step = 0; step < 60 && !steppedDown; step++) {
        const all = [...learners];
        const [learner, who] = all.length === 0 ? [] : all[randomBelow(random, all.length)];
        if (learner === undefined || randomBelow(random, 4) === 0) {
          const server = servers[1 + randomBelow(random, servers.length - 1)];
          const observes = server === 9;
          const fresh = leader.onConnected(step, 0);
          learners.set(fresh, { server, observes });
          const acceptedEpoch = randomBelow(random, 7);
          if (!chosen && voters.includes(server) && !observes) {
            told.set(server, Math.max(told.get(server) ?? 0, acceptedEpoch));
          }
          leader.onInfo(fresh, {
            serverId: server,
            isObserver: observes,
            isApache: false,
            takesLeaderAcks: true,
            acceptedEpoch,
            configVersion: 0,
            isBehind: randomBelow(random, 2) === 0,
          }, 0);
        } else if (randomBelow(random, 6) === 0) {
          leader.onClosed(learner);
          learners.delete(learner);
        } else if (learner.phase === "ackEpoch") {
          const counts = randomBelow(random, 3) > 0;
          if (counts && !who!.observes) accepted.add(who!.server);
          leader.onAckEpoch(learner, makeZxid(3, 1 + randomBelow(random, 7)), counts ? 3 : -1, 0);
        } else if (learner.phase === "syncing") {
          const isRight = randomBelow(random, 5) > 0;
          if (isRight && !who!.observes) synced.add(who!.server);
          leader.onNewLeaderAck(learner, makeZxid(leader.epoch, isRight ? 0 : 1), 0);
        }
        look();
      }
    }
  },
);
