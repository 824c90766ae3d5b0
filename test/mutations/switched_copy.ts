/**
 * Tries mechanical mutants. Each file or folder of tests runs once with a trace, which shows the mutants that
 * each test reaches. A mutant then gets only those tests.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { root } from "../../packaging/repository.ts";
import { unshare } from "../kit/processes/namespaces.ts";
import { addSwitches, type Mutant } from "./mechanical.ts";
import { type RunSettings, SourceCopy, testMsMax } from "./source_copy.ts";
import { mutantVariable, traceVariable } from "./switch.ts";

/** Of the tests in one file or folder that reach a mutant, it gets the quickest that fit into this time. */
const testsMsMax = 5_000;
const traceMsMax = 1_200_000;

/** A mutant that ignores `-s` writes to port 2181, so each run has a network of its own. */
const ownNetwork = [...unshare("--net"), "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];

/**
 * Threads run the text of functions in these files, and so cannot call switch.ts. Their mutants read the
 * variable by themselves, and count as reached by each test.
 */
const threadFiles = ["disk/txn_log_thread", "process/libc", "disk/drive_flush"].map((name) =>
  `src/io/${name}.ts`
);

export interface TracedTest {
  readonly file: string;
  readonly title: string;
  readonly ms: number;
  readonly reached: ReadonlySet<number>;
}

/** @param trace What `bun test` and switch.ts have printed. @returns The tests that passed. */
export function readTrace(trace: string): TracedTest[] {
  const tests: TracedTest[] = [];
  let [file, reached] = ["", new Set<number>()];
  for (const line of trace.split("\n")) {
    file = /^(test\/\S+_test\.ts):$/.exec(line)?.[1] ?? file;
    if (line.startsWith("reached ")) reached.add(Number(line.slice("reached ".length)));
    const [, result, title, ms = 0] = /^\((pass|fail)\) (.*?)(?: \[([\d.]+)ms\])?$/.exec(line) ?? [];
    if (result === "pass") tests.push({ file, title, ms: Number(ms), reached });
    if (result !== undefined) reached = new Set();
  }
  return tests.sort((one, other) => one.ms - other.ms);
}

/** A copy of the sources with many mutants, each behind its switch. */
export class SwitchedCopy {
  readonly #copy: SourceCopy;
  readonly #mutants: readonly Mutant[];
  /** Of the mutated sources. */
  readonly #hash: string;
  readonly #traces = new Map<string, readonly TracedTest[]>();
  /** How long a scenario or the seeds take without a mutant, in ms. */
  readonly #durations = new Map<string, number>();
  /** Titles of the tests that pass without the earlier tests of their file. */
  readonly #independent = new Map<string, boolean>();

  constructor(mutants: readonly Mutant[], seedsMax: number) {
    this.#copy = new SourceCopy(seedsMax);
    this.#mutants = mutants;
    const hash = new Bun.CryptoHasher("sha256");
    for (const [file, ofFile] of Map.groupBy(mutants.entries(), ([, { file }]) => file)) {
      const path = join(this.#copy.directory, file);
      let source = addSwitches(readFileSync(path, "utf8"), ofFile);
      if (threadFiles.includes(file)) {
        source = source.replace(/isMutantOn\((\d+)\)/g, `(process.env.${mutantVariable} === "$1")`);
      }
      const switchFile = `${"../".repeat(file.split("/").length - 1)}test/mutations/switch.ts`;
      writeFileSync(path, `import { isMutantOn, readMutatedFlag } from "${switchFile}"; ${source}`);
      hash.update(source);
    }
    this.#hash = hash.digest("hex");
  }

  /**
   * @param name See `Mutation.noticedBy`.
   * @returns The failure; null if the tests do not notice the mutant; undefined if none reaches it.
   * @throws {Error} If the tests cannot run without a mutant.
   */
  async tryMutant(mutant: Mutant, name: string): Promise<string | null | undefined> {
    const number = this.#mutants.indexOf(mutant);
    const env = { [mutantVariable]: String(number) };
    if (!name.startsWith("test/")) {
      return await this.#copy.runTest(name, null, { env, timeoutMs: allowFor(await this.#measure(name)) });
    }
    const traced = await this.#trace(name);
    let sumMs = 0;
    const tests = traced.filter(({ reached }) => reached.has(number) || threadFiles.includes(mutant.file))
      .filter(({ ms }, at) => (sumMs += ms) <= testsMsMax || at === 0);
    if (tests.length === 0) return undefined;
    const failure = await this.#runTests(tests, env);
    if (failure === null) return null;
    const failed = tests.find(({ title }) => title === failure);
    if (failed === undefined) return await this.#confirm(tests, env);
    if (await this.#isIndependent(failed)) {
      // Tests in process are deterministic.
      return name.startsWith("test/unit/") ? failure : await this.#runTests([failed], env);
    }
    return await this.#confirm(traced.filter(({ file }) => file === failed.file), env);
  }

  /** On a busy machine tests may fail by themselves. So they must pass without the mutant, and fail again. */
  async #confirm(tests: readonly TracedTest[], env: RunSettings["env"]): Promise<string | null> {
    return await this.#runTests(tests) === null ? await this.#runTests(tests, env) : null;
  }

  async #isIndependent(test: TracedTest): Promise<boolean> {
    if (!this.#independent.has(test.title)) {
      this.#independent.set(test.title, await this.#runTests([test]) === null);
    }
    return this.#independent.get(test.title)!;
  }

  #runTests(tests: readonly TracedTest[], env?: RunSettings["env"]): Promise<string | null> {
    const files = [...new Set(tests.map(({ file }) => file))];
    // Bun prints " > " after the title of a group, but matches a space there.
    const titles = tests.map(({ title }) =>
      title.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&").replaceAll(" > ", " (> )?")
    );
    const timeoutMs = allowFor(tests.reduce((sum, { ms }) => sum + ms, 0));
    const flags = ["--bail", "--test-name-pattern", `(${titles.join("|")})$`];
    return this.#copy.runFiles(files, flags, { env, timeoutMs, through: ownNetwork });
  }

  async #measure(name: string): Promise<number> {
    if (!this.#durations.has(name)) {
      const beganMs = performance.now();
      const failure = await this.#copy.runTest(name, null);
      if (failure !== null) {
        throw new Error(`${name} fails without any change, so fix that first: ${failure}`);
      }
      this.#durations.set(name, performance.now() - beganMs);
    }
    return this.#durations.get(name)!;
  }

  /** A trace in .cache/ is used for as long as the mutated sources and its test files stay the same. */
  async #trace(path: string): Promise<readonly TracedTest[]> {
    if (this.#traces.has(path)) return this.#traces.get(path)!;
    const { directory } = this.#copy;
    const files = [...new Bun.Glob(path.replace(/\/$/, "/**")).scanSync(directory)].sort();
    const hash = Bun.hash([this.#hash, ...files.map((file) => readFileSync(join(directory, file)))].join());
    const kept = join(root, ".cache/mutation-traces", String(hash));
    if (!existsSync(kept)) {
      mkdirSync(dirname(kept), { recursive: true });
      const file = `${kept}.${crypto.randomUUID()}`;
      const flags = ["--max-concurrency=1", "--preload=./test/mutations/trace_preload.ts"];
      const failure = await this.#copy.runFiles([path], flags, {
        env: { [traceVariable]: file },
        timeoutMs: traceMsMax,
        through: [...ownNetwork, "sh", "-c", `exec "$@" >>"$${traceVariable}" 2>&1`, "sh"],
      });
      if (!existsSync(file)) {
        throw new Error(
          `Mutants need a network namespace, but this fails: ${unshare("--net").join(" ")} ip link set lo up`,
        );
      }
      if (!/^Ran \d+ tests? /m.test(readFileSync(file, "utf8"))) {
        throw new Error(`${path} fails without any change, so fix that first: ${failure}. See ${file}`);
      }
      renameSync(file, kept);
    }
    const trace = readFileSync(kept, "utf8");
    for (const line of new Set(trace.match(/^\(fail\) .*/gm))) {
      console.log(`Not used, since it fails in ${path}: ${line}`);
    }
    this.#traces.set(path, readTrace(trace));
    return this.#traces.get(path)!;
  }
}

/** Many mutants loop for ever, so tests get only a few times what they need without a mutant. */
function allowFor(ms: number): number {
  return Math.min(6_000 + 3 * ms, testMsMax);
}
