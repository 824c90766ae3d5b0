/**
 * Rules for `bun lint`:
 * - Inside src/ only io/ and the layers above it touch the clock, randomness, timers and the runtime.
 * - The product reads no file by `Bun.file()`.
 * - Tests use test/kit/failure.ts, not `expect().rejects` or `.resolves`.
 * - No test has `.only`, or a snapshot that Bun writes by itself.
 * - Tests leave processes, temporary directories, proxies and waits to test/kit/.
 * - No test has a short time limit of its own: test/kit/runner/preload.ts sets the limits.
 * - No path is cut out of a file URL.
 * - Outside the tests, no template has a line break inside a placeholder.
 * - No block of several lines begins on the line of its brace, as the formatter can leave it after `else`.
 * - Comments keep to the formatter's line width. The formatter does not wrap them.
 */
import { join, relative } from "node:path";

/** `fmt.lineWidth` in deno.json. */
const lineWidth = 110;

/** Globals that are effects wherever they are named. A local of such a name must be renamed. */
const effects = new Set(
  ("process console Buffer Bun Deno performance crypto globalThis require fetch queueMicrotask setTimeout setInterval " +
    "setImmediate clearTimeout clearInterval clearImmediate").split(" "),
);

/** What the rule reads of a node of the syntax tree. Bun has no types for it. */
interface Node {
  readonly name: string;
  readonly range: readonly [number, number];
  readonly parent: Readonly<Record<string, Node | undefined>>;
}
/** The expression around `Date` or `Math`. */
interface Use {
  readonly type: string;
  readonly property: { readonly name?: string; readonly value: string };
  readonly arguments: readonly Node[];
}
/** `while`, `do` or `for`. */
interface Loop extends Node {
  readonly type: string;
  readonly test: Node | null;
  readonly body: Node | null;
}
interface Call extends Node {
  readonly callee: Node;
  readonly arguments: readonly Node[];
}
interface Template extends Node {
  /** The texts around the expressions. Their ranges include the delimiters. */
  readonly quasis: readonly Node[];
  readonly expressions: readonly Node[];
}
interface Context {
  readonly filename: string;
  readonly sourceCode: {
    readonly text: string;
    getAllComments(): readonly Pick<Node, "range">[];
    getLocFromIndex(index: number): object;
  };
  report(finding: ({ readonly node: Node } | { readonly loc: object }) & { readonly message: string }): void;
}

