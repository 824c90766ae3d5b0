/**
 * A subtree as JSON, for `export` and `import`:
 *
 * ```json
 * {
 *   "format": "zoon subtree",
 *   "version": 1,
 *   "path": "/app",
 *   "znode": {
 *     "data": "x",
 *     "children": { "port": { "data": "8080" }, "icon": { "data": { "base64": "AAEC" } } }
 *   }
 * }
 * ```
 *
 * Data is text if it is UTF-8, else base64. A znode without `data` has null data. A znode without `acl` is
 * open to everybody. A container has `"container": true`, and a TTL znode has `ttlMs`.
 *
 * `path` is as the session saw it. If it is the root of a chroot, `chroot` tells it from the server's root.
 *
 * `sequence` is the number of the next sequential child. It is written where the file has sequential
 * children, and it is higher than their number. Without it, the names of the children tell the number.
 */
import { closeSync, openSync, readSync, statSync } from "node:fs";
import * as z from "zod/mini";
import { openAcl } from "../../../mod.ts";
import { LineError } from "../../../src/base/text.ts";
import { decodeLeniently, decodeText, EncodingError } from "../../../src/base/text_files.ts";
import { findClosestWord } from "../../../src/base/nearest.ts";
import { inputBytesMax } from "../../../src/io/disk/read_input.ts";
import { ttlMsMax } from "../../../src/protocol/create_mode.ts";
import { findPathProblem } from "../../../src/protocol/path.ts";
import { formatPerms, isOpenAcl, parseAclEntry } from "../kit/text/acl_text.ts";
import { failure, wrongUsage } from "../kit/errors.ts";
import { DepthError, findLineOfKeyPath, parseJson } from "../kit/text/json_errors.ts";
import { groupDigits } from "../kit/text/quantities.ts";
import { fromBase64, tryDecodeUtf8 } from "../kit/text/show.ts";
import { findNumberedParents, guessSequence } from "./sequence_counters.ts";
import type { ZnodeContent } from "./subtree.ts";

const format = "zoon subtree";
const version = 1;

/** Number of leading bytes that are read to distinguish JSON from a snapshot. */
const startBytes = 256;

/** Limit of znodes below each other. Each takes two levels of JSON, and the file itself takes three. */
const levelsMax = 10_000;

const defaultAcl = { acl: openAcl, hasDefaultAcl: true } as const;

const encoder = new TextEncoder();

const znodeSchema = z.strictObject({
  data: z.optional(z.union(
    [z.string(), z.strictObject({ base64: z.string() })],
    'it must be a string, or { "base64": "…" }',
  )),
  /** Entries such as `digest:bob:hash=:cdrwa`. */
  acl: z.optional(z.array(z.string("an entry must be a string"), "it must be a list")),
  container: z.optional(z.boolean("it must be true or false")),
  ttlMs: z.optional(
    z.int("it must be a whole number").check(z.gte(1, "it is too small"), z.lte(ttlMsMax, "it is too large")),
  ),
  sequence: z.optional(
    z.int("it must be a whole number").check(
      z.gte(0, "it is too small"),
      z.lte(0x7fff_ffff, "it is too large"),
    ),
  ),
  // Avoid z.record(), which would drop a child that is named __proto__.
  children: z.optional(z.custom<Record<string, unknown>>(
    (value) => typeof value === "object" && value !== null && !Array.isArray(value),
    "it must be an object that maps names to znodes",
  )),
}, "a znode must be an object");

const fileSchema = z.strictObject({
  format: z.literal(format, `it must be "${format}"`),
  version: z.literal(version, `this zoon reads only version ${version}`),
  path: z.string("it must be a string"),
  chroot: z.optional(z.string("it must be a string")),
  znode: z.unknown(),
}, "the file must contain an object");

type JsonZnode = z.infer<typeof znodeSchema>;

/**
 * @param nodes Parents before their children; the root first.
 * @returns The subtree as indented JSON.
 * @throws {CliError} If `import` would refuse the JSON for its size.
 */
