/** What an import plans, refuses and says. */
import { describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { planChanges } from "../../../../../cli/lib/subtrees/plans/plan_changes.ts";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";
import { entryFor, ImportServer, open, saveJson, type Znodes } from "./imports.ts";
import { pickCases } from "../../../../kit/runner/quick_run.ts";

const ci = entryFor("ci:x");
const asCi = { logins: ["ci:x"] };

describe("--delete", () => {
  const source: Znodes = { "/app": [""], "/app/stays": ["1"] };
  const line = `import -f --delete --if-different /app ${saveJson(source)}`;

  test("deletes what the source lacks, children first, and names it", async () => {
    const before: Znodes = { ...source, "/app/x": ["2"], "/app/x/y": ["pw", ci], "/other": [""] };
    const server = await new ImportServer().plant(before);
    expect((await server.run(`${line} -n`, asCi)).out).toStartWith(
      "to delete  /app/x/y  (protected: 2 bytes)\nto delete  /app/x  2\nplan ",
    );
    expect(server.read()).toEqual(before);
    expect(await server.run(line, asCi)).toEqual({
      code: 0,
      out: "",
      err: "deleted  /app/x/y\ndeleted  /app/x\n2 deleted\n",
    });
    expect(server.read()).toEqual({ ...source, "/other": [""] });
  });

  test("spares ephemeral znodes and those above them", async () => {
    const server = await new ImportServer().plant({
      ...source,
      "/app/x": [""],
      "/app/x/y": [""],
      "/app/x/z": [""],
    });
    await (await server.connect()).create("/app/x/y/live", "", { mode: "ephemeral" });
    expect((await server.run(line)).err).toMatch(
      /^Not deleted, .*: \/app\/x\/y, \/app\/x\ndeleted {2}\/app\/x\/z\n1 deleted\n$/,
    );
  });

  test("spares hidden znodes if the source is a directory, and /zookeeper", async () => {
    const server = await new ImportServer().plant({ "/x": [""], "/x/.git": ["", ci], "/y": [""] });
    const directory = makeTempDir();
    mkdirSync(join(directory, "zookeeper"));
    writeFileSync(join(directory, "zookeeper/mine"), "");
    writeFileSync(join(directory, "a"), "1");
    await server.plant({ "/a": ["0"] });
    expect((await server.run(`import -f --delete / ${directory}`)).code).toBe(0);
    expect(server.read()).toEqual({ "/a": ["1"], "/x": [""], "/x/.git": ["", ci] });
    expect((await server.run("ls /zookeeper")).out).toBe("[config, quota]\n");
  });

  test("refuses a source without children, unless nothing is lost", async () => {
    const server = await new ImportServer().plant(source);
    const { code, err } = await server.run(`import -f --delete /app ${saveJson({ "/app": ["new"] })}`);
    expect([code, err, server.read()]).toEqual([2, expect.stringContaining("The source is empty"), source]);
    expect((await server.run(`import -f --delete /app/stays ${saveJson({ "/a": [""] })}`)).code).toBe(2);
    expect((await server.run(`import -f --delete /app/stays ${saveJson({ "/a": ["2"] })}`)).code).toBe(0);
  });

  test("deletes nothing if it cannot read a znode", async () => {
    const before: Znodes = { ...source, "/app/x": [""], "/app/y": ["", ci] };
    const server = await new ImportServer().plant(before);
    const { code, err } = await server.run(line);
    expect([code, err, server.read()]).toEqual([1, expect.stringContaining("No permission to list"), before]);
  });

  test.each(["/app/x", "/app/stays"])(
    "deletes nothing if another client changes %s meanwhile",
    async (path) => {
      const before: Znodes = { ...source, "/app/x": [""], "/app/y": [""] };
      const server = await new ImportServer().plant(before);
      const other = await server.connect();
      const { err } = await server.run(line, {
        onRequest: async (op) => void (op === OpCode.multi && await other.setData(path, "theirs")),
      });
      expect(err).toEndWith(`${path}: another client changed it meanwhile\nNothing was written\n`);
      expect(server.read()).toEqual({ ...before, [path]: ["theirs"] });
    },
  );
});

describe("--delete at the root", () => {
  const before: Znodes = {
    "/shop": [""],
    "/shop/a": ["1"],
    "/kafka": [""],
    "/kafka/topic": ["2"],
    "/x": [""],
  };
  const saveDirectory = (...names: string[]) => {
    const directory = makeTempDir();
    for (const name of names) writeFileSync(join(directory, name), "new");
    return directory;
  };

  test.each([
    ["an export of another path", () => saveJson({ "/old": [""], "/old/shop": [""], "/old/x": [""] })],
    ["a directory with other names", () => saveDirectory("a", "b", "c")],
    ["a directory that keeps fewer znodes than it removes", () => saveDirectory("shop")],
  ])("refuses %s", async (_, save) => {
    const server = await new ImportServer().plant(before);
    // A broker keeps /kafka itself from being deleted.
    await (await server.connect()).create("/kafka/live", "", { mode: "ephemeral" });
    const planted = server.read();
    const { code, err } = await server.run(`import -f --delete / ${save()}`);
    expect([code, server.read()]).toEqual([2, planted]);
    expect(err).toMatch(/^The target is \/, .* refuses to delete \/kafka.*\. Nothing was written/m);
  });

  test("takes an export of /, and a directory that keeps as many znodes as it removes", async () => {
    const server = await new ImportServer().plant(before);
    const file = join(makeTempDir(), "all.json");
    const lines =
      `export / ${file}\ncreate /1\ncreate /2\ncreate /3\ncreate /4\nimport -f --delete / ${file}`;
    expect([(await server.run(lines)).code, server.read()]).toEqual([0, before]);
    expect((await server.run(`create /1\nimport -f --delete / ${saveDirectory("shop", "x")}`)).code).toBe(0);
    expect(server.read()).toEqual({ "/shop": ["new"], "/x": ["new"] });
  });

  test("takes an export of another path that removes no top-level znode", async () => {
    const server = await new ImportServer().plant({ "/a": [""], "/a/b": [""] });
    const { code } = await server.run(`import -f --delete / ${saveJson({ "/old": [""], "/old/a": ["1"] })}`);
    expect([code, server.read()]).toEqual([0, { "/a": ["1"] }]);
  });

  test("refuses an export of the root of a chroot, which a chroot takes", async () => {
    const server = await new ImportServer().plant(before);
    const file = join(makeTempDir(), "shop.json");
    await server.run(`export / ${file}`, { chroot: "/shop" });
    // `zoon diff FILE HOST/shop` reads this path through the chroot.
    expect(await Bun.file(file).json()).toMatchObject({ path: "/", chroot: "/shop" });
    const line = `import -f --delete / ${file}`;
    expect(await server.run(line)).toMatchObject({ code: 2, err: expect.stringContaining("copy of /shop,") });
    expect((await server.run(`create /new\n${line}`, { chroot: "/shop" })).code).toBe(0);
    expect(server.read()).toEqual(before);
  });

  test("takes any source at the root of a chroot", async () => {
    const server = await new ImportServer().plant(before);
    expect((await server.run(`import -f --delete / ${saveDirectory("b")}`, { chroot: "/shop" })).code).toBe(
      0,
    );
    expect(Object.keys(server.read()).sort()).toEqual(["/kafka", "/kafka/topic", "/shop", "/shop/b", "/x"]);
  });
});

describe("export --delete into a directory that would lose most of its names", () => {
  async function exportOver(...files: string[]) {
    const server = await new ImportServer().plant({ "/app": [""], "/app/item-2": ["2"] });
    const directory = makeTempDir();
    for (const file of files) await Bun.write(join(directory, file), "mine");
    const { code, err } = await server.run(`export --delete /app ${directory}`);
    return { code, err, files: readdirSync(directory).sort() };
  }

  test("is refused if a subdirectory would go", async () => {
    expect(await exportOver("README", "src/main.c"))
      .toEqual({
        code: 2,
        err: expect.stringContaining("/app lacks most top-level names"),
        files: ["README", "src"],
      });
  });

  test("is refused although one name is shared, and accepted if half of the names stay", async () => {
    expect(await exportOver("item-2", "README", "Makefile")).toMatchObject({ code: 2, files: { length: 3 } });
    expect(await exportOver("item-2", "README")).toMatchObject({ code: 0, files: ["item-2"] });
  });

  test("lists the files with --dry-run, and deletes them with that plan", async () => {
    const server = await new ImportServer().plant({ "/q": [""], "/q/item-2": [""], "/q/item-2/a": ["2"] });
    const directory = makeTempDir();
    await Bun.write(join(directory, "item-1/a"), "1");
    const line = `export --delete /q ${directory}`;
    expect((await server.run(line)).err).toMatch(/add --dry-run.*--plan/);
    const { out } = await server.run(`${line} --dry-run`);
    expect([out, readdirSync(directory)]).toEqual([expect.stringContaining("item-1/a"), ["item-1"]]);
    expect([(await server.run(`${line} --plan 0`)).code, readdirSync(directory)]).toEqual([1, ["item-1"]]);
    const { code } = await server.run(`${line} --plan ${/^plan (.*)/m.exec(out)![1]}`);
    expect([code, readdirSync(directory)]).toEqual([0, ["item-2"]]);
  });

  test("replaces the items of a queue", async () => {
    expect(await exportOver("item-1")).toMatchObject({ code: 0, files: ["item-2"] });
  });

  test("differs from one into an earlier export, which loses its subdirectory", async () => {
    expect(await exportOver("item-2", "old/a")).toMatchObject({ code: 0, files: ["item-2"] });
  });
});

describe("an ACL that lets nobody in", () => {
  const plain = "digest:ci:PASSWORD";

  test.each([
    ["/app", `${plain}:cdrwa`],
    ["/app", `${plain}:cdrwa,world:anyone:r`],
    ["/app", `${ci},${plain}:r`],
    ["/app", "x509:ci:cdrwa"],
    ["/app", "world:anyone:"],
    ["/new", `${plain}:cdrwa,world:anyone:r`],
    ["/new", "digest:ci:x:cdrwa"],
  ])("is refused for %s, also by the dry run: %s", async (path, acl) => {
    const server = await new ImportServer().plant({ "/app": ["old"] });
    for (const flag of ["--dry-run", ""]) {
      const { code, out, err } = await server.run(
        `import -f --acls ${flag} ${path} ${saveJson({ "/a": ["new", acl] })}`,
      );
      expect([code, server.read()]).toEqual([1, { "/app": ["old"] }]);
      expect(err).toMatch(
        new RegExp(`^The ACL for ${path} .*(nobody in|has x).*Nothing was written\n$`, "m"),
      );
      expect(out + err).not.toMatch(/PASSWORD|These ACLs/);
    }
  });

  test("gets a warning if it takes nothing away, and can be corrected", async () => {
    const server = await new ImportServer().plant({ "/app": ["", `${open},${plain}:r`] });
    const after: Znodes = { "/app": ["", `${ci},${plain}:r`], "/app/new": ["", `${ci},${plain}:r`] };
    const { code, err } = await server.run(`import -f --acls /app ${saveJson(after)}`, asCi);
    expect([code, server.read()]).toEqual([0, after]);
    expect(err).toMatch(/^These ACLs have an entry that lets nobody in.*: \/app, \/app\/new\n/);
  });
});

describe("data that everybody will be able to read", () => {
  const before: Znodes = { "/open": ["old"], "/closed": ["old", ci] };
  const pw = "hunter2";

  test.each(pickCases<[string, string, Znodes, string]>([
    ["keeps its open ACL with --no-acls", "-f --no-acls /open", { "/a": [pw, ci] }, "/open"],
    ["is new below a protected znode", "-f --acls /closed/new", { "/a": [pw] }, "/closed/new"],
    ["is new below a new protected znode", "/new", { "/a": ["", ci], "/a/b": [pw] }, "/new/b"],
    [
      "is new below a znode that the source protects",
      "-f /open",
      { "/a": ["old", ci], "/a/b": [pw] },
      "/open/b",
    ],
    ["loses its ACL", "-f --acls /closed", { "/a": [pw] }, "/closed"],
  ]))("is named, and not printed, if it %s", async (_, words, source, path) => {
    const server = await new ImportServer().plant(before);
    const line = `import ${words} ${saveJson(source)}`;
    const [text, json, applied] = [
      await server.run(`${line} -n`, asCi),
      await server.run(`${line} -n --json`, asCi),
      await server.run(line, asCi),
    ];
    expect(applied.code).toBe(0);
    expect(text.out).toMatch(new RegExp(`^to .*  ${path}  .*\\(everybody can read it\\)$`, "m"));
    expect(JSON.parse(json.out).changes).toContainEqual(
      expect.objectContaining({ path, readableByAll: true }),
    );
    for (const { out, err } of [text, json, applied]) {
      expect(err).toMatch(new RegExp(`^Everybody can read the data .*: ${path}$`, "m"));
      expect(out + err).not.toContain(pw);
    }
  });

  test.each(pickCases<[string, Znodes, string]>([
    ["-f /open", { "/a": [pw, ci] }, "/open"],
    ["/closed/new", { "/a": [pw] }, "/closed/new"],
    ["/closed/new", { "/a": [""], "/a/b": [pw] }, "/closed/new/b"],
    ["/closed/new", { "/a": ["", ci], "/a/b": [pw] }, "/closed/new/b"],
    ["-f /closed", { "/a": ["old", ci], "/a/b": [pw] }, "/closed/b"],
  ]))("is refused without a flag for ACLs in import %s of %j", async (words, source, path) => {
    const server = await new ImportServer().plant(before);
    const line = `import ${words} ${saveJson(source)}`;
    for (const script of [line, `${line} -n`, `${line} -n --exit-code`, `begin\n${line}\ncommit`]) {
      const { code, out, err } = await server.run(script, asCi);
      expect([code, server.read()]).toEqual([1, before]);
      expect(err).toMatch(new RegExp(`^Nothing was written: everybody could read .*: ${path}$`, "m"));
      expect(out + err).not.toContain(pw);
    }
    const { err } = await server.run(line, asCi);
    expect((await server.run(`${line} ${/no secret, .*add (.*)/.exec(err)![1]}`, asCi)).code).toBe(0);
    expect(server.read()[path]).toEqual([pw]);
  });

  describe("beside protected znodes that have no ACL in the JSON", () => {
    const planted: Znodes = { "/p": ["", ci], "/p/db": [pw, ci], "/p/key": ["old"] };
    const makeLine = (more: Znodes) => `import -f /p ${saveJson({ "/p": [""], "/p/db": [pw], ...more })}`;
    const [below, kept] = [makeLine({ "/p/motd": ["hi"] }), makeLine({ "/p/key": ["new", ci] })];

    test.each<[string, string, string, Znodes]>([
      [`"acl": ["${open}"]`, below, makeLine({ "/p/motd": ["hi", open] }), { "/p/motd": ["hi"] }],
      ["add one", below, makeLine({ "/p/motd": ["hi", ci] }), { "/p/motd": ["hi", ci] }],
      ["use --no-acls", below, `${below} --no-acls`, { "/p/motd": ["hi", ci] }],
      ["with setAcl", kept, `setAcl /p/key ${ci}\n${kept}`, { "/p/key": ["new", ci] }],
      ["add --no-acls", kept, `${kept} --no-acls`, { "/p/key": ["new"] }],
    ])("the advice %s opens none of them", async (advice, line, advised, written) => {
      const server = await new ImportServer().plant(planted);
      const refusal = /^Nothing was written.*/ms.exec((await server.run(line, asCi)).err)![0];
      expect(refusal).toContain(advice);
      expect(refusal).not.toContain(" --acls");
      expect([(await server.run(advised, asCi)).code, server.read()]).toEqual([0, {
        ...planted,
        ...written,
      }]);
    });
  });

  test("is completed by the advised flags, if an import of an export has stopped halfway", async () => {
    const half: Znodes = { "/p": ["", ci], "/p/db": [pw, ci] };
    const whole: Znodes = { ...half, "/p/motd": ["hi"] };
    const server = await new ImportServer().plant(half);
    const line = `import -f /p ${saveJson(whole)}`;
    expect((await server.run(line, asCi)).err).toEndWith("or add -f --acls\n");
    expect([(await server.run(`${line} -f --acls`, asCi)).code, server.read()]).toEqual([0, whole]);
  });

  test.each<[string, Znodes]>([
    ["-f /open", { "/a": ["old", ci] }],
    ["-f /closed", { "/a": [pw] }],
    ["-f --acls /open", { "/a": [pw, ci] }],
    ["-f /closed", { "/a": [pw, ci] }],
    ["/open/new", { "/a": [pw] }],
    ["/closed/new", { "/a": [pw, open] }],
    ["/closed/new", { "/a": [""] }],
    ["--no-acls /closed/new", { "/a": [pw] }],
  ])("is none in import %s of %j", async (words, source) => {
    const server = await new ImportServer().plant(before);
    const { code, out, err } = await server.run(`import -n ${words} ${saveJson(source)}`, asCi);
    expect([code, out + err]).toEqual([0, expect.not.stringMatching(/everybody/i)]);
  });
});

test("each dry run names its servers and its chroot on stderr", async () => {
  const server = await new ImportServer().plant({ "/prod": [""], "/prod/a": [""] });
  for (
    const line of [
      `import -n /b ${saveJson({ "/b": [""] })}`,
      `export -n /a ${makeTempDir()}`,
      "deleteall -n /a",
    ]
  ) {
    expect((await server.run(line, { chroot: "/prod" })).err).toBe(
      "Dry run on zk1:2181, in the chroot /prod\n",
    );
  }
  expect((await server.run("deleteall -n /prod")).err).toBe("Dry run on zk1:2181, without a chroot\n");
});

describe("ACLs without --acls", () => {
  test("one that differs stays, and is drift; auth equals the login's entry", async () => {
    const before: Znodes = {
      "/app": ["1", ci],
      "/app/a": ["2"],
      "/app/b": ["3", `${entryFor("bob:x")},world:anyone:r`],
    };
    const server = await new ImportServer().plant(before);
    const file = saveJson({ ...before, "/app": ["1", "auth::cdrwa"], "/app/a": ["2", "world:anyone:r"] });
    const { code, out, err } = await server.run(`import -f --if-different -n --exit-code /app ${file}`, asCi);
    expect([code, out]).toEqual([1, expect.stringMatching(/^to keep another ACL {2}\/app\/a .*\nplan /)]);
    expect(err).toMatch(
      /differs from the source; --acls .*: \/app\/a\nACLs not compared in full.*: \/app\/b\n/,
    );
    const otherUser = saveJson({ "/app": ["1", "auth::cdrwa"] });
    const both = { logins: ["ci:x", "bob:x"] };
    expect((await server.run(`import -f -n --exit-code /app ${otherUser}`, both)).code).toBe(1);
  });

  test("one that cannot be read is named, and the data is written", async () => {
    const server = await new ImportServer().plant({ "/app": ["old", "world:anyone:w"] });
    const { code, err } = await server.run(`import -f /app ${saveJson({ "/app": ["new"] })}`);
    expect([code, server.read()["/app"][0]]).toEqual([0, "new"]);
    expect(err).toStartWith("ACLs not compared in full, as that needs the admin permission: /app\n");
  });

  test("the znodes of a directory and their missing parents inherit one", async () => {
    const server = await new ImportServer().plant({
      "/app": ["", ci],
      "/hidden": ["", `${ci},world:anyone:cr`],
    });
    const directory = makeTempDir();
    writeFileSync(join(directory, "a"), "1");
    expect((await server.run(`import /app/x/y ${directory}`, asCi)).code).toBe(0);
    expect(server.read()).toMatchObject({
      "/app/x": ["", ci],
      "/app/x/y": ["", ci],
      "/app/x/y/a": ["1", ci],
    });
    expect((await server.run(`import /hidden/x ${directory}`)).err).toContain(
      "only with the admin permission",
    );
  });

  test.each([`${ci},world:anyone:cdrw`, "world:anyone:cdr", "world:anyone:crw"])(
    "a directory gets exactly %s from its parent",
    async (acl) => {
      const server = await new ImportServer().plant({ "/app": ["", acl] });
      const directory = makeTempDir();
      writeFileSync(join(directory, "a"), "1");
      expect((await server.run(`import /app/x ${directory}`, asCi)).code).toBe(0);
      expect(server.read()).toMatchObject({ "/app/x": ["", acl], "/app/x/a": ["1", acl] });
    },
  );

  test("a directory is open below a parent that hides only its administrator's hash", async () => {
    const server = await new ImportServer().plant({
      "/app": ["", `${ci},world:anyone:cdrw`],
      "/kept": ["", `${ci},world:anyone:crw`],
    });
    const directory = makeTempDir();
    writeFileSync(join(directory, "a"), "1");
    expect((await server.run(`import /app/x ${directory}`)).code).toBe(0);
    expect(server.read()["/app/x/a"]).toEqual(["1"]);
    expect((await server.run(`import /kept/x ${directory}`)).err).toContain("only with the admin permission");
  });
});

test("without -f a path that exists is refused, and so is a missing parent", async () => {
  const server = await new ImportServer().plant({ "/app": ["old"] });
  const file = saveJson({ "/app": ["new"] });
  const { err } = await server.run(`import /app ${file}\nimport /no/app ${file}`);
  expect(err).toMatch(/^\/app already exists\n.*its parent \/no does not exist/s);
  expect(server.read()).toEqual({ "/app": ["old"] });
});

test("a transaction plans its imports for what its earlier lines write", async () => {
  const server = await new ImportServer().plant({ "/app": [""], "/app/set": ["old"], "/app/gone": ["old"] });
  const after: Znodes = { "/app": [""], "/app/gone": ["new"], "/app/made": ["new"], "/app/set": ["new"] };
  const lines = ["set /app/set line", "delete /app/gone", "create /app/made line", "create /app/extra"].join(
    "\n",
  );
  const script = `begin\n${lines}\nimport -f --delete /app ${saveJson(after)}\n`;
  expect((await server.run(`${script}check /app 7\ncommit`)).code).toBe(1);
  const { code, err } = await server.run(`${script}commit`);
  expect([code, server.read()]).toEqual([0, after]);
  expect(err).toContain("deleted  /app/extra\n");
});

test("a plan syncs first, reads many znodes in batches, and reports its progress", async () => {
  const opCodes: number[] = [];
  const client = await new ImportServer().connect({ onRequest: (op) => void opCodes.push(op) });
  await client.create("/app/n1", null, { parents: true });
  opCodes.length = 0;
  const znodes = Array.from(
    { length: 200 },
    (_, at) => ({ relativePath: at ? `/n${at}` : "", data: null, acl: [] }),
  );
  let compared = 0;
  await planChanges(client, "/app", znodes, {
    existing: "update",
    acls: "keep",
    signal: new AbortController().signal,
    onCompared: (count) => compared = count,
  });
  expect([opCodes[0], opCodes.includes(OpCode.multiRead), compared]).toEqual([OpCode.sync, true, 200]);
});

test.each(["0000500000", "0612345678"])(
  "a counter that is guessed from the name %s fails no import",
  async (name) => {
    const server = new ImportServer();
    const directory = makeTempDir();
    writeFileSync(join(directory, name), "1");
    for (
      const line of [`import /a ${directory}`, `import /b ${saveJson({ "/b": [""], [`/b/${name}`]: ["1"] })}`]
    ) {
      const { code, err } = await server.run(line);
      expect([code, err]).toEqual([0, expect.not.stringContaining("consumers")]);
    }
  },
);
