import { existsSync } from "node:fs";

/** The configuration of the server that a package has installed, Zoon's or Debian's. */
export const installedConfig = "/etc/zookeeper/conf/zoo.cfg";

const serviceFiles = ["/usr/lib/systemd/system/zoon.service", "/etc/systemd/system/zoon.service"];

/**
 * @param installed The configuration of the installed server.
 * @returns How to start a server on this machine, as a sentence without its full stop.
 */
export function adviseOnStartingServer(
  installed: string = installedConfig,
  services: readonly string[] = serviceFiles,
): string {
  if (!existsSync(installed)) return '"zoon ensemble" starts three servers on this machine';
  const command = services.some((file) => existsSync(file))
    ? "systemctl start zoon"
    : `zoon server ${installed}`;
  return `"${command}" starts the server that is installed here`;
}

/**
 * @returns The zoo.cfg of the server that is installed here, by a package or in a container; undefined if
 *   there is none.
 */
export function findInstalledZooCfg(): string | undefined {
  const { ZOO_CONF_DIR, ZOOCFGDIR, ZOOCFG } = process.env;
  const inContainer = [ZOO_CONF_DIR, ZOOCFGDIR, "/opt/bitnami/zookeeper/conf"].filter(Boolean);
  const file = ZOOCFG || "zoo.cfg";
  const paths = file.includes("/") ? [file] : inContainer.map((directory) => `${directory}/${file}`);
  return [...paths, installedConfig].find(existsSync);
}