export function subtreeToJson(path: string, nodes: readonly ZnodeContent[], chroot = ""): string {
  const made = new Map<string, JsonZnode>();
  const numbered = findNumberedParents(nodes);
  for (const { relativePath, data, acl, kind, sequence } of nodes) {
    const znode: JsonZnode = {
      ...(data === null ? {} : { data: dataToJson(data) }),
      ...(isOpenAcl(acl)
        ? {}
        : { acl: acl.map(({ scheme, id, perms }) => `${scheme}:${id}:${formatPerms(perms)}`) }),
      ...(typeof kind === "object" ? kind : kind === "container" ? { container: true } : {}),
      ...(numbered.has(relativePath) ? { sequence } : {}),
    };
    made.set(relativePath, znode);
    if (relativePath === "") continue;
    const slash = relativePath.lastIndexOf("/");
    const parent = made.get(relativePath.slice(0, slash));
    // Without a prototype, __proto__ is a name like any other.
    if (parent !== undefined) {
      (parent.children ??= Object.create(null))[relativePath.slice(slash + 1)] = znode;
    }
  }
  const text = JSON.stringify(
    { format, version, path, ...(path === "/" && chroot ? { chroot } : {}), znode: made.get("") },
    null,
    2,
  );
  if (Buffer.byteLength(text) < inputBytesMax.export) return text;
  const mebibytes = inputBytesMax.export / 2 ** 20;
  throw failure(
    `The JSON of ${path} would be over the limit of ${mebibytes} MiB, so "import" would refuse it. ` +
      'Export its children one by one, or use "zoon backup save"',
  );
}

function dataToJson(data: Uint8Array): string | { base64: string } {
  return tryDecodeUtf8(data) ?? { base64: data.toBase64() };
}

