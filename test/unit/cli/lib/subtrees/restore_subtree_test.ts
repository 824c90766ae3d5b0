/** Writes subtrees into a server, as `zoon undelete` and `zoon restore` do. */
import { expect, test } from "bun:test";
import { slowTest } from "../../../../kit/runner/quick_run.ts";
import type { Change } from "../../../../../cli/lib/subtrees/plans/plan.ts";
import {
  applyRestore,
  planRestore,
  type RestoreOptions,
} from "../../../../../cli/lib/subtrees/plans/restore_subtree.ts";
import type { ZnodeContent } from "../../../../../cli/lib/subtrees/subtree.ts";
import { readSubtree } from "../../../../../cli/lib/subtrees/subtree_copy.ts";
import { applyTransfer, planTransfer } from "../../../../../cli/lib/subtrees/transfer.ts";
import { openAcl, type ZooKeeper } from "../../../../../mod.ts";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { expectFailure } from "../../../../kit/failure.ts";
import { ImportServer, inflateWrites } from "./imports.ts";

const server = new ImportServer();
const zk = await server.connect();

const keep: RestoreOptions = { existing: "keep", signal: new AbortController().signal };
const replace: RestoreOptions = { ...keep, existing: "replace" };
const readOnly = [{ scheme: "world", id: "anyone", perms: 1 }];
const znode = (relativePath: string, text: string, more: Partial<ZnodeContent> = {}): ZnodeContent => ({
  relativePath,
  data: new TextEncoder().encode(text),
  acl: openAcl,
  ...more,
});
const small = [
  znode("", "root"),
  znode("/a", "1", { acl: readOnly }),
  znode("/b", "2", { kind: "container" }),
  znode("/b/c", "3", { kind: { ttlMs: 3_600_000 } }),
];

const describeSteps = (steps: readonly Change[]) => steps.map(({ action, path }) => `${action} ${path}`);

async function restoreAs(
  client: ZooKeeper,
  znodes: Iterable<ZnodeContent>,
  target: string,
  options: RestoreOptions,
) {
  const steps: Change[] = [];
  const plan = await planRestore(client, znodes, target, options);
  await applyRestore(client, plan, {
    signal: options.signal,
    onWritten: (changes) => steps.push(...changes),
  });
  return steps;
}

const restore = (znodes: Iterable<ZnodeContent>, target: string, options: RestoreOptions) =>
  restoreAs(zk, znodes, target, options).then(describeSteps);

const dryRun = async (znodes: Iterable<ZnodeContent>, target: string, options: RestoreOptions) =>
  describeSteps((await planRestore(zk, znodes, target, options)).changes);

test("a subtree is created with data, ACLs and kinds; a dry run only lists the steps", async () => {
  const steps = ["create /new", "create /new/a", "create /new/b", "create /new/b/c"];
  expect(await dryRun(small, "/new", keep)).toEqual(steps);
  expect(await zk.exists("/new")).toBeNull();
  expect(await restore(small, "/new", keep)).toEqual(steps);
  expect((await zk.getData("/new/b/c")).text).toBe("3");
  expect((await zk.getAcl("/new/a")).acl).toEqual(readOnly);
});

test("what exists is kept, or replaced where it differs", async () => {
  await zk.create("/live", "mine");
  await zk.create("/live/a", "1");
  await zk.create("/live/b", "2");
  await zk.create("/live/b/own", "", { mode: "ephemeral" });
  await zk.create("/live/extra", "");
  await zk.create("/live/extra/leaf", "");
  expect(await restore(small, "/live", keep)).toEqual([
    ...["keep /live", "keep /live/a", "keep /live/b", "create /live/b/c"],
  ]);
  const steps = await restore(small.slice(0, 2), "/live", { ...replace, deleteOthers: true });
  expect(steps.sort()).toEqual([
    ...["delete /live/b/c", "delete /live/extra", "delete /live/extra/leaf"],
    ...["keep /live/b", "keep /live/b/own", "setAcl /live/a", "setData /live"],
  ]);
  expect((await zk.getData("/live")).text).toBe("root");
  expect((await zk.getAcl("/live/a")).acl).toEqual(readOnly);
  expect((await zk.getChildren("/live")).children.sort()).toEqual(["a", "b"]);
  expect(await restore(small.slice(0, 3), "/live", replace)).toEqual([
    "same /live",
    "same /live/a",
    "same /live/b",
  ]);
});

test("a source without children deletes nothing", async () => {
  await restore(small, "/whole", keep);
  await expectFailure(
    restore(small.slice(0, 1), "/whole", { ...replace, deleteOthers: true }),
    "The source is empty",
  );
  expect(await zk.getAllChildrenNumber("/whole")).toBe(3);
});

slowTest("thousands of znodes take several transactions, each after the one with its parents", async () => {
  function* many() {
    yield znode("", "");
    for (let at = 0; at < 2500; at++) {
      yield znode("/x".repeat(at % 9 + 1) + (at < 9 ? "" : at), "x".repeat(500));
    }
  }
  const steps = await restore(many(), "/many", keep);
  expect([steps.length, await zk.getAllChildrenNumber("/many")]).toEqual([2501, 2500]);
});

