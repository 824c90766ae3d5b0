/** The temporary ensemble of `--servers`. */
import { ChildEnsemble, makeTemporaryDirectory } from "../lib/servers/child_ensemble.ts";
import { makeDirectory } from "../lib/servers/ensemble_directory.ts";
import type { EnsemblePlan } from "./load/plan.ts";
import type { BenchFlags } from "./question.ts";

/** @throws {CliError} There is no directory for it. */
export function startOwnServers(
  { servers, set }: EnsemblePlan,
  { dataDir, basePort }: BenchFlags,
): ChildEnsemble {
  if (dataDir !== undefined) makeDirectory(dataDir);
  return new ChildEnsemble({
    words: [String(servers), ...set.map((setting) => `--set=${setting}`)],
    basePort,
    dataDir: makeTemporaryDirectory(dataDir),
    isTemporary: true,
  });
}
