import { catchDiskError } from "../base/disk.ts";
import type { Logger } from "../base/log.ts";
import type { ElectionMembership } from "../consensus/election_host.ts";
import type { EnsembleConfig } from "../config/server_config.ts";
import { JuteReader } from "../jute/reader.ts";
import { OpCode } from "../protocol/op_code.ts";
import { txnHeaderBytes, txnTypeOf } from "../protocol/txn.ts";
import { zxidToHex } from "../protocol/zxid.ts";
import {
  type EnsembleMember,
  findMember,
  formatMembership,
  formatServerLine,
  isWildcard,
  makeQuorum,
  type Membership,
  votersOf,
  weightOf,
} from "../quorum/membership.ts";
import { MembershipTextError, parseMembershipText } from "../quorum/membership_text.ts";
import type { Quorum, ServerId } from "../quorum/quorum.ts";
import type { DiskWork, WorkDone } from "../storage/disk_work.ts";
import { DynamicConfig } from "../storage/dynamic_config.ts";
import type { LoggedEntry } from "../consensus/committed_log.ts";

export interface MembershipTrackerOptions {
  readonly self: ServerId;
  readonly config: EnsembleConfig;
  /** Absolute path of zoo.cfg. If undefined, membership changes are kept in memory only. */
  readonly zooCfg: string | undefined;
  readonly logger: Logger;
  /** Runs the disk work synchronously. @throws {DiskError} */
  writeAtStart(work: DiskWork): void;
  /** See `Database.writeOtherFiles`. */
  write(work: DiskWork, holdsLog: boolean, done: WorkDone): void;
  /**
   * Called if a proposed membership cannot be written. It stays in force until a restart, but must not be
   * acked.
   */
  onRefused(): void;
}

/**
 * The members of the ensemble, as one server knows them: the committed membership, and a newer one that was
 * proposed. The newer one may be committed elsewhere already, so commits and elections need a quorum of both
 * (QuorumPeer's quorumVerifier and lastSeenQuorumVerifier).
 *
 * Without `reconfigEnabled` both are always the server list of zoo.cfg.
 */
export class MembershipTracker {
  readonly isChangeable: boolean;
  /** True if this server's line has a wildcard host. It stays true once the server learns its address. */
  readonly listensOnAllAddresses: boolean;
  readonly #options: MembershipTrackerOptions;
  readonly #self: ServerId;
  readonly #logger: Logger;
  readonly #files: DynamicConfig | null;
  #committed: Membership;
  #lastSeen: Membership;
  /** True if the last seen membership is on disk or being written, so the next start will know it. */
  #isLastSeenKept = true;
  /**
   * The membership in the data, while it is unknown if data and zoo.cfg belong to the same ensemble. Null
   * once that is known, or if the data has none.
   */
  #remembered: Membership | null = null;
  /**
   * This server's latest entry in a committed membership or, if it has had none yet, its entry in the
   * proposed one. The server keeps using these addresses while it is not a member.
   */
  #ownLast: EnsembleMember | undefined;

