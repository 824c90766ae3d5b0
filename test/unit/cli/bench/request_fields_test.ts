import { describe, expect, test } from "bun:test";
import { createdPath, keyDirectory, keyPath, listDirectories } from "../../../../cli/bench/load/layout.ts";
import type { BenchPlan } from "../../../../cli/bench/load/plan.ts";
import { RequestFields } from "../../../../cli/bench/load/request_fields.ts";
import { seededRandom } from "../../../../src/base/random.ts";
import { JuteReader } from "../../../../src/jute/reader.ts";
import { JuteWriter } from "../../../../src/jute/writer.ts";

const root = "/app/zoon-bench-0badcafe";
const plan: BenchPlan = {
  servers: [],
  root,
  mix: [{ operation: "get", weight: 1 }],
  valueBytesMin: 5,
  valueBytesMax: 5,
  keyCount: 1,
  distribution: "uniform",
  depth: 3,
  connections: 1,
  watches: 0,
  inFlight: 1,
  warmUpMs: 0,
  durationMs: 1000,
  ops: null,
  rate: null,
  sessionTimeoutMs: 10_000,
  seed: 1,
  workers: 1,
  firstNumber: 0,
  keepsLedger: false,
};

describe("the fields of requests", () => {
  test("have the paths of the layout, and no key is beyond the count", () => {
    const fields = new RequestFields({ ...plan, keyCount: 1_234_567 }, seededRandom(2));
    const out = new JuteWriter();
    const keys = Array.from({ length: 200 }, () => fields.writeKey(out));
    fields.writeCreated(out, "e", 99_999, 987_654_321);
    fields.writeDirectory(out);
    const reader = new JuteReader(out.view());
    expect(keys.map(() => reader.string())).toEqual(keys.map((key) => keyPath(root, 3, key)));
    expect(reader.string()).toBe(createdPath(root, "e", 99_999, 987_654_321));
    expect(reader.string()).toMatch(/\/k\/0\/0\/[01]\d{4}$/);
    expect(Math.max(...keys)).toBeWithin(1_000_000, 1_234_567);
  });

  test("have values of each size in the range, which differ", () => {
    const fields = new RequestFields({ ...plan, valueBytesMin: 47, valueBytesMax: 50 }, seededRandom(3));
    const out = new JuteWriter();
    for (let turn = 0; turn < 100; turn++) fields.writeValue(out);
    const reader = new JuteReader(out.view());
    const values = Array.from({ length: 100 }, () => reader.buffer()!);
    expect(new Set(values.map(({ length }) => length))).toEqual(new Set([47, 48, 49, 50]));
    expect(new Set(values.map(String)).size).toBeGreaterThan(90);
  });
});

describe("the layout", () => {
  test("every key's and every created znode's parent is made before it", () => {
    const made = listDirectories(root, {
      ...plan,
      mix: (["get", "create", "create-ephemeral", "watch"] as const).map((operation) => ({
        operation,
        weight: 1,
      })),
      keyCount: 250,
      depth: 2,
    });
    const known = new Set([root]);
    for (const path of made) {
      expect(known.has(path.slice(0, path.lastIndexOf("/")))).toBe(true);
      known.add(path);
    }
    for (const at of [0, 99, 100, 249]) {
      expect(known.has(keyDirectory(root, 2, at))).toBe(true);
      expect(keyPath(root, 2, at)).toStartWith(`${keyDirectory(root, 2, at)}/`);
    }
    for (const kind of ["c", "e"] as const) {
      const path = createdPath(root, kind, 300, 999_999);
      expect(known.has(path.slice(0, path.lastIndexOf("/")))).toBe(true);
    }
    expect(known.has(`${root}/w`)).toBe(true);
  });
});
