/** Tries the rule for a command's target with every combination of facts, against what it promises. */
import { expect, test } from "bun:test";
import {
  ensembleDirInCwd,
  singleDataDir,
} from "../../../../../cli/lib/connect/which_server/default_directories.ts";
import { judgeUse, type Place, type ServerData } from "../../../../../cli/lib/connect/which_server/place.ts";
import {
  decideTarget,
  type Decision,
  type Facts,
  type Need,
  type TargetNames,
} from "../../../../../cli/lib/connect/which_server/target_rule.ts";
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

/** What each kind of command needs, by one example. */
const needs = {
  shell: { session: true },
  bench: { session: true, place: "ensemble" },
  undelete: { session: true, place: "data" },
  kill: { session: false, place: "ensemble" },
  history: { session: false, place: "data" },
} as const;

const [usual, own, peer] = ["usual:2181", "own:1", "peer:1"];
const serversByEnsemble: Record<string, string> = {
  [ensembleDirInCwd]: "cwd:1",
  named: "named:1",
  default: usual,
};
const allServers = [...Object.values(serversByEnsemble), own, peer];

/** A machine with up to three local ensembles, and data of single servers at any other path. */
function makeFacts(choose: Choose) {
  const findEnsemble = (path: string): Place | undefined => {
    if (!(path in serversByEnsemble)) return undefined;
    const others = path === "default" ? ["silent" as const] : ["stopped", "another user's"] as const;
    const state = choose<string>(path, "absent", "running", ...others);
    if (state === "absent") return undefined;
    const servers = state === "another user's" ? undefined : serversByEnsemble[path];
    const isRunning = state === "running";
    return {
      path,
      ensemble: path,
      servers,
      isRunning,
      lists: (it) => Promise.resolve(it === servers),
      isUsedBy: (it) => Promise.resolve(isRunning && it === servers ? "yes" : "no"),
    };
  };
  const readData = (path: string): Place & ServerData => ({
    path,
    ensemble: findEnsemble(path)?.path,
    get servers() {
      return choose(`${path} lists`, undefined, own, usual);
    },
    get own() {
      return this.servers;
    },
    get isMember() {
      return choose(`${path} is a member`, false, true);
    },
    get isRunning() {
      return choose(`${path} is in use`, false, true);
    },
    lists(servers) {
      return Promise.resolve(this.servers !== undefined && (servers === this.servers || servers === peer));
    },
    checkProcesses(servers) {
      // The ensemble on the default ports is this user's, so its processes can be seen.
      const isSeen = servers === usual && findEnsemble("default") !== undefined;
      return Promise.resolve(isSeen ? "no" : choose(`${path} is used by ${servers}`, "yes", "no", "unknown"));
    },
    isUsedBy(servers) {
      return judgeUse(this, servers);
    },
  });
  const facts: Facts = {
    variables: {
      get server() {
        return choose("ZOON_SERVER", undefined, ...allServers);
      },
      get dataDir() {
        return choose("ZOON_ENSEMBLE_DIR", undefined, "named");
      },
    },
    isVerbose: false,
    findInstalledZooCfg: () => undefined,
    exists: (path) => path === singleDataDir ? choose(path, false, true) : findEnsemble(path) !== undefined,
    readEnsemble: (dataDir) => Promise.resolve(findEnsemble(dataDir)),
    findDefaultEnsemble() {
      const found = findEnsemble("default");
      return Promise.resolve(found?.isRunning === false ? "silent" : found);
    },
    isAnyPortUsed: () => Promise.resolve(choose("its port is used", false, true)),
    areOnLoopback: () => Promise.resolve(choose("they are on loopback", false, true)),
    findUsualServers: () => Promise.resolve(usual),
    readData,
  };
  const owns = (dataDir: string, servers: string) =>
    serversByEnsemble[dataDir] === servers && findEnsemble(dataDir)?.isRunning === true;
  return { facts, owns, readData };
}

function chooseFlags(choose: Choose, ...dataDirs: string[]): TargetNames {
  return {
    server: choose("-s", undefined, ...allServers),
    dataDir: choose("--data-dir", undefined, ...dataDirs),
  };
}

const mentions = ({ notices }: Decision, servers: string) =>
  notices.some((notice) => typeof notice === "string" && notice.includes(servers));

