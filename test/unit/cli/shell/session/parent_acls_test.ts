/** A znode that the shell creates without a named ACL gets its parent's. */
import { describe, expect, spyOn, test } from "bun:test";
import { showAcl } from "../../../../../cli/lib/subtrees/acls.ts";
import { runAll, runUntilFailure } from "../../../../../cli/shell/script/run_script.ts";
import { ZkCli } from "../../../../../cli/shell/zkcli/zkcli.ts";
import { Perms, type ZooKeeper } from "../../../../../mod.ts";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { Chance } from "../../../../kit/memory/chance.ts";
import { countCases } from "../../../../kit/runner/quick_run.ts";
import { type MemoryClientOptions, MemoryServer } from "../../memory_server.ts";
import { shellOn } from "../shell_on.ts";

const [bob, open] = ["digest:bob:x:cdrwa", "world:anyone:cdrwa"];
const note = `New znodes get their parent's ACL. Below /team, that is ${bob}\n`;
const logins = ["bob:secret"];
const ways = ["line by line", "-k", "--pipeline"] as const;

async function run(
  server: MemoryServer,
  way: (typeof ways)[number],
  script: string,
  options: MemoryClientOptions = { logins },
) {
  const { interpreter, shell, seen, run } = shellOn(await server.connect(options));
  const lines = script.split("; ");
  shell.isPipeline = way === "--pipeline";
  let code = 0;
  if (way !== "line by line") code = await runAll(interpreter, lines);
  else for (const line of lines) code = await run(line).then((own) => code || own);
  return { code, ...seen };
}

async function readAcls(client: ZooKeeper, path = "", acls: Record<string, string> = {}) {
  for (const name of (await client.getChildren(path || "/")).children.toSorted()) {
    if (name === "zookeeper") continue;
    acls[`${path}/${name}`] = showAcl((await client.getAcl(`${path}/${name}`)).acl, false);
    await readAcls(client, `${path}/${name}`, acls);
  }
  return acls;
}

const listAcls = async (server: MemoryServer) => readAcls(await server.connect({ logins }));

async function withTeam(acl = "auth::cdrwa") {
  const server = new MemoryServer();
  await run(server, "-k", `create /team "" ${acl}`);
  return server;
}

