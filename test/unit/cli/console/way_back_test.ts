/** What a preview says about the permissions and logs that the console lacks. */
import { expect, test } from "bun:test";
import { readPastRights } from "../../../../cli/console/past_rights.ts";
import { findWayBack } from "../../../../cli/console/way_back.ts";
import { preview } from "../../../../cli/console/write_requests.ts";
import { hex } from "../../../../cli/lib/kit/text/hex.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { entryFor, ImportServer, open, type Znodes } from "../lib/subtrees/imports.ts";

/** A console that is logged in as ann. */
async function openConsole(znodes: Znodes, hasLogs = true) {
  const client = await (await new ImportServer().plant(znodes)).connect({ logins: ["ann:secret"] });
  return {
    client,
    hasLogs,
    loginAdvice: "",
    signal: new AbortController().signal,
    findLogs: () => Promise.reject(new Error("not needed")),
    readRights: () => readPastRights(client, { auth: [{ scheme: "digest", auth: "ann:secret" }] }),
  };
}

test.each([
  [open, open, true, 100_000, null],
  [entryFor("ann:secret"), open, true, 1, null],
  [entryFor("ann:secret", "cdr"), open, true, 1, null],
  ["world:anyone:d", open, true, 1, null],
  ["world:anyone:r", open, true, 1, null],
  [open, open, true, 100_001, /at most 100,000 znodes. zoon undelete can/],
  [open, open, false, 1, /no txn logs. zoon undelete can/],
  [open, "world:anyone:a", true, 1, /may not read the znode. zoon undelete can/],
  [
    `world:anyone:dr,${entryFor("bob:other")}`,
    open,
    true,
    1,
    /permission to create.* zoon undelete can, with a login/,
  ],
  ["world:anyone:dr", open, false, 1, /permission to create.* Only the super user has it$/],
])("a delete below %s of %s, with logs: %p, of %d znodes", async (parent, own, hasLogs, znodes, warning) => {
  const context = await openConsole({ "/p": ["", parent], "/p/a": ["", own] }, hasLogs);
  expect(await findWayBack(context, ["/p/a"], znodes)).toEqual(
    warning === null
      ? { restorable: ["/p/a"], warnings: [] }
      : { restorable: [], warnings: [expect.stringMatching(warning)] },
  );
});

test("an ACL with hidden hashes is refused for the lack of the admin permission", async () => {
  const context = await openConsole({
    "/hidden": ["", `${entryFor("bob:other")},world:anyone:r`],
    "/broken": ["", `digest:bob:x:r,${entryFor("ann:secret")}`],
  });
  const ask = async (path: string, ...acl: string[]) => {
    const { czxid, aversion } = (await context.client.getAcl(path)).stat;
    return await preview(context, { op: "setAcl", path, acl, czxid: hex(czxid), version: aversion });
  };
  await expectFailure(ask("/hidden", "digest:bob:x:cdrwa", "world:anyone:rw"), "lacks the admin permission");
  expect(await ask("/broken", "digest:bob:x:rw", entryFor("ann:secret"))).toMatchObject({ znodes: 1 });
});
