/** What the console knows of its own identities, and what that costs the server. */
import { expect, test } from "bun:test";
import type { ZnodeDetails } from "../../../../cli/console/messages.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { startZoon } from "../../../kit/processes/zoon.ts";

test("the history needs no second connection", async () => {
  await using server = await startServer({ cfg: { maxClientCnxns: "1" } });
  await using run = startZoon(["console", "-s", server.address, "--log-dir", server.dataDir]);
  const [, url] = await run.line(/^(http:\S+)\//);
  expect(await (await fetch(`${url}/api/history?path=/`)).json()).toHaveProperty("changes");
  expect(server.log()).not.toContain("maxClientCnxns");
});

test.each([
  ["ip:nonsense:r", "An entry is not ip:ADDRESS[/BITS]:PERMS"],
  ["world:all:r", "An entry is not world:anyone:PERMS"],
  ["auth::cdrwa", "An auth entry needs a login: start the console with --auth digest:user:password"],
  [
    `digest: ann:${"A".repeat(27)}=:r`,
    "An id or its user name begins or ends with a blank. Remove that blank",
  ],
  ["sasl:ann :r", "An id or its user name begins or ends with a blank. Remove that blank"],
  ["sasl:ann lee:r", undefined],
  ["ip:10.0.0.0/8:r", undefined],
])("the preview of an ACL with %s has the refusal %p", async (entry, refusal) => {
  await using server = await startServer();
  await using run = startZoon(["console", "-s", server.address, "--write"]);
  const [, url] = await run.line(/^(http:\S+)\//);
  const [, token] = /name="zoon-token" content="([^"]+)"/.exec(await (await fetch(url)).text())!;
  const { stat } = await (await fetch(`${url}/api/znode?path=/`)).json() as ZnodeDetails;
  const acl = ["world:anyone:cdrwa", entry];
  const response = await fetch(`${url}/api/preview`, {
    method: "POST",
    headers: { origin: url, "x-zoon-token": token },
    body: JSON.stringify({ op: "setAcl", path: "/", acl, czxid: stat.czxid, version: stat.aversion }),
  });
  expect((await response.json() as { problem?: string }).problem).toBe(refusal);
});