describe.each([...ways])("%s", (way) => {
  test("create, set -p, their parents and transactions inherit, with a note for each ACL", async () => {
    const server = new MemoryServer();
    const { code, err } = await run(
      server,
      way,
      `create /team "" auth::cdrwa; set -p /team/db/password s3cret; create /team/a; create -s /team/s; ` +
        `create -p /team/b/named "" ${open}; create /team/b/named/c; ` +
        "begin; create /team/t; create /team/t/u; create /v x auth::rwc; create /v/w; commit; create /free",
    );
    expect([code, err]).toEqual([
      0,
      `${note}New znodes get their parent's ACL. Below /v, that is auth::crw\n`,
    ]);
    const { "/team/b/named": named, "/team/b/named/c": below, "/free": free, "/v": v, "/v/w": w, ...rest } =
      await listAcls(server);
    expect([named, below, free, v, w]).toEqual([open, open, open, "digest:bob:x:crw", "digest:bob:x:crw"]);
    expect(Object.values(rest)).toEqual(Array(8).fill(bob));
  });

  test.each(["create /team/a", "begin; create /free; create /team/a; commit"])(
    "%s finds a parent that the session's server has yet to apply",
    async (script) => {
      const server = await withTeam();
      const client = await server.connect({ logins });
      const getAcl = client.getAcl.bind(client);
      using sync = spyOn(client, "sync");
      using _lag = spyOn(client, "getAcl").mockImplementation((path) =>
        getAcl(sync.mock.calls.length === 0 && path === "/team" ? "/missing" : path)
      );
      using _connect = spyOn(server, "connect").mockResolvedValueOnce(client);
      expect((await run(server, way, script)).code).toBe(0);
      expect(await listAcls(server)).toMatchObject({ "/team/a": bob });
    },
  );

  test("a create that fails does not lend its ACL", async () => {
    const server = await withTeam();
    await run(server, way, `create /team "" ${open}; create /team/a; create /team; set -p /team/b/c x`);
    expect(Object.values(await listAcls(server))).toEqual(Array(4).fill(bob));
  });

  test("the root and the parent of a chroot count", async () => {
    const server = await withTeam();
    await run(server, way, "create /; create -p /a/b", { logins, chroot: "/team/app" });
    await run(server, way, "setAcl / auth::cdrwa; create /top");
    expect(Object.values(await listAcls(server))).toEqual(Array(5).fill(bob));
  });

  test.each([
    "auth::a,world:anyone:cdrw",
    "world:anyone:crw",
    "world:anyone:crwa",
    "auth::cdrwa,world:anyone:crw",
  ])(
    "below %s, a stranger's znodes are open, without a note",
    async (acl) => {
      const server = await withTeam(acl);
      expect(await run(server, way, "create -p /team/a/b; delete /team/a/b", {})).toMatchObject({
        code: 0,
        err: "",
      });
      expect((await listAcls(server))["/team/a"]).toBe(open);
    },
  );

  test("an administrator passes on an ACL that reserves deleting", async () => {
    const server = await withTeam("auth::cdrwa,world:anyone:crw");
    await run(server, way, "create /team/a");
    expect((await listAcls(server))["/team/a"]).toBe(`${bob},world:anyone:crw`);
  });

  test("each different ACL gets one note, up to five", async () => {
    const server = new MemoryServer();
    const perms = ["cra", "cra", "cwa", "cda", "ca", "cdra", "cdwa"];
    await run(server, way, perms.map((each, at) => `create /p${at} "" world:anyone:${each}`).join("; "));
    const { err } = await run(
      server,
      way,
      perms.map((_, at) => `create /p${at}/a; create /p${at}/b`).join("; "),
    );
    expect(err.match(/(?<=Below )\S+(?=,)/g)).toEqual(["/p0", "/p2", "/p3", "/p4", "/p5"]);
  });

  test("parents that the script creates with one named ACL share a note", async () => {
    const script = 'create /team "" auth::cdrwa; create /team/a; create /b "" auth::cdrwa; create /b/a';
    expect(await run(new MemoryServer(), way, script)).toMatchObject({ code: 0, err: note });
  });

  test("if the server rejects the parent's ACL, the error says so, and its advice works", async () => {
    const server = await withTeam(open);
    const client = await server.connect();
    const getAcl = client.getAcl.bind(client);
    const acl = [{ scheme: "retired", id: "bob", perms: Perms.all }];
    using _acl = spyOn(client, "getAcl").mockImplementation(async (path) => ({ ...await getAcl(path), acl }));
    using _connect = spyOn(server, "connect").mockResolvedValue(client);
    for (const line of [
      "create /team/a",
      "set -p /team/a/b x",
      `create -p /team/a/b x ${open}`,
      "begin; create /team/a; commit",
    ]) {
      const { code, err } = await run(server, way, line);
      expect([code, err], line).toEqual([
        1,
        expect.stringMatching(
          "/team/a would get the ACL of /team, but the server does not accept it.*create /team/a DATA ACL",
        ),
      ]);
    }
    expect((await run(server, way, "create /team/a x retired:bob:cdrwa")).err).not.toContain("would get");
    expect((await run(server, way, `create /team/a x ${open}; create --if-missing /team/a`)).code).toBe(0);
  });

  test.each([
    [1, `create /a "" ${open}`, "auth::cdrwa"],
    [1, `create /a "" ${open}`, "auth::cdrwa,world:anyone:r"],
    [1, `create /a "" auth::cdrwa; setAcl /a ${open}`, "auth::cdrwa"],
    [1, 'create /a "" auth::cdrwa,world:anyone:r', "auth::cdrwa"],
    [0, 'create /a "" auth::cdrwa', "auth::cdrwa"],
    [0, 'create /a "" auth::cdrw', "auth::cdrwa"],
    [0, 'create /a "" auth::cdrwa,world:anyone:r', "auth::cdrwa,world:anyone:r"],
    [0, 'create /a "" auth::cdrwa; setAcl /a auth::cdrwa,world:anyone:r', "auth::cdrwa"],
    [0, 'create /a "" ip:10.0.0.1:cdrwa', "auth::cdrwa"],
    [0, "create /a", open],
    [0, "create /a", `auth::cdrwa,${open}`],
  ])("create --if-missing exits with %d after %s, if it names %s", async (code, before, acl) => {
    const result = await run(new MemoryServer(), way, `${before}; create --if-missing /a "" ${acl}`);
    expect([result.code, result.err]).toEqual([code, code === 0 ? "" : expect.stringContaining("setAcl")]);
  });

  test.each([
    ["auth::cdrwa,world:anyone:cw", "only with the admin permission"],
    ["auth::cdrwa,world:anyone:cr", "only with the admin permission"],
    ["world:anyone:cr", "lets nobody write or administer it"],
  ])("%s is not inherited, and the advice works", async (acl, problem) => {
    const server = await withTeam(acl);
    for (const line of ["create /team/a", "set -p /team/a/b x", "begin; create /team/a; commit"]) {
      const { code, err } = await run(server, way, line, {});
      expect([code, err]).toEqual([1, expect.stringMatching(`${problem}.*create /team/a DATA ACL`)]);
    }
    const script =
      `create -p /team/a x ${open}; set -p /team/a y; create --if-missing /team/a; set -p /team/a/b z`;
    expect(await run(server, way, script, {})).toMatchObject({ code: 0, err: "" });
  });

  test("a path above jute.maxbuffer is refused before its parents are read", async () => {
    const path = "/a".repeat(600_000);
    for (const line of [`create -p ${path}`, `set -p ${path} x`, `begin; create ${path}; commit`]) {
      const { code, out, err } = await run(new MemoryServer(), way, `create /first; ${line}`);
      expect([code, out, err]).toEqual([
        1,
        "Created /first\n",
        expect.stringContaining("Raise jute.maxbuffer"),
      ]);
    }
  });

  test("-p refuses a path just below jute.maxbuffer if it has too many levels", async () => {
    const path = "/a".repeat(500_000);
    for (const line of [`create -p ${path}`, `set -p ${path} x`]) {
      const { code, out, err } = await run(new MemoryServer(), way, `create /first; ${line}`);
      expect([code, out, err]).toEqual([1, "Created /first\n", expect.stringContaining("500,000 levels")]);
    }
  });

  test("a script reads a parent once, and sends no sync", async () => {
    const opCodes: number[] = [];
    const lines = Array.from({ length: 20 }, (_, at) => `create /team/n${at}; create /team/n${at}/a`);
    const onRequest = (opCode: number) => void opCodes.push(opCode);
    using _ = spyOn(performance, "now").mockReturnValue(5_000);
    await run(await withTeam(), way, lines.join("; "), { logins, onRequest });
    const sent = opCodes.filter((opCode) => opCode !== OpCode.auth);
    const reads = way === "line by line" ? 1 : 21;
    expect(sent).toEqual([...Array(reads).fill(OpCode.getACL), ...Array(40).fill(OpCode.create)]);
  });
});

