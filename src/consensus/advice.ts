/**
 * Works out why a member serves no clients, and what an operator should do next. Each member sends a summary
 * of its data with its votes. So members that reach each other advise from the same facts.
 */
import { timeouts } from "../base/timeouts.ts";
import type { DataSummary } from "../protocol/data_summary.ts";
import type { Notification } from "../protocol/notification.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { chooseBestData } from "./data_order.ts";
import { findNewestTxn, hasAllTxns, lacksCommitted, lacksDecision } from "./history.ts";
import { type ElectionInput, hasQuorum, isLeftBehind, otherVoters } from "./election_input.ts";

export interface Step {
  readonly action:
    | "start"
    /** Create a file named `initialize`, and restart. */
    | "initialize"
    /** Stop all servers, run `zoon backup repair`, and start all again. */
    | "repair"
    /** Stop the server, move `version-2` elsewhere, and start it again. */
    | "move away"
    /** Stop all servers, run `zoon recover-quorum` on one, and start that one. */
    | "recover quorum"
    /** Add the server to the list of members. */
    | "add"
    /** No action is needed: the servers recover by themselves. */
    | "wait";
  readonly servers: readonly ServerId[];
}

export interface Advice {
  readonly cause:
    | "missing servers"
    /** A majority of the voters is empty, and will soon start a new ensemble. */
    | "new ensemble"
    /** All voters are connected, and none has every committed txn. */
    | "lost data"
    | "other history"
    /** A leader's member list does not include this server. */
    | "not a member"
    /** An operator has let the other servers continue without this server. */
    | "left behind"
    | "election";
  /** The voters that are missing, or the servers with a different history or member list. */
  readonly about: readonly ServerId[];
  readonly next: Step;
  /** The step that replaces {@link next} if the missing servers are lost for good. */
  readonly ifLost?: Step;
}

const wait: Step = { action: "wait", servers: [] };

/** The rules of `eligibility.ts` that the advice depends on. */
export interface Rules {
  refuses(vote: Notification): boolean;
  /** True if this server is a candidate in a new ensemble, and no server has reported earlier data. */
  readonly isBootstrapping: boolean;
  /** True if this server would begin a new ensemble with the senders of these votes. */
  areAllNew(votes: ReadonlyMap<ServerId, Notification>): boolean;
}

/** Computes the advice for `decideEligibility`. */
export function advise(input: ElectionInput, rules: Rules): Advice {
  const { data, membership, nowMs } = input;
  const id = membership.self;
  const election: Advice = { cause: "election", about: [], next: wait };
  if (input.state !== "LOOKING") return election;
  // Ignore old votes even if the connection is up: a paused server keeps its connection.
  const present = new Map(
    [...input.heard].filter(([, { isLinked, atMs }]) => isLinked && atMs >= input.idleSinceMs),
  );
  const elsewhere = isLeftBehind(input, data.currentEpoch, data) ? input.elsewhere!.member : null;
  for (const [server, { vote, hasLedOtherHistory }] of present) {
    const isRefused = data.state === "whole"
      ? hasLedOtherHistory
      : vote.state === "LEADING" && rules.refuses(vote);
    if (isRefused || server === elsewhere) {
      return adviseUnableToJoin(input, server, vote.data, server === elsewhere);
    }
  }
  const heard = [...present.values()];
  if (heard.some(({ vote }) => vote.state === "LEADING" && vote.data?.currentEpoch === vote.peerEpoch)) {
    return election;
  }
  const missing = otherVoters(membership).filter((voter) => !present.has(voter));
  if (rules.areAllNew(new Map([...present].map(([server, { vote }]) => [server, vote])))) {
    return { cause: "new ensemble", about: missing, next: wait };
  }
  const told = [...new Set(membership.quorums.flatMap((quorum) => quorum.voters))].flatMap((voter) => {
    const summary = voter === id ? data : present.get(voter)?.vote.data;
    return summary === undefined ? [] : [{ id: voter, ...summary, mayLead: membership.weightOf(voter) > 0 }];
  });
  const isQuorum = hasQuorum(membership, [id, ...present.keys()]);
  if (isQuorum && rules.isBootstrapping) return election;
  // An empty or damaged server needs no operator if the others can elect a leader without it.
  const sound = told.filter(({ state, isAcceptedKnown }) => state === "whole" && isAcceptedKnown);
  const needsAll = !hasQuorum(membership, sound.map(({ id }) => id));
  const isSpare = (voter: Voter) =>
    voter.state === "empty" ||
    (voter.state === "damaged" && sound.every((one) => !lacksCommitted(one, voter)));
  const step = chooseNextStep(told.filter((voter) => needsAll || !isSpare(voter)), isQuorum);
  if (missing.length > 0) {
    return {
      cause: "missing servers",
      about: missing,
      next: { action: "start", servers: missing },
      ...(step !== wait && { ifLost: step }),
    };
  }
  const isStuck = heard.every(({ vote, changedMs }) =>
    vote.state === "LOOKING" && nowMs - changedMs >= timeouts.report.stuckMs
  );
  if (step === wait || !isStuck) return election;
  return step.action === "move away"
    ? { cause: "other history", about: step.servers, next: step }
    : { cause: "lost data", about: [], next: step };
}

