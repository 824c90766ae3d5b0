import { hasPrefix } from "../base/bytes.ts";
import { formatHostAndPort } from "../base/host.ts";
import { decodeText } from "../jute/reader.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import {
  computeKeeperApiVersion,
  encodeKeeperFeatures,
  type KeeperAbilities,
  keeperFeatures,
  keeperPaths,
} from "../protocol/keeper_features.ts";
import { MembershipTextError, parseMembershipText } from "../quorum/membership_text.ts";
import type { RequestPath } from "./request_path.ts";

/** The server settings and state that {@link KeeperZnodes} exposes. */
export interface KeeperZnodesOptions {
  abilities(): KeeperAbilities;
  /** Largest write from a client, in bytes. */
  readonly requestBytesMax: number;
  /** The server's availability zone; undefined if none is configured. */
  readonly availabilityZone: string | undefined;
  /** @returns The data of /zookeeper/config. */
  membership(): string;
}

type PathBytes = Pick<RequestPath, "bytes" | "start" | "length">;

/** Computes the data of each virtual znode, by path. Undefined means that this server lacks the znode. */
const dataOf: Readonly<Record<string, (server: KeeperZnodesOptions) => string | Uint8Array | undefined>> = {
  "/keeper/feature_flags": ({ abilities }) => encodeKeeperFeatures(abilities()),
  "/keeper/api_version": ({ abilities }) => String(computeKeeperApiVersion(keeperFeatures(abilities()))),
  "/keeper/max_request_size": ({ requestBytesMax }) => String(requestBytesMax),
  "/keeper/availability_zone": ({ availabilityZone }) => availabilityZone,
  "/keeper/config": ({ membership }) => formatKeeperMembers(membership()),
};

const textEncoder = new TextEncoder();
const folder = textEncoder.encode("/keeper/");

/**
 * Virtual znodes from which ClickHouse reads the features of its server. They are not in the tree: there an
 * Apache server of the same ensemble would show them too, without having those features.
 *
 * A tree may have real znodes at these paths, copied from ClickHouse Keeper or created by a program. Clients
 * see the real ones. Only ClickHouse gets the virtual ones, while it connects.
 */
export class KeeperZnodes {
  readonly #options: KeeperZnodesOptions;

  constructor(options: KeeperZnodesOptions) {
    this.#options = options;
  }

  /** @returns Each feature's name, and whether this server has it. */
  features(): [name: string, isOn: boolean][] {
    return keeperFeatures(this.#options.abilities());
  }

  /**
   * @param isStored The tree has a znode at this path. It hides the virtual one, unless ClickHouse reads that
   *   while it connects.
   * @returns The znode's data; null if there is no virtual znode at this path.
   */
  dataAt(bytes: Uint8Array, start: number, length: number, isStored: boolean): Uint8Array | null {
    const name = decodeKeeperPath(bytes, start, length);
    if (name === null || !Object.hasOwn(dataOf, name) || (isStored && !keeperPaths.has(name))) return null;
    const data = dataOf[name](this.#options);
    return typeof data === "string" ? textEncoder.encode(data) : data ?? null;
  }

  has(path: string): boolean {
    if (!path.startsWith("/keeper")) return false;
    const bytes = textEncoder.encode(path);
    return this.dataAt(bytes, 0, bytes.length, false) !== null;
  }
}

/**
 * True if no client may create a znode at this path. One that is stored already can be changed and deleted.
 */
export function isReserved({ bytes, start, length }: PathBytes): boolean {
  const name = decodeKeeperPath(bytes, start, length);
  return name !== null && keeperPaths.has(name);
}

/** @returns The error code for a write to a znode that does not exist. */
export function chooseMissingZnodeError(path: PathBytes): ErrorCode {
  return isReserved(path) ? ErrorCode.badArguments : ErrorCode.noNode;
}

/** @returns The path if it is below /keeper, else null. The first bytes rule out most paths. */
function decodeKeeperPath(bytes: Uint8Array, start: number, length: number): string | null {
  return hasPrefix(bytes, start, length, folder) ? decodeText(bytes, start, length) : null;
}

/** @returns The members as ClickHouse Keeper lists them: `server.1=host:port;participant;priority`. */
function formatKeeperMembers(membership: string): string {
  try {
    const lines = parseMembershipText(membership).servers.map(({ id, addresses: [address], observer }) => {
      const { host, quorumPort } = address;
      return `server.${id}=${formatHostAndPort(host, quorumPort)};${observer ? "learner" : "participant"};1`;
    });
    return lines.join("\n");
  } catch (error) {
    // A standalone server has no members.
    if (!(error instanceof MembershipTextError)) throw error;
    return "";
  }
}
