/** Tries the rules for a command's target with every combination of facts, against what they promise. */
import { expect, test } from "bun:test";
import {
  decideControlledEnsemble,
  decideServers,
  decideShellEnsemble,
  decideTarget,
  type Decision,
  type TargetNames,
} from "../../../../../cli/lib/connect/which_server/target_rules.ts";
import { ensembleDirInCwd } from "../../../../../cli/lib/connect/which_server/default_directories.ts";
import type { FoundEnsemble } from "../../../../../cli/lib/connect/which_server/running_ensemble.ts";
import {
  type Data,
  type DataFacts,
  decideData,
  decideTargetData,
  singleDataDir,
} from "../../../../../cli/lib/server_data/look_back/data_rules.ts";
import { slowTest } from "../../../../kit/runner/quick_run.ts";

/** Gives one of the values, and the same one whenever the name is asked again. */
type Choose = <const Value>(name: string, ...values: Value[]) => Value;

/**
 * Runs a check with every combination of the facts that it asks for. A fact that nobody asks for cannot
 * change the result, so these are all cases. @returns How often the check returned each word.
 */
async function tryAll(check: (choose: Choose) => Promise<string>): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  const path: { at: number; count: number }[] = [];
  do {
    const chosen = new Map<string, unknown>();
    const choose: Choose = <Value>(name: string, ...values: Value[]) => {
      if (!chosen.has(name)) {
        chosen.set(name, values[(path[chosen.size] ??= { at: 0, count: values.length }).at]);
      }
      return chosen.get(name) as Value;
    };
    const word = await check(choose);
    if (word.startsWith("broken")) throw new Error(`${word}: ${JSON.stringify(Object.fromEntries(chosen))}`);
    counts[word] = (counts[word] ?? 0) + 1;
    while (path.length > 0 && ++path.at(-1)!.at === path.at(-1)!.count) path.pop();
  } while (path.length > 0);
  return counts;
}

const [usual, own, peer] = ["usual:2181", "own:1", "peer:1"];
const serversByEnsemble: Record<string, string> = {
  [ensembleDirInCwd]: "cwd:1",
  named: "named:1",
  default: usual,
};
const allServers = [...Object.values(serversByEnsemble), own, peer];

/** A machine with up to three local ensembles, and data of single servers at any other path. */
function makeFacts(choose: Choose) {
  const findEnsemble = (dataDir: string): FoundEnsemble | undefined => {
    if (!(dataDir in serversByEnsemble)) return undefined;
    const others = dataDir === "default" ? ["silent" as const] : ["stopped", "another user's"] as const;
    const state = choose<string>(dataDir, "absent", "running", ...others);
    if (state === "absent") return undefined;
    const servers = state === "another user's" ? "" : serversByEnsemble[dataDir];
    return {
      dataDir,
      servers,
      ports: [],
      isRunning: state === "running",
      problem: state,
      owns: (it) => it === servers,
    };
  };
  const readData = (path: string): Data => ({
    ensemble: findEnsemble(path)?.dataDir,
    get listed() {
      return choose(`${path} lists`, undefined, own, usual);
    },
    get own() {
      return this.listed;
    },
    get isMember() {
      return choose(`${path} is a member`, false, true);
    },
    get isInUse() {
      return choose(`${path} is in use`, false, true);
    },
    lists(servers) {
      return Promise.resolve(this.listed !== undefined && (servers === this.listed || servers === peer));
    },
    isUsedBy(servers) {
      // The ensemble on the default ports is this user's, so its processes can be seen.
      const isSeen = servers === usual && findEnsemble("default") !== undefined;
      return Promise.resolve(isSeen ? "no" : choose(`${path} is used by ${servers}`, "yes", "no", "unknown"));
    },
  });
  const facts: DataFacts = {
    variables: {
      get server() {
        return choose("ZOON_SERVER", undefined, ...allServers);
      },
      get dataDir() {
        return choose("ZOON_ENSEMBLE_DIR", undefined, "named");
      },
    },
    isVerbose: false,
    installedZooCfg: undefined,
    exists: (path) => path === singleDataDir ? choose(path, false, true) : findEnsemble(path) !== undefined,
    readEnsemble: (dataDir) => Promise.resolve(findEnsemble(dataDir)),
    findDefaultEnsemble() {
      const found = findEnsemble("default");
      return Promise.resolve(found?.isRunning === false ? "silent" : found);
    },
    isAnyPortUsed: () => Promise.resolve(choose("its port is used", false, true)),
    findUsualServers: () => usual,
    readData,
  };
  const owns = (dataDir: string, servers: string) =>
    serversByEnsemble[dataDir] === servers && findEnsemble(dataDir)?.isRunning === true;
  return { facts, owns };
}

