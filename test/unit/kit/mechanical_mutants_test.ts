import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcessSync } from "../../kit/process.ts";
import { makeTempDir } from "../../kit/temporary.ts";
import { keepChanged, keepUnnoticed, mutateLines } from "../../mutations/mechanical.ts";
import { mutated } from "../../mutations/mutation.ts";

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

test("a mutant negates a condition or drops a statement, and leaves fields and metrics alone", () => {
  const mutants = mutateLines("queue.ts", source, []);
  expect(mutants.map(({ line }) => line)).toEqual([5, 6, 8, 9]);
  expect(mutated(source, mutants[0])).toContain("if (!(isFull(this.#size))) item.refuse(why());");
  expect(mutated(source, mutants[3])).toContain("add(1);\n    wake();\n\n  }");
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
