/**
 * `zoon ensemble` as `zoon/testing` runs it. All traffic passes proxies, so that a cut also reaches clients.
 * In the test's own process, the proxies would stop whenever the test computes or is at a breakpoint.
 *
 * Both sides write lines of JSON, and are of the same release. The test sends the keys of zoo.cfg, and gets
 * the addresses for clients. Then it sends the commands of the control socket, and gets the replies and the
 * launcher's events.
 */
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isProcessRunning } from "../../src/io/process/is_running.ts";
import { clients, linkBothWays } from "../../src/local_ensemble/links.ts";
import { freePorts } from "../../src/local_ensemble/local_ensemble.ts";
import { ProxyNetwork } from "../../src/local_ensemble/proxy_network.ts";
import { ensembleHost } from "../lib/connect/which_server/running_ensemble.ts";
import { getOwnCommand } from "../lib/kit/self.ts";
import type { ControlReply, ControlRequest } from "../lib/local_ensemble/control_protocol.ts";
import { writeMissingFiles } from "../lib/local_ensemble/ensemble_directory.ts";
import type { Layout, PlannedServer } from "../lib/local_ensemble/layout.ts";
import { formatSettings, type Setting } from "../lib/local_ensemble/server_zoo_cfg.ts";
import { Launcher } from "./launcher.ts";
import type { ServerProcess } from "./server_process.ts";

/** Timeouts are shorter still than those of `zoon ensemble`, and nothing has to survive a power cut. */
const testSettings: readonly Setting[] = [
  ["tickTime", "250"],
  ["initLimit", "40"],
  ["syncLimit", "8"],
  ["minSessionTimeout", "500"],
  ["maxSessionTimeout", "60000"],
  ["maxClientCnxns", "0"],
  ["4lw.commands.whitelist", "*"],
  ["forceSync", "no"],
  ["extendedTypesEnabled", "true"],
];

/** Younger files may belong to a process in another container, which cannot be seen from here. In ms. */
const leftoverMsMin = 3600 * 1000;

/** Runs servers until stdin ends, for whatever reason. Then it kills them, and deletes their files. */
export async function runForTests(voters: number): Promise<void> {
  // When a test times out, `bun test` sends SIGTERM to all child processes. Later tests need the servers.
  process.on("SIGTERM", () => {});
  // `console` is quicker to start than the streams of `process`, and ignores that the test has exited.
  const send = (message: object) => console.log(JSON.stringify(message));
  const ports = await Promise.all(Array.from({ length: voters }, freePorts));
  const network = await ProxyNetwork.open(ports);
  const servers = ports.map(({ client, quorum, election }, index): PlannedServer => (
    { id: index + 1, role: "participant", clientPort: client, quorumPort: quorum, electionPort: election }
  ));
  const layout: Layout = { basePort: ports[0].client, servers };
  const ids = servers.map(({ id }) => id);
  const dataDir = mkdtempSync(join(tmpdir(), `zoon-testing-${process.pid}-`));
  let settings: readonly Setting[] | undefined;
  const launcher = new Launcher({
    layout,
    dataDir,
    command: getOwnCommand(),
    display: { reportEvent: send },
    // A test may count a server's requests or connections.
    pollsOnRequest: true,
    writeMissingFiles: (server) =>
      writeMissingFiles(
        dataDir,
        server,
        (data) =>
          formatSettings(new Map([["dataDir", data], ...settings!, ...listAddresses(server, ids, network)])),
      ),
  });
  const cut = new Set<number>();
  const carryOut = async (request: ControlRequest, id: number): Promise<ControlReply> => {
    // The test's clients must see their connections break before the test gets the reply.
    if (request.command === "kill") network.reset(clients, id);
    if (request.command !== "cut" && request.command !== "heal") return await launcher.handle(request);
    cut[request.command === "cut" ? "add" : "delete"](id);
    const links = [...cut].flatMap((one) => [clients, ...ids].flatMap((other) => linkBothWays(one, other)));
    network.setBlocked(new Set(links));
    return { kind: "results", results: [] };
  };
  /** The last command for each server. Commands take effect in the order of the test's calls. */
  const lastCommands = new Map<number, Promise<ControlReply>>();
  const handle = async (request: ControlRequest): Promise<ControlReply> => {
    if (!("servers" in request)) return await launcher.handle(request);
    const id = Number(request.servers[0]);
    lastCommands.set(id, Promise.resolve(lastCommands.get(id)).then(() => carryOut(request, id)));
    const reply = await lastCommands.get(id)!;
    // Without a quorum no server gets ready.
    const reachable = launcher.servers.filter(({ id, isRunning, isPaused }) =>
      isRunning && !isPaused && !cut.has(id)
    );
    const started = reachable.find((server) => server.id === id);
    if (request.command === "start" && started && reachable.length > voters / 2) {
      await waitUntilReady(started);
    }
    return reply;
  };
  const begin = async (request: readonly Setting[]): Promise<string[]> => {
    settings = [...testSettings, ...request];
    launcher.start();
    await Promise.all(launcher.servers.map(waitUntilReady));
    return ids.map((id) => network.clientAddress(id));
  };
  try {
    for await (const line of console) {
      if (line === "") continue;
      const { number, request } = JSON.parse(line);
      const replying = settings === undefined ? begin(request) : handle(request);
      replying.then((reply) => send({ number, reply }), (error) => send({ number, problem: error.message }));
    }
  } finally {
    await launcher.killAll();
    rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 });
  }
  removeLeftovers();
  process.exit();
}

/** @throws {Error} If the server ends before it serves. */
async function waitUntilReady(server: ServerProcess): Promise<void> {
  if (await server.ready) return;
  throw new Error(
    [`server ${server.id} did not start:`, ...server.log().trimEnd().split("\n").slice(-5)].join("\n"),
  );
}

/**
 * @returns The addresses in a server's zoo.cfg. Its list of members has no client ports, with which clients
 *   such as Curator would bypass the proxies.
 */
function listAddresses(server: PlannedServer, ids: readonly number[], network: ProxyNetwork): Setting[] {
  const members = ids.length === 1 ? [] : ids.map((id): Setting => {
    const { quorum, election } = network.portsSeenBy(server.id, id);
    return [`server.${id}`, `${ensembleHost}:${quorum}:${election}`];
  });
  return [["clientPortAddress", ensembleHost], ["clientPort", String(server.clientPort)], ...members];
}

/** Removes the files of earlier runs that were killed. */
function removeLeftovers(): void {
  try {
    for (const name of readdirSync(tmpdir())) {
      const pid = Number(/^zoon-testing-(\d+)-/.exec(name)?.[1] ?? 0);
      const directory = join(tmpdir(), name);
      if (pid !== 0 && !isProcessRunning(pid) && Date.now() - statSync(directory).mtimeMs >= leftoverMsMin) {
        rmSync(directory, { recursive: true, force: true });
      }
    }
  } catch {
    // Another process is removing the files, or they belong to another user.
  }
}