function chooseFlags(choose: Choose, ...dataDirs: string[]): TargetNames {
  return {
    server: choose("-s", undefined, ...allServers),
    dataDir: choose("--data-dir", undefined, ...dataDirs),
  };
}

const mentions = ({ notices }: Decision<object>, servers: string) =>
  notices.some((notice) => typeof notice === "string" && notice.includes(servers));

/** What can be seen of whether servers have some data. */
async function judge({ facts, owns }: ReturnType<typeof makeFacts>, path: string, servers: string) {
  const data = facts.readData(path);
  if (data.ensemble !== undefined) return owns(data.ensemble, servers) ? "theirs" : "not theirs";
  const answer = await data.isUsedBy(servers);
  if (answer === "yes") return "theirs";
  // An ensemble that is neither near nor named cannot be seen.
  const seen = [ensembleDirInCwd, "default", facts.variables.dataDir ?? ""];
  if (seen.some((dataDir) => owns(dataDir, servers))) return "not theirs";
  if (data.listed !== undefined && !await data.lists(servers)) return "not theirs";
  const isCurrent = data.listed !== undefined && (data.isInUse || data.isMember) &&
    await data.isUsedBy(data.listed) !== "no";
  return isCurrent ? "theirs" : answer === "no" ? "not theirs" : "unknown";
}

slowTest(
  "data goes to servers with other data only by two flags or as a copy, and to unknown ones not in silence",
  async () => {
    const counts = await tryAll(async (choose) => {
      const world = makeFacts(choose);
      const { facts } = world;
      const flags = chooseFlags(choose, "named", ensembleDirInCwd, "data");
      const decision = await decideTargetData(flags, facts);
      if ("refusal" in decision) {
        return /with -s|--data-dir|another server/.test(decision.refusal.message)
          ? "refused"
          : "broken advice";
      }
      const { servers, path } = decision;
      const named = flags.server ?? facts.variables.server;
      if (servers !== (named ?? servers) || path !== (flags.dataDir ?? path)) {
        return "broken: a name is ignored";
      }
      const verdict = await judge(world, path, servers);
      if (verdict === "theirs") return verdict;
      if (flags.server !== undefined && flags.dataDir !== undefined) return "two flags";
      if (!mentions(decision, servers)) return `broken: ${verdict} in silence`;
      if (verdict === "unknown") return verdict;
      const data = facts.readData(path);
      const isCopy = data.ensemble === undefined && data.listed === undefined && !data.isInUse;
      return isCopy && named !== undefined ? "copy" : "broken: not theirs";
    });
    expect(Object.keys(counts).sort()).toEqual(["copy", "refused", "theirs", "two flags", "unknown"]);
  },
);

slowTest(
  "named data is refused only for servers that are not its own, or if its ensemble does not run",
  async () => {
    const counts = await tryAll(async (choose) => {
      const world = makeFacts(choose);
      const { facts, owns } = world;
      const path = choose("--data-dir", "named", "data");
      const [data, server] = [facts.readData(path), facts.variables.server];
      const servers = server ?? (data.ensemble ? serversByEnsemble[path] : data.listed);
      // The usual servers depend on the local ensembles.
      if (servers === undefined) return "no names";
      const decision = await decideTargetData({ dataDir: path }, facts);
      if (!("refusal" in decision)) return decision.servers === servers ? "taken" : "broken: other servers";
      if (server !== undefined && !data.ensemble && !data.listed && !data.isInUse) return "broken: a copy";
      const isOwnedTwice = Object.keys(serversByEnsemble).some((it) => it !== path && owns(it, servers));
      return isOwnedTwice || await judge(world, path, servers) === "not theirs" ? "refused" : "broken";
    });
    expect(Object.keys(counts).sort()).toEqual(["no names", "refused", "taken"]);
  },
);