/** What can be seen of whether servers have some data. */
async function judge({ facts, owns, readData }: ReturnType<typeof makeFacts>, path: string, servers: string) {
  const data = readData(path);
  if (data.ensemble !== undefined) return owns(data.ensemble, servers) ? "theirs" : "not theirs";
  const answer = await data.checkProcesses(servers);
  if (answer === "yes") return "theirs";
  // An ensemble that is neither near nor named cannot be seen.
  const seen = [ensembleDirInCwd, "default", facts.variables.dataDir ?? ""];
  if (seen.some((dataDir) => owns(dataDir, servers))) return "not theirs";
  if (data.servers !== undefined && !await data.lists(servers)) return "not theirs";
  const isCurrent = data.servers !== undefined && (data.isRunning || data.isMember) &&
    await data.checkProcesses(data.servers) !== "no";
  return isCurrent ? "theirs" : answer === "no" ? "not theirs" : "unknown";
}

slowTest(
  "data goes to servers with other data only by two flags or as a copy, and to unknown ones not in silence",
  async () => {
    const counts = await tryAll(async (choose) => {
      const world = makeFacts(choose);
      const { facts } = world;
      const flags = chooseFlags(choose, "named", ensembleDirInCwd, "data");
      const decision = await decideTarget(needs.undelete, flags, facts);
      if ("refusal" in decision) {
        return /with -s|--data-dir|another server/.test(decision.refusal.message)
          ? "refused"
          : "broken advice";
      }
      const [servers, path] = [decision.servers!, decision.path!];
      const named = flags.server ?? facts.variables.server;
      if (servers !== (named ?? servers) || path !== (flags.dataDir ?? path)) {
        return "broken: a name is ignored";
      }
      const verdict = await judge(world, path, servers);
      if (verdict === "theirs") return verdict;
      if (flags.server !== undefined && flags.dataDir !== undefined) return "two flags";
      if (!mentions(decision, servers)) return `broken: ${verdict} in silence`;
      if (verdict === "unknown") return verdict;
      const data = world.readData(path);
      const isCopy = data.ensemble === undefined && data.servers === undefined && !data.isRunning;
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
      const [data, server] = [world.readData(path), facts.variables.server];
      const servers = server ?? (data.ensemble ? serversByEnsemble[path] : data.servers);
      // The usual servers depend on the local ensembles.
      if (servers === undefined) return "no names";
      const decision = await decideTarget(needs.undelete, { dataDir: path }, facts);
      if (!("refusal" in decision)) return decision.servers === servers ? "taken" : "broken: other servers";
      if (server !== undefined && !data.ensemble && !data.servers && !data.isRunning) return "broken: a copy";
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
    const decision = await decideTarget(choose<Need>("command", needs.bench, needs.kill), flags, facts);
    if ("refusal" in decision) return "refused";
    const names = (flags.server ?? flags.dataDir) === undefined ? facts.variables : flags;
    const { servers = names.server, path } = decision;
    if (path === undefined) return "none";
    if (path !== (names.dataDir ?? path)) return "broken: the directory is ignored";
    if (servers === undefined) return "no servers";
    if (owns(path, servers)) return "owner";
    if (path === names.dataDir) {
      return !facts.exists(path) || mentions(decision, servers) ? "named" : "broken: in silence";
    }
    // No launcher would carry the fault out.
    const { isRunning, servers: listed = servers } = (await facts.readEnsemble(path))!;
    return !isRunning && listed === servers ? "not running" : "broken";
  });
  expect(Object.keys(counts).sort()).toEqual([
    "named",
    "no servers",
    "none",
    "not running",
    "owner",
    "refused",
  ]);
});

test("a fault finds the ensemble of the named servers, whatever is in ./zoon-ensemble", async () => {
  const counts = await tryAll(async (choose) => {
    const { facts, owns } = makeFacts(choose);
    const server = choose("servers of a shell", undefined, ...allServers);
    const named = server ?? (facts.variables.dataDir === undefined ? facts.variables.server : undefined);
    const owner = [ensembleDirInCwd, "default"].find((path) => named !== undefined && owns(path, named));
    if (owner === undefined) return "no owner";
    const decision = await decideTarget(needs.kill, { server }, facts);
    return "path" in decision && decision.path === owner ? "owner" : "broken";
  });
  expect(Object.keys(counts).sort()).toEqual(["no owner", "owner"]);
});

