/**
 * A run as a value: the files on the disks, and what the operator remembers. A step on a stopped server
 * needs no more.
 */
import { noZnode } from "../../../src/tree/znode_store.ts";
import { openDatabase } from "../../kit/storage/databases.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import type { Parameters } from "../parameters.ts";
import { installConfig } from "../sim_config.ts";
import {
  damage,
  harmFile,
  type Image,
  imageOf,
  initialize,
  logsOf,
  type Machine,
  readImage,
  recoverQuorum,
  repair,
  restore,
  setBack,
} from "./machines.ts";
import { type Action, type Harm, smallFiles } from "./plans.ts";

/** All files of a machine. */
export class Files {
  readonly #image: Image;
  /** Equal for equal files. It leaves out the files that a restore has set aside, which no server reads. */
  readonly key: string;
  #verdictKey: string | undefined;

  constructor(disk: MemoryDisk) {
    this.#image = disk.files();
    this.key = keyOf(new Map([...this.#image].filter(([path]) => !isSetAside(path))));
  }

  /** Equal for files that differ only in the small ones, if a server concludes the same from them. */
  get verdictKey(): string {
    return this.#verdictKey ??= this.#judge();
  }

  #judge(): string {
    const { summary, damage } = openDatabase(this.putOn(new MemoryDisk())).database;
    const verdict = JSON.stringify([summary, damage?.had, damage?.isExact]);
    const rest = [...this.#image].filter(([path]) =>
      !isSetAside(path) && !smallFiles.some((name) => path.endsWith(`/${name}`))
    );
    return keyOf(new Map([...rest, ["verdict", new TextEncoder().encode(verdict)]]));
  }

  /** Replaces all files of a disk. */
  putOn(disk: MemoryDisk): MemoryDisk {
    for (const path of disk.files().keys()) disk.lose(path);
    disk.makeDirectory("/data/version-2");
    for (const [path, bytes] of this.#image) disk.put(path, bytes);
    return disk;
  }
}

function isSetAside(path: string): boolean {
  return path.includes("/version-2.before-");
}

export function keyOf(image: Image): string {
  const hasher = new Bun.CryptoHasher("sha1");
  for (const path of [...image.keys()].sort()) {
    hasher.update(`${path} ${image.get(path)!.length} `).update(image.get(path)!);
  }
  return hasher.digest("base64");
}

/** What the operator remembers. */
export interface Notes {
  /** Znodes whose creation was acknowledged, and those of them that no decision has seen. */
  readonly written: readonly string[];
  readonly undecided: readonly string[];
  /** The server that lists only itself. */
  readonly alone: number | null;
  /** Somebody has chosen data that may not be the most. */
  readonly hasChosen: boolean;
  /** The first zxid of each empty tree that an operator has decided for. */
  readonly chosenEmpty: readonly number[];
  /**
   * Servers that have run beside one with data, since they got their present disk or a file named
   * `initialize`.
   */
  readonly sawData: readonly number[];
}

/** What does not change after the first epoch. */
export interface Props {
  readonly parameters: Parameters;
  /** The data directories after the first epoch, by id - 1. That of server 1 is the backup. */
  readonly images: readonly Image[];
}

/** The voters after the steps of a plan. */
export interface Scene {
  readonly props: Props;
  readonly notes: Notes;
  /** By id - 1; null for a server that runs. */
  readonly files: readonly (Files | null)[];
}

/** What a step did to the files of a stopped server. */
export interface Effect {
  /** The log that the operator has taken away from it, and can put back. */
  readonly removed: Image | null;
  readonly isDecision: boolean;
  /** See {@link Notes.chosenEmpty}. */
  readonly chosenEmpty: readonly number[];
}

/** Two servers that each list only themselves never reach each other, so there is at most one. */
export function isAllowed(action: Action, id: number, { alone }: Notes): boolean {
  return action !== "recover quorum" || (alone ?? id) === id;
}

/** Takes a step on the files of a stopped server. */
export function act(
  action: Action,
  machine: Machine,
  removed: Image | null,
  { parameters, images }: Props,
  { written }: Notes,
): Effect {
  const { id, disk } = machine;
  let isDecision = false;
  const [harm, file] = action.split(": ");
  if (file !== undefined) harmFile(machine, harm as Harm, file, images[id - 1]);
  switch (action) {
    case "replace":
    case "wipe":
    case "set back":
      setBack(machine, action === "set back" ? images[id - 1] : new Map());
      installConfig(machine, parameters);
      break;
    case "damage":
      // Not the last write of a log, which would look like a power cut.
      damage(machine, written[2]);
      break;
    case "remove log":
      for (const path of logsOf(machine).slice(-1)) {
        removed = new Map([[path, disk.bytesOf(path)]]);
        disk.lose(path);
      }
      break;
    case "put back":
      // Only into the data that it came from.
      if (removed === null || readImage(imageOf(machine)).damages.length === 0) break;
      removed.forEach((bytes, path) => disk.put(path, bytes));
      break;
    case "restore":
      restore(machine, images[0]);
      isDecision = true;
      break;
    case "repair":
      isDecision = repair(machine);
      break;
    case "recover quorum":
      isDecision = recoverQuorum(machine);
      break;
    case "initialize":
      // No decision: it gives up what is lost, and nothing that can be read.
      initialize(machine);
  }
  return { removed, isDecision, chosenEmpty: isDecision ? chosenEmptyOn(machine) : [] };
}

/** Call it right after a decision. @returns The zxid of the new data, if it has none of the plan's writes. */
export function chosenEmptyOn(machine: Machine): number[] {
  const hasWrites = znodesOf(machine).values().some((path) => path !== "/zookeeper");
  return hasWrites ? [] : [readImage(imageOf(machine)).data.history.at(-1)!.decision!.begins];
}

/** @returns The notes after {@link act}. */
export function noteStep(
  notes: Notes,
  action: Action,
  id: number,
  { isDecision, chosenEmpty }: Effect,
): Notes {
  if (isDecision) {
    return {
      ...notes,
      undecided: [],
      hasChosen: true,
      chosenEmpty: [...notes.chosenEmpty, ...chosenEmpty],
      alone: action === "recover quorum" ? id : notes.alone,
    };
  }
  const isNewDisk = action === "wipe" || action === "replace" || action === "set back";
  const hasForgotten = isNewDisk || action === "initialize" || action === "drop: .zoon.heard";
  return {
    ...notes,
    alone: isNewDisk && notes.alone === id ? null : notes.alone,
    sawData: notes.sawData.filter((each) => each !== id || !hasForgotten),
  };
}

export function noteWrites(notes: Notes, paths: readonly string[]): Notes {
  return { ...notes, written: [...notes.written, ...paths], undecided: [...notes.undecided, ...paths] };
}

/** The znodes of data directories, by {@link keyOf}. Many plans begin with the same files. */
const knownZnodes = new Map<string, ReadonlySet<string>>();
const knownZnodesMax = 20_000;

/** @returns The children of the root that can be read from a server's files. */
export function znodesOf(server: Machine): ReadonlySet<string> {
  const image = imageOf(server);
  if (knownZnodes.size === knownZnodesMax) knownZnodes.clear();
  return knownZnodes.getOrInsertComputed(keyOf(image), () => {
    const { store } = readImage(image).tree;
    const paths = new Set<string>();
    for (let ref = store.firstChildOf(store.root); ref !== noZnode; ref = store.nextSiblingOf(ref)) {
      paths.add(store.pathOf(ref));
    }
    return paths;
  });
}
