/** Imports that meet other clients and limits. `ZOON_TEST_SERVER` runs these tests against another server. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { listSubtree } from "../../../../cli/lib/subtrees/subtree.ts";
import { connect, NoAuthError, type ZooKeeper } from "../../../../mod.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { Chance } from "../../../kit/memory/chance.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { imitateKeeper } from "../../../kit/network/keeper_imitation.ts";
import { runShell, type TestServer, testServer, withoutReport } from "../../shell_harness.ts";

let server: TestServer;
let zk: ZooKeeper;
const directory = makeTempDir();

beforeAll(async () => {
  server = await testServer();
  zk = await connect(server.address);
});

afterAll(async () => {
  await zk?.close();
  await server?.stop();
});

const silent = { code: 0, out: "", err: "" };
const toJson = (znode: object) => JSON.stringify({ format: "zoon subtree", version: 1, path: "/", znode });
const readOnly = [{ scheme: "world", id: "anyone", perms: 1 }];

/** Runs a script, in which `DIR` is the test's directory. */
function run(script: string, flags: readonly string[] = [], address = server.address) {
  const input = script.replaceAll("DIR", directory);
  return runShell(["-s", address, ...flags], { input, env: { XDG_STATE_HOME: directory } }).then(
    withoutReport,
  );
}

function writeFiles(name: string, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name, path)), { recursive: true });
    writeFileSync(join(directory, name, path), text);
  }
}

/** @returns What `describeZnode` gives for each znode, by relative path. */
async function readAll(
  root: string,
  describeZnode = async (path: string): Promise<unknown> => (await zk.getData(path)).text,
) {
  const paths = await listSubtree(zk, root, { signal: new AbortController().signal });
  return Object.fromEntries(
    await Promise.all(paths.map(async (path) => [path.slice(root.length), await describeZnode(path)])),
  );
}

/** Runs a script through a proxy, which calls `meddle` just before it passes on the first multi. */
async function runRaced(script: string, meddle: () => Promise<unknown>) {
  let meddled: Promise<unknown> | undefined;
  using proxy = await startProxy(server.address, () => ({
    async onRequest(frame) {
      if (frame.readInt32BE(8) === OpCode.multi) await (meddled ??= meddle());
    },
  }));
  const result = await run(script, [], proxy.address);
  expect(meddled).toBeDefined();
  return result;
}

describe("an import writes nothing", () => {
  async function plant(root: string): Promise<void> {
    for (const path of ["", "/a", "/b", "/same", "/extra"]) await zk.create(root + path, "old");
    writeFiles("change", { a: "new", b: "new", c: "new", same: "old", "zknode.data": "old" });
  }

  test.each(["b", "same", "extra"])("if another client changes %s meanwhile", async (name) => {
    const root = `/raced-${name}`;
    await plant(root);
    const { code, err } = await runRaced(
      `import -f --delete --if-different ${root} DIR/change`,
      () => zk.setData(`${root}/${name}`, "theirs"),
    );
    expect([code, (await zk.getData(`${root}/a`)).text]).toEqual([1, "old"]);
    expect(err).toContain(`${root}/${name}: another client changed it meanwhile\nNothing was written`);
  });

  test("that another client has just imported, and succeeds", async () => {
    await plant("/twice");
    const script = "import -f /twice DIR/change";
    expect(await runRaced(script, () => run(script))).toEqual(silent);
    expect((await zk.exists("/twice/a"))!.version).toBe(1);
  });
});

