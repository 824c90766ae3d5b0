/** Finds the locks, elections, groups and services in a tree. */
import { z } from "zod";
import { NoAuthError, type Stat, ZkError, type ZooKeeper } from "../../mod.ts";
import { isReservedPath } from "../lib/kit/reserved_paths.ts";
import type { ChildList } from "../lib/subtrees/child_list.ts";
import type { Visited } from "../lib/subtrees/walk.ts";
import type { RecentChange, RecipeKind, RecipeMember, RecipesReply, RecipeView } from "./messages.ts";
import {
  kazooLockSuffix,
  type RecipeLine,
  recognizeKazooSemaphore,
  recognizeRecipe,
  recognizeSemaphore,
  semaphoreParts,
} from "./recipe_layouts.ts";
import { listMembers, selectMembers } from "./recipe_members.ts";
import { ifMissing } from "../../src/client/errors.ts";
import { bracketIpv6 } from "../../src/base/host.ts";
import { childPath } from "../../src/protocol/path.ts";
import { WalkTime, walkWithinLimits } from "./search_limits.ts";
import { hex } from "../lib/kit/text/hex.ts";

const visitsMax = 20_000;
const timeMaxMs = 5_000;
/** Number of znodes whose children are listed concurrently. Each list may be a megabyte. */
const parentsAtOnce = 32;
const recipesMax = 200;
const membersMax = 20;
/** Maximum number of children that are read to find an instance of a service. */
const probesMax = 20;
/** Those could be all the data of a large tree. So after this many bytes, only `probesMin` are read. */
const probeBytesMax = 2_000_000;
const probesMin = 2;
/** What each read adds to those bytes, besides its data. */
const bytesPerProbe = 1000;
const labelCharacters = 80;
const recentMs = 60 * 60_000;
const changesMax = 20;

/** A service instance, in the JSON format that Curator's and Zoon's service discovery write. */
const serviceInstance = z.object({
  name: z.string(),
  id: z.string(),
  address: z.string().nullable().catch(null),
  port: z.number().nullable().catch(null),
  sslPort: z.number().nullable().catch(null),
  enabled: z.boolean().catch(true),
});

/** What the search for services has read so far. */
interface Probed {
  bytes: number;
  readonly unread: Set<string>;
}

/** @throws {ZkError} If the connection is lost. */
export async function findRecipes(
  client: ZooKeeper,
  from: string,
  signal: AbortSignal,
): Promise<RecipesReply> {
  using time = new WalkTime(timeMaxMs, signal);
  const recipes: RecipeView[] = [];
  let changes: RecentChange[] = [];
  const sinceMs = Date.now() - recentMs;
  const noteChange = (path: string, { version, mtime, ephemeralOwner }: Stat) => {
    if (mtime < sinceMs || ephemeralOwner !== 0n || isReservedPath(path)) return;
    changes.push({ path, atMs: mtime, kind: version === 0 ? "created" : "written" });
    if (changes.length >= 100 * changesMax) changes = selectNewest(changes);
  };
  let found = 0;
  const probed: Probed = { bytes: 0, unread: new Set() };
  const findAt = async (znode: Visited) => {
    const names = [...znode.children?.names() ?? []];
    const isKazoos = znode.path.endsWith(kazooLockSuffix) && !znode.path.endsWith(`/${kazooLockSuffix}`);
    const path = isKazoos ? znode.path.slice(0, -kazooLockSuffix.length) : znode.path;
    const members = await selectMembers(client, znode.path, znode.children);
    const line = isKazoos
      ? recognizeKazooSemaphore(path, await listMembers(client, path, () => true), members)
      : recognizeRecipe(members, path) ?? await readSemaphore(client, path, names) ??
        await readService(client, path, znode.children!, probed);
    if (line === null) return;
    if (++found > recipesMax) return time.abort(`the search stopped after ${recipesMax} results`);
    recipes.push(await readRecipeView(client, path, line));
    // The participants are ephemeral, so they have no children.
    znode.skipped = new Set(line.members.map(({ name }) => name.split("/")[0]));
  };
  const end = await walkWithinLimits(client, from, visitsMax, time.signal, async (batch) => {
    for (const { path, stat } of batch) if (stat !== null) noteChange(path, stat);
    const parents = batch.filter(({ path, children }) => children !== null || path.endsWith(kazooLockSuffix));
    for (let at = 0; at < parents.length && !time.signal.aborted; at += parentsAtOnce) {
      await Promise.all(parents.slice(at, at + parentsAtOnce).map(findAt));
    }
  }, probed.unread);
  recipes.sort((one, other) => one.path < other.path ? -1 : 1);
  return { recipes, changes: selectNewest(changes), ...end };
}

