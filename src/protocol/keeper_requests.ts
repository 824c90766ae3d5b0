import { JuteError, type JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";

/*
 * Requests that ClickHouse Keeper has beyond ZooKeeper's, and their replies:
 *
 *   500 filteredList          path string, watch bool, kind 1   children [string], Stat
 *   501 checkNotExists        path string, version 4            -
 *   502 createIfNotExists     as create                         path string
 *   503 removeRecursive       path string, limit 4              -
 *   504 checkStat             path string, version 4, Stat      -
 *   505 tryRemove             as delete: path string, version 4 -
 *   506 listWithStatAndData   path string, watch bool, kind 1,  children [string], Stat, [Stat], [buffer]
 *                             stats bool, data bool
 *   507 getChildrenRecursive  path string, limit 4              paths [string]
 *
 * ClickHouse sends those whose feature flag the server shows.
 */

/** Which children a list request selects. */
export const ChildKind = { all: 0, persistent: 1, ephemeral: 2 } as const;

export type ChildKind = (typeof ChildKind)[keyof typeof ChildKind];

/** @throws {JuteError} */
export function decodeChildKind(reader: JuteReader): ChildKind {
  const kind = reader.byte();
  if (kind > ChildKind.ephemeral) throw new JuteError(`unknown child filter ${kind}`);
  return kind as ChildKind;
}

export function encodeFilteredList(writer: JuteWriter, path: string, watch: boolean, kind: ChildKind): void {
  writer.string(path);
  writer.bool(watch);
  writer.byte(kind);
}

/** What a listWithStatAndData returns of each child. */
export interface ChildFields {
  readonly stats: boolean;
  readonly data: boolean;
}

export function encodeListWithStatAndData(
  writer: JuteWriter,
  path: string,
  watch: boolean,
  kind: ChildKind,
  fields: ChildFields,
): void {
  encodeFilteredList(writer, path, watch, kind);
  writer.bool(fields.stats);
  writer.bool(fields.data);
}

/** Writes a removeRecursive or a getChildrenRecursive. @param limit Number of znodes, up to 2^32 - 1. */
export function encodePathAndLimit(writer: JuteWriter, path: string, limit: number): void {
  writer.string(path);
  writer.int(limit | 0);
}

/** Reads the limit of a removeRecursive or a getChildrenRecursive. */
export function decodeLimit(reader: JuteReader): number {
  return reader.int() >>> 0;
}