test("an ACL that another client has changed counts after a second", async () => {
  const server = await withTeam(open);
  using now = spyOn(performance, "now").mockReturnValue(5_000);
  const { interpreter } = shellOn(await server.connect({ logins }));
  await runUntilFailure(interpreter, ["create /team/a"]);
  await run(server, "-k", "setAcl /team auth::cdrwa");
  now.mockReturnValue(6_000);
  await runUntilFailure(interpreter, ["create /team/b"]);
  expect(await listAcls(server)).toEqual({ "/team": bob, "/team/a": open, "/team/b": bob });
});

test("the prompt reads the parent for each line", async () => {
  const server = await withTeam(open);
  using _ = spyOn(performance, "now").mockReturnValue(5_000);
  const prompt = shellOn(await server.connect({ logins }), { source: "prompt" });
  await prompt.run("create /team/a");
  await run(server, "-k", "setAcl /team auth::cdrwa");
  await prompt.run("create /team/b");
  expect(await listAcls(server)).toEqual({ "/team": bob, "/team/a": open, "/team/b": bob });
});

test("zkCli.sh inherits nothing", async () => {
  const server = await withTeam();
  const { shell } = shellOn(await server.connect({ logins }), { isZkCli: true });
  await new ZkCli(shell, false).runLine({ number: 1, text: "create /team/a" });
  expect((await listAcls(server))["/team/a"]).toBe(open);
});

test("pipelined lines have the results of lines that each have a new session", async () => {
  const acls = [open, "auth::cdrwa", "auth::cdrwa,world:anyone:r", "auth::cdr", "auth::ra", "auth::cdrw"];
  for (let seed = 1; seed <= countCases(100); seed++) {
    const chance = new Chance(seed);
    const lines = Array.from({ length: 25 }, () => {
      const path = Array.from({ length: chance.whole(1, 3) }, () => chance.pick(["/a", "/a", "/b0000000000"]))
        .join("");
      const acl = chance.pick(acls);
      return chance.pick([
        `create ${path}`,
        `create ${path} x ${acl}`,
        `create -p ${path}`,
        `create -p ${path} x ${acl}`,
        `create -s ${path.replace(/\w+$/, "b")} x ${acl}`,
        `create --if-missing ${path}`,
        `set -p ${path} y`,
        `setAcl ${path} ${acl}`,
        `delete ${path}`,
      ]);
    });
    const alone = new MemoryServer();
    let out = "";
    for (const line of lines) out += (await run(alone, "line by line", line)).out;
    for (const way of ways) {
      const server = new MemoryServer();
      const result = await run(server, way, lines.join("; "));
      expect([result.out, await listAcls(server)], `seed ${seed}, ${way}`).toEqual([
        out,
        await listAcls(alone),
      ]);
    }
  }
});
