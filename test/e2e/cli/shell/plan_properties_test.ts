/** The rules of a plan, for random sources and targets. The commands run in this process. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findDifferences } from "../../../../cli/data/diff/find_differences.ts";
import { formatDifference } from "../../../../cli/data/diff/run.ts";
import { anyRequestSize } from "../../../../cli/lib/connect/large_requests.ts";
import { parseAcl } from "../../../../cli/lib/kit/text/acl_text.ts";
import { nextSequenceNumber } from "../../../../cli/lib/subtrees/sequence_counters.ts";
import { listSubtree, type ZnodeContent } from "../../../../cli/lib/subtrees/subtree.ts";
import { subtreeToJson } from "../../../../cli/lib/subtrees/subtree_json.ts";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { Chance } from "../../../kit/memory/chance.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { shellOn } from "../../../unit/cli/shell/shell_on.ts";
import { type TestServer, testServer } from "../../shell_harness.ts";
import { countCases } from "../../../kit/runner/quick_run.ts";

const seeds = Array.from(
  { length: Number(process.env.ZOON_PLAN_SEEDS ?? countCases(120)) },
  (_, seed) => seed,
);
const directory = makeTempDir();
let server: TestServer;
let zk: ZooKeeper;

beforeAll(async () => {
  server = await testServer();
  zk = await connect(server.address, { ...anyRequestSize, auth: [{ scheme: "digest", auth: "bob:secret" }] });
});

afterAll(async () => {
  await zk?.close();
  await server?.stop();
});

const bob = "digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0=:cdrwa";
const open = "world:anyone:cdrwa";
const acls = [open, open, open, bob, "auth::cdrwa", `${bob},world:anyone:r`, `world:anyone:r,${bob}`];
const names = ["a", "b", "é", ".hidden", "n-0000000040", "0000000007", "rules-20260105093000"];
const values = [null, "", "text", "line\n", "line\r\n", "\0\x01"];

const secrets = /password\d|fyVmF/;

interface Znode {
  readonly data: string | null;
  readonly acl: string;
  readonly isEphemeral?: boolean;
}

/** Znodes by relative path, parents first. */
type Model = Map<string, Znode>;

const parentOf = (path: string) => path.slice(0, path.lastIndexOf("/"));
const isProtected = (acl: string) => !acl.includes("world");

/** Only a protected znode gets a password. */
function makeZnode(chance: Chance, acl = chance.pick(acls)): Znode {
  const data = isProtected(acl) && chance.happens(0.7)
    ? `password${chance.whole(0, 2)}`
    : chance.pick(values);
  return { data, acl };
}

/** @returns A copy with random changes. */
function vary(model: Model, chance: Chance, steps: number, ephemeralShare = 0): Model {
  const varied = new Map(model);
  for (let step = 0; step < steps; step++) {
    const [path, znode] = chance.pick([...varied].filter(([, { isEphemeral }]) => !isEphemeral));
    const action = chance.weighted({ create: 5, data: 2, acl: 1, delete: path === "" ? 0 : 1 });
    if (action === "data") varied.set(path, makeZnode(chance, znode.acl));
    if (action === "acl") varied.set(path, makeZnode(chance));
    if (action === "delete") {
      for (const each of varied.keys()) if (`${each}/`.startsWith(`${path}/`)) varied.delete(each);
    }
    // A chain, so that an ephemeral znode may be far below a znode that the source lacks.
    for (let at = path, depth = action === "create" ? chance.whole(1, 3) : 0; depth > 0; depth--) {
      at += `/${chance.pick(names)}`;
      if (varied.has(at)) break;
      varied.set(at, { ...makeZnode(chance), isEphemeral: depth === 1 && chance.happens(ephemeralShare) });
    }
  }
  return varied;
}

async function plant(root: string, model: Model): Promise<void> {
  await Promise.all(
    [...model].map(([path, { data, acl, isEphemeral }]) =>
      zk.create(root + path, data, { acl: parseAcl(acl).acl, mode: isEphemeral ? "ephemeral" : "persistent" })
    ),
  );
}