/**
 * The advice for a member that cannot join a server which has, or had, a leader.
 *
 * @param other The data summary in the vote of `server`; undefined if it sends none.
 * @param isUnlisted True if the member list of `server` does not include this server.
 */
function adviseUnableToJoin(
  { data, membership }: ElectionInput,
  server: ServerId,
  other: DataSummary | undefined,
  isUnlisted: boolean,
): Advice {
  const takes = (own: DataSummary) => other === undefined ? isUnlisted : !lacksCommitted(other, own);
  // With `initialize`, an operator may give up the txns that cannot be read.
  const readable = { ...data, committed: Math.min(data.committed, data.zxid) };
  const action = takes(data) && isUnlisted
    ? "add"
    : !data.isDeclaredNew && data.state === "damaged" && takes(readable)
    ? "initialize"
    : "move away";
  const isDecided = isUnlisted && data.zxid > 0 && lacksDecision(data.history, other?.history ?? []);
  const cause = isDecided ? "left behind" : action === "add" ? "not a member" : "other history";
  return { cause, about: [server], next: { action, servers: [membership.self] } };
}

type Voter = DataSummary & { readonly id: ServerId; readonly mayLead: boolean };

/** @returns The step that lets these voters continue with as much data as possible. */
function chooseNextStep(voters: readonly Voter[], isQuorum: boolean): Step {
  const on = (action: Step["action"], some: readonly Voter[]) =>
    some.length === 0 ? wait : { action, servers: some.map(({ id }) => id) };
  const candidates = voters.filter(({ mayLead }) => mayLead).sort((one, other) => other.id - one.id);
  const best = chooseBestData(candidates);
  if (best === undefined) return wait;
  if (!isQuorum) return best.zxid > 0 ? on("recover quorum", [best]) : wait;
  const whole = candidates.filter(({ state }) => state === "whole");
  const rivalsOf = (one: Voter) => whole.filter((other) => !hasAllTxns(one, other));
  // Of two histories, prefer the one that more servers can accept.
  const fewest = Math.min(...whole.map((one) => rivalsOf(one).length));
  const chosen = chooseBestData(whole.filter((one) => rivalsOf(one).length === fewest));
  const rivals = chosen === undefined
    ? []
    : rivalsOf(chosen).filter((rival) =>
      rival.currentEpoch >= chosen.currentEpoch || lacksCommitted(chosen, rival)
    );
  if (rivals.length > 0) return on("move away", rivals);
  const damaged = chooseBestData(candidates.filter(({ state }) => state === "damaged"));
  if (damaged && whole.every((one) => findNewestTxn(one) < findNewestTxn(damaged))) {
    return on("repair", [damaged]);
  }
  const weak = voters.filter(({ state, isAcceptedKnown }) => state !== "whole" || !isAcceptedKnown);
  if (weak.some(({ isDeclaredNew }) => !isDeclaredNew)) {
    return on(
      "initialize",
      weak.filter(({ isDeclaredNew }) => !isDeclaredNew),
    );
  }
  return on("move away", weak.filter((one) => lacksCommitted(best, one)));
}
