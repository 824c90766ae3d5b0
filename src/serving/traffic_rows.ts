/** The rows of `traf`: how a path is shortened, and how many rows are merged into few. */
import type { SessionId } from "../protocol/session_id.ts";

/** The requests of one kind that a client has sent for a path. Numbers are estimates under high load. */
export interface CountedRow {
  /** The address, the logins, the operation and each name of the path, joined by line feeds. */
  readonly key: string;
  requests: number;
  bytes: number;
  errors: number;
  /** The bytes of the busiest sessions. */
  readonly sessions: Map<SessionId, number>;
}

/** Rows by their key. */
export type RowTable = Map<string, CountedRow>;

/** Stands in a key for all names that were merged, and for everything below them. */
const others = "*";
/** A znode with more children than this in the rows shows only the children that stand out. */
const siblingsMax = 32;
/** A row with this many sessions forgets the quieter half of them. */
const sessionsMax = 32;
const measures = ["requests", "bytes", "errors"] as const;

const uuidOrWord = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\da-z]+/gi;
/** A UUID, a long hex number, or a long word in which digits and letters alternate. */
const randomId = /^(?:(?:0x)?[\da-f-]{8,}$|(?=.{12})(?:[a-z]*\d+[a-z]){2})/i;

/** @returns The path with `#` in place of each number and random id. */
export function maskNumbers(path: string): string {
  if (!/\d/.test(path)) return path;
  return path.replace(uuidOrWord, (word) => randomId.test(word) ? "#" : word.replace(/\d+/g, "#"));
}

export type Counts = Pick<CountedRow, (typeof measures)[number]>;

export function addToRow(row: Counts, requests: number, bytes: number, errors: number): void {
  row.requests += requests;
  row.bytes += bytes;
  row.errors += errors;
}

export function addSessionBytes(row: CountedRow, session: SessionId, bytes: number): void {
  const { sessions } = row;
  sessions.set(session, (sessions.get(session) ?? 0) + bytes);
  if (sessions.size < sessionsMax) return;
  for (const [quiet] of rankSessions(row).slice(sessionsMax / 2)) sessions.delete(quiet);
}

/** @returns The sessions of a row with their bytes, the busiest first. */
export function rankSessions({ sessions }: CountedRow): [SessionId, number][] {
  return [...sessions].sort(([, one], [, other]) => other - one);
}

export function makeEmptyRow(key: string): CountedRow {
  return { key, requests: 0, bytes: 0, errors: 0, sessions: new Map() };
}

/** A row while it is being merged, with the parts of its key. */
interface SplitRow {
  readonly row: CountedRow;
  readonly names: readonly string[];
}

/** @returns At most `rowsMax` rows with the same sums. */
export function mergeRows(rows: RowTable, rowsMax: number): RowTable {
  const merged: RowTable = new Map();
  mergeBelow(Array.from(rows.values(), (row) => ({ row, names: row.key.split("\n") })), 0, rowsMax, merged);
  return merged;
}

/**
 * Adds at most `room` rows to `merged`. The keys form a tree, and `rows` share their first `depth` names.
 *
 * Half of the room is divided equally among the branches, so that one client cannot hide another. The other
 * half is divided by load, so that a crowd of quiet clients cannot hide the path of a busy one.
 */
function mergeBelow(rows: readonly SplitRow[], depth: number, room: number, merged: RowTable): void {
  const add = (key: string, { row }: SplitRow) => {
    const sum = merged.getOrInsertComputed(key, makeEmptyRow);
    addToRow(sum, row.requests, row.bytes, row.errors);
    for (const [session, bytes] of row.sessions) addSessionBytes(sum, session, bytes);
  };
  if (rows.length <= 1) return rows.forEach((only) => add(only.row.key, only));
  const byName = Map.groupBy(rows, ({ names }) => names[depth]);
  const rest = byName.get(others) ?? [];
  byName.delete(others);
  let branches = rankBranches([...byName.values()]);
  if (depth > 0 && branches.length > siblingsMax) {
    const firstUsual = branches.findIndex(({ share }) => share < 4 / byName.size);
    rest.push(...branches.splice(Math.min(firstUsual, siblingsMax)).flatMap(({ rows }) => rows));
  }
  if (rows.length - rest.length >= room && branches.length + rest.length > 1) {
    rest.push(...branches.splice(Math.floor(room / 2)).flatMap(({ rows }) => rows));
  }
  const end = merged.size + room;
  const restKey = [...rows[0].names.slice(0, depth), others].join("\n");
  for (const row of rest) add(restKey, row);
  // Small branches come first, and leave the room that they do not need to the larger ones.
  branches = branches.toSorted((one, other) => one.rows.length - other.rows.length);
  const fits = rows.length - rest.length <= end - merged.size;
  let shares = branches.reduce((sum, { share }) => sum + share, 0);
  for (const [index, { rows, share }] of branches.entries()) {
    const left = branches.length - index;
    const spare = end - merged.size - left;
    const part = Math.min(1, (1 / left + share / shares) / 2);
    mergeBelow(rows, depth + 1, fits ? Infinity : 1 + Math.floor(spare * part), merged);
    shares = Math.max(shares - share, Number.MIN_VALUE);
  }
}

/** @returns The branches with their largest share of the requests, bytes or errors; the busiest first. */
function rankBranches(branches: readonly SplitRow[][]) {
  const ranked = branches.map((rows) => ({ rows, share: 0 }));
  for (const measure of measures) {
    const sums = branches.map((rows) => rows.reduce((sum, { row }) => sum + row[measure], 0));
    const total = sums.reduce((sum, each) => sum + each, 0) || 1;
    for (const [index, sum] of sums.entries()) {
      ranked[index].share = Math.max(ranked[index].share, sum / total);
    }
  }
  return ranked.sort((one, other) => other.share - one.share);
}
