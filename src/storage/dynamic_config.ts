import { decodeLatin1 } from "../base/bytes.ts";
import { normalizeToUtf8 } from "../base/text_files.ts";
import { backupConfigPath, dynamicConfigPath, nextConfigPath } from "../quorum/config_files.ts";
import { isMemberKey } from "../quorum/member_lines.ts";
import { findMember, formatMembershipLines, type Membership } from "../quorum/membership.ts";
import { escapeValue, withoutKeys } from "../base/properties_file.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { attempt, type DiskWork, fileCall, fsyncDirectoryCall } from "./disk_work.ts";
import { parentOf } from "./file_names.ts";
import { readBytes, removeIfExists, writeAtomically, writeAtomicallyLike } from "./small_files.ts";

/**
 * Stores the members of an ensemble that can be reconfigured, in files next to zoo.cfg. A restarted server
 * begins with them.
 *
 * - A proposed membership must be on disk before the server acknowledges it, as the acknowledgement must
 *   outlive a crash.
 * - Each file is written as a whole or not at all.
 * - A crash between two steps leaves the old membership and the proposed one, or the new one.
 *
 * Every method may throw a {@link DiskError}. The files are valid then, and the call may be repeated.
 *
 * @see Apache's QuorumPeer.setLastSeenQuorumVerifier, setQuorumVerifier; QuorumPeerConfig.writeDynamicConfig,
 *   editStaticConfig, backupOldConfig
 */
export class DynamicConfig {
  readonly #zooCfg: string;
  readonly #ownId: ServerId;

  /**
   * @param zooCfg Absolute path of zoo.cfg. The setting `dynamicConfigFile` in it gets a path next to it.
   * @param ownId This server's id.
   */
  constructor(zooCfg: string, ownId: ServerId) {
    this.#zooCfg = zooCfg;
    this.#ownId = ownId;
  }

  /** Backs up zoo.cfg. Call it at startup if zoo.cfg has `server.N` lines: a reconfiguration removes them. */
  *backUp(): DiskWork {
    const path = backupConfigPath(this.#zooCfg);
    const bytes = yield* readBytes(this.#zooCfg);
    if (
      (yield* fileCall({ op: "exists", path })) &&
      decodeLatin1(yield* readBytes(path)) === decodeLatin1(bytes)
    ) {
      return void (yield* attempt({ op: "copyMode", path: this.#zooCfg, to: path }));
    }
    yield* writeAtomicallyLike(this.#zooCfg, path, bytes);
  }

  /** Stores a proposed membership. It replaces an earlier one. */
  *propose(membership: Membership): DiskWork {
    const version = `version=${membership.version.toString(16)}`;
    yield* writeAtomically(nextConfigPath(this.#zooCfg), `${formatDynamicConfig(membership)}${version}\n`);
  }

  /** Forgets the proposed membership: it will never be committed. */
  *withdraw(): DiskWork {
    if (yield* removeIfExists(nextConfigPath(this.#zooCfg))) {
      yield fsyncDirectoryCall(parentOf(this.#zooCfg));
    }
  }

  /**
   * Stores a committed membership, with which the server begins from now on. It is written to a file of its
   * own, and `dynamicConfigFile` in zoo.cfg names that file. Other settings in zoo.cfg stay, except the
   * client ports that the membership has.
   *
   * @param isLast True if no newer membership is proposed. Then the file for a proposed one is removed.
   */
  *commit(membership: Membership, isLast: boolean): DiskWork {
    const dynamicPath = dynamicConfigPath(this.#zooCfg, membership.version);
    yield* writeAtomically(dynamicPath, formatDynamicConfig(membership));

    const { client, secureClient } = findMember(membership, this.#ownId) ?? {};
    const kept = withoutKeys(
      decodeLatin1(normalizeToUtf8(yield* readBytes(this.#zooCfg))),
      (key) =>
        isMemberKey(key) || key === "dynamicConfigFile" || key === "peerType" ||
        (client !== undefined && /^clientPort(?:Address)?$/.test(key)) ||
        (secureClient !== undefined && /^secureClientPort(?:Address)?$/.test(key)),
    );
    yield* writeAtomicallyLike(
      this.#zooCfg,
      this.#zooCfg,
      encodeLatin1(`${kept}dynamicConfigFile=${escapeValue(dynamicPath)}\n`),
    );

    if (isLast) yield* this.withdraw();
  }
}

/**
 * The lines in Apache's order. Letters outside of ASCII are escaped, as in every properties file. Each line
 * ends with a newline, so that `echo server.4=… >>` adds one.
 */
function formatDynamicConfig(membership: Membership): string {
  return formatMembershipLines(membership).map(escapeValue).sort().map((line) => `${line}\n`).join("");
}

/** @param text Must contain only ISO-8859-1 characters. */
function encodeLatin1(text: string): Uint8Array {
  return Uint8Array.from(text, (unit) => unit.charCodeAt(0));
}
