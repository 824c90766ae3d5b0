import { describe, expect, spyOn, test } from "bun:test";
import * as sequenceCounters from "../../../../../cli/lib/subtrees/sequence_counters.ts";
import type { ZooKeeper } from "../../../../../mod.ts";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { makeTempPath } from "../../../../kit/processes/temporary.ts";
import type { MemoryClientOptions } from "../../memory_server.ts";
import { entryFor, ImportServer, inflateWrites, saveJson, type Znodes } from "./imports.ts";

const source: Znodes = { "/app": [""], "/app/a": ["1"], "/app/z": ["2"] };

describe("a move of several transactions", () => {
  /** Moves /app while another client acts before one of the multis, and follows the advice. */
  async function moveDuring(multi: number, act: (other: ZooKeeper) => Promise<unknown>) {
    using _ = inflateWrites();
    const server = await new ImportServer().plant(source);
    const other = await server.connect();
    let [multis, before] = [0, source];
    const { code, err } = await server.run("mv /app /new", {
      async onRequest(op) {
        if (op !== OpCode.multi || ++multis !== multi) return;
        await act(other);
        before = server.read();
      },
    });
    const under = (znodes: Znodes, root: string) =>
      Object.entries(znodes).filter(([path]) => path.startsWith(root)).map((
        [path, znode],
      ) => [path.slice(4), znode]);
    expect([code, under(server.read(), "/app")]).toEqual([1, under(before, "/app")]);
    const advice = /run in zoon shell: (.*)/.exec(err)![1].replaceAll(", then ", "\n").replaceAll('"', "");
    expect((await server.run(advice.replaceAll("FILE", makeTempPath("rest.json")))).code).toBe(0);
    expect([under(server.read(), "/app"), under(server.read(), "/new").sort()]).toEqual([
      [],
      under(before, "/app").sort(),
    ]);
    return err;
  }

  test.each<[string, (other: ZooKeeper) => Promise<unknown>]>([
    ["/app/a: another client changed", (other) => other.setData("/app/a", "theirs")],
    [
      "/app/a: another client changed",
      (other) => other.setAcl("/app/a", [{ scheme: "world", id: "anyone", perms: 17 }]),
    ],
    [
      "/app/a: another client changed",
      (other) => other.multi().delete("/app/a").create("/app/a", "anew").commit(),
    ],
    ["/app/b: another client created", (other) => other.create("/app/b", "")],
    ["/app/a: another client deleted", (other) => other.delete("/app/a")],
  ])("checks its source before the first delete: %s (%#)", async (reason, act) => {
    expect(await moveDuring(1, act)).toContain(
      `${reason} it meanwhile\n/app is whole, and /new is a copy that may be out of date`,
    );
  });

  test("does not call the copy complete if a change comes during the deletes", async () => {
    const err = await moveDuring(3, (other) => other.setData("/app/a", "theirs"));
    expect(err).toContain("/new has all znodes as they were copied. /app has those that are not yet deleted");
  });
});