test("without servers or a session, a command takes the named place, the near one, or says which other", async () => {
  const counts = await tryAll(async (choose) => {
    const { facts, owns } = makeFacts(choose);
    if (facts.variables.server !== undefined) return "servers";
    const isRead = choose("reads files", false, true);
    const decision = await decideTarget(isRead ? needs.history : needs.kill, {}, facts);
    const near = facts.variables.dataDir ??
      (isRead ? [singleDataDir, ensembleDirInCwd] : [ensembleDirInCwd]).find(facts.exists);
    if ("refusal" in decision) return near === undefined ? "refused" : "broken: refused";
    if (near !== undefined) return decision.path === near ? "near" : "broken: not the near one";
    if (decision.path !== "default") return owns("default", usual) ? "broken" : "missing";
    return Bun.deepEquals(decision.notices, [{ ensemble: "default" }]) ? "other" : "broken";
  });
  expect(Object.keys(counts).sort()).toEqual(["missing", "near", "other", "refused", "servers"]);
});

test("a session goes to the named servers, and a directory's ensemble is not replaced in silence", async () => {
  const counts = await tryAll(async (choose) => {
    const { facts, owns } = makeFacts(choose);
    const server = choose("-s", undefined, ...allServers);
    const named = server ?? facts.variables.server;
    // With named servers nothing else may be looked at, since that takes time.
    const decision = await decideTarget(
      needs.shell,
      { server },
      named === undefined ? facts : { variables: facts.variables } as Facts,
    );
    if ("refusal" in decision) {
      return named === undefined && facts.variables.dataDir !== undefined ? "refused" : "broken";
    }
    if (named !== undefined) return decision.servers === named ? "named" : "broken";
    const near = facts.variables.dataDir ?? ensembleDirInCwd;
    if (owns(near, serversByEnsemble[near])) return owns(near, decision.servers!) ? "near" : "broken";
    const isSilent = facts.variables.dataDir === undefined && !facts.exists(near);
    if (isSilent) return decision.servers === usual ? "usual" : "broken";
    return decision.notices.length > 0 ? "with a notice" : "broken: in silence";
  });
  expect(Object.keys(counts).sort()).toEqual(["named", "near", "refused", "usual", "with a notice"]);
});

test("data in the current directory stands in only for stopped servers on loopback, and gets a notice if another ensemble runs", async () => {
  const counts = await tryAll(async (choose) => {
    const { facts, owns } = makeFacts(choose);
    const path = [singleDataDir, ensembleDirInCwd].find(facts.exists);
    if (facts.variables.dataDir !== undefined) return "elsewhere";
    const decision = await decideTarget(needs.history, {}, facts);
    const { server } = facts.variables;
    const used = server === undefined ? undefined : await decideTarget(needs.undelete, { server }, facts);
    if (used !== undefined && "path" in used) {
      return "path" in decision && decision.path === used.path ? "the servers' data" : "broken: other data";
    }
    if (server !== undefined) {
      if (!await facts.areOnLoopback(server) || await facts.isAnyPortUsed(server)) {
        return "refusal" in decision ? "refused" : "broken: the data of other servers";
      }
      if (await (await facts.readEnsemble(ensembleDirInCwd))?.lists(server)) {
        return "path" in decision && decision.path === ensembleDirInCwd ? "the servers' data" : "broken";
      }
    }
    if (path === undefined) return server === undefined || "refusal" in decision ? "elsewhere" : "broken";
    if (!("path" in decision) || decision.path !== path) return "broken: not the near one";
    const running = [ensembleDirInCwd, "default"].find((each) => owns(each, serversByEnsemble[each])) ?? path;
    if (running === path) return mentions(decision, "reading") ? "broken: a notice" : "quiet";
    return mentions(decision, path) && mentions(decision, `--data-dir ${running}`)
      ? "told"
      : "broken: no notice";
  });
  expect(Object.keys(counts).sort()).toEqual(["elsewhere", "quiet", "refused", "the servers' data", "told"]);
});
