/** The tree's digest, worked out when somebody looks, is at any time that of all znodes there are. */
import { expect, test } from "bun:test";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { statPersistedBytes } from "../../../src/protocol/stat.ts";
import { TreeDigest } from "../../../src/tree/tree_digest.ts";
import type { ZnodeRef, ZnodeStore } from "../../../src/tree/znode_store.ts";
import { makeStore, utf8 } from "../../kit/storage/txns.ts";

const stat = new Uint8Array(statPersistedBytes);
const word = 1n << 64n;

/** A store whose every change is told to a digest. */
function digested(store: ZnodeStore) {
  const digest = new TreeDigest(store, expect.unreachable);
  const refs: ZnodeRef[] = [store.root];
  digest.onChanged(store.root);
  const add = (path: string) => {
    const bytes = utf8.encode(path);
    refs.push(store.insert(store.root, bytes, 0, bytes.length, bytes, 0, bytes.length, -1, stat, 0));
    digest.onChanged(refs.at(-1)!);
  };
  const set = (ref: ZnodeRef, text: string) => {
    const bytes = utf8.encode(text);
    store.setData(ref, bytes, 0, bytes.length);
    digest.onChanged(ref);
  };
  const remove = (index: number) => {
    const [ref] = refs.splice(index, 1);
    digest.onRemove(ref);
    store.remove(ref);
  };
  const expected = () => refs.reduce((sum, ref) => (sum + BigInt(store.digestOf(ref) >>> 0)) % word, 0n);
  return { digest, refs, add, set, remove, expected };
}

test("is right whenever it is read", () => {
  const random = seededRandom(11);
  const store = makeStore();
  const { digest, refs, add, set, remove, expected } = digested(store);
  for (let step = 0; step < 20_000; step++) {
    const index = randomBelow(random, refs.length);
    const choice = randomBelow(random, 10);
    if (refs.length < 20 || choice === 0) add(`/${step}`);
    else if (choice === 1 && index > 0) remove(index);
    else if (choice === 2) expect(digest.of(refs[index])).toBe(store.digestOf(refs[index]));
    else set(refs[index], String(randomBelow(random, 1000)));
    if (randomBelow(random, 200) === 0) expect(digest.value).toBe(expected());
  }
  expect((BigInt(digest.high) << 32n) + BigInt(digest.low >>> 0)).toBe(expected());
});

test("is right after more changes than can wait, and after clear()", () => {
  const { digest, refs, add, set, expected } = digested(makeStore());
  for (let index = 0; index < 5000; index++) add(`/${index}`);
  for (const ref of refs) set(ref, "x");
  expect(digest.value).toBe(expected());
  digest.clear();
  expect(digest.value).toBe(0n);
  for (const ref of refs) digest.onChanged(ref);
  expect(digest.value).toBe(expected());
});

test("a znode that changes again and again is hashed once", () => {
  const store = makeStore();
  let hashed = 0;
  const { digestOf } = store;
  store.digestOf = (ref) => (hashed++, digestOf.call(store, ref));
  const digest = new TreeDigest(store, expect.unreachable);
  for (let time = 0; time < 1000; time++) digest.onChanged(store.root);
  expect(hashed).toBe(0);
  expect(digest.value).toBe(digest.value);
  expect(hashed).toBe(1);
});