describe("open znodes below a protected root", () => {
  const acl = entryFor("bob:secret");
  const znodes: Znodes = { "/app": ["", acl], "/app/a": ["1"], "/app/z": ["2"] };
  const copied: Znodes = { "/new": ["", acl], "/new/a": ["1"], "/new/z": ["2"] };

  function stopHalfway(logins: string[]): MemoryClientOptions {
    let multis = 0;
    return { logins, onRequest: (op) => op === OpCode.multi && ++multis === 2 ? "lose request" : "pass" };
  }

  test.each([[["bob:secret"]], [[]]])("the advice completes an import with the logins %j", async (logins) => {
    using _ = inflateWrites();
    const server = new ImportServer();
    const file = saveJson(znodes);
    const { err } = await server.run(`import /new ${file}`, stopHalfway(logins));
    expect(err).toMatch(/import -f --acls completes it.*again with -f --acls to complete it/s);
    expect(await server.run(`import -f --acls /new ${file}`, { logins })).toMatchObject({ code: 0 });
    expect(server.read()).toEqual(copied);
  });

  test("the advice completes a move", async () => {
    using _ = inflateWrites();
    const logins = ["bob:secret"];
    const server = await new ImportServer().plant(znodes);
    const { err } = await server.run("mv /app /new", stopHalfway(logins));
    const advice = /run in zoon shell: (.*")/.exec(err)![1].replaceAll(", then ", "\n").replaceAll('"', "");
    const rest = await server.run(advice.replaceAll("FILE", makeTempPath("rest.json")), { logins });
    expect([rest.code, server.read()], rest.err).toEqual([0, copied]);
  });
});

describe("the sequence counter", () => {
  /** Makes each znode with a child or a deleted child seem to have had this many. */
  const inflateCounters = (count: number) =>
    spyOn(sequenceCounters, "nextSequenceNumber").mockImplementation(({ cversion }) =>
      cversion > 0 ? count : 0
    );

  test("of a queue is not lost by a move, also deep in the subtree", async () => {
    const queue: Znodes = { "/app": [""], "/app/q": [""], "/app/q/item-0000209999": ["x"] };
    const server = await new ImportServer().plant(queue);
    using _ = inflateCounters(210_000);
    const { code, err } = await server.run("mv /app /new");
    expect([code, err]).toEqual([
      1,
      expect.stringMatching(/^The sequence counter of \/app\/q .*Nothing was moved/),
    ]);
    expect(server.read()).toEqual(queue);
  });

  test.each(["cp /app /new", "import /new FILE", "begin\nimport /new FILE\ncommit"])(
    "of a queue is lost by %j, which writes all and fails",
    async (lines) => {
      const server = await new ImportServer().plant({ "/app": [""], "/app/item-0000209999": ["x"] });
      using _ = inflateCounters(210_000);
      const { code, err } = await server.run(
        `export /app FILE\n${lines}`.replaceAll("FILE", makeTempPath("q.json")),
      );
      expect([code, server.read()["/new/item-0000209999"]]).toEqual([1, ["x"]]);
      expect(err).toContain("All znodes were written, but new children of /new get lower numbers");
    },
  );

  test("of a busy parent without a numbered child does not stop a move", async () => {
    const server = await new ImportServer().plant(source);
    using _ = inflateCounters(210_000);
    expect((await server.run("mv /app /new")).code).toBe(0);
    expect(Object.keys(server.read())).toEqual(["/new", "/new/a", "/new/z"]);
  });

  test("of a queue is kept before those of other parents", () => {
    const sources = Object.entries({
      "": undefined,
      "/locks": 150_000,
      "/q": 160_000,
      "/q/item-0000159999": undefined,
    })
      .map(([relativePath, sequence]) => ({
        path: `/new${relativePath}`,
        znode: { relativePath, sequence, data: null, acl: [] },
      }));
    expect(sequenceCounters.planCounters(sources, [], new Map()).counters).toMatchObject([{
      path: "/new/q",
    }]);
  });
});

test.each([
  ["setquota -n 9 /team", "/team/app/a has a parent /team which has a quota"],
  ["create -p /team/app/a/x\nsetquota -n 9 /team/app/a/x\ndeleteall /team/app", "has a child /team/app/a/x"],
])("a move is refused if it would lose a quota, after %p", async (script, reason) => {
  const server = await new ImportServer().plant({ ...source, "/team": [""] });
  expect((await server.run(`setquota -N 5 /app/a\n${script}`)).code).toBe(0);
  const before = server.read();
  const { code, err } = await server.run("mv /app /team/app");
  expect([code, server.read()]).toEqual([1, before]);
  expect(err).toContain(reason);
  expect((await server.run("delquota /app/a\nmv /app /team/app")).code).toBe(0);
});

test("a move under a chroot says that only a session without one can move the quota", async () => {
  const server = await new ImportServer().plant(source);
  await server.run("setquota -N 5 /app/a");
  const { err } = await server.run("mv /a /moved", { chroot: "/app" });
  expect(err).toContain("The quota of /a was left out; in a session without a chroot, listquota prints it");
});
