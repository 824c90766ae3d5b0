import { expect, test } from "bun:test";
import { parseJson } from "../../../../../cli/lib/kit/text/json_errors.ts";
import { subtreeFromJson, subtreeToJson } from "../../../../../cli/lib/subtrees/subtree_json.ts";
import { openAcl } from "../../../../../mod.ts";
import { Chance } from "../../../../kit/memory/chance.ts";
import { slowTest } from "../../../../kit/runner/quick_run.ts";

const fileWith = (znode: string) =>
  Buffer.from(`{"format": "zoon subtree", "version": 1, "path": "/a",\n"znode":\n${znode}\n}`);

test("names that objects have by themselves, and the kinds of znodes, come back from an export", () => {
  const nodes = ([
    ["", "persistent"],
    ["/__proto__", "container"],
    ["/constructor", { ttlMs: 5 }],
    ["/__proto__/x", "persistent"],
  ] as const)
    .map(([relativePath, kind]) => ({
      relativePath,
      data: Uint8Array.of(0xef, 0xbb, 0xbf),
      acl: openAcl,
      hasDefaultAcl: true as const,
      kind,
    }));
  expect(subtreeFromJson(Buffer.from(subtreeToJson("/a", nodes)))).toEqual({ path: "/a", znodes: nodes });
});

test("an empty ACL, as ClickHouse Keeper reports it, is the open one", () => {
  expect(subtreeFromJson(fileWith('{"acl": []}')).znodes[0].acl).toEqual(openAcl);
});

test.each([
  [[], undefined],
  [["worker"], undefined],
  [["rules-20260105093000"], undefined],
  [["n-0000000007"], 50],
  [["node10000000007"], 50],
])("with the children %j, an export has the counter %p, and an import guesses none", (names, sequence) => {
  const children = names.map((name) => ({ relativePath: `/${name}`, data: null, acl: openAcl }));
  const text = subtreeToJson("/a", [
    { relativePath: "", data: null, acl: openAcl, sequence: 50 },
    ...children,
  ]);
  expect(subtreeFromJson(Buffer.from(text)).znodes[0].sequence).toBe(sequence);
});

test.each([
  ['{"acls": []}', 'unknown key "acls"; did you mean "acl"? (line 3)'],
  [
    '{"children": {"b": {\n"value": 1}}}',
    'znode.children.b.value: unknown key "value"; the keys are data, acl',
  ],
  ['{"children": {"__proto__": {\n"dta": ""}}}', 'did you mean "data"? (line 4)'],
  ['{"data": {"base64": "AA", "hex": "00"}}', "znode.data"],
  ['{\n"data": 8080}', 'it must be a string, or { "base64": "…" } (line 4)'],
  ['{"data": "\\ud800"}', "unpaired Unicode surrogate"],
  ['{"acl": ["world:anyone:x"]}', "Unknown perm type: x (line 3)"],
  ['{"children": {"b/c": {}}}', 'a znode cannot have the name "b/c"'],
  ['{"children": {"b": {},\n"b": {}}}', 'line 4: the key "b" is given twice'],
  ['{"data": "C:\\dir"}', "line 3: invalid escape character in column 10"],
  ['{"data": "x",\n}', "line 4: property name expected in column 1"],
  ['{"data": SECRET}', /line 3: invalid symbol in column 10$/],
  ["{} // a comment", "line 3: invalid comment token"],
])("import refuses %j", (znode, message) => {
  expect(() => subtreeFromJson(fileWith(znode))).toThrow(message);
});

test("import refuses a file in Windows-1252, and reads UTF-16 with a byte-order mark", () => {
  const [before, after] = fileWith('{"data": "5 €"}').toString().split("€");
  expect(() => subtreeFromJson(Buffer.from(`${before}\x80${after}`, "latin1"))).toThrow("not valid UTF-8");
  const [{ data }] = subtreeFromJson(Buffer.from(`\ufeff${before}€${after}`, "utf16le")).znodes;
  expect(Buffer.from(data!).toString()).toBe("5 €");
});

const nest = (levels: number, leaf: string) =>
  fileWith('{"children":{"a":'.repeat(levels) + leaf + "}}".repeat(levels));

test("import reads 10,000 levels of znodes, and names that limit for more", () => {
  expect(subtreeFromJson(nest(10_000, '{"acl": []}')).znodes).toHaveLength(10_001);
  for (const levels of [10_001, 100_000]) {
    expect(() => subtreeFromJson(nest(levels, "{}"))).toThrow("deeper than the limit of 10,000 levels");
  }
});

slowTest.each([["{,}", "This is not JSON"], ['{"data": 1}', "it must be a string"]])(
  "import finds the mistake %s in the deepest znode",
  (leaf, message) => expect(() => subtreeFromJson(nest(10_000, leaf))).toThrow(message),
);

test("the parser accepts what JSON.parse accepts, and gives a line for all else", () => {
  const whole = '{"a": [1, -2.5e3, true, null], "b\\n\\u00e9": {"c": ""}}';
  for (let seed = 1; seed <= 3_000; seed++) {
    const chance = new Chance(seed);
    const at = chance.whole(0, whole.length);
    const text = whole.slice(0, at) + chance.pick(["", ...'{}[]",:\\0.e- \n']) +
      whole.slice(at + chance.whole(0, 2));
    let expected: unknown;
    try {
      expected = JSON.parse(text);
    } catch {
      expect(() => parseJson(text, 10), text).toThrow(expect.objectContaining({ line: expect.any(Number) }));
      continue;
    }
    expect(parseJson(text, 10)).toEqual(expected);
  }
});
