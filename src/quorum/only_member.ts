import { isMemberKey } from "./member_lines.ts";
import { type EnsembleMember, formatServerLine } from "./membership.ts";
import { escapeValue, withoutKeys } from "../base/properties_file.ts";

/** Keys that name other members, or would let the only member run without its quorum ports. */
const replaced: ReadonlySet<string> = new Set(["dynamicConfigFile", "peerType", "standaloneEnabled"]);

/** @returns The lines of a zoo.cfg that make a server the only member of its ensemble, with a vote. */
export function formatOnlyMemberLines(member: EnsembleMember): string[] {
  return [
    `server.${member.id}=${escapeValue(formatServerLine({ ...member, observer: false }))}`,
    "standaloneEnabled=false",
  ];
}

/** @returns The zoo.cfg text, rewritten with `member` as the only member. All other settings are kept. */
export function withOnlyMember(zooCfg: string, member: EnsembleMember): string {
  const kept = withoutKeys(zooCfg, (key) => isMemberKey(key) || replaced.has(key));
  return `${kept}${formatOnlyMemberLines(member).join("\n")}\n`;
}
