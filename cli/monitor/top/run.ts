import { setTimeout as sleep } from "node:timers/promises";
import { isTerminal } from "../../../src/io/process/is_terminal.ts";
import { type EvidenceWord, examineServer, type ServerEvidence } from "../../lib/status/server_evidence.ts";
import { addLocalRemedy } from "../../lib/status/local_remedy.ts";
import { ExitCode } from "../../lib/kit/errors.ts";
import { chooseDefaultServers } from "../../lib/server_config/installed_server.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import { expandServerNames, readConnectionString } from "../../lib/connect/server_addresses.ts";
import { onStopRequest } from "../../lib/kit/process/stop_signals.ts";
import { chooseStyler, supportsCursorMovement } from "../../lib/kit/text/style.ts";
import { computeEnsembleLoad, type EnsembleLoad, type Measurement } from "./load.ts";
import { formatLoadScreen } from "./load_text.ts";
import { askForTraffic, explainMissingTraffic } from "./traffic.ts";
import type { TopFlags } from "./command.ts";

const words: readonly EvidenceWord[] = ["srvr", "mntr", "cons", "dirs"];
const shortestIntervalMs = 100;
/** A server stops counting 30 s after the last `traf`. So a longer interval has further ones in between. */
const trafEveryMs = 15_000;
/** Switch to the terminal's alternate screen and back, which preserves the shell's screen. */
const enterScreen = "\x1b[?1049h\x1b[?25l", leaveScreen = "\x1b[?25h\x1b[?1049l";
const ctrlC = "\x03";

/**
 * Measures until the user ends it, or as often as asked.
 *
 * @returns 0 if a server answered the last time.
 * @throws {CliError} The connection string is not valid.
 */
export async function runTop({ server, interval, count, timeout, json }: TopFlags): Promise<ExitCode> {
  const hosts = server ?? await chooseDefaultServers();
  const addresses = await expandServerNames(readConnectionString(hosts).servers);
  const askAllForTraffic = (servers: readonly ServerEvidence[]) =>
    Promise.all(addresses.map((each, at) => askForTraffic(each, servers[at], timeout)));
  const measure = async (): Promise<Measurement> => {
    const replies = await Promise.all(addresses.map((each) => examineServer(each, timeout, words)));
    const servers = await addLocalRemedy(addresses, replies, timeout);
    return { atMs: performance.now(), servers, traffic: await askAllForTraffic(servers) };
  };
  const isLive = json !== true && supportsCursorMovement();
  const times = count ?? (isLive || json === true ? Infinity : 1);
  const stopped = new AbortController();
  onStopRequest(false, () => stopped.abort());
  const release = isLive ? enterFullScreen(() => stopped.abort()) : () => {};
  try {
    let earlier = await measure();
    const warned = new Set<string>();
    if (isLive) draw(computeEnsembleLoad(undefined, earlier), explainMissingTraffic(earlier));
    for (let done = 0; done < times; done++) {
      const keepCounting = setInterval(askAllForTraffic, trafEveryMs, earlier.servers);
      await sleep(Math.max(interval, shortestIntervalMs), null, { signal: stopped.signal }).catch(() => {});
      clearInterval(keepCounting);
      if (stopped.signal.aborted) break;
      const now = await measure();
      const load = computeEnsembleLoad(earlier, now);
      const notes = explainMissingTraffic(now);
      if (isLive) draw(load, notes);
      else if (json === true) printJson(load, notes, warned);
      else print(load, notes);
      earlier = now;
    }
    return earlier.servers.some(({ isServing }) => isServing) ? ExitCode.done : ExitCode.failed;
  } finally {
    release();
  }
}

/** @param warned The notes that stderr already has. */
function printJson(load: EnsembleLoad, notes: readonly string[], warned: Set<string>): void {
  for (const note of notes) {
    if (!warned.has(note)) writeErr(`zoon: ${note}\n`);
    warned.add(note);
  }
  writeOut(`${JSON.stringify({ time: new Date().toISOString(), ...load })}\n`);
}

/** Prints one frame for a reader without a terminal. Paths are not cut. */
function print(load: EnsembleLoad, notes: readonly string[]): void {
  const lines = formatLoadScreen(load, {
    notes,
    width: 80,
    requestsWidth: Infinity,
    rows: 24,
    paint: chooseStyler(false),
  });
  writeOut(`${lines.join("\n")}\n`);
}

/** Draws over the previous frame, so that nothing flickers. */
function draw(load: EnsembleLoad, notes: readonly string[]): void {
  const [columns, rows] = [process.stdout.columns || 80, process.stdout.rows || 24];
  // Leave the last column and row empty: some terminals scroll when they are filled.
  const lines = formatLoadScreen(load, {
    notes,
    width: columns - 1,
    rows: rows - 1,
    paint: chooseStyler(true),
  });
  writeOut(`\x1b[H${lines.map((line) => `${line}\x1b[K\r\n`).join("")}\x1b[J`);
}

/** Switches the terminal to full-screen mode and raw input. @returns A function that restores it. */
function enterFullScreen(stop: () => void): () => void {
  writeOut(enterScreen);
  const hasKeys = isTerminal(0);
  if (hasKeys) {
    process.stdin.setRawMode(true);
    process.stdin.on("data", (keys: Buffer) => {
      if (/q/i.test(keys.toString()) || keys.includes(ctrlC)) stop();
    });
  }
  return () => {
    if (hasKeys) {
      process.stdin.setRawMode(false);
      process.stdin.pause();
    }
    writeOut(leaveScreen);
  };
}
