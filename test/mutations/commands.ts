import { listMutations, type Mutation } from "./mutation.ts";

const transactions = "test/unit/cli/shell/script/transactions_test.ts";
const verdicts = "test/unit/cli/bench/verdicts_test.ts";

/** The shell, the bench, the client's watches, `zoon watch` and `zoon doctor`. */
export const commands: readonly Mutation[] = [
  ...listMutations("cli/data/diff/compare_trees.ts", "test/unit/cli/data/diff/stats_test.ts", {
    "diff --stats overlooks a znode that differs only in its stat": [
      "    if (this.#withStats) this.tree.store.writeStatPersisted(ref, writer);\n",
      "",
    ],
  }),
  ...listMutations("src/workers/worker_words.ts", "test/unit/workers/worker_digest_test.ts", {
    "a worker's digest mismatch is only a log line": ["mergeWorkerDigests(view, this.#digests)", "view"],
  }),
  ...listMutations("cli/lib/status/digest_findings.ts", "test/unit/cli/lib/checks/hash_lists_test.ts", {
    "doctor takes a shorter list of hashes for another tree": [
      "known.every(({ digests }) => digests!.has(each))",
      "each !== undefined",
    ],
  }),
  ...listMutations("cli/shell/session/create_znode.ts", "test/unit/cli/shell/session/plain_create_test.ts", {
    "the shell sends create2 although nobody reads the Stat": ["if (withStat) return", "return"],
  }),
  ...listMutations("src/recipes/sessions.ts", "test/unit/recipes/no_server_test.ts", {
    "Sessions waits for a server in silence": [
      'warnIfNoServer(client, "Sessions is waiting for a ZooKeeper server");',
      "",
    ],
  }),
  ...listMutations("cli/shell/commands/set.ts", transactions, {
    "set -v is ignored in a transaction": ["call.data, call.flags.version),", "call.data),"],
    "set -s is ignored in a transaction": [
      "answer: (call, result) => buildAnswer(call,",
      "answer: (call, result) => buildAnswer({ ...call, flags: { ...call.flags, stat: false }, text: (at) => call.text(at) },",
    ],
    "a transaction accepts set --if-different, and ignores it": [
      '["parents", "if-different"]',
      '["parents"]',
    ],
  }),
  ...listMutations("cli/shell/commands/delete.ts", transactions, {
    "delete -v is ignored in a transaction": [
      "multi.delete(call.text(0), readExpectedVersion(call))",
      "multi.delete(call.text(0))",
    ],
    "the version after the path of delete is ignored in a transaction": [
      "multi.delete(call.text(0), readExpectedVersion(call))",
      "multi.delete(call.text(0), call.flags.version)",
    ],
  }),
  ...listMutations(
    "cli/shell/commands/wait.ts",
    "test/unit/cli/shell/commands/flag_table_test.ts#wait --children",
    {
      "wait --children waits on if there are more": [
        "stat.numChildren < children",
        "stat.numChildren !== children",
      ],
    },
  ),
  ...listMutations("cli/shell/script/interpreter.ts", "test/unit/cli/shell/transcripts_test.ts", {
    "--strict -k runs a line that it has refused": [
      "if (statement.warnings.length > 0 && this.#isStrict) return null;",
      "",
    ],
  }),
  ...listMutations("cli/shell/commands/script.ts", transactions, {
    "check ignores its version in a transaction": [
      "multi.check(call.text(0), versionOf(call))",
      "multi.check(call.text(0), -1)",
    ],
  }),
  ...["mode", "sequential", "ttlMs", "acl"].map((option) => ({
    bug: `create ignores its option ${option} in a transaction`,
    file: "cli/shell/commands/create.ts",
    from: "readCreateOptions(call);\n      const { acl, inherited }",
    to: `{ ...readCreateOptions(call), ${option}: undefined };\n      const { acl, inherited }`,
    noticedBy: [transactions],
  })),
  ...Object.entries({
    "-f": 'existing: "refuse"',
    "--if-different": 'existing: call.flags.force ? "rewrite" : "refuse"',
    "--delete": "deleteOthers: false",
    "--no-acls": 'acls: isDirectoryOperand(call.text(1)) ? "inherit" : "compare"',
  }).map(([flag, option]) => ({
    bug: `import ${flag} is ignored in a transaction`,
    file: "cli/shell/commands/import.ts",
    from: "{ pending });",
    to: `{ pending, ${option} });`,
    noticedBy: [transactions],
  })),
  ...listMutations("cli/shell/commands/import.ts", transactions, {
    "import --plan is ignored in a transaction": [
      "if (reviewed !== undefined) {",
      "if (reviewed !== undefined && !more.pending) {",
    ],
  }),

  ...listMutations("cli/bench/question.ts", verdicts, {
    "--fail-if-slower is ignored with --against": [
      "slowerMax: flags.failIfSlower,",
      "slowerMax: against === undefined ? flags.failIfSlower : undefined,",
    ],
    "--fail-if-slower is ignored with a list": [
      "slowerMax: flags.failIfSlower,",
      "slowerMax: against === undefined ? undefined : flags.failIfSlower,",
    ],
    "--against measures A twice": ["ensemble: undefined }, against }", "ensemble: undefined } }"],
  }),
  ...listMutations("cli/bench/run.ts", verdicts, {
    "no search finds a rate": ["return { passed, reached:", "return { passed: false, reached:"],
    "a search forgets the rate that it found": ["highestRate: found.rate ?? 0", "highestRate: 0"],
    "the verdict does not set the exit code": ["decision = presentation.decision;", ""],
  }),
  ...listMutations("cli/bench/faults.ts", verdicts, {
    "a run with missing writes passes": ["return writes.missing === 0 && events", "return events"],
    "a run with a failed fault passes": [" && events.every(({ problem }) => problem === null);", ";"],
  }),
  ...listMutations("cli/bench/run_compare.ts", verdicts, {
    "bench compare ignores --fail-if-slower": ["slowerMax: flags.failIfSlower", "slowerMax: undefined"],
  }),
  ...listMutations("cli/bench/decision.ts", verdicts, {
    "CANNOT TELL exits with 0": ['"cannot tell": 3', '"cannot tell": 0'],
  }),
  ...listMutations("cli/bench/run_check.ts", verdicts, {
    "bench check drops two of its limits": [
      "goal: { conditions,",
      "goal: { conditions: conditions.slice(0, 2),",
    ],
    "bench check demands 95 % of the rate": ["conditions, rateMin } }", "conditions } }"],
  }),

  ...listMutations("src/client/watch_registry.ts", "test/unit/client/client_watches_test.ts", {
    "removing a listener ends another listener's watch of another kind": [
      "known.size > (known.has(listener) ? 1 : 0)",
      "known.size > 1",
    ],
  }),
  ...listMutations("cli/coordinate/watch/run.ts", "test/unit/cli/coordinate/watch_test.ts", {
    "each change during a run starts the command": [
      "this.#command.length === 0 ? change :",
      "true ? change :",
    ],
    "watch without a command drops events": ["this.#command.length === 0 ? change :", ""],
    "watch --data runs its command for one of several znodes": ['? change.path : ""', '? "" : ""'],
    "watch --once ends at each reconnect": ["this.#stateAtStart = await this.#readState();", ""],
    "runs of the command overlap": ["if (!this.#isRunning) this.#runPending()", "this.#runPending()"],
    "--timeout does not wait for the command": [
      "if (this.#isRunning || this.#hasEnded) return;",
      "if (this.#hasEnded) return;",
    ],
    "watch sets no watch in its second session": [
      "await this.#addWatch();\n",
      "",
    ],
  }),
];
