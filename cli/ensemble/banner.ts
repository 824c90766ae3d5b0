/** What `zoon ensemble` prints on a terminal once it is ready. With the live table it fits 80 × 24. */
import { resolve } from "node:path";
import { quoteForShell } from "../lib/kit/text/shell_word.ts";
import type { Paint } from "../lib/kit/text/style.ts";
import { wrapCode, wrapText } from "../lib/kit/text/wrap_text.ts";
import {
  connectionString,
  countLayoutVoters,
  describeEnsembleSize,
  hasDefaultPorts,
  type Layout,
} from "../lib/local_ensemble/layout.ts";
import { formatTlsFlags } from "./ensemble_certificates.ts";
import { readServersVariable } from "../lib/connect/which_server/default_directories.ts";

export interface Banner {
  /** The command that starts this program from any directory. */
  readonly zoon: string;
  readonly layout: Layout;
  readonly dataDir: string;
  readonly isSecure: boolean;
  readonly consoleUrl: string | undefined;
}

/** @returns The banner's lines. Its example commands work from any directory. */
export function formatBanner(
  { zoon, layout, dataDir, isSecure, consoleUrl }: Banner,
  { leader, startMs }: { readonly leader: number; readonly startMs: number },
  { paint, width }: { readonly paint: Paint; readonly width: number },
): string[] {
  const hosts = connectionString(layout).split(",");
  const [server, directory] = hasDefaultPorts(layout) && readServersVariable() === undefined
    ? ["", ""]
    : [` -s ${hosts[0]}`, ` --data-dir ${quoteForShell(resolve(dataDir))}`];
  // With fewer servers, the survivors could not elect a new leader.
  const canFailOver = countLayoutVoters(layout) >= 3;
  const commands = [
    `shell${server} create /hello world`,
    isSecure && `shell${server} ${formatTlsFlags(resolve(dataDir))} whoami`,
    canFailOver && `ensemble kill ${leader}${directory}`,
    directory === "" ? "status" : `ensemble status${directory}`,
    canFailOver && `ensemble start ${leader}${directory}`,
  ].filter((command) => command !== false);
  // A long list is broken after a comma, never inside an address.
  const hostLines = wrapText(hosts.join(", "), width - "Clients  ".length).map((line) =>
    line.replaceAll(" ", "")
  );
  return [
    `${paint("green", "ready")} in ${startMs} ms: ${describeEnsembleSize(layout)}, leader ${leader}`,
    "",
    ...hostLines.map((line, at) => `${at === 0 ? "Clients" : "       "}  ${paint("bold", line)}`),
    ...consoleUrl === undefined ? [] : [`Console  ${consoleUrl}`],
    `Data     ${dataDir}`,
    "",
    "Ctrl-C stops all servers. In another terminal, in any directory, try:",
    ...commands.flatMap((command) => wrapCode(`  ${zoon} ${command}`, width, "sh")),
  ];
}
