/** Compares data for `expect` and `wait --data`. Failures end up in CI logs, so they show no secret. */
import type { ZooKeeper } from "../../../mod.ts";
import { describeData } from "../../lib/kit/text/data_excerpt.ts";
import { isProtected } from "../../lib/subtrees/acls.ts";
import { isSameData } from "../../lib/subtrees/subtree.ts";

export interface ExpectedData {
  readonly data: Uint8Array | null;
  /** False if the data comes from a variable or a file. */
  readonly isTyped: boolean;
}

export interface Comparison {
  readonly found: Uint8Array | null;
  /** True if everybody may read the znode. */
  readonly isOpen: boolean;
  /** The mismatch, such as `has "a", not "b"`; null if the znode has the expected data. */
  readonly difference: string | null;
}

/** Sends all its requests at once. @throws {ZkError} */
export async function compareData(
  client: ZooKeeper,
  path: string,
  expected: ExpectedData,
): Promise<Comparison> {
  const [{ data: found }, isOpen] = await Promise.all([
    client.getData(path),
    client.getAcl(path).then(({ acl }) => !isProtected(acl), () => false),
  ]);
  const show = (data: Uint8Array | null, isShown: boolean) =>
    isShown || !data?.length ? `"${describeData(data, true)}"` : describeData(data, false);
  const difference = `has ${show(found, isOpen)}, not ${show(expected.data, isOpen && expected.isTyped)}`;
  return { found, isOpen, difference: isSameData(found, expected.data, true) ? null : difference };
}