/** @returns The operand for the source. */
function save(name: string, model: Model, isDirectory: boolean): string {
  const place = join(directory, name);
  if (!isDirectory) {
    const znodes = [...model].map(([relativePath, { data, acl }]): ZnodeContent => (
      { relativePath, data: data === null ? null : Buffer.from(data), acl: parseAcl(acl).acl }
    ));
    writeFileSync(place, subtreeToJson("/elsewhere", znodes));
    return place;
  }
  const parents = new Set(["", ...[...model.keys()].map(parentOf)]);
  for (const [path, { data }] of model) {
    // A directory cannot say that a file is protected.
    const text = data?.replace("password", "word") ?? "";
    if (parents.has(path)) mkdirSync(place + path);
    if (!parents.has(path)) writeFileSync(place + path, text);
    else if (text !== "") writeFileSync(`${place}${path}/zknode.data`, text);
  }
  return `${place}/`;
}

async function readTree(root: string) {
  const paths = await listSubtree(zk, root, { signal: new AbortController().signal }).catch(() => []);
  return new Map(
    await Promise.all(paths.map(async (path) => {
      const [{ data, stat }, { acl }] = await Promise.all([zk.getData(path), zk.getAcl(path)]);
      return [path, { data: data && Bun.hash(data), acl, stat }] as const;
    })),
  );
}

type Tree = Awaited<ReturnType<typeof readTree>>;

/** @returns What happened between two states, in the words of `--json`. */
function listWrites(before: Tree, after: Tree) {
  const changes = [...before.keys()].filter((path) => !after.has(path)).map((path) => `delete ${path}`);
  const counters: string[] = [];
  let replaced = 0;
  for (const [path, now] of after) {
    const old = before.get(path);
    if (old === undefined) changes.push(`create ${path}`);
    if (old !== undefined && old.stat.aversion !== now.stat.aversion) changes.push(`setAcl ${path}`);
    if (old !== undefined && old.stat.version !== now.stat.version) replaced++;
    if (old !== undefined && old.data !== now.data) changes.push(`setData ${path}`);
    const created = [...after.keys()].filter((each) => parentOf(each) === path && !before.has(each)).length;
    const [from, to] = [(old ? nextSequenceNumber(old.stat) : 0) + created, nextSequenceNumber(now.stat)];
    if (from !== to) counters.push(`${path} ${from} ${to}`);
  }
  return { changes: changes.sort(), counters: counters.sort(), replaced };
}

interface Report {
  readonly plan: string;
  readonly refused?: string;
  readonly replaced: number;
  readonly changes: readonly { readonly action: string; readonly path: string }[];
  readonly counters: readonly { readonly path: string; readonly from: number; readonly to: number }[];
}

function listReported({ changes, counters, replaced }: Report) {
  return {
    changes: changes.filter(({ action }) => !action.startsWith("keep"))
      .map(({ action, path }) => `${action} ${path}`).sort(),
    counters: counters.map(({ path, from, to }) => `${path} ${from} ${to}`).sort(),
    replaced,
  };
}

async function run(...lines: string[]) {
  const { run: runLine, seen } = shellOn(zk);
  let code = 0;
  for (const line of lines) code = Math.max(code, await runLine(line));
  return { code, ...seen, json: (): Report => JSON.parse(seen.out) };
}

