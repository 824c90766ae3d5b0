/**
 * Finds the children that take part in a lock, an election or a group. A name is no proof: `block-0000000001`
 * ends like that of a lock's znode. Only an ephemeral znode is a member.
 */
import { NoAuthError, ZkError, type ZooKeeper } from "../../mod.ts";
import { childPath } from "../../src/protocol/path.ts";
import { ChildList } from "../lib/subtrees/child_list.ts";
import { isLookalike, parseRecipeName } from "./recipe_layouts.ts";

/** Maximum number of children that are checked below one znode. The rest count only if all of these do. */
const checksMax = 200;

/**
 * @param isCandidate Tells by its name whether a child may be a member.
 * @returns The names of the members. @throws {ZkError} If the connection is lost.
 */
export async function selectMembers(
  client: ZooKeeper,
  path: string,
  children: ChildList | null,
  isCandidate = (name: string) => parseRecipeName(name) !== null,
): Promise<string[]> {
  const candidates = [...children?.names() ?? []].flatMap((name, place) =>
    isCandidate(name) ? { name, place, number: parseRecipeName(name)?.number ?? 0 } : []
  ).sort((one, other) => one.number - other.number);
  const checked = await Promise.all(
    candidates.slice(0, checksMax).map(async ({ name, place }) => {
      try {
        const stat = children!.statAt(place) ?? await client.exists(childPath(path, name));
        return stat && stat.ephemeralOwner !== 0n;
      } catch (error) {
        if (!(error instanceof NoAuthError)) throw error;
        return !isLookalike(name);
      }
    }),
  );
  const hasOthers = checked.includes(false);
  return candidates.filter((_, at) => at < checksMax ? checked[at] : !hasOthers).map(({ name }) => name);
}

/** Like {@link selectMembers}. A znode that is missing or may not be read has no members. */
export async function listMembers(
  client: ZooKeeper,
  path: string,
  isCandidate?: (name: string) => boolean,
): Promise<string[]> {
  const children = await ChildList.read(client, path).catch((error: unknown) => {
    if (error instanceof ZkError && client.state === "connected") return null;
    throw error;
  });
  return await selectMembers(client, path, children, isCandidate);
}
