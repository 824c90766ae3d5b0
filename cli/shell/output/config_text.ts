/** Reads the ensemble's configuration in /zookeeper/config, and finds faults in a reconfiguration. */
import type { ReconfigRequest } from "../../../mod.ts";
import { isMemberKey } from "../../../src/quorum/member_lines.ts";
import { formatMembershipLines, type Membership } from "../../../src/quorum/membership.ts";
import { MembershipTextError, parseMembershipText } from "../../../src/quorum/membership_text.ts";
import { isRefusal, reconfigure } from "../../../src/quorum/reconfigure.ts";
import { joinWithCommas } from "../../../src/client/arguments.ts";

/**
 * Formats version and client addresses of all members, as `config -c` prints them.
 *
 * @returns `<version> host:port,host:port`; a single space for a standalone server.
 * @see Apache's ConfigUtils.getClientConfigStr; an address without a host means 0.0.0.0
 */
export function formatClientConfig(config: string): string {
  let version = "";
  const addresses: string[] = [];
  for (const { key, value } of parseKeyValueLines(config)) {
    if (key === "version") version = value;
    if (!key.startsWith("server.")) continue;
    // Use the plaintext port if there is one, else the TLS port.
    const address = value.split(";").slice(1).map((part) => part.trim()).find((part) => part !== "");
    if (address === undefined) continue;
    addresses.push(address.includes(":") ? address : `0.0.0.0:${address}`);
  }
  return `${version} ${addresses.join(",")}`;
}

/**
 * Reads the members from a configuration file, for a reconfiguration. Other settings in it are ignored.
 *
 * @throws {MembershipTextError} They do not form a valid ensemble.
 */
export function extractMemberLines(text: string): string {
  const lines = [...parseKeyValueLines(text)].filter(({ key }) => isMemberKey(key));
  const membership = parseMembershipText(lines.map(({ key, value }) => `${key}=${value}`).join("\n"));
  return formatMembershipLines(membership).join("\n");
}

/**
 * Finds out why a server refused a reconfiguration: its reply is only an error code.
 *
 * @param config The text in /zookeeper/config.
 * @returns undefined if the reason cannot be seen from the configuration.
 */
export function explainBadReconfig(request: ReconfigRequest, config: string): string | undefined {
  let current: Membership;
  try {
    current = parseMembershipText(config);
  } catch (error) {
    if (error instanceof MembershipTextError) return undefined;
    throw error;
  }
  const result = reconfigure(
    {
      joining: joinWithCommas(request.joining),
      leaving: joinWithCommas(request.leaving),
      newMembers: joinWithCommas(request.newMembers),
      fromVersion: -1,
    },
    {
      committed: current,
      lastSeen: current,
      standaloneEnabled: true,
      multiAddress: false,
      isSynced: () => true,
    },
    0,
  );
  return isRefusal(result) ? result.reason : undefined;
}

function* parseKeyValueLines(text: string): Generator<{ key: string; value: string }> {
  for (const line of text.split(/\r?\n/)) {
    const equals = line.indexOf("=");
    if (equals > 0 && !/^\s*[#!]/.test(line)) {
      yield { key: line.slice(0, equals).trim(), value: line.slice(equals + 1).trim() };
    }
  }
}