test("a refusal names the znode and the reason", async () => {
  await expectFailure(restore(small, "/none/x", keep), "its parent /none does not exist");
  await zk.create("/closed", "", { acl: readOnly });
  await expectFailure(
    restore(small, "/closed/x", keep),
    "No permission to create znodes below /closed;",
  );
});

test("the ACLs of a batch that is written stay when a later batch is refused", async () => {
  await restore([znode("", ""), znode("/a", "")], "/batches", keep);
  using _ = inflateWrites();
  const source = [znode("", ""), znode("/a", "new", { acl: readOnly }), znode("/z", "")];
  const plan = await planRestore(zk, source, "/batches", replace);
  await zk.create("/batches/z", "");
  await expectFailure(applyRestore(zk, plan, replace), /created it meanwhile\n.* again to continue/);
  expect((await zk.getAcl("/batches/a")).acl).toEqual(readOnly);
});

test("a second run finds all children, also those that it compares after their parent is read", async () => {
  const wide = [znode("", ""), ...Array.from({ length: 600 }, (_, index) => znode(`/n${index}`, ""))];
  await restore(wide, "/wide-twice", keep);
  const steps = await dryRun(wide, "/wide-twice", replace);
  expect(steps.filter((step) => !step.startsWith("same "))).toEqual([]);
});

const ofBob = [{ scheme: "digest", id: "bob:fyVmFCwVbTJYrznoSu1koqYEYF0=", perms: 31 }];
const bobs = [
  znode("", "", { acl: ofBob }),
  znode("/deep", "", { acl: readOnly }),
  znode("/deep/er", "", { acl: ofBob }),
  znode("/deep/er/leaf", "leaf", { acl: ofBob }),
  znode("/last", "", { acl: readOnly }),
];
const loginAs = (login: string | undefined) => server.connect({ logins: login === undefined ? [] : [login] });

/** Checks that a subtree has the ACLs of {@linkcode bobs}, and no more entries. */
async function expectBobs(top: string) {
  await using bob = await loginAs("bob:secret");
  const paths = bobs.map(({ relativePath }) => top + relativePath);
  const found = await Promise.all(paths.map((path) => bob.getAcl(path)));
  expect(found.map(({ acl }) => acl)).toEqual(bobs.map(({ acl }) => [...acl]));
}

test.each([["/by-nobody", undefined], ["/by-ann", "ann:secret"]])(
  "%s: znodes come back below parents of another user, whose ACLs are as before",
  async (top, login) => {
    await using client = await loginAs(login);
    const steps = await restoreAs(client, bobs, top, keep);
    expect(steps.map(({ action }) => action)).toEqual(bobs.map(() => "create"));
    await expectBobs(top);
  },
);

test("a restore that was interrupted below another user's parent can be continued", async () => {
  await using ann = await loginAs("ann:secret");
  const unfinished = [...ofBob, ...[30, 1].map((perms) => ({ scheme: "auth", id: "", perms }))];
  await ann.create("/half", "", { acl: unfinished });
  await restoreAs(ann, bobs, "/half", keep);
  await expectBobs("/half");
});

test.each([["keep", keep], ["replace", replace]])(
  "without a login, nobody else on this machine reads an unfinished restore, and it can be continued (%s)",
  async (name, options) => {
    const top = `/unfinished-${name}`;
    using _ = inflateWrites();
    const stop = new AbortController();
    await using nobody = await server.connect({
      onRequest: (op) => void (op === OpCode.multi && stop.abort()),
    });
    const half = [...bobs.slice(0, 4), znode("/a", "", { acl: ofBob }), znode("/z", "", { acl: ofBob })];
    await expectFailure(
      restoreAs(nobody, half, top, { ...options, signal: stop.signal }),
      /^extra ACL entries .*as this user on this machine/ms,
    );
    // The same address is no right to read a parent of bob's, nor to change its ACL.
    await using other = await loginAs(undefined);
    await expectFailure(other.getData(top), "NOAUTH");
    await expectFailure(other.setAcl(top, openAcl), "NOAUTH");
    await using again = await loginAs(undefined);
    const steps = await restoreAs(again, bobs, top, options);
    expect(steps.filter(({ action }) => action === "create").map(({ path }) => path)).toEqual([
      `${top}/last`,
    ]);
    await expectBobs(top);
  },
);

test.each([1, 2, 3])(
  "a restore without a login that was interrupted at ACL %d of its parents can be continued",
  async (at) => {
    const top = `/nearly-${at}`;
    await using nobody = await loginAs(undefined);
    let calls = 0;
    const failing = new Proxy(nobody, {
      get(client, name) {
        if (name === "setAcl" && ++calls >= at) return () => Promise.reject(new Error("stopped"));
        const value = Reflect.get(client, name, client);
        return typeof value === "function" ? value.bind(client) : value;
      },
    });
    await expectFailure(restoreAs(failing, bobs, top, keep), "stopped");
    await using again = await loginAs(undefined);
    await restoreAs(again, bobs, top, at === 2 ? replace : keep);
    await expectBobs(top);
  },
);

