import type { PeerCertificate } from "../../base/network.ts";
import type { AuthId } from "../../protocol/acl.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { CommandFields } from "../command.ts";
import type { Counter } from "../../metrics/counter.ts";

/** A file that is generated while it is being sent. */
export interface ByteStream {
  readonly byteLength: number;
  /**
   * True after the last bytes. If {@link next} returns null and this is false, the stream was stopped early.
   */
  readonly isWhole: boolean;
  /** @returns The next bytes; null after the last. */
  next(): Uint8Array<ArrayBuffer> | null;
  /** Ends the stream early. Must be called if not all bytes are read. */
  stop(): void;
}

/** The server interface shared by the `snapshot` and `restore` commands. */
export interface CommandHost {
  /** The value of `admin.snapshot.enabled` or `admin.restore.enabled`, depending on the command. */
  readonly isEnabled: boolean;
  /** Minimum interval between two runs of the command, in ms (`admin.rateLimiterIntervalInMS`). */
  readonly intervalMs: number;
  readonly errors: Counter;
  readonly rateLimited: Counter;
  /** Monotonic time in ms. */
  nowMs(): number;
  /**
   * @param certificate The client's. It is the credential of scheme x509.
   * @returns The ids that a credential proves; null if none, or if there is no such scheme.
   */
  authenticate(scheme: string, credential: string, certificate?: PeerCertificate): readonly AuthId[] | null;
}

export interface SnapshotCommandHost extends CommandHost {
  /** Begins to copy the tree. @returns Null while another copy is being sent. */
  export(): (ByteStream & { readonly zxid: Zxid }) | null;
  /**
   * Writes a snapshot into the data directory. `done` gets null if another is being written, or on a disk
   * error.
   */
  write(done: (snapshot: { readonly zxid: Zxid; readonly byteLength: number } | null) => void): void;
}

/** The client of a command, and the credentials that it has presented. */
export interface Caller {
  /** The value of the `Authorization` header. */
  readonly authorization?: string;
  readonly certificate?: PeerCertificate;
  /** See `AdminRequest.address`. */
  readonly address?: string;
}

/** The result of a command for the super user. */
export interface CommandOutcome {
  readonly status: number;
  readonly error?: string;
  readonly fields?: CommandFields;
}

export interface FileOutcome extends CommandOutcome {
  readonly headers?: Readonly<Record<string, string>>;
  readonly stream?: ByteStream;
}

/**
 * The command `snapshot`: sends the whole tree, or with `streaming=false` writes it into the data directory
 * (Commands.SnapshotCommand).
 *
 * Only the super user may do this. (In Apache, everybody with all permissions for `/`: by default, every
 * client.)
 */
export class SnapshotCommand {
  #lastMs = -Infinity;

  run(
    host: SnapshotCommandHost,
    caller: Caller,
    isStreaming: boolean,
    done: (outcome: FileOutcome) => void,
  ): void {
    const { rateLimited, errors } = host;
    const refusal = refuseIfNotAllowed("snapshot", host, caller) ??
      refuseIfTooSoon("snapshot", host, this.#lastMs);
    if (refusal !== undefined) return done(refusal);
    this.#lastMs = host.nowMs();
    if (isStreaming) {
      const stream = host.export();
      if (stream === null) {
        rateLimited.add(1);
        return done({ status: 429, error: "another snapshot is being sent: try again when it has finished" });
      }
      return done({ status: 200, headers: makeSnapshotHeaders(stream), stream });
    }
    host.write((snapshot) => {
      if (snapshot !== null) return done({ status: 200, headers: makeSnapshotHeaders(snapshot) });
      errors.add(1);
      done({
        status: 500,
        error: "no snapshot was written: another is being written, or the disk failed; see the server's log",
      });
    });
  }
}

/**
 * Checks that a request comes from the super user, and that the command is enabled.
 * @returns The reply if not.
 */
export function refuseIfNotAllowed(
  command: string,
  { authenticate, isEnabled }: Pick<CommandHost, "authenticate" | "isEnabled">,
  caller: Caller,
): FileOutcome | undefined {
  if (caller.authorization === undefined) {
    return { status: 401, error: "Auth info is missing for the command" };
  }
  const ids = authenticateCaller({ authenticate }, caller);
  if (ids === null) return { status: 401, error: "Not authenticated" };
  if (!ids.some((id) => id.scheme === "super")) return { status: 403, error: notSuperUser };
  return isEnabled ? undefined : { status: 503, error: `disabled by admin.${command}.enabled=false` };
}

/** @returns The ids that a caller's credentials prove; null if there are none. */
export function authenticateCaller(
  { authenticate }: Pick<CommandHost, "authenticate">,
  { authorization = "", certificate }: Caller,
): readonly AuthId[] | null {
  const [scheme, credential = ""] = authorization.trim().split(/ +(.*)/s);
  return authenticate(scheme, credential, certificate);
}

const notSuperUser =
  "Not authorized: only the super user may do this (DigestAuthenticationProvider.superDigest, X509AuthenticationProvider.superUser)";

/** @param lastMs When the command last ran. @returns An error reply if it is too soon to run again. */
export function refuseIfTooSoon(
  command: string,
  host: CommandHost,
  lastMs: number,
): FileOutcome | undefined {
  if (host.nowMs() - lastMs >= host.intervalMs) return undefined;
  host.rateLimited.add(1);
  const error = `only one ${command} per ${host.intervalMs} ms is allowed (admin.rateLimiterIntervalInMS)`;
  return { status: 429, error };
}

function makeSnapshotHeaders({ zxid, byteLength }: { readonly zxid: Zxid; readonly byteLength: number }) {
  return { last_zxid: `0x${zxidToHex(zxid)}`, snapshot_size: String(byteLength) };
}
