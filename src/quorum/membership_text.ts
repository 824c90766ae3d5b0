import { LineError } from "../base/text.ts";
import { isMemberKey, type MemberLine, parseMemberLines } from "./member_lines.ts";
import { type Membership, votersOf, weightOf } from "./membership.ts";
import { parseProperties, type Property } from "../base/properties_file.ts";

/** Thrown for text that is not a valid membership. The message says why. */
export class MembershipTextError extends Error {
  override name = "MembershipTextError";
}

/**
 * Reads a membership from another server's text, from `zoo.cfg.dynamic.next`, or from a client's
 * reconfiguration. It accepts the order and spelling that Apache's java.util.Properties accepts, and several
 * addresses for a server.
 *
 * @throws {MembershipTextError} In the same cases as Apache: for other keys, a version that is not
 *   hexadecimal, invalid or repeated servers, groups or weights, and if there is no voter.
 * @see Apache's QuorumPeer.configFromString, QuorumPeerConfig.parseDynamicConfig
 */
export function parseMembershipText(text: string): Membership {
  const lines: MemberLine[] = [];
  let version = 0;
  for (const [key, { value }] of parseMembershipProperties(text)) {
    if (isMemberKey(key)) lines.push({ key, value });
    else if (key === "version") version = parseVersion(value);
    else throw new MembershipTextError(`${key} is not a membership key`);
  }
  const { membership, problems } = parseMemberLines(lines, { version, multiAddress: true });
  if (problems.length > 0) {
    throw new MembershipTextError(
      problems.map(({ line, rule }) => `${line.key}=${line.value} ${rule}`).join("; "),
    );
  }
  if (votersOf(membership).length === 0) {
    throw new MembershipTextError(
      membership.servers.length === 0
        ? "no servers are listed"
        : "only observers are listed; at least one participant is required",
    );
  }
  if (!votersOf(membership).some(({ id }) => weightOf(membership, id) > 0)) {
    throw new MembershipTextError("the servers that vote have no weight, so they cannot form a quorum");
  }
  return membership;
}

function parseMembershipProperties(text: string): Map<string, Property> {
  try {
    return parseProperties(text);
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    throw new MembershipTextError(`line ${error.line}: ${error.message}`);
  }
}

function parseVersion(text: string): number {
  const version = /^[0-9a-fA-F]{1,16}$/.test(text) ? parseInt(text, 16) : NaN;
  if (!Number.isSafeInteger(version)) {
    throw new MembershipTextError(`version=${text} must be a hexadecimal number, the zxid of the change`);
  }
  return version;
}
