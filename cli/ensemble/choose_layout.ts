/** Chooses the size and the ports of a local ensemble from the flags and the existing ensemble. */
import { failure } from "../lib/kit/errors.ts";
import { getProgramName } from "../lib/kit/self.ts";
import {
  countLayoutVoters,
  describeEnsembleSize,
  type Layout,
  planLayout,
  withBasePort,
} from "../lib/local_ensemble/layout.ts";
import { formatDataDirFlag } from "../lib/connect/which_server/default_directories.ts";
import {
  describeBusyPorts,
  findBusyPorts,
  findFreeBasePort,
  randomBasePorts,
  reserveBasePort,
  suggestBasePorts,
} from "./ports.ts";
import type { EnsembleFlags } from "./command.ts";

const defaultVoters = 3;
const defaultBasePort = 2181;

/** @returns A message if the existing ensemble's size differs from the requested size. */
export function describeSizeMismatch(
  layout: Layout,
  voters: number | undefined,
  observers: number | undefined,
  dataDir: string,
): string[] {
  const has = countLayoutVoters(layout);
  const alike = (voters ?? has) === has &&
    (observers ?? layout.servers.length - has) === layout.servers.length - has;
  if (alike) return [];
  const fresh = planLayout({ ...chooseNewSize(voters, observers), basePort: layout.basePort });
  return [
    `${dataDir} holds an ensemble of ${describeEnsembleSize(layout)}, which is started unchanged; ` +
    `--fresh would replace it with one of ${describeEnsembleSize(fresh)}`,
  ];
}

function chooseNewSize(voters: number | undefined, observers: number | undefined) {
  return { voters: voters ?? defaultVoters, observers: observers ?? 0 };
}

/** Chooses servers and ports. @throws {CliError} If ports are busy. */
export async function chooseLayout(
  before: Layout | undefined,
  voters: number | undefined,
  flags: EnsembleFlags,
  dataDir: string,
): Promise<Layout> {
  const size = before === undefined
    ? chooseNewSize(voters, flags.observers)
    : { voters: countLayoutVoters(before), observers: before.servers.length - countLayoutVoters(before) };
  const withBase = (basePort: number) =>
    before === undefined ? planLayout({ ...size, basePort }) : withBasePort(before, basePort);
  // With --base-port 0 an existing ensemble keeps its ports.
  const asked = flags.basePort === 0 && before !== undefined ? undefined : flags.basePort;
  if (asked === 0) {
    // Reserving fails for the largest ensembles, which need the first port of a block, too.
    const basePort = await reserveBasePort(size) ?? await findFreeBasePort(size, randomBasePorts());
    if (basePort === undefined) throw failure("could not find free ports");
    return withBase(basePort);
  }
  const layout = before !== undefined && (asked === undefined || asked === before.basePort)
    ? before
    : withBase(asked ?? defaultBasePort);
  const busy = await findBusyPorts(layout);
  if (busy.length === 0) return layout;
  const other = await findFreeBasePort(size, suggestBasePorts(layout.basePort));
  // When `ChildEnsemble` started this process, the user never typed `zoon ensemble`, so do not suggest it.
  const command = flags.exitWithStdin
    ? ""
    : `${getProgramName()} ensemble${formatSizeFlags(voters, flags)}${formatDataDirFlag(dataDir)} `;
  const retry = other === undefined ? undefined : `${command}--base-port ${other}`;
  throw failure(describeBusyPorts(busy, { zoon: getProgramName(), retry }));
}

function formatSizeFlags(voters: number | undefined, { observers, fresh }: EnsembleFlags): string {
  return (voters === undefined ? "" : ` ${voters}`) +
    (observers === undefined ? "" : ` --observers ${observers}`) + (fresh === true ? " --fresh" : "");
}
