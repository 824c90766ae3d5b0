import { setTimeout as sleep } from "node:timers/promises";
import { isTerminal } from "../../../src/io/process/is_terminal.ts";
import { type EvidenceWord, examineServer } from "../../lib/status/server_evidence.ts";
import { addLocalRemedy } from "../../lib/status/local_remedy.ts";
import { ExitCode } from "../../lib/kit/errors.ts";
import { chooseDefaultServers } from "../../lib/server_config/installed_server.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { expandServerNames, readConnectionString } from "../../lib/connect/server_addresses.ts";
import { onStopRequest } from "../../lib/kit/process/stop_signals.ts";
import { chooseStyler, supportsCursorMovement } from "../../lib/kit/text/style.ts";
import { computeEnsembleLoad, type EnsembleLoad, type Measurement } from "./load.ts";
import { formatLoadScreen } from "./load_text.ts";

export interface TopFlags {
  readonly server?: string;
  readonly interval: number;
  readonly count?: number;
  readonly timeout: number;
  readonly json?: true;
}

const words: readonly EvidenceWord[] = ["srvr", "mntr", "cons", "dirs"];
const shortestIntervalMs = 100;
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
  const measure = async (): Promise<Measurement> => {
    const replies = await Promise.all(addresses.map((each) => examineServer(each, timeout, words)));
    const servers = await addLocalRemedy(addresses, replies, timeout);
    return { atMs: performance.now(), servers };
  };
  const isLive = json !== true && supportsCursorMovement();
  const times = count ?? (isLive || json === true ? Infinity : 1);
  const stopped = new AbortController();
  onStopRequest(false, () => stopped.abort());
  const release = isLive ? enterFullScreen(() => stopped.abort()) : () => {};
  try {
    let earlier = await measure();
    if (isLive) draw(computeEnsembleLoad(undefined, earlier));
    for (let done = 0; done < times; done++) {
      await sleep(Math.max(interval, shortestIntervalMs), null, { signal: stopped.signal }).catch(() => {});
      if (stopped.signal.aborted) break;
      const now = await measure();
      const load = computeEnsembleLoad(earlier, now);
      if (isLive) draw(load);
      else if (json === true) writeOut(`${JSON.stringify({ time: new Date().toISOString(), ...load })}\n`);
      else print(load);
      earlier = now;
    }
    return earlier.servers.some(({ isServing }) => isServing) ? ExitCode.done : ExitCode.failed;
  } finally {
    release();
  }
}

/** Prints one frame for a reader without a terminal. */
function print(load: EnsembleLoad): void {
  const lines = formatLoadScreen(load, { width: 80, rows: 24, paint: chooseStyler(false) });
  writeOut(`${lines.join("\n")}\n`);
}

/** Draws over the previous frame, so that nothing flickers. */
function draw(load: EnsembleLoad): void {
  const [columns, rows] = [process.stdout.columns || 80, process.stdout.rows || 24];
  // Leave the last column and row empty: some terminals scroll when they are filled.
  const lines = formatLoadScreen(load, { width: columns - 1, rows: rows - 1, paint: chooseStyler(true) });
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
