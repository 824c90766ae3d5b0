/** Stops an apply at each of its writes, in each way, and then follows the advice. */
import { describe, expect, spyOn, test } from "bun:test";
import { parseAcl } from "../../../../../cli/lib/kit/text/acl_text.ts";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { isQuickRun, pickCases, slowTest } from "../../../../kit/runner/quick_run.ts";
import { makeTempPath } from "../../../../kit/processes/temporary.ts";
import type { Fate } from "../../memory_server.ts";
import { entryFor, ImportServer, inflateWrites, open, saveJson, type Znodes } from "./imports.ts";

const ci = entryFor("ci:x");
const [oldAcl, newAcl] = ["app:old", "app:new"].map((login) => `${ci},${entryFor(login, "r")}`);

/** Who imports, and the ACLs before and after. */
const rotations = {
  "an administrator changes a reader's password": { logins: ["ci:x"], acls: [oldAcl, newAcl] },
  "a user changes the own password": {
    logins: ["app:old"],
    acls: [entryFor("app:old"), entryFor("app:new")],
  },
  "a client without a login closes an open tree": { logins: [], acls: [open, entryFor("app:new")] },
};

function makeTree(word: string, acl: string): Znodes {
  const make = (data: string) => acl === open ? [data] as const : [data, acl] as const;
  return {
    "/app": make(word),
    "/app/a": make(word),
    "/app/b": make("same"),
    "/app/dir": make("same"),
    [`/app/dir/${word}`]: make(word),
    "/app/z": make(word),
  };
}

type Shell = Awaited<ReturnType<ImportServer["openShell"]>>["shell"];

/** Each does something at a write, and says what happens to that write. */
const faults = {
  "one signal": (shell: Shell) => shell.interrupt(),
  // The request arrives, after the command has ended.
  "two signals": async (shell: Shell) => {
    shell.interrupt();
    const later = spyOn(performance, "now").mockReturnValue(performance.now() + 1_000);
    shell.interrupt();
    later.mockRestore();
    await shell.idle;
  },
  "a lost request": () => "lose request",
  "a lost reply": () => "lose reply",
  "an outage": (_: Shell, server: ImportServer) => (server.isDown = true, "lose reply"),
} satisfies Record<string, (shell: Shell, server: ImportServer) => Fate | void | Promise<void>>;

type Fault = keyof typeof faults;

/** Runs a line with a fault at its first write, then on a new server at its second write, and so on. */
async function* stopAtEachWrite(before: Znodes, line: string, logins: readonly string[], fault: Fault) {
  for (let at = 1;; at++) {
    const server = await new ImportServer().plant(before);
    let writes = 0;
    const { shell, run, seen } = await server.openShell({
      logins,
      onRequest(opCode): Fate | void | Promise<void> {
        if ((opCode === OpCode.setACL || opCode === OpCode.multi) && ++writes === at) {
          return faults[fault](shell, server);
        }
      },
    });
    const code = await run(line);
    if (writes < at) return expect(at).toBeGreaterThan(1);
    if (!server.isDown) await shell.client.sync("/");
    server.isDown = false;
    const list = (label: string) =>
      [...seen.err.matchAll(new RegExp(`^${label}  (.*)$`, "gm"))].map(([, path]) => path);
    yield { server, code, err: seen.err, list, where: `write ${at}: ${seen.err}` };
  }
}

const allFaults = Object.keys(faults) as Fault[];
const [byAdmin, bySelf, byNobody] = Object.keys(rotations) as (keyof typeof rotations)[];

/** A lost request or reply does not depend on who imports. */
const cases = [byAdmin, bySelf, byNobody].flatMap((name) =>
  allFaults.filter((fault) => name === byAdmin || !fault.startsWith("a lost"))
    .flatMap((fault) => [[name, fault, 1], [name, fault, 2]] as const)
);