/** True if the bytes begin like a JSON object, as no snapshot does. */
export function startsLikeJson(bytes: Uint8Array): boolean {
  return /^\s*\{/.test(decodeLeniently(bytes.subarray(0, startBytes)));
}

/** True if a regular file begins like a JSON object. False if it cannot be read. */
export function isJsonFile(path: string): boolean {
  const start = new Uint8Array(startBytes);
  let file: number | undefined;
  try {
    if (!statSync(path).isFile()) return false;
    file = openSync(path, "r");
    return startsLikeJson(start.subarray(0, readSync(file, start)));
  } catch {
    return false;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/**
 * Reads what {@link subtreeToJson} wrote.
 * @returns The path that was exported, and the znodes, parents before their children.
 * @throws {CliError} Says what is wrong, and where.
 */
export function subtreeFromJson(
  bytes: Uint8Array,
): { readonly path: string; readonly chroot?: string; readonly znodes: ZnodeContent[] } {
  let text = "";
  try {
    text = decodeText(bytes);
    const { path, chroot, znode } = parseWithSchema(fileSchema, parseJson(text, 2 * levelsMax + 3), null);
    return { path, chroot, znodes: readZnodes(znode) };
  } catch (error) {
    if (error instanceof EncodingError) throw wrongUsage(`The JSON cannot be read: ${error.message}`);
    if (error instanceof DepthError) {
      const limit = `${groupDigits(levelsMax)} levels of znodes`;
      throw wrongUsage(`The JSON is deeper than the limit of ${limit}. Split it into several subtrees`);
    }
    if (error instanceof LineError) {
      throw wrongUsage(`This is not JSON: line ${error.line}: ${error.message}`);
    }
    if (!(error instanceof WrongValue)) throw error;
    const place = error.keys.length === 0 ? "" : `${error.keys.join(".")}: `;
    const line = findLineOfKeyPath(text, error.keys);
    throw wrongUsage(
      `This is not a subtree that "export" wrote: ${place}${error.message} (line ${line})`,
    );
  }
}

class WrongValue extends Error {
  /** The keys that lead from the top of the file to the value. */
  readonly keys: readonly PropertyKey[];

  /** @param relativePath The znode that has the value; null for a value outside of the znodes. */
  constructor(relativePath: string | null, keys: readonly PropertyKey[], message: string) {
    super(message);
    const above = relativePath?.split("/").flatMap((name, at) => at === 0 ? ["znode"] : ["children", name]);
    this.keys = [...above ?? [], ...keys];
  }
}

function parseWithSchema<S extends z.ZodMiniObject>(
  schema: S,
  value: unknown,
  relativePath: string | null,
): z.infer<S> {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  if (issue.code !== "unrecognized_keys") throw new WrongValue(relativePath, issue.path, issue.message);
  const [key] = issue.keys;
  const known = issue.path.length === 0 ? Object.keys(schema.shape) : ["base64"];
  const near = findClosestWord(key, known);
  const advice = near === null ? `the keys are ${known.join(", ")}` : `did you mean "${near}"?`;
  throw new WrongValue(relativePath, [...issue.path, key], `unknown key ${JSON.stringify(key)}; ${advice}`);
}

function readZnodes(root: unknown): ZnodeContent[] {
  const nodes: ZnodeContent[] = [];
  // This list grows while the loop iterates over it.
  const waiting: [string, unknown][] = [["", root]];
  for (const [relativePath, value] of waiting) {
    if (isTextLeaf(value)) {
      nodes.push({ relativePath, data: readData(value, relativePath), ...defaultAcl, kind: "persistent" });
      continue;
    }
    const znode = parseWithSchema(znodeSchema, value, relativePath);
    nodes.push({
      relativePath,
      data: readData(znode, relativePath),
      ...readAcl(znode, relativePath),
      kind: readKind(znode, relativePath),
      ...readSequence(znode),
    });
    for (const [name, child] of Object.entries(znode.children ?? {})) {
      if (name === "" || name.includes("/") || findPathProblem(`/${name}`) !== null) {
        throw new WrongValue(
          relativePath,
          ["children", name],
          `a znode cannot have the name ${JSON.stringify(name)}`,
        );
      }
      waiting.push([`${relativePath}/${name}`, child]);
    }
  }
  return nodes;
}

/** Fast path for the common `{ "data": "text" }`: the schema would take a tenth of the import's time. */
function isTextLeaf(value: unknown): value is { data: string } {
  return typeof (value as JsonZnode | null)?.data === "string" && Object.keys(value as object).length === 1;
}

function readSequence({ sequence, children = {} }: JsonZnode): Pick<ZnodeContent, "sequence"> {
  const names = Object.keys(children);
  if (sequence === undefined) return guessSequence(names);
  return sequence > names.length ? { sequence } : {};
}

function readData({ data }: JsonZnode, relativePath: string): Uint8Array | null {
  if (data === undefined) return null;
  if (typeof data !== "string") {
    return fromBase64(data.base64) ?? throwWrongValue(relativePath, "data", "it is not base64");
  }
  return data.isWellFormed()
    ? encoder.encode(data)
    : throwWrongValue(relativePath, "data", "it has an unpaired Unicode surrogate");
}

function readAcl(
  { acl: entries }: JsonZnode,
  relativePath: string,
): Pick<ZnodeContent, "acl" | "hasDefaultAcl"> {
  // ClickHouse Keeper reports the open ACL as an empty one.
  if (entries === undefined || entries.length === 0) return defaultAcl;
  const complaints: string[] = [];
  const acl = entries.flatMap((entry) => parseAclEntry(entry, complaints) ?? []);
  return complaints.length === 0 ? { acl } : throwWrongValue(relativePath, "acl", complaints[0]);
}

function readKind({ container, ttlMs }: JsonZnode, relativePath: string): ZnodeContent["kind"] {
  if (ttlMs === undefined) return container === true ? "container" : "persistent";
  return container === true
    ? throwWrongValue(relativePath, "ttlMs", "a container cannot have a TTL")
    : { ttlMs };
}

function throwWrongValue(relativePath: string, key: string, message: string): never {
  throw new WrongValue(relativePath, [key], message);
}