describe("an ACL that differs from the JSON", () => {
  async function plant(root: string): Promise<void> {
    for (const path of ["", "/other", "/pw"]) await zk.create(root + path, "old");
    const children = {
      other: { data: "new", acl: ["world:anyone:r"] },
      pw: { data: "hunter2", acl: ["auth::cdrwa"] },
    };
    writeFileSync(join(directory, "acl.json"), toJson({ data: "old", children }));
  }

  test("shuts readers out before the data is written, and is taken back if that fails", async () => {
    await plant("/acl-raced");
    const readAcls = () => readAll("/acl-raced", async (path) => (await zk.getAcl(path)).acl);
    const before = await readAcls();
    let read: unknown;
    const { code, err } = await runRaced(
      "addauth digest bob:secret\nimport -f --acls /acl-raced DIR/acl.json",
      async () => {
        read = await zk.getData("/acl-raced/pw").catch((error: unknown) => error);
        await zk.setData("/acl-raced", "theirs");
      },
    );
    expect([code, err, read]).toEqual([
      1,
      expect.stringContaining("Nothing was written"),
      expect.any(NoAuthError),
    ]);
    expect(await readAcls()).toEqual(before);
  });
});

test.each([true, false])(
  "with ClickHouse Keeper, copies need no whoAmI (recognised: %p)",
  async (isRecognised) => {
    const top = `/house-${isRecognised}`;
    const lines = (...all: string[]) => all.join("\n").replaceAll("TOP", top);
    await run(
      lines("create -p TOP/a/open/b 1", "create -p TOP/a/sealed/c", "setAcl TOP/a/sealed world:anyone:r"),
    );
    await using keeper = await imitateKeeper(server.address, isRecognised);
    const script = lines(
      ...["export TOP/a DIR/house.json", "import TOP/json DIR/house.json", "cp -r TOP/a TOP/copy"],
      "import -f --delete --dry-run --exit-code TOP/copy DIR/house.json",
      ...["export TOP/a/open DIR/house/", "import TOP/files DIR/house/"],
    );
    expect(await run(script, [], keeper.address)).toMatchObject({ code: 0 });
    expect(await readAll(`${top}/copy`)).toEqual(await readAll(`${top}/a`));
    expect((await zk.getAcl(`${top}/json/sealed`)).acl).toEqual(readOnly);
    expect(keeper.closedAtWhoAmI).toBe(isRecognised ? 0 : 2);
  },
);

describe.each(["json", "directory"])("for random trees, an export as %s", (format) => {
  const names = [
    "a",
    "A b",
    ".hidden",
    "..x",
    "__proto__",
    "é",
    "-f",
    "n-0000000500",
    "a\\b",
    "zookeeper",
    "1",
  ];
  const values = [null, "", "text", "line\r\n", "\ufeff", Uint8Array.of(0, 255, 128)];
  const roots = Array.from({ length: 40 }, (_, seed) => `/${format}-${seed}`);
  const forEachRoot = (line: string) =>
    run(
      roots.map((root) =>
        line.replaceAll("ROOT", root).replaceAll("FILE", `DIR${root}${format === "json" ? "" : "/"}`)
      ).join("\n"),
    );

  /** Creates znodes, and changes and deletes some of them. */
  async function change(root: string, chance: Chance, count: number): Promise<void> {
    const paths = [root];
    for (let step = 0; step < count; step++) {
      const [path, data] = [chance.pick(paths), chance.pick(values)];
      const mode = chance.happens(0.15) ? "ephemeral" : "persistent";
      const action = chance.weighted({ create: 4, set: 1, delete: path === root ? 0 : 1 });
      const request = action === "create"
        ? zk.create(`${path}/${chance.pick(names)}`, data, { mode }).then((made) => paths.push(made.path))
        : action === "set"
        ? zk.setData(path, data)
        : zk.delete(path);
      // The name may be taken, or the parent ephemeral.
      await request.catch(() => {});
    }
  }

  test("changes nothing when it is imported again", async () => {
    await Promise.all(roots.map(async (root, seed) => {
      const chance = new Chance(seed);
      await zk.create(root, chance.pick(values));
      await change(root, chance, seed);
    }));
    const readStats = () => Promise.all(roots.map((root) => readAll(root, (path) => zk.exists(path))));
    const before = await readStats();
    const apply = "import -f --delete --if-different ROOT FILE";
    expect(await forEachRoot(`export ROOT FILE\n${apply}`)).toMatchObject({ code: 0 });
    expect(await readStats()).toEqual(before);
  });
});
