import { describe, expect, test } from "bun:test";
import {
  classifyOwner,
  CreateFlag,
  decodeTtlMs,
  encodeTtlOwner,
  isEphemeralFlag,
  isSequentialFlag,
  isTtlFlag,
  ttlMsMax,
} from "../../../src/protocol/create_mode.ts";
import { containerOwner } from "../../../src/protocol/session_id.ts";

const off = { extendedTypes: false, emulate353Ttl: false };
const on = { extendedTypes: true, emulate353Ttl: false };
const emulating = { extendedTypes: true, emulate353Ttl: true };

describe("flags", () => {
  test("say what CreateMode says", () => {
    const kinds = Object.entries(CreateFlag).map(([name, flag]) =>
      `${name}${isEphemeralFlag(flag) ? " ephemeral" : ""}${isSequentialFlag(flag) ? " sequential" : ""}${
        isTtlFlag(flag) ? " ttl" : ""
      }`
    );
    expect(kinds).toEqual([
      "persistent",
      "ephemeral ephemeral",
      "persistentSequential sequential",
      "ephemeralSequential ephemeral sequential",
      "container",
      "persistentWithTtl ttl",
      "persistentSequentialWithTtl sequential ttl",
    ]);
  });
});

describe("stored owners", () => {
  test("0 is a persistent znode, the smallest int64 a container, the rest sessions", () => {
    for (const rules of [off, on]) {
      expect(classifyOwner(0n, rules)).toBe("persistent");
      expect(classifyOwner(containerOwner, rules)).toBe("container");
      expect(classifyOwner(0x0100001335490000n, rules)).toBe("ephemeral");
      expect(classifyOwner(-0x200000000000000n, rules)).toBe("ephemeral");
    }
  });

  test("a top byte of 0xff means a TTL only where extended types are on", () => {
    for (const ttlMs of [1, 1000, 0xffffffff, ttlMsMax]) {
      const owner = encodeTtlOwner(ttlMs);
      expect(BigInt.asUintN(64, owner)).toBe((0xffn << 56n) | BigInt(ttlMs));
      expect(classifyOwner(owner, on)).toBe("ttl");
      expect(decodeTtlMs(owner)).toBe(ttlMs);
      expect(classifyOwner(owner, off)).toBe("ephemeral");
    }
  });

  test("the form of 3.5.3 has the top bit and milliseconds, and is read on request", () => {
    const owner = containerOwner | 60_000n;
    expect(classifyOwner(owner, emulating)).toBe("ttl");
    expect(decodeTtlMs(owner)).toBe(60_000);
    expect(classifyOwner(owner, on)).toBe("ephemeral");
    expect(classifyOwner(containerOwner, emulating)).toBe("container");
  });

  test("today's form keeps its TTL while that of 3.5.3 is read", () => {
    for (const ttlMs of [1, 1000, ttlMsMax]) {
      expect(classifyOwner(encodeTtlOwner(ttlMs), emulating)).toBe("ttl");
      expect(decodeTtlMs(encodeTtlOwner(ttlMs))).toBe(ttlMs);
    }
  });
});
