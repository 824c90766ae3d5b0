/** Kinds of damage to the files of a stopped server, for `test/interop/run_damage.ts`. */
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Changes the files of a directory `version-2`. */
export type Damage = (directory: string) => void;

/** All kinds, by their names in the table. */
export const damages: Readonly<Record<string, Damage>> = {
  "last log: a flipped bit": inLog(-1, 1, (bytes, at) => bytes[at + 40] ^= 4),
  "last log: a sector of zeros": inLog(-1, 1, (bytes, at) => bytes.fill(0, at + 20, at + 20 + 512)),
  "last log: a wrong length": inLog(-1, 1, (bytes, at) => bytes[at + 10] ^= 1),
  "last log: a wrong end byte": inLog(-1, 1, (bytes, at) => bytes[at - 1] = 0),
  "last log: wrong first bytes": inLog(-1, 0, (bytes) => bytes.fill(0, 0, 16)),
  "last log: cut in the middle": (directory) => {
    const path = fileOf(directory, "log", -1);
    truncateSync(path, entriesOf(readFileSync(path))[1] + 20);
  },
  "last log: empty": (directory) => truncateSync(fileOf(directory, "log", -1), 0),
  "last log: missing": (directory) => rmSync(fileOf(directory, "log", -1)),
  "older log: a flipped bit": inLog(-2, 1, (bytes, at) => bytes[at + 40] ^= 4),
  "older log: a sector of zeros": inLog(-2, 1, (bytes, at) => bytes.fill(0, at + 20, at + 20 + 512)),
  "older log: missing": (directory) => rmSync(fileOf(directory, "log", -2)),
  "all logs: missing": (directory) => removeAll(directory, "log"),
  "newest snapshot: a flipped bit": (directory) => {
    const path = fileOf(directory, "snapshot", -1);
    const bytes = readFileSync(path);
    bytes[bytes.length >> 1] ^= 4;
    writeFileSync(path, bytes);
  },
  "newest snapshot: cut in the middle": (directory) => truncateSync(fileOf(directory, "snapshot", -1), 100),
  "newest snapshot: missing": (directory) => rmSync(fileOf(directory, "snapshot", -1)),
  "all snapshots: missing": (directory) => removeAll(directory, "snapshot"),
  "acceptedEpoch: damaged": (directory) => writeFileSync(join(directory, "acceptedEpoch"), "\0"),
  "currentEpoch: damaged": (directory) => writeFileSync(join(directory, "currentEpoch"), "\0"),
  "currentEpoch: an older one": (directory) => writeFileSync(join(directory, "currentEpoch"), "1"),
  "the whole disk: empty": (directory) => rmSync(directory, { recursive: true }),
};

/** @returns The path of a log or snapshot by its place in their order; -1 is the newest. */
function fileOf(directory: string, kind: "log" | "snapshot", place: number): string {
  const files = readdirSync(directory).filter((name) => name.startsWith(`${kind}.`));
  const zxidOf = (name: string) => Number.parseInt(name.split(".")[1], 16);
  const name = files.sort((a, b) => zxidOf(a) - zxidOf(b)).at(place);
  if (name === undefined) throw new Error(`${directory} has no ${kind} at place ${place}`);
  return join(directory, name);
}

function removeAll(directory: string, kind: string): void {
  for (const name of readdirSync(directory)) if (name.startsWith(`${kind}.`)) rmSync(join(directory, name));
}

/** @param entry Number of the log's entry whose offset `change` gets. */
function inLog(place: number, entry: number, change: (bytes: Buffer, at: number) => void): Damage {
  return (directory) => {
    const path = fileOf(directory, "log", place);
    const bytes = readFileSync(path);
    change(bytes, entriesOf(bytes)[entry]);
    writeFileSync(path, bytes);
  };
}

/** @returns Where the entries of a log begin. */
function entriesOf(bytes: Buffer): number[] {
  const offsets: number[] = [];
  for (
    let at = 16;
    at + 12 < bytes.length && bytes.readInt32BE(at + 8) > 0;
    at += bytes.readInt32BE(at + 8) + 13
  ) {
    offsets.push(at);
  }
  return offsets;
}
