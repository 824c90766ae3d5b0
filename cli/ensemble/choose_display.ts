import { selfName, selfNameAnywhere } from "../lib/kit/self.ts";
import { choosePaint, isScreen } from "../lib/kit/text/style.ts";
import { tlsFlags } from "./ensemble_certificates.ts";
import type { EnsembleFlags } from "./flags.ts";
import type { Display } from "./launcher_event.ts";
import { connectionString, type Layout, votersOf } from "../lib/servers/layout.ts";
import { LiveDisplay } from "./live_display.ts";
import { nextSteps } from "./next_steps.ts";
import { jsonDisplay, plainDisplay } from "./line_displays.ts";

/** @returns Lines of JSON with `--json`, a live table on a terminal, else lines of text. */
export function chooseDisplay(
  flags: EnsembleFlags,
  { layout, dataDir, isSecure, consoleUrl }: {
    readonly layout: Layout;
    readonly dataDir: string;
    readonly isSecure: boolean;
    readonly consoleUrl: string | undefined;
  },
  write: (text: string) => void,
): Display {
  if (flags.json === true) return jsonDisplay(write);
  const steps = {
    zoon: selfName(),
    hosts: connectionString(layout),
    dataDir,
    voters: votersOf(layout),
    consoleUrl,
    tlsFlags: isSecure ? tlsFlags(dataDir) : undefined,
  };
  if (!isScreen()) return plainDisplay(write, (leader) => nextSteps({ ...steps, leader }));
  const terminal = {
    write,
    get columns() {
      return process.stdout.columns || 80;
    },
    get rows() {
      return process.stdout.rows || 24;
    },
  };
  const banner = { zoon: selfNameAnywhere(), layout, dataDir, isSecure, consoleUrl };
  const live = new LiveDisplay(terminal, { paint: choosePaint(true), banner, wallMs: () => Date.now() });
  process.stdout.on("resize", () => live.onResize());
  return live;
}