  constructor(options: MembershipTrackerOptions) {
    const { self, config, zooCfg, logger } = options;
    this.#options = options;
    this.#self = self;
    this.#logger = logger;
    this.isChangeable = config.reconfigEnabled;
    this.#committed = config.membership;
    this.#lastSeen = config.reconfigEnabled ? config.lastSeen ?? config.membership : config.membership;
    this.#ownLast = this.own ?? findMember(this.#lastSeen, self);
    this.listensOnAllAddresses = hasWildcard(this.#ownLast);
    if (this.isChangeable && this.listensOnAllAddresses) {
      logger.warn("This server lists itself by an address that no other server can connect to", {
        line: `server.${self}=${formatServerLine(this.#ownLast!)}`,
        effect:
          "with reconfigEnabled=true a leader sends its member list to all servers, which may then be unable to reach it",
        remedy:
          "use this machine's name or address, and set quorumListenOnAllIPs=true to listen on all addresses",
      });
    }
    this.#files = config.reconfigEnabled && zooCfg !== undefined ? new DynamicConfig(zooCfg, self) : null;
  }

  get committed(): Membership {
    return this.#committed;
  }

  /** The newest proposed membership, or the committed one. */
  get lastSeen(): Membership {
    return this.#lastSeen;
  }

  /** A proposed membership is not committed yet. */
  get isChanging(): boolean {
    return this.#lastSeen !== this.#committed;
  }

  /**
   * The quorum of the committed membership and, during a reconfiguration, the quorum of the last seen
   * membership. A leader needs both.
   */
  get quorums(): Quorum[] {
    const committed = makeQuorum(this.#committed);
    return this.isChanging ? [committed, makeQuorum(this.#lastSeen)] : [committed];
  }

  /** This server in the committed membership; undefined if it is not a member. */
  get own(): EnsembleMember | undefined {
    return findMember(this.#committed, this.#self);
  }

  /** Like {@link own}, but a non-member gets its last membership entry, or the entry that it started with. */
  get ownLast(): EnsembleMember | undefined {
    return this.#ownLast;
  }

  /** Finds a server in the committed or the last seen membership. */
  find(server: ServerId): EnsembleMember | undefined {
    return findMember(this.#committed, server) ?? findMember(this.#lastSeen, server) ??
      (server === this.#self ? this.#ownLast : undefined);
  }

  /** The hosts of all servers in either membership. */
  get hosts(): string[] {
    const servers = [...this.#committed.servers, ...this.#lastSeen.servers];
    return [...new Set(servers.flatMap(({ addresses }) => addresses.map(({ host }) => host)))];
  }

  toElectionMembership(): ElectionMembership {
    const committed = this.#committed;
    const self = this.#self;
    return {
      self,
      selfVotes: votersOf(committed).some((server) => server.id === self),
      selfObserves: this.own?.observer === true,
      quorums: this.quorums,
      weightOf: (server) => weightOf(committed, server),
      configText: formatMembership(committed),
    };
  }

  /** True if an election could make a server the leader ({@link ElectionMembership.weightOf}). */
  mayLead(server: ServerId): boolean {
    return weightOf(this.#committed, server) > 0;
  }

  /**
   * Adopts the membership in the loaded tree as the last seen one, if it is newer than the membership in the
   * configuration files.
   *
   * The membership takes effect at once, unless an operator wrote the servers into zoo.cfg. Then the data may
   * be from another ensemble, whose servers cannot be reached. In that case the membership takes effect only
   * once another server sends an older one: that server has not heard of the newer membership, so its quorum
   * may be too small.
   *
   * The write to disk blocks, since the server is still starting. If the write fails, the membership stays in
   * effect in memory until the next start.
   */
  remember(membership: Membership, isSetByOperator: boolean): void {
    if (!this.isChangeable || membership.version <= this.#lastSeen.version) return;
    if (isSetByOperator) return void (this.#remembered = membership);
    this.#lastSeen = membership;
    const error = catchDiskError(() =>
      this.#files && this.#options.writeAtStart(this.#files.propose(membership))
    );
    this.#isLastSeenKept = error === null;
    this.#logError(error);
  }

  /**
   * The membership for `/zookeeper/config` in the tree. It is never older than the one in the data, so that
   * the next snapshot has it too.
   *
   * @param isServing While clients can read the tree, it must not show a membership that may never be
   *   committed. A server that cannot write a proposed membership to its configuration files stops serving.
   *   Its tree then contains all txns of its log, and shows the proposed membership.
   */
  visibleMembership(isServing: boolean): Membership {
    return this.#remembered ?? (isServing || this.#isLastSeenKept ? this.#committed : this.#lastSeen);
  }

  /** Copies zoo.cfg before a reconfiguration rewrites it. @throws {DiskError} */
  backUp(): void {
    if (this.#files !== null) this.#options.writeAtStart(this.#files.backUp());
  }

  /**
   * Records a newly proposed membership. It is in force from now on, and is made durable before the next txn.
   */
  propose(membership: Membership): void {
    if (!this.isChangeable || membership.version < this.#lastSeen.version) return;
    this.#setLastSeen(membership);
  }

  /**
   * Adopts the leader's membership as the last seen one, and makes it durable before the next epoch is
   * written. A proposed membership that the leader does not know was never committed, so it is discarded
   * together with its txn. (QuorumPeer.setLastSeenQuorumVerifier)
   */
  adopt(membership: Membership): void {
    const { version } = membership;
    if (!this.isChangeable || version < this.#committed.version) return;
    this.#remembered = null;
    if (version !== this.#committed.version) return this.#setLastSeen(membership);
    if (!this.isChanging) return;
    this.#lastSeen = this.#committed;
    this.#isLastSeenKept = true;
    this.#persistLastSeen(this.#files?.withdraw());
  }

  /**
   * A membership is committed. From now on only this one counts.
   *
   * Its files are written in the background. Without them, the next start finds it in the txn log.
   *
   * @returns True if it is new.
   */
  commit(membership: Membership): boolean {
    if (!this.isChangeable || membership.version <= this.#committed.version) return false;
    this.#committed = membership;
    this.#ownLast = this.own ?? this.#ownLast;
    const remembered = this.#remembered;
    this.#remembered = null;
    if (this.#lastSeen.version <= membership.version) {
      this.#lastSeen = membership;
      this.#isLastSeenKept = true;
    }
    this.#logger.info("The membership changed", {
      version: `0x${zxidToHex(membership.version)}`,
      voters: votersOf(membership).map(({ id }) => id).join(", "),
      servers: membership.servers.length,
    });
    const newer = remembered !== null && remembered.version > this.#lastSeen.version ? remembered : null;
    if (newer !== null) [this.#lastSeen, this.#isLastSeenKept] = [newer, true];
    if (this.#files === null) return true;
    const work = storeCommitted(this.#files, membership, newer, !this.isChanging);
    this.#options.write(work, false, (error) => {
      if (error !== null && this.#lastSeen === newer) this.#isLastSeenKept = false;
      this.#logError(error);
    });
    return true;
  }

  /**
   * Parses a membership that another server sent. If this server's own line has a wildcard address, to which
   * others cannot connect, this server adopts the address that the other server lists for it.
   *
   * @returns Null, with a log line, if the text is not a valid membership.
   */
  read(text: string, from: ServerId): Membership | null {
    try {
      const membership = parseMembershipText(text);
      this.#learnOwnAddress(findMember(membership, this.#self), from);
      return membership;
    } catch (error) {
      if (!(error instanceof MembershipTextError)) throw error;
      this.#logger.warn("A server sent an invalid configuration", { from, reason: error.message });
      return null;
    }
  }

  /**
   * @returns The membership of a reconfiguration's txn; null for every other txn, and if it cannot be read.
   */
  readProposedMembership({ bytes, start, end }: LoggedEntry, from: ServerId): Membership | null {
    if (txnTypeOf(bytes, start) !== OpCode.reconfig) return null;
    const reader = new JuteReader(bytes, start + txnHeaderBytes, end);
    reader.string();
    const data = reader.buffer();
    return data === null ? null : this.read(new TextDecoder().decode(data), from);
  }

  #learnOwnAddress(reported: EnsembleMember | undefined, from: ServerId): void {
    const { own } = this;
    if (!this.isChangeable || this.isChanging || own === undefined || !hasWildcard(own)) return;
    if (reported === undefined || hasWildcard(reported)) return;
    const servers = this.#committed.servers.map((server) =>
      server === own ? { ...own, addresses: reported.addresses } : server
    );
    this.#committed = this.#lastSeen = { ...this.#committed, servers };
    this.#ownLast = this.own;
    this.#logger.info(
      "Learned this server's address from another server, and will advertise it from now on",
      {
        address: reported.addresses[0].host,
        from,
      },
    );
  }

  #setLastSeen(membership: Membership): void {
    // The same version again means that the disk refused it the first time.
    if (membership.version === this.#lastSeen.version && this.#isLastSeenKept) return;
    this.#lastSeen = membership;
    this.#isLastSeenKept = true;
    this.#persistLastSeen(this.#files?.propose(membership));
  }

  #persistLastSeen(work: DiskWork | undefined): void {
    if (work === undefined) return;
    const membership = this.#lastSeen;
    this.#options.write(work, true, (error) => {
      if (error === null) return;
      if (this.#lastSeen === membership && this.isChanging) this.#isLastSeenKept = false;
      this.#logError(error);
      this.#options.onRefused();
    });
  }

  #logError(error: Error | null): void {
    if (error === null) return;
    this.#logger.error("The new membership cannot be written to disk", {
      error: error.message,
      remedy:
        "the server must be able to replace zoo.cfg, and to create files beside it. In a container, mount its directory, not the single file",
    });
  }
}

/**
 * @param newer A proposed membership that is not on disk yet. A crash must not leave only `membership` there.
 */
function* storeCommitted(
  files: DynamicConfig,
  membership: Membership,
  newer: Membership | null,
  isLast: boolean,
): DiskWork {
  if (newer !== null) yield* files.propose(newer);
  yield* files.commit(membership, isLast);
}

function hasWildcard(server: EnsembleMember | undefined): boolean {
  return server?.addresses.some(({ host }) => isWildcard(host)) === true;
}