slowTest.each(cases)(
  "if %s, %s leaves old or new ACLs or names the others (%d transactions)",
  async (name, fault, transactions) => {
    const { logins, acls } = rotations[name];
    const [before, after] = [makeTree("old", acls[0]), makeTree("new", acls[1])];
    const line = `import -f --delete --acls /app ${saveJson(after)}`;
    const isAtomic = transactions === 1;
    using _ = isAtomic ? null : inflateWrites();
    for await (const { server, code, err, list, where } of stopAtEachWrite(before, line, logins, fault)) {
      const found = server.read();
      const named = [...list("locked"), ...list("extra ACL entries")];
      for (const [path, [data, acl = open]] of Object.entries(found)) {
        // Neither the old readers see new data, nor the new readers old data.
        if (data !== "same") expect(acl, where).not.toBe(acls[data === "old" ? 1 : 0]);
        if (!acls.includes(acl)) expect(named, where).toContain(path);
        if (list("extra ACL entries").includes(path) && !acls.includes(acl)) {
          expect(acl, where).toStartWith(
            acls[1],
          );
        }
      }
      for (const path of list("ACL replaced")) expect(found[path][1], where).toBe(acls[1]);
      if (fault === "one signal") expect(list("locked"), where).toEqual([]);
      if (fault === "one signal" && (isAtomic || logins[0] === "ci:x")) expect(named, where).toEqual([]);
      if (err.includes("Nothing was written")) expect(found, where).toEqual(before);
      if (code === 0) expect(found, where).toEqual(after);
      if (code === 0) continue;
      let again = await server.run(line, { logins });
      if (again.code !== 0 && logins[0] === "app:old" && err.includes("add a second --auth")) {
        // Only if all that is left to do is to remove this login's entries.
        expect(Object.keys(found), where).not.toContain("/app/dir/old");
        again = await server.run(line, { logins: [...logins, "app:new"] });
      }
      // An unanswered request may have completed the import, which shuts this login out.
      if (!Bun.deepEquals(found, after)) expect(again.code, where + again.err).toBe(0);
      expect(server.read(), where + again.err).toEqual(after);
    }
  },
);

describe("with new data and a new ACL", () => {
  const [before, after] = [makeTree("old", oldAcl), makeTree("new", newAcl)];
  const line = `import -f --delete --acls /app ${saveJson(after)}`;
  const logins = ["ci:x"];

  test.each(["lose request", "lose reply"] as const)(
    "the old ACL does not come back if the multi has no reply: %s",
    async (fate) => {
      const server = await new ImportServer().plant(before);
      const { code, err } = await server.run(line, {
        logins,
        onRequest: (op) => op === OpCode.multi ? fate : "pass",
      });
      expect(server.read()["/app/a"][1]).not.toContain("digest:app");
      expect(code).toBe(3);
      expect(err).toEndWith(
        "locked  /app\nlocked  /app/a\nlocked  /app/z\n" +
          "extra ACL entries  /app/b\nextra ACL entries  /app/dir\n" +
          "3 znodes may be locked: a temporary ACL denies access to users of both the old and the new ACL\n" +
          "2 znodes may have extra ACL entries, added to give this client temporary access\n" +
          "The last transaction may or may not have been written. Run the import again to complete it. " +
          "Doing so also repairs these ACLs, provided that the command runs with the same login. " +
          "If a new ACL denies access on the next run, add a second --auth that the ACL allows\n",
      );
    },
  );

  test.each((["a lost reply", "a lost request"] as const).slice(0, isQuickRun ? 1 : 2))(
    "%s of an ACL locks nothing if the server is back",
    async (fault) => {
      const runs = await Array.fromAsync(stopAtEachWrite(before, line, logins, fault));
      expect(runs.filter(({ list }) => list("locked").length > 0)).toHaveLength(1);
      expect(runs.at(-1)!.code).toBe(0);
    },
  );

  test.each([
    [OpCode.setACL, before, /^Interrupted\nNothing was written\n$/],
    [OpCode.multi, after, /5 ACLs replaced.*\nInterrupted, but the command ran to completion\n$/],
  ])("a signal at request %d undoes the batch or finishes it", async (opCode, wanted, message) => {
    const server = await new ImportServer().plant(before);
    const { shell, run, seen } = await server.openShell({
      logins,
      onRequest: (op) => void (op === opCode && !shell.signal.aborted && shell.interrupt()),
    });
    await run(line);
    expect([server.read(), seen.err]).toEqual([wanted, expect.stringMatching(message)]);
  });

  test.each([
    [1, /\nlocked {2}\/app\n/],
    [6, /^data replaced {2}\/app\n.*\nlocked {2}\/app\n/s],
  ])("an outage at ACL %d names what is written and what may be locked", async (at, message) => {
    const server = await new ImportServer().plant(before);
    let acls = 0;
    const { err } = await server.run(line, {
      logins,
      onRequest(op) {
        server.isDown = op === OpCode.setACL && ++acls === at;
        return server.isDown ? "lose reply" : "pass";
      },
    });
    expect(err).toMatch(message);
  });

  test("a final ACL that is refused leaves no other znode locked", async () => {
    const server = await new ImportServer().plant(before);
    const other = await server.connect({ logins });
    const { code, err } = await server.run(line, {
      logins,
      onRequest: async (op) => void (op === OpCode.multi && await other.setAcl("/app/a", parseAcl(ci).acl)),
    });
    expect([code, server.read()]).toEqual([1, { ...after, "/app/a": ["new", ci] }]);
    expect(err).toContain("/app/a: another client changed it meanwhile\nAll znodes are written, but");
    expect(err).not.toMatch(/locked|ACL replaced {2}\/app\/a/);
  });

  test("an ACL that the server does not know is refused before the data is written", async () => {
    const server = await new ImportServer().plant(before);
    const file = saveJson({ ...after, "/app/z": ["new", `${ci},ldap:app:r`] });
    const { code, err } = await server.run(`import -f --acls /app ${file}`, { logins });
    expect([code, server.read()]).toEqual([1, before]);
    expect(err).toEndWith("Nothing was written\n");
  });

  test("a login that did not lock the znodes repairs none, and skips none", async () => {
    const acls = [entryFor("app:old"), entryFor("app:new")];
    const own = `import -f --acls /app ${saveJson(makeTree("new", acls[1]))}`;
    for await (
      const { server, list, where } of stopAtEachWrite(
        makeTree("old", acls[0]),
        own,
        ["app:old"],
        "an outage",
      )
    ) {
      const found = server.read();
      if (!list("locked").some((path) => !found[path][1]!.startsWith(acls[1]))) continue;
      expect([(await server.run(own, { logins: ["app:new"] })).code, server.read()], where).toEqual([
        1,
        found,
      ]);
      if (isQuickRun) break;
    }
  });

  test("the advice says that a reviewed id does not fit any more", async () => {
    const { out } = await (await new ImportServer().plant(before)).run(`${line} --dry-run --json`, {
      logins,
    });
    const reviewed = `${line} --plan ${JSON.parse(out).plan}`;
    for (const fault of ["one signal", "an outage"] as const) {
      const { value } = await stopAtEachWrite(before, reviewed, logins, fault).next();
      expect(value!.err).toMatch(/--plan (may need|needs) the id of a new --dry-run\n$/);
    }
  });
});