test.each(seeds)("seed %d: an import does what its dry run shows, and agrees with diff", async (seed) => {
  const chance = new Chance(seed);
  const root = `/import-${seed}`;
  const isDirectory = chance.happens(0.35);
  const common = vary(new Map([["", makeZnode(chance)]]), chance, chance.whole(0, 6));
  const source = vary(common, chance, chance.pick([0, 0, 1, 4]));
  const base = { data: "content", acl: open };
  for (const model of [common, source]) model.set("/z", base);
  // The client waits before it connects again after a request that was too large.
  if (seed % 15 === 0) source.set("/zz", { ...base, data: "x".repeat(1_048_430 + seed % 120) });
  if (chance.happens(0.9)) await plant(root, vary(common, chance, chance.pick([0, 0, 1, 4]), 0.5));
  const file = save(`source-${seed}`, source, isDirectory);
  const aclFlag = isDirectory ? "" : chance.pick(["", "--acls", "--acls", "--no-acls"]);
  const command = `import -f --delete ${chance.pick(["", "--if-different"])} ${aclFlag} ${root} ${file}`;
  const before = await readTree(root);

  const check = await run(`${command} --dry-run --exit-code --json`);
  const planned = check.json();
  if (aclFlag !== "--no-acls") {
    const differences = [
      ...await findDifferences(file, server.address, root, { auth: ["digest:bob:secret"] }),
    ];
    expect(differences.map((each) => formatDifference(each, false)).join()).not.toMatch(secrets);
    expect(check.code).toBe(Math.sign(differences.length));
    expect(new Set(planned.changes.map(({ path }) => path)))
      .toEqual(new Set(differences.map(({ path }) => path)));
  }
  const text = await run(`${command} --dry-run`);
  expect(text.code).toBe(planned.refused === undefined ? 0 : 1);
  expect(text.out).toContain(planned.plan);
  expect(text.out + text.err + check.out).not.toMatch(secrets);
  expect((await run(`${command} --plan 000000000000`)).code).toBe(1);
  expect(await readTree(root)).toEqual(before);

  const line = `${command} --plan ${planned.plan} --json`;
  const isTransaction = aclFlag !== "--acls" && !source.has("/zz") && chance.happens(0.3);
  const applied = await run(...isTransaction ? ["begin", line, "commit"] : [line]);
  const after = await readTree(root);
  if (planned.refused !== undefined) {
    expect([applied.code, after]).toEqual([1, before]);
    expect(applied.err).toContain(planned.refused);
    return;
  }
  expect(applied.code, applied.err).toBe(0);
  expect(listReported(planned)).toEqual(listWrites(before, after));
  expect(listReported(applied.json())).toEqual(listReported(planned));
  for (const path of before.keys()) {
    expect(applied.err.includes(`deleted  ${path}\n`), path).toBe(!after.has(path));
  }
  const again = await run(`${command} --dry-run --json`);
  expect(listReported(again.json())).toMatchObject({ changes: [], counters: [] });
});

test.each(seeds.slice(0, 30))("seed %d: an export does what its dry run shows", async (seed) => {
  const chance = new Chance(seed);
  const root = `/export-${seed}`;
  const common = vary(new Map([["", makeZnode(chance)], ["/z", makeZnode(chance)]]), chance, 5);
  // An export refuses to delete most of the top-level names.
  const shared = [..."12345678"].map((digit) => [`/shared${digit}`, makeZnode(chance)] as const);
  await plant(root, new Map([...vary(common, chance, 3, 0.3), ...shared]).set("/zz", makeZnode(chance)));
  const files = [...vary(common, chance, 3), ...shared].filter(([path]) => !path.includes("/."));
  const place = save(`files-${seed}`, new Map(files), true);
  const readFiles = () =>
    new Map(
      readdirSync(place, { recursive: true, withFileTypes: true }).map((entry) => {
        const path = join(entry.parentPath, entry.name);
        return entry.isFile() ? [path, readFileSync(path, "utf8")] : [`${path}/`, ""];
      }),
    );
  const before = readFiles();
  const planned = (await run(`export --delete --dry-run --json ${root} ${place}`)).json();
  expect((await run(`export --delete --plan 000000000000 ${root} ${place}`)).code).toBe(1);
  expect(readFiles()).toEqual(before);
  const applied = await run(`export --delete --plan ${planned.plan} --json ${root} ${place}`);
  const after = readFiles();
  const writes = [...new Set([...before.keys(), ...after.keys()])]
    .filter((path) => before.get(path) !== after.get(path))
    .map((path) => `${!after.has(path) ? "delete" : before.has(path) ? "setData" : "create"} ${path}`);
  expect(planned.changes.map(({ action, path }) => `${action} ${path}`).sort()).toEqual(writes.sort());
  expect(applied.json().changes).toEqual(planned.changes);
  for (const path of before.keys()) {
    expect(applied.err.includes(`deleted  ${path}\n`), path).toBe(!after.has(path));
  }
  expect((await run(`import -f --delete --dry-run --exit-code ${root} ${place}`)).code).toBe(0);
});
