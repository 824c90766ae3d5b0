import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcessSync } from "../../kit/processes/process.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { type CodeChange, findChanges } from "../../mutations/code_changes.ts";
import {
  addSwitches,
  ignoreFlags,
  keepChanged,
  keepUnnoticed,
  makeMutants,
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
const switchAll = (text: string, changes: readonly CodeChange[]) => addSwitches(text, [...changes.entries()]);
const mutate = async (file: string, text: string) =>
  makeMutants(file, text, (await findChanges([text]))[0], []);

slowTest("conditions and statements get mutants; fields and metrics do not", async () => {
  expect(describe(await mutate("queue.ts", source))).toEqual([
    "queue.ts:5 negated: if («isFull(this.#size)») item.refuse(why());",
    "queue.ts:5 guard false: if («isFull(this.#size)») item.refuse(why());",
    "queue.ts:5 guard true: if («isFull(this.#size)») item.refuse(why());",
    "queue.ts:5 dropped: if (isFull(this.#size)) «item.refuse(why());»",
    "queue.ts:6 dropped: «this.#size++;»",
    "queue.ts:8 dropped: «wake();»",
    "queue.ts:9 dropped: «wake();»",
  ]);
});

slowTest("each switch changes only its own place, also in a condition of several lines", async () => {
  const text = `let isIn = false; // é
    if (
      n > 1 &&
      n <= 3 ||
      n === 5
    ) isIn = true;
    else return n === 0 ? true : false;
    return isIn;`;
  const mutants = await mutate("a.ts", text);
  const run = new Function("n", "isMutantOn", switchAll(text, mutants));
  const listAccepted = (on: number) =>
    [0, 1, 2, 3, 4, 5].filter((n) => run(n, (number: number) => number === on)).join("");
  expect(listAccepted(-1)).toBe("0235");
  expect(mutants.map(({ change }, at) => [change.replace(/:.*«(.*)».*/, ": $1"), listAccepted(at)])).toEqual([
    ["negated: n > 1 && n <= 3 || n === 5", "014"],
    ["guard false: n > 1 && n <= 3 || n === 5", "0"],
    ["guard true: n > 1 && n <= 3 || n === 5", "012345"],
    ["clause false: n > 1 && n <= 3", "05"],
    ["clause true: n > 1", "01235"],
    ["boundary >=: n > 1", "01235"],
    ["clause true: n <= 3", "02345"],
    ["boundary <: n <= 3", "025"],
    ["clause false: n === 5", "023"],
    ["dropped: isIn = true;", "0"],
    ["guard false: n === 0", "235"],
    ["guard true: n === 0", "012345"],
  ]);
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
  expect(switchAll(text, ignoreFlags(text, { timeout: 500 }))).toBe(
    marked.replace(
      /«(.*?)(?:\|(.*?))?»/g,
      (_, read, absent) => `readMutatedFlag(${number++}, ${read}, ${absent})`,
    ),
  );
});

slowTest("mutants can lie within each other, and a variable that is also a key stays that key", async () => {
  const text = "{\n  const { a } = flags;\n  if (a) f({ a });\n}";
  const [negated] = await mutate("a.ts", text);
  expect(switchAll(text, [negated, ...ignoreFlags(text, {})])).toContain(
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

slowTest(
  "an unnoticed mutant is found again after its line has moved, and not after it is removed",
  async () => {
    const output = `noticed   queue.ts:6 dropped: «this.#size++;»
UNNOTICED queue.ts:8 dropped: «wake();»
UNNOTICED queue.ts:3 dropped: «removed();»`;
    expect(describe(keepUnnoticed(await mutate("queue.ts", `\n\n${source}`), output)))
      .toEqual(["queue.ts:10 dropped: «wake();»"]);
  },
);

slowTest.skipIf(Bun.which("git") === null)(
  "the mutants since a commit are those of changed lines and of new files",
  async () => {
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
    const mutants = await Promise.all(Object.entries(files).map(([file, text]) => mutate(file, text)));
    expect(describe(keepChanged(mutants.flat(), root, "HEAD")))
      .toEqual(["queue.ts:6 dropped: «this.#size += 2;»", "new.ts:2 dropped: «run();»"]);
  },
);
