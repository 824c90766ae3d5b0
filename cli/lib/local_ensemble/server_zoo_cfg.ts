/** Writes and edits the zoo.cfg of a server. The file is also valid for Apache ZooKeeper. */
import { escapeValue, parseProperties, withoutKeys } from "../../../src/base/properties_file.ts";
import { ensembleHost } from "../connect/which_server/running_ensemble.ts";
import { countLayoutVoters, type Layout, type PlannedServer } from "./layout.ts";

export type Setting = readonly [key: string, value: string];

/** @returns True if the launcher sets a key: a path, the clients' address, or a line of the server list. */
export function isOwnKey(key: string): boolean {
  const ownKeys = ["dataDir", "clientPort", "clientPortAddress", "dynamicConfigFile"];
  return ownKeys.includes(key) || /^(?:server\.|group|weight)/.test(key);
}

/**
 * Short timeouts, as all servers are on one machine. Session timeouts may still be as long as in real
 * ensembles.
 */
export const localSettings: readonly Setting[] = [
  ["tickTime", "500"],
  ["initLimit", "20"],
  ["syncLimit", "6"],
  ["minSessionTimeout", "1000"],
  ["maxSessionTimeout", "60000"],
  // No limit per address, since all clients connect from the same address.
  ["maxClientCnxns", "0"],
  ["4lw.commands.whitelist", "*"],
  ["reconfigEnabled", "true"],
  ["extendedTypesEnabled", "true"],
  // Removes empty containers and expired TTL znodes every second, not every minute, so that no test waits.
  ["znode.container.checkIntervalMs", "1000"],
];

/**
 * @returns The text of a new server's zoo.cfg.
 *
 * @param dataDir Absolute path, so that the file works in any directory.
 * @param settings Replace the defaults.
 */
export function newServerZooCfg(
  layout: Layout,
  server: PlannedServer,
  dataDir: string,
  settings: readonly Setting[],
): string {
  const comment =
    `# Server ${server.id} of a local ensemble, made by "zoon ensemble". Edits stay until --fresh.\n`;
  const voters = countLayoutVoters(layout);
  const alone: readonly Setting[] = voters === 1 && layout.servers.length > 1
    ? [["standaloneEnabled", "false"]]
    : [];
  const chosen = new Map([["dataDir", dataDir], ...localSettings, ...alone, ...settings]);
  for (const each of layout.servers) chosen.getOrInsert(`server.${each.id}`, formatServerLine(each));
  return comment + formatSettings(chosen);
}

export function formatSettings(settings: ReadonlyMap<string, string>): string {
  return [...settings].map(([key, value]) => `${key}=${escapeValue(value)}\n`).join("");
}

function formatServerLine({ role, clientPort, quorumPort, electionPort }: PlannedServer): string {
  return `${ensembleHost}:${quorumPort}:${electionPort}:${role};${ensembleHost}:${clientPort}`;
}

/** @returns The properties text with the settings applied. A changed key moves to the end. */
export function withSettings(text: string, settings: readonly Setting[]): string {
  let edited = text;
  for (const [key, value] of settings) {
    if (parseProperties(edited).get(key)?.value === value) continue;
    edited = `${withoutKeys(edited, (each) => each === key)}${key}=${escapeValue(value)}\n`;
  }
  return edited;
}

/**
 * Changes the ports in the server lines of a zoo.cfg or a dynamic file. Other ports stay, as servers that are
 * not part of the layout may have joined.
 */
export function withPorts(text: string, from: Layout, to: Layout): string {
  const moved = new Map<string, string>();
  from.servers.forEach((server, index) => {
    const target = to.servers[index];
    moved.set(String(server.clientPort), String(target.clientPort));
    moved.set(String(server.quorumPort), String(target.quorumPort));
    moved.set(String(server.electionPort), String(target.electionPort));
  });
  return text.replace(
    /^([ \t]*server\.[0-9]+[ \t]*=)(.*)$/gm,
    (_line, head: string, tail: string) =>
      head + tail.replace(/([:;])([0-9]+)(?=[:;\s]|$)/g, (all, mark: string, port: string) => {
        const target = moved.get(port);
        return target === undefined ? all : mark + target;
      }),
  );
}
