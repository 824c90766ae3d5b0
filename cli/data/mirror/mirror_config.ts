import { resolve } from "node:path";
import { readEntries } from "../../../src/config/config_file.ts";
import type { ConfigEntry } from "../../../src/config/entries.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { ConfigError, loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import { isMemberKey, parseMemberLines } from "../../../src/quorum/member_lines.ts";
import { formatMembershipLines, type Membership, votersOf } from "../../../src/quorum/membership.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { readFile } from "../../lib/kit/files/read_file.ts";

/** Settings of a mirror. */
export interface MirrorOptions {
  readonly directory: string;
  /** The members of the source ensemble, if it lets clients read them. */
  readonly membership: Membership | undefined;
  /** Path of a zoo.cfg with the settings for connections between servers. */
  readonly file: string | undefined;
  readonly client: { readonly host: string; readonly port: number } | undefined;
}

const settings: Readonly<Record<string, string>> = {
  tickTime: "2000",
  // A large snapshot takes a long time, and the source may have a longer tickTime.
  initLimit: "60",
  syncLimit: "10",
  standaloneEnabled: "false",
  "multiAddress.enabled": "true",
  "readonlymode.enabled": "true",
  "4lw.commands.whitelist": "*",
};

/** Keys of a member's zoo.cfg that matter to servers that connect to it. */
const isBetweenServers = (key: string) =>
  /^(zookeeper\.)?(sslQuorum$|portUnification$|ssl\.quorum\.|quorum\.auth\.|fips-mode$)/.test(key) ||
  key === "java.security.auth.login.config" || key === "java.security.krb5.conf";

const noMembers =
  "The servers do not let clients read /zookeeper/config, which lists their quorum ports. Use --config to name " +
  "a zoo.cfg with their server.N lines";

/** Largest txn in bytes. The mirror must accept any txn that the source allows. */
const fieldBytesMax = 0x3fffffff;

/**
 * @returns The configuration of the server that keeps the copy.
 * @throws {CliError} If the zoo.cfg is wrong, or lacks the members.
 */
export function buildMirrorConfig({ directory, membership, file, client }: MirrorOptions): ServerConfig {
  try {
    const given = file === undefined ? [] : readEntries(file, { readFile });
    const listed = parseListedMembers(given);
    const members = listed ?? membership;
    if (members === undefined) throw wrongUsage(noMembers);
    const entry = (key: string, value: string): ConfigEntry => ({
      key,
      value,
      where: "default",
      override: true,
    });
    // A mirror does not need the members' client ports.
    const servers = members.servers.map((server) => ({
      ...server,
      client: undefined,
      secureClient: undefined,
    }));
    const { config } = loadServerConfig({
      file: undefined,
      overrides: [
        ...Object.entries({
          ...settings,
          dataDir: resolve(directory),
          // A member list from the user is fixed. A list read from the source may be reconfigured.
          reconfigEnabled: String(listed === undefined),
        }).map(([key, value]) => entry(key, value)),
        ...formatMembershipLines({ ...members, servers }).map((line) => {
          const at = line.indexOf("=");
          return entry(line.slice(0, at), line.slice(at + 1));
        }),
        ...given.filter(({ key }) => isBetweenServers(key)),
      ],
      serverId: votersOf(members)[0].id,
      environment: process.env,
      readFile,
      absolute: resolve,
    });
    return {
      ...config,
      serverId: undefined,
      client,
      limits: { ...config.limits, fieldBytesMax },
      ensemble: { ...config.ensemble!, membership: members, isMirror: true },
    };
  } catch (error) {
    if (error instanceof ConfigError) throw wrongUsage(error.message);
    throw error;
  }
}

/** @returns The members that a zoo.cfg lists; undefined if it lists none. @throws {ConfigError} */
function parseListedMembers(entries: readonly ConfigEntry[]): Membership | undefined {
  const lines = entries.filter(({ key }) => isMemberKey(key));
  const { membership, problems } = parseMemberLines(lines, { version: 0, multiAddress: true });
  if (problems.length > 0) throw new ConfigError(problems.map(({ line, rule }) => ({ ...line, rule })));
  return votersOf(membership).length === 0 ? undefined : membership;
}
