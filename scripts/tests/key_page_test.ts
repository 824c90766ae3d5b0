import { readFileSync } from "node:fs";
import { expect, test } from "bun:test";
import { keyPage, keyPageFile } from "../key_page.ts";
import type { KeyRow } from "../../src/config/key_row.ts";
import { knownKeys } from "../../src/config/keys.ts";

test('the page of keys is up to date: "npm run docs:keys" writes it', () => {
  expect(readFileSync(keyPageFile, "utf8")).toBe(keyPage());
});

const rows = Object.entries<KeyRow<unknown>>(knownKeys);

test("the page names each key in full", () => {
  const page = keyPage();
  expect(rows.map(([key]) => key).filter((key) => !page.includes(`\`${key}\``))).toEqual([]);
});

test("each key has a text", () => {
  expect(rows.filter(([, { about, refusal }]) => !(about ?? refusal)).map(([key]) => key)).toEqual([]);
});

test("each default, written as on the page, is a valid value and means the same", () => {
  const defaults = rows.filter(([, row]) => row.default !== undefined);
  expect(defaults.length).toBeGreaterThan(60);
  const wrong = defaults.filter(([, { default: value, format = String, schema }]) =>
    !Bun.deepEquals(schema().safeParse(format(value)).data, value)
  );
  expect(wrong.map(([key]) => key)).toEqual([]);
});
