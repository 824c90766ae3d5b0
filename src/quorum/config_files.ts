/**
 * Names of the files beside zoo.cfg that hold a membership that can change.
 * (QuorumPeer.makeDynamicConfigFilename, QuorumPeerConfig.nextDynamicConfigFileSuffix, backupOldConfig)
 *
 * - `<zoo.cfg>.dynamic.<version>`: a committed membership. Its version is in the name, hexadecimal.
 *   `dynamicConfigFile` in zoo.cfg names the current one.
 * - `<zoo.cfg>.dynamic.next`: a proposed membership with its version, until it is committed.
 * - `<zoo.cfg>.bak`: zoo.cfg from before the first reconfiguration, with its server list.
 */

/** @returns The path of the file that stores a committed membership. */
export function dynamicConfigPath(zooCfg: string, version: number): string {
  return `${zooCfg}.dynamic.${version.toString(16)}`;
}

/** @returns The path of the file that stores a proposed membership. */
export function nextConfigPath(zooCfg: string): string {
  return `${zooCfg}.dynamic.next`;
}

/** @returns The path of the backup that is made before zoo.cfg is rewritten. */
export function backupConfigPath(zooCfg: string): string {
  return `${zooCfg}.bak`;
}

/**
 * @returns The version in a name such as `zoo.cfg.dynamic.100000000`; 0 if it has none
 *   (QuorumPeerConfig.getVersionFromFilename).
 */
export function parseDynamicConfigVersion(path: string): number {
  const end = path.slice(path.lastIndexOf(".") + 1);
  return /^[0-9a-fA-F]{1,13}$/.test(end) ? parseInt(end, 16) : 0;
}
