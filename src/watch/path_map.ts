import { hashPath, PathFilter } from "./path_filter.ts";

/** Maximum number of entries in the first map. */
const firstSizeMax = 32_768;
const partCount = 61;

/**
 * A map by path that grows without a long pause. The runtime rebuilds a Map in one go, which takes 100 ms for
 * a million entries. So once the first map has been full, new paths are spread over many maps, by their hash.
 */
export class PathMap<Value> {
  /** A filter over this map's paths. Null until the first path is set, as the filter takes a megabyte. */
  filter: PathFilter | null = null;
  readonly #first = new Map<string, Value>();
  /** Overflow maps, used only once the first map is full. */
  #parts: Map<string, Value>[] = [];

  get size(): number {
    return this.#parts.reduce((size, part) => size + part.size, this.#first.size);
  }

  get(path: string): Value | undefined {
    return this.#first.get(path) ?? this.#findPart(path)?.get(path);
  }

  set(path: string, value: Value): void {
    if (this.#parts.length === 0 && this.#first.size === firstSizeMax) {
      this.#parts = Array.from({ length: partCount }, () => new Map());
    }
    const part = this.#findPart(path);
    const map = part === undefined || this.#first.has(path) ? this.#first : part;
    const { size } = map;
    if (map.set(path, value).size > size) (this.filter ??= new PathFilter()).count(hashPath(path), 1);
  }

  /** @returns False if the path was not in the map. */
  delete(path: string): boolean {
    const had = this.#first.delete(path) || this.#findPart(path)?.delete(path) === true;
    if (had) this.filter!.count(hashPath(path), -1);
    return had;
  }

  *[Symbol.iterator](): IterableIterator<[string, Value]> {
    yield* this.#first;
    for (const part of this.#parts) yield* part;
  }

  #findPart(path: string): Map<string, Value> | undefined {
    if (this.#parts.length === 0) return undefined;
    let hash = 0;
    for (let at = 0; at < path.length; at++) hash = (Math.imul(hash, 31) + path.charCodeAt(at)) | 0;
    return this.#parts[(hash >>> 0) % partCount];
  }
}