test("a fault reaches only an ensemble that is named, or that owns the command's servers", async () => {
  const counts = await tryAll(async (choose) => {
    const { facts, owns } = makeFacts(choose);
    const flags = chooseFlags(choose, "named", ensembleDirInCwd);
    const isShell = flags.server !== undefined && choose("in a shell", false, true);
    const decision = isShell
      ? { servers: flags.server, ...await decideShellEnsemble(flags.server!, flags.dataDir, facts) }
      : await decideTarget(flags, facts);
    if ("refusal" in decision) return "refused";
    const { servers = "", ensemble } = decision;
    if (ensemble === undefined) return "none";
    if (ensemble !== (flags.dataDir ?? ensemble)) return "broken: the flag is ignored";
    if (owns(ensemble, servers)) return "owner";
    // No launcher would carry the fault out.
    if (!(await facts.readEnsemble(ensemble))?.isRunning) return "not running";
    const named = flags.server === undefined ? flags.dataDir ?? facts.variables.dataDir : flags.dataDir;
    return ensemble === named && mentions(decision, servers) ? "named" : "broken";
  });
  expect(Object.keys(counts).sort()).toEqual(["named", "none", "not running", "owner", "refused"]);
});

test("a command without a session takes the named ensemble, ./zoon-ensemble, or says which other one", async () => {
  const counts = await tryAll(async (choose) => {
    const { facts, owns } = makeFacts(choose);
    const { server, dataDir } = facts.variables;
    const isRead = choose("reads files", false, true);
    const decision = await (isRead ? decideData(facts) : decideControlledEnsemble(facts));
    const near = dataDir ??
      (isRead ? [singleDataDir, ensembleDirInCwd] : [ensembleDirInCwd]).find(facts.exists);
    if ("refusal" in decision) return near === undefined ? "refused" : "broken: refused";
    const chosen = "path" in decision ? decision.path : decision.ensemble;
    // The data that ZOON_SERVER uses comes first: see the test of data in the current directory.
    const isUsed = isRead && dataDir === undefined && server !== undefined && owns(chosen, server);
    if (near !== undefined) return chosen === near || isUsed ? "near" : "broken: not the near one";
    if (chosen !== "default") return server === undefined && !owns("default", usual) ? "missing" : "broken";
    return owns(chosen, server ?? usual) && Bun.deepEquals(decision.notices, [{ ensemble: chosen }])
      ? "other"
      : "broken";
  });
  expect(Object.keys(counts).sort()).toEqual(["missing", "near", "other", "refused"]);
});

test("a session goes to the named servers, and a directory's ensemble is not replaced in silence", async () => {
  const counts = await tryAll(async (choose) => {
    const { facts, owns } = makeFacts(choose);
    const server = choose("-s", undefined, ...allServers);
    const named = server ?? facts.variables.server;
    // With named servers nothing else may be looked at, since that takes time.
    const decision = await decideServers(
      { server },
      named === undefined ? facts : { variables: facts.variables } as DataFacts,
    );
    if ("refusal" in decision) {
      return named === undefined && facts.variables.dataDir !== undefined ? "refused" : "broken";
    }
    if (named !== undefined) return decision.servers === named ? "named" : "broken";
    const near = facts.variables.dataDir ?? ensembleDirInCwd;
    if (owns(near, serversByEnsemble[near])) return owns(near, decision.servers) ? "near" : "broken";
    const isSilent = facts.variables.dataDir === undefined && !facts.exists(near);
    if (isSilent) return decision.servers === usual ? "usual" : "broken";
    return decision.notices.length > 0 ? "with a notice" : "broken: in silence";
  });
  expect(Object.keys(counts).sort()).toEqual(["named", "near", "refused", "usual", "with a notice"]);
});

test("data in the current directory yields to that of ZOON_SERVER, and else gets a notice if another ensemble runs", async () => {
  const counts = await tryAll(async (choose) => {
    const { facts, owns } = makeFacts(choose);
    const path = [singleDataDir, ensembleDirInCwd].find(facts.exists);
    if (path === undefined || facts.variables.dataDir !== undefined) return "elsewhere";
    const decision = await decideData(facts);
    const { server } = facts.variables;
    const used = server === undefined ? undefined : await decideTargetData({ server }, facts);
    if (used !== undefined && "path" in used) {
      return "path" in decision && decision.path === used.path ? "the servers' data" : "broken: other data";
    }
    const running = [ensembleDirInCwd, "default"].find((each) => owns(each, serversByEnsemble[each])) ?? path;
    if (running === path) return decision.notices.length === 0 ? "quiet" : "broken: a notice";
    return mentions(decision, path) && mentions(decision, `--data-dir ${running}`)
      ? "told"
      : "broken: no notice";
  });
  expect(Object.keys(counts).sort()).toEqual(["elsewhere", "quiet", "the servers' data", "told"]);
});
