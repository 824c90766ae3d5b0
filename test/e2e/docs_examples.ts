/** Finds the examples of a Markdown page and makes programs of them. */

/** An example that can be run. */
export interface Example {
  readonly language: "ts" | "sh";
  readonly line: number;
  readonly code: string;
  /** What it prints; null if the page does not say. `…` stands for anything. */
  readonly output: string | null;
}

/**
 * Finds the examples to run: blocks marked `ts` or `sh run`, but not `ts no-run`. A block marked `text` right
 * after one is its expected output.
 */
export function examplesOf(page: string): Example[] {
  const examples: Example[] = [];
  const block = /^```(ts|sh run)\n([^]*?)\n```$(?:\n\n```text\n([^]*?)\n```$)?/gm;
  for (const { 1: mark, 2: code, 3: output = null, index } of page.matchAll(block)) {
    const line = page.slice(0, index).split("\n").length;
    examples.push({ language: mark === "ts" ? "ts" : "sh", line, code, output });
  }
  return examples;
}

const importLine = /^import \{([^}]*)\} from ("[^"]+");$/gm;

/**
 * A whole program: an example may use what earlier ones of its page import, and `zk`, a connected client.
 *
 * @param earlier The examples before it.
 * @param servers Takes the place of 127.0.0.1:2181.
 */
export function programOf(code: string, earlier: readonly string[], servers: string): string {
  const imported = new Map([["connect", '"zoon"']]);
  for (const each of earlier) {
    for (const [, names, module] of each.matchAll(importLine)) {
      for (const name of names.split(",")) imported.set(name.trim(), module);
    }
  }
  for (const [, names] of code.matchAll(importLine)) {
    for (const name of names.split(",")) imported.delete(name.trim());
  }
  const needsClient = /\bzk\b/.test(code) && !/\bzk =/.test(code);
  const body = needsClient ? `await using zk = await connect("127.0.0.1:2181");\n${code}` : code;
  const used = [...imported].filter(([name]) => new RegExp(`\\b${name.replace("type ", "")}\\b`).test(body));
  const imports = used.map(([name, module]) => `import { ${name} } from ${module};\n`);
  return `${imports.join("")}${body}\nexport {};\n`.replaceAll("127.0.0.1:2181", servers);
}

/** True if a program printed what its page says. */
export function matches(printed: string, expected: string): boolean {
  const parts = expected.split("…").map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, "\\$&"));
  return new RegExp(`^${parts.join("[^]*?")}\\s*$`).test(printed);
}
