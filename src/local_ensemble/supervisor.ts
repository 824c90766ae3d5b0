/**
 * The process that runs the servers of a test ensemble and their network. In the test's own process the
 * network would stop whenever the test computes or is at a breakpoint.
 *
 * It reads JSON lines from stdin: first its options, then orders. It writes JSON lines to stdout: first the
 * servers' addresses, then an answer for each order. When stdin ends, for whatever reason, it ends the
 * servers and deletes their files.
 */
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { isProcessRunning } from "../io/process/is_running.ts";
import type { SupervisorAnswer, SupervisorOptions, SupervisorOrder } from "./supervisor_protocol.ts";
import { clients, linkBothWays } from "./links.ts";
import { LocalEnsemble } from "./local_ensemble.ts";
import { LocalServer, type ServerPlace } from "./local_server.ts";

/** Short timeouts, as all servers are on one machine. Nothing here has to survive a power cut. */
const defaults: Readonly<Record<string, string>> = {
  tickTime: "250",
  initLimit: "40",
  syncLimit: "8",
  minSessionTimeout: "500",
  maxSessionTimeout: "60000",
  forceSync: "no",
  extendedTypesEnabled: "true",
};

const directoryName = /^zoon-testing-(\d+)-/;
/**
 * Younger files are never removed, in ms: a process in another container, which cannot be seen from here, may
 * use them.
 */
const leftoverMsMin = 3600 * 1000;

/** Removes the files of supervisors that were killed. */
function removeLeftovers(): void {
  for (const name of readdirSync(tmpdir())) {
    const pid = Number(directoryName.exec(name)?.[1] ?? 0);
    const directory = join(tmpdir(), name);
    if (pid === 0 || isProcessRunning(pid) || Date.now() - statSync(directory).mtimeMs < leftoverMsMin) {
      continue;
    }
    rmSync(directory, { recursive: true, force: true });
  }
}

const dir = mkdtempSync(join(tmpdir(), `zoon-testing-${process.pid}-`));
/** Created when the test's first message arrives. */
let ensemble: LocalEnsemble<LocalServer>;
/** Ids of the servers that are cut off. */
const cut = new Set<number>();

/** @returns The servers' addresses. */
async function start({ command, servers, config }: SupervisorOptions): Promise<SupervisorAnswer> {
  const make = (place: ServerPlace) =>
    new LocalServer(place, {
      command: (zooCfg) => [...command, "server", zooCfg, "--exit-with-parent", "--faults-by-stdin"],
      hasInput: true,
    });
  const plans = Array.from({ length: servers }, () => ({ make }));
  ensemble = await LocalEnsemble.create(plans, { dir, cfg: { ...defaults, ...config }, hasProxies: true });
  for (const server of ensemble.members) server.start();
  await Promise.all(ensemble.members.map(waitUntilReady));
  return { servers: ensemble.members.map(({ id, logFile, address }) => ({ id, log: logFile, address })) };
}

/** @throws {Error} If the server exits before it serves. */
async function waitUntilReady(server: LocalServer): Promise<void> {
  if (await server.ready) return;
  const lastLines = server.log().trimEnd().split("\n").slice(-5);
  throw new Error([`server ${server.id} did not start:`, ...lastLines].join("\n"));
}

async function performAction(
  { action, server: id, delayMs = 0 }: SupervisorOrder,
): Promise<SupervisorAnswer> {
  if (action === "leader") return { leader: (await ensemble.leader(listReachableServers()))?.id ?? null };
  const server = ensemble.member(id);
  switch (action) {
    case "kill":
      // The test's clients must see their connections break before the test gets the answer.
      ensemble.network.reset(clients, id);
      await server.end();
      return {};
    case "start":
      server.start();
      // Without a quorum no server becomes ready.
      if (
        listReachableServers().includes(server) && listReachableServers().length > ensemble.members.length / 2
      ) {
        await waitUntilReady(server);
      }
      return {};
    case "pause":
      server.pause();
      return server.isPaused || !server.isRunning ? {} : { problem: `server ${id} cannot be paused` };
    case "resume":
      server.resume();
      return {};
    case "delayFsyncs":
      if (delayMs > 0 && !server.isRunning) return { problem: `server ${id} is down: start() it first` };
      if (delayMs > 0 && !server.waitsForDisk) {
        return {
          problem: 'writes do not wait for the disk: use startEnsemble({ config: { forceSync: "yes" } })',
        };
      }
      server.delayFsyncs(delayMs);
      return {};
    case "cut":
    case "heal": {
      cut[action === "cut" ? "add" : "delete"](id);
      const places = [clients, ...ensemble.ids];
      ensemble.network.setBlocked(
        new Set([...cut].flatMap((one) => places.flatMap((to) => linkBothWays(one, to)))),
      );
      return {};
    }
  }
}

function listReachableServers(): LocalServer[] {
  return ensemble.running.filter(({ id, isPaused }) => !isPaused && !cut.has(id));
}

/** Ends the servers and removes their files. */
async function end(): Promise<void> {
  await ensemble?.destroy();
  rmSync(dir, { recursive: true, force: true });
  try {
    removeLeftovers();
  } catch {
    // Another process is removing the files, or they belong to another user.
  }
}

// When a test times out, `bun test` sends SIGTERM to all child processes. Later tests still need the servers.
process.on("SIGTERM", () => {});
const answer = (number: number, content: SupervisorAnswer) =>
  process.stdout.write(`${JSON.stringify({ ...content, number })}\n`);
// Ignore write errors: the test may have exited. That also closes stdin, which is handled below.
process.stdout.on("error", () => {});
let count = 0;
const input = createInterface({ input: process.stdin });
input.on("line", (line) => {
  const number = count++;
  const message = JSON.parse(line);
  const done = number === 0 ? start(message) : performAction(message);
  done.then(
    (content) => answer(number, content),
    (error: unknown) => answer(number, { problem: error instanceof Error ? error.message : String(error) }),
  );
});
input.on("close", () => void end().finally(() => process.exit()));