test("while data and ACL are replaced, only those read who may before and after", async () => {
  await using bob = await loginAs("bob:secret");
  const calls: string[] = [];
  const watched = new Proxy(bob, {
    get(client, name) {
      if (name === "setAcl") {
        return (...args: Parameters<ZooKeeper["setAcl"]>) => {
          calls.push(args[1].some(({ scheme }) => scheme === "world") ? "open" : "closed");
          return client.setAcl(...args);
        };
      }
      const value = Reflect.get(client, name, client);
      if (name !== "multi") return typeof value === "function" ? value.bind(client) : value;
      return () => {
        const multi = client.multi(), commit = multi.commit.bind(multi);
        return Object.assign(multi, { commit: () => (calls.push("data"), commit()) });
      };
    },
  });
  const ofAll = [znode("", "for all")], ofBobOnly = [znode("", "for bob", { acl: ofBob })];
  await restoreAs(bob, ofAll, "/turns", keep);
  await restoreAs(watched, ofBobOnly, "/turns", replace);
  expect(calls.splice(0)).toEqual(["closed", "data", "closed"]);
  await restoreAs(watched, ofAll, "/turns", replace);
  expect(calls).toEqual(["closed", "data", "open"]);
  await using other = await loginAs(undefined);
  expect((await other.getData("/turns")).text).toBe("for all");
});

slowTest("an open znode gets a stricter ACL after its new children", async () => {
  await using ann = await loginAs("ann:secret");
  await ann.create("/open", "");
  await ann.create("/open/extra", "");
  const steps = await restoreAs(ann, bobs, "/open", { ...replace, deleteOthers: true });
  expect(steps.filter(({ action }) => action !== "create").map(({ action, path }) => `${action} ${path}`))
    .toEqual([
      "delete /open/extra",
      "setAcl /open",
    ]);
  await expectBobs("/open");
});

test("copies and moves keep the ACLs of other users' parents", async () => {
  await using bob = await loginAs("bob:secret");
  await restoreAs(bob, bobs, "/source", keep);
  const { signal } = new AbortController();
  const nodes = await readSubtree(bob, "/source", signal);
  await using ann = await loginAs("ann:secret");
  await applyTransfer(ann, await planTransfer(ann, { op: "copy", from: "/source", to: "/copy" }, nodes), {
    signal,
  });
  await expectBobs("/copy");
});

test("an undelete overtakes a producer that takes another old name after each plan", async () => {
  const name = (number: number) => `/item-${String(number).padStart(10, "0")}`;
  const queue = [znode("", "top"), ...Array.from({ length: 20 }, (_, number) => znode(name(number), "old"))];
  await zk.create("/queue");
  const fill: RestoreOptions = { ...keep, existing: "fill" };
  const planAgain = async () => {
    const plan = await planRestore(zk, queue, "/queue", fill);
    await zk.create("/queue/item-", "new", { sequential: true });
    return plan;
  };
  const { changes } = await applyRestore(zk, await planAgain(), { ...fill, planAgain });
  expect(changes.filter(({ action }) => action !== "create"))
    .toMatchObject([{ action: "setData" }, { path: `/queue${name(0)}`, reason: "differs" }]);
  expect((await zk.getData(`/queue${name(19)}`)).text).toBe("old");
  expect((await zk.getData(`/queue${name(20)}`)).text).toBe("new");
});

test("a new plan does not bring back what a consumer has taken since the first plan wrote it", async () => {
  const large = "x".repeat(700_000);
  const znodes = [znode("", ""), znode("/item", large), znode("/box", ""), znode("/box/next", large)];
  znodes.push(znode("/config", "old"));
  const fill: RestoreOptions = { ...keep, existing: "fill" };
  const planAgain = (written?: ReadonlySet<string>) => planRestore(zk, znodes, "/busy", { ...fill, written });
  let application: Promise<unknown> | undefined;
  await applyRestore(zk, await planAgain(), {
    ...fill,
    planAgain,
    onWritten: () =>
      application ??= zk.multi().delete("/busy/item").delete("/busy/box").create("/busy/config").commit(),
  });
  await application;
  expect((await zk.getChildren("/busy")).children.toSorted()).toEqual(["box", "config"]);
  expect((await zk.getData("/busy/box/next")).text).toBe(large);
});

test("an undelete advances no counter for a number that the counter has never given", async () => {
  const znodes = [znode("", ""), znode("/config", "old"), znode("/user-0000004711", "old")];
  await zk.create("/users");
  const planAgain = () => planRestore(zk, znodes, "/users", { ...keep, existing: "fill" });
  const plan = await planAgain();
  await zk.create("/users/config", "old");
  await applyRestore(zk, plan, { ...keep, planAgain });
  expect((await zk.exists("/users"))?.cversion).toBe(2);
});