function selectNewest(changes: readonly RecentChange[]): RecentChange[] {
  return changes.toSorted((one, other) => other.atMs - one.atMs).slice(0, changesMax);
}

async function readRecipeView(
  client: ZooKeeper,
  path: string,
  { kind, members, isMixed }: RecipeLine,
): Promise<RecipeView> {
  const shown: RecipeMember[] = [];
  let next = 0;
  while (shown.length < membersMax && next < members.length) {
    const some = members.slice(next, next + membersMax - shown.length);
    next += some.length;
    const read = await Promise.all(some.map((member) => readMember(client, path, kind, member)));
    shown.push(...read.filter((each) => each !== null));
  }
  return { path, kind, members: shown, more: members.length - next, isMixed };
}

/** @returns Null if the znode was deleted meanwhile, or is no instance of the service. */
async function readMember(
  client: ZooKeeper,
  path: string,
  kind: RecipeKind,
  { name, state, parent = path }: RecipeLine["members"][number],
): Promise<RecipeMember | null> {
  try {
    const { text, stat } = await client.getData(childPath(parent, name));
    const instance = kind === "service" ? parseInstance(text) : undefined;
    if (instance === null) return null;
    return {
      name,
      state: instance?.enabled === false ? "disabled" : state,
      label: (instance ? formatInstanceAddress(instance) : text).slice(0, labelCharacters),
      sinceMs: stat.ctime,
      session: stat.ephemeralOwner === 0n ? null : hex(stat.ephemeralOwner),
    };
  } catch (error) {
    if (!(error instanceof NoAuthError)) return ifMissing(error);
    return { name, state, label: null, sinceMs: 0, session: null };
  }
}

async function readSemaphore(
  client: ZooKeeper,
  path: string,
  names: readonly string[],
): Promise<RecipeLine | null> {
  const { places, queue } = semaphoreParts;
  // The queue is a container, so the server deletes it while nobody waits.
  if (!names.includes(places)) return null;
  const lists = await Promise.all([places, queue].map((name) => listMembers(client, childPath(path, name))));
  return recognizeSemaphore(lists[0], lists[1]);
}

/**
 * Instances of a service can have any name, and other znodes may lie among them. So this reads children until
 * one is an instance: the ephemeral ones first, and those from both ends of a long list.
 *
 * @returns Null if none is an instance.
 */
async function readService(
  client: ZooKeeper,
  path: string,
  children: ChildList,
  probed: Probed,
): Promise<RecipeLine | null> {
  const { ephemeral = [], other = [] } = Object.groupBy(children.names(), (_, at) => {
    const stat = children.statAt(at);
    return stat?.dataLength === 0 ? "empty" : stat?.ephemeralOwner ? "ephemeral" : "other";
  });
  const names = ephemeral.concat(other);
  const probes = [...new Set([...names.slice(0, probesMax / 2), ...names.slice(-probesMax / 2)])];
  for (const [at, name] of probes.entries()) {
    if (at >= probesMin && probed.bytes >= probeBytesMax) break;
    const child = childPath(path, name);
    const text = await client.getData(child).then(({ text }) => text, (error) => {
      if (!(error instanceof ZkError && client.state === "connected")) throw error;
      if (error instanceof NoAuthError) probed.unread.add(child);
      return "";
    });
    probed.bytes += bytesPerProbe + text.length;
    const instance = parseInstance(text);
    // The name of a sequential instance has a number after the id.
    if (instance === null || !name.startsWith(instance.id) || !path.endsWith(`/${instance.name}`)) continue;
    const rest = names.filter((each) => !probes.slice(0, at + 1).includes(each));
    return { kind: "service", members: [name, ...rest].map((name) => ({ name, state: "member" })) };
  }
  return null;
}

/** @returns Null if the data describes no instance. */
function parseInstance(text: string): z.infer<typeof serviceInstance> | null {
  try {
    return serviceInstance.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/** @returns The address and ports at which clients reach a service instance. */
function formatInstanceAddress({ address, port, sslPort }: z.infer<typeof serviceInstance>): string {
  const ports = [port ?? "", sslPort === null ? "" : `${sslPort} (TLS)`].filter((each) => each !== "");
  return [bracketIpv6(address ?? ""), ports.join(", ")].filter((part) => part !== "").join(":");
}