const processImport = /^import (?!type )[^"]*"(?:node:)?child_process"|(?:\bspawn|\$)[^"]*"bun"/;
const temporaryImport = /\bmkdtemp[^"]*"/;
/** A listener that opens a connection for its client, or pipes the client's bytes on. */
const proxyCall = /^(?:createServer|Bun\.listen)\b[^]*(?:\b(?:connect|createConnection|dial)|\.pipe)\(/;
const fileUrlCut =
  /^(?:(?:new URL|pathToFileURL)\([^]*import\.meta[^]*\)|import\.meta\.(?:url|resolve\([^)]*\)))\s*\.\w+$/;
/** A test may ask for more time than the preload's three minutes, and for no less than this. */
const ownLimitMsMin = 300_000;

const plugin = {
  meta: { name: "zoon" },
  rules: {
    "only-io-has-effects": {
      create(context: Context) {
        if (!/^src\/(?!(?:io|library|local_ensemble)\/)[^/]+\//.test(getPathInClone(context))) return {};
        // One visitor: with a selector for each form, the whole lint takes twice as long.
        return {
          Identifier(node: Node) {
            if (!isEffect(node)) return;
            context.report({ node, message: `uses ${node.name}: inside src/ only io/ touches the runtime` });
          },
        };
      },
    },
    "no-bun-file": {
      create(context: Context) {
        if (!/^(?:cli|src)\//.test(getPathInClone(context)) || !mentions(context, /Bun\s*\.file/)) return {};
        const message = "use node:fs: on Windows a failed read of Bun.file() ends the process";
        return {
          "MemberExpression[object.name='Bun'][property.name='file']": (node: Node) =>
            context.report({ node, message }),
        };
      },
    },
    "no-rejects": {
      create(context: Context) {
        if (!mentions(context, /\.(rejects|resolves)/)) return {};
        const message = "this can lose a child's output: use await, or test/kit/failure.ts";
        return {
          "MemberExpression[object.callee.name='expect'][property.name=/^(rejects|resolves)$/]": (
            node: Node,
          ) => context.report({ node, message }),
        };
      },
    },
    "no-silent-pass": {
      create(context: Context) {
        if (!mentions(context, /\.(only|to\w+Snapshot)\b/)) return {};
        return {
          "MemberExpression[property.name='only']"(node: Node) {
            if (!/^(?:test|slowTest|it|describe)\b/.test(context.sourceCode.text.slice(...node.range))) {
              return;
            }
            context.report({ node, message: "the other tests of this file do not run: delete .only" });
          },
          "MemberExpression[property.name=/^to(Match|ThrowErrorMatching)(Inline)?Snapshot$/]": (node: Node) =>
            context.report({ node, message: "Bun writes a missing snapshot, and passes: use toEqual" }),
        };
      },
    },
    "use-the-kit": {
      create(context: Context) {
        if (!/^(?:test\/(?!kit\/)|scripts\/tests\/)/.test(getPathInClone(context))) return {};
        const read = ({ range }: Node) => context.sourceCode.text.slice(...range);
        const report = (node: Node, job: string, file: string) =>
          context.report({ node, message: `${job}: use test/kit/${file}` });
        const checkLoop = (node: Loop) => {
          if (waitsWithoutDeadline(node, read)) report(node, "this loop waits without a deadline", "wait.ts");
        };
        return {
          ImportDeclaration(node: Node) {
            if (processImport.test(read(node))) report(node, "this starts processes", "processes/process.ts");
            if (temporaryImport.test(read(node))) {
              report(node, "this makes a temporary directory", "processes/temporary.ts");
            }
          },
          "MemberExpression[object.name='Bun'][property.name=/^(spawn|spawnSync|[$])$/]": (node: Node) =>
            report(node, "this starts a process", "processes/process.ts"),
          CallExpression(node: Node) {
            if (proxyCall.test(read(node))) report(node, "this is a proxy", "network/proxy.ts");
          },
          WhileStatement: checkLoop,
          DoWhileStatement: checkLoop,
          ForStatement: checkLoop,
        };
      },
    },
    "no-short-limit": {
      create(context: Context) {
        if (!context.filename.endsWith("_test.ts")) return {};
        const read = ({ range }: Node) => context.sourceCode.text.slice(...range);
        return {
          CallExpression(node: Call) {
            const last = node.arguments.at(-1);
            const limitMs = last && Number(/^[\d_]+$/.exec(read(last))?.[0].replaceAll("_", ""));
            if (!limitMs || limitMs >= ownLimitMsMin || !takesLimit(read(node.callee), node)) return;
            context.report({ node: last, message: "a busy machine exceeds this limit: delete it" });
          },
        };
      },
    },
    "no-url-as-path": {
      create(context: Context) {
        if (!mentions(context, /import\.meta/)) return {};
        const message = "a URL encodes spaces and accents: use import.meta.dir or fileURLToPath()";
        return {
          "MemberExpression[property.name=/^(pathname|slice|substring|replace)$/]"(node: Node) {
            if (fileUrlCut.test(context.sourceCode.text.slice(...node.range))) {
              context.report({ node, message });
            }
          },
        };
      },
    },
    "no-cut-template": {
      create(context: Context) {
        if (/^(?:test|scripts\/tests)\//.test(getPathInClone(context))) return {};
        const message = "this string is cut inside ${…}: name the value first, or break it between words";
        return {
          TemplateLiteral({ quasis, expressions }: Template) {
            expressions.forEach((node, index) => {
              const placeholder = context.sourceCode.text.slice(
                quasis[index].range[1],
                quasis[index + 1].range[0],
              );
              if (placeholder.includes("\n")) context.report({ node, message });
            });
          },
        };
      },
    },
    "no-mangled-block": {
      create(context: Context) {
        if (!mentions(context, /else \{\S/)) return {};
        const message = "the formatter has mangled this block: give each branch of the `if` its braces";
        return {
          "IfStatement > BlockStatement"(node: Node) {
            if (/^\{\S.*\n/.test(context.sourceCode.text.slice(...node.range))) {
              context.report({ node, message });
            }
          },
        };
      },
    },
    "comment-width": {
      create: (context: Context) => ({ Program: () => reportWideComments(context) }),
    },
  },
};
export default plugin;

/** The folders above the clone can have any name, also `src` or `test`. */
function getPathInClone({ filename }: Context): string {
  return relative(join(import.meta.dirname, ".."), filename).replaceAll("\\", "/");
}

/**
 * A loop waits if it sleeps, or only asks again. It has a deadline if it reads the clock. A loop that counts,
 * or does work until a flag changes, is no wait.
 */
function waitsWithoutDeadline(loop: Loop, read: (node: Node) => string): boolean {
  const test = loop.test ? read(loop.test) : "true";
  const body = loop.body ? read(loop.body) : "";
  if (loop.type === "ForStatement" && loop.test) return false;
  if (/\b(?:performance|Date)\.now\(\)/.test(read(loop))) return false;
  const sleep = /await (?:(?:Bun\.)?sleep\(|new Promise\([^;]*set(?:Timeout|Immediate))/;
  if (!sleep.test(body)) return /^!\(?await\b/.test(test) && !/\w/.test(body);
  const isFlag = test !== "true" && /^!?[\w.#]+(?:\(\))?$/.test(test);
  return !(isFlag && /\bawait\b/.test(body.replace(sleep, "")));
}

/** A selector is tried on each node, which is slow. So a rule first looks whether the file has its words. */
function mentions({ sourceCode }: Context, words: RegExp): boolean {
  return words.test(sourceCode.text);
}

/** True if the last argument of the call is in the place of a time limit. */
function takesLimit(callee: string, { arguments: { length } }: Call): boolean {
  if (/^(?:test|slowTest|it)\b/.test(callee)) return length === 3;
  return callee === "setDefaultTimeout" || (/^(?:before|after)(?:All|Each)$/.test(callee) && length === 2);
}

function reportWideComments(context: Context): void {
  const { text } = context.sourceCode;
  for (const { range: [start, end] } of context.sourceCode.getAllComments()) {
    let lineStart = text.lastIndexOf("\n", start) + 1;
    for (const line of text.slice(lineStart, end).split("\n")) {
      const width = line.trimEnd().length;
      if (width > lineWidth && !cannotBeWrapped(line)) {
        context.report({
          loc: context.sourceCode.getLocFromIndex(lineStart),
          message: `this comment line has ${width} columns: wrap it at ${lineWidth}`,
        });
      }
      lineStart += line.length + 1;
    }
  }
}

/** A row of a Markdown table, or a single word such as a URL. */
function cannotBeWrapped(line: string): boolean {
  return /^\s*(\*|\/\/) +(\|.*\||\S+)\s*$/.test(line);
}

function isEffect(node: Node): boolean {
  const { name } = node;
  if (name !== "Date" && name !== "Math") return effects.has(name) && !isMemberName(node);
  const { type, property, arguments: given } = node.parent as unknown as Use;
  // `new Date(ms)` does not read the clock.
  if (type === "NewExpression") return given.length === 0;
  if (type === "MemberExpression") return ["now", "random"].includes(property.name ?? property.value);
  // `Date()`, `const { now } = Date`
  return type === "CallExpression" || type === "VariableDeclarator";
}

/** `a.process`, `{ process: 1 }`, `interface { process: string }`: a name, not the global. */
function isMemberName(node: Node): boolean {
  const { key, property, computed, shorthand } = node.parent as unknown as Record<
    string,
    Node | undefined
  >;
  const name = key ?? property;
  return !computed && !shorthand && name !== undefined && name.range[0] === node.range[0];
}
