import { isInBackground } from "../lib/user_command/job_control.ts";
import { getProgramName, getProgramNameForAnyDirectory } from "../lib/kit/self.ts";
import { chooseStyler, supportsCursorMovement } from "../lib/kit/text/style.ts";
import type { Banner } from "./banner.ts";
import { formatTlsFlags } from "./ensemble_certificates.ts";
import type { Display } from "./launcher_event.ts";
import { connectionString, countLayoutVoters } from "../lib/local_ensemble/layout.ts";
import { LiveDisplay } from "./live_display.ts";
import { formatExampleCommands } from "./next_steps.ts";
import { createJsonDisplay, createPlainDisplay } from "./line_displays.ts";
import type { EnsembleFlags } from "./command.ts";

/** @returns Lines of JSON with `--json`, a live table on a terminal, else lines of text. */
export function chooseDisplay(
  flags: EnsembleFlags,
  { layout, dataDir, isSecure, consoleUrl }: Omit<Banner, "zoon">,
  write: (text: string) => void,
): Display {
  if (flags.json === true) return createJsonDisplay(write);
  const steps = {
    zoon: getProgramName(),
    hosts: connectionString(layout),
    dataDir,
    voters: countLayoutVoters(layout),
    consoleUrl,
    tlsFlags: isSecure ? formatTlsFlags(dataDir) : undefined,
  };
  // In the background, the table would erase what the user types.
  if (!supportsCursorMovement() || isInBackground()) {
    return createPlainDisplay(write, (leader) => formatExampleCommands({ ...steps, leader }));
  }
  const terminal = {
    write,
    get columns() {
      return process.stdout.columns || 80;
    },
    get rows() {
      return process.stdout.rows || 24;
    },
  };
  const banner = { zoon: getProgramNameForAnyDirectory(), layout, dataDir, isSecure, consoleUrl };
  const live = new LiveDisplay(terminal, { paint: chooseStyler(true), banner, wallMs: () => Date.now() });
  process.stdout.on("resize", () => live.onResize());
  return live;
}
