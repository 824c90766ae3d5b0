/** `mv` moves the quotas of a subtree with it. If that fails, it prints the commands that finish the job. */
import { expect, test } from "bun:test";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { makeTempPath } from "../../../../kit/processes/temporary.ts";
import { entryFor, ImportServer, inflateWrites } from "./imports.ts";

const admin = { logins: ["admin:secret"] };

async function plantQuotas(): Promise<ImportServer> {
  const server = await new ImportServer().plant({ "/team": [""], "/team/a": ["1"], "/team/z": ["2"] });
  await server.run("setquota -N 3 /team/a\nsetquota -b 0 /team/a\nsetquota -n 5 /team/z");
  return server;
}

async function readQuotas(server: ImportServer, root: string): Promise<string[]> {
  const { out } = await server.run(`listquota ${root}/a\nlistquota ${root}/z`, admin);
  return out.match(/(?<=Output quota for \S+ ).*/g) ?? [];
}

/** Runs the commands of a message, some of which may have nothing left to do. */
async function followAdvice(server: ImportServer, message: string): Promise<void> {
  if (/Nothing was written|move it again/.test(message) && "/team" in server.read()) {
    return void await server.run("mv /team /new");
  }
  const commands = [...message.matchAll(/"([^"]+)"/g)].map(([, command]) => command).join("\n");
  await server.run(commands.replaceAll("FILE", makeTempPath("rest.json")), admin);
}

test.each(
  [
    [false, "lose request"],
    [false, "lose reply"],
    [true, "lose request"],
    [true, "lose reply"],
  ] as const,
)("the advice after each lost transaction moves the quotas (several: %p, %s)", async (isLarge, fate) => {
  using _ = isLarge ? inflateWrites() : null;
  for (let lost = 1;; lost++) {
    const server = await plantQuotas();
    const quotas = await readQuotas(server, "/team");
    let multis = 0;
    const { code, err } = await server.run("mv /team /new", {
      onRequest: (op) => op === OpCode.multi && ++multis === lost ? fate : "pass",
    });
    expect(code === 0).toBe(multis < lost);
    await followAdvice(server, err);
    expect([err, await readQuotas(server, "/new"), await readQuotas(server, "/team")]).toEqual([
      err,
      quotas,
      [],
    ]);
    expect([quotas.length, Object.keys(server.read()).sort()]).toEqual([2, ["/new", "/new/a", "/new/z"]]);
    if (code === 0) return;
  }
});

test.each(["/team", "/team/a", "/team/z/zookeeper_limits"])(
  "an unreadable %s of the quotas refuses a move",
  async (path) => {
    const server = await plantQuotas();
    await server.run(`setAcl /zookeeper/quota${path} ${entryFor("admin:secret")}`);
    const before = server.read();
    expect(await server.run("mv /team /new")).toMatchObject({
      code: 1,
      err: expect.stringContaining("Nothing was moved"),
    });
    expect(server.read()).toEqual(before);
    expect(await server.run("cp /team /copy")).toMatchObject({ code: 0 });
    expect(await server.run("mv /copy /moved")).toMatchObject({ code: 0 });
    expect(await server.run("mv /team /new", admin)).toMatchObject({ code: 0 });
  },
);

test("a subtree without a quota is moved although no quota may be listed", async () => {
  const server = await new ImportServer().plant({ "/team": [""] });
  await server.run(`setAcl /zookeeper/quota ${entryFor("admin:secret")}`);
  expect(await server.run("mv /team /new")).toMatchObject({ code: 0 });
});

test("if an ACL protects the old quota, mv sets the new one and says how to delete the old one", async () => {
  const server = await plantQuotas();
  const quotas = await readQuotas(server, "/team");
  await server.run(`setAcl /zookeeper/quota/team/a world:anyone:r,${entryFor("admin:secret")}`);
  const { code, err } = await server.run("mv /team /new");
  expect([code, await readQuotas(server, "/new")]).toEqual([1, quotas]);
  expect(err).toContain("All znodes were moved, and /new/a has the quota, but /team/a still has it, too.");
  expect(err).not.toContain("nothing");
  await followAdvice(server, err);
  expect([await readQuotas(server, "/new"), await readQuotas(server, "/team")]).toEqual([quotas, []]);
});