describe.each(["cp", "mv"])("%s of a large protected tree", (command) => {
  const source = makeTree("old", oldAcl);
  const copy = Object.fromEntries(
    Object.entries(source).map(([path, znode]) => [path.replace("app", "copy"), znode]),
  );
  const wanted = command === "cp" ? { ...source, ...copy } : copy;

  test.each(pickCases(["one signal", "an outage"] as const))(
    "loses nothing at %s, and its advice ends it",
    async (fault) => {
      using _ = inflateWrites();
      const logins = ["ci:x"];
      for await (
        const { server, code, err, list, where } of stopAtEachWrite(
          source,
          `${command} /app /copy`,
          logins,
          fault,
        )
      ) {
        const left = Object.entries(server.read()).filter(([, [, acl]]) => acl !== oldAcl).map(([path]) =>
          path
        );
        expect(fault === "one signal" ? [] : list("extra ACL entries"), where).toEqual(
          expect.arrayContaining(left),
        );
        const advice = /run in zoon shell: (.*?)(?:\. Doing so|\n)/.exec(err)?.[1];
        if (code !== 0 && "/app" in server.read()) {
          const lines = advice!.replaceAll(", then ", "\n").replaceAll('"', "").replaceAll(
            "FILE",
            makeTempPath("copy.json"),
          );
          expect(await server.run(lines, { logins }), where).toMatchObject({ code: 0 });
        }
        expect(server.read(), where).toEqual(wanted);
      }
    },
  );
});

test("a reply that comes after the second signal is not reported", async () => {
  const line = `import /app ${saveJson({ "/app": [""], "/app/a": [""], "/app/z": [""] })}`;
  using _ = inflateWrites();
  const { value } = await stopAtEachWrite({}, line, [], "two signals").next();
  expect(value!.err).toEndWith(
    "may or may not have been written. Run the import again with -f to complete it\n",
  );
  expect(Object.keys(value!.server.read())).toEqual(["/app", "/app/a"]);
});

test("an interrupted transaction gives the parents of its import their ACLs", async () => {
  const server = new ImportServer();
  const after = makeTree("new", newAcl);
  const { shell, run } = await server.openShell({
    logins: ["ci:x"],
    onRequest: (op) => void (op === OpCode.multi && shell.interrupt()),
  });
  for (const line of ["begin", `import /app ${saveJson(after)}`, "commit"]) expect(await run(line)).toBe(0);
  expect(server.read()).toEqual(after);
});

test("a command that was interrupted while it read writes nothing when the shell has gone on", async () => {
  const server = new ImportServer();
  let next: Promise<number> | undefined;
  let reads = 0;
  const { shell, run } = await server.openShell({
    async onRequest(op) {
      // The plan of a new subtree reads only the root and its parent.
      if (op !== OpCode.exists || ++reads !== 2) return;
      shell.interrupt();
      await shell.idle;
      next = run("ls /");
    },
  });
  expect(await run(`import /app ${saveJson({ "/app": [""] })}`)).toBe(1);
  await shell.client.sync("/");
  expect([await next, await run("ls /"), server.read()]).toEqual([0, 0, {}]);
});
