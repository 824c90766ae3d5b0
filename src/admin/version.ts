import { version } from "../../package.json" with { type: "json" };

export const zoonVersion: string = version;

/**
 * The version of Apache ZooKeeper that this server is compatible with. Some clients enable features by it.
 * It is not 3.10, which has the same requests: a program that believed so would expect containers without
 * children to be deleted, and other names of counters (docs/guide/compatibility.md).
 */
export const zookeeperVersion = "3.9.7";

/**
 * The version in four-letter words, in the format of Version.getFullVersion: number, dash, revision, comma,
 * build date. Clients such as kazoo read the digits before the first dash.
 *
 * @param builtAt Build date, such as `2026-11-21 01:17 UTC`.
 */
export function formatFullVersion(builtAt: string): string {
  return `${zookeeperVersion}-zoon-${zoonVersion}, built on ${builtAt}`;
}
