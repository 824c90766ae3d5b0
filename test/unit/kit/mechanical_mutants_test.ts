import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcessSync } from "../../kit/process.ts";
import { makeTempDir } from "../../kit/temporary.ts";
import {
  addSwitches,
  ignoreFlags,
  keepChanged,
  keepUnnoticed,
  type Mutant,
  mutateLines,
} from "../../mutations/mechanical.ts";
import { readTrace } from "../../mutations/switched_copy.ts";

const source = `export class Queue {
  #size = 0;

  add(item: Item): void {
    if (isFull(this.#size)) item.refuse(why());
    this.#size++;
    this.metrics.added.add(1);
    wake();
    wake();
  }
}
`;

const describe = (mutants: readonly { readonly bug: string }[]) => mutants.map(({ bug }) => bug);
const switchAll = (text: string, mutants: readonly Mutant[]) => addSwitches(text, [...mutants.entries()]);

test("a mutant negates a condition or drops a statement, and leaves fields and metrics alone", () => {
  const mutants = mutateLines("queue.ts", source, []);
  expect(mutants.map(({ line }) => line)).toEqual([5, 6, 8, 9]);
  expect(switchAll(source, mutants)).toContain(`
    if (isMutantOn(0) === !(isFull(this.#size))) item.refuse(why());
    if (!isMutantOn(1)) this.#size++;
    this.metrics.added.add(1);
    if (!isMutantOn(2)) wake();
    if (!isMutantOn(3)) wake();
`);
});

/** `«text|absent»` marks a place that reads a flag, and its value without the flag. */
test.each([
  'run(«call.flags.version», «flags["if-exists"]», «this.#flags.timeout|500», [...«flags.set» ?? []]);',
  'say("flags.json", `flags.json ${«flags.json»}`, /flags.json/, command.flags.json); // flags.json',
  "flags.has(letter) && flags.length > 0;",
  '{\n  const { a, "b-c": d, e = [1, 2] } = flags;\n  f(«a», x.a, { a: «d» }, «e|[1, 2]», (a) => 1, "a");\n}\nf(a);',
  "function f(path, { json }: LockFlags): { a: 1 } {\n  if («json») g(`${«json»}`);\n}\nf(json);",
  "check({ flags: { gone } }) {\n  f(«gone»);\n}",
  "function f({ json }: Report) {\n  g(json);\n}",
])("each place that reads a flag gets a mutant: %j", (marked) => {
  const text = marked.replace(/«(.*?)(?:\|.*?)?»/g, "$1");
  let number = 0;
  expect(switchAll(text, ignoreFlags("a.ts", text, [], { timeout: 500 }))).toBe(
    marked.replace(
      /«(.*?)(?:\|(.*?))?»/g,
      (_, read, absent) => `readMutatedFlag(${number++}, ${read}, ${absent})`,
    ),
  );
});

test("mutants can lie within each other, and a variable that is also a key stays that key", () => {
  const text = "{\n  const { a } = flags;\n  if (a) f({ a });\n}";
  expect(switchAll(text, [...mutateLines("a.ts", text, []), ...ignoreFlags("a.ts", text, [], {})])).toContain(
    "if (isMutantOn(0) === !(readMutatedFlag(1, a, undefined))) f({ a: readMutatedFlag(2, a, undefined) });",
  );
});

test("a trace gives the tests that passed, the quickest first, with the mutants that each reached", () => {
  const trace = `test/a_test.ts:
reached 1
reached 2
(pass) group > slow [20.50ms]
reached 3
(fail) broken [1.00ms]

test/b_test.ts:
reached 2
(pass) quick`;
  expect(readTrace(trace)).toEqual([
    { file: "test/b_test.ts", title: "quick", ms: 0, reached: new Set([2]) },
    { file: "test/a_test.ts", title: "group > slow", ms: 20.5, reached: new Set([1, 2]) },
  ]);
});

test("an unnoticed mutant is found again after its line has moved, and not after it is removed", () => {
  const output = `noticed   queue.ts:6 dropped: this.#size++;
UNNOTICED queue.ts:8 dropped: wake();
UNNOTICED queue.ts:3 dropped: removed();`;
  expect(describe(keepUnnoticed(mutateLines("queue.ts", `\n\n${source}`, []), output)))
    .toEqual(["queue.ts:10 dropped: wake();"]);
});

test.skipIf(Bun.which("git") === null)(
  "the mutants since a commit are those of changed lines and of new files",
  () => {
    const root = makeTempDir();
    const git = (...args: string[]) =>
      runProcessSync(["git", "-c", "user.name=a", "-c", "user.email=a@b", ...args], {
        mustSucceed: true,
        cwd: root,
      });
    writeFileSync(join(root, "queue.ts"), source);
    git("init", "--quiet");
    git("add", ".");
    git("commit", "--quiet", "--no-gpg-sign", "--message", "first");
    const files = {
      "queue.ts": source.replace("#size++", "#size += 2").replace("    this.metrics.added.add(1);\n", ""),
      "new.ts": "function start() {\n  run();\n}\n",
    };
    for (const [file, text] of Object.entries(files)) writeFileSync(join(root, file), text);
    const mutants = Object.entries(files).flatMap(([file, text]) => mutateLines(file, text, []));
    expect(describe(keepChanged(mutants, root, "HEAD")))
      .toEqual(["queue.ts:6 dropped: this.#size += 2;", "new.ts:2 dropped: run();"]);
  },
);
