import { expect, test } from "bun:test";
import type { SiteOptions } from "../../../../cli/console/console_site.ts";
import { describeLogin, describeRefusalForPage } from "../../../../cli/console/refusal_text.ts";
import { ErrorCode, type ZooKeeper } from "../../../../mod.ts";
import { createZkError, MultiError } from "../../../../src/client/errors.ts";

/** Only /app has a quota. */
const client = {
  chroot: "",
  exists: (path: string) => Promise.resolve(path === "/zookeeper/quota/app/zookeeper_limits" ? {} : null),
} as unknown as ZooKeeper;
const textOf = (code: number, op: string) =>
  describeRefusalForPage(createZkError(code, { op, path: "/app/a" }), "log in", client);

test("a refusal is explained as in the shell, with remedies for the page", async () => {
  expect(await textOf(ErrorCode.quotaExceeded, "setData")).toStartWith(
    "/app/a would exceed the quota of /app",
  );
  expect(await textOf(ErrorCode.invalidACL, "setAcl")).toStartWith("The server does not accept this ACL");
  expect(await textOf(ErrorCode.systemError, "create")).toContain("its disk is full or failing");
  expect(await textOf(ErrorCode.notReadOnly, "create")).toStartWith("This server is read-only at the moment");
  expect(await textOf(ErrorCode.noNode, "create")).toBe(
    "Cannot create /app/a: its parent /app does not exist.",
  );
  expect(await textOf(ErrorCode.noAuth, "getData")).toEndWith("has that permission, log in.");
});

test.each<[Partial<SiteOptions>, string]>([
  [{ command: "console", user: "ann" }, "log in as that user"],
  [{ command: "console" }, "start the console with --auth digest:user:password"],
  [{ command: "server" }, "open another console: zoon console -s zk:1 --auth digest:user:password"],
  [
    { command: "ensemble", mayWrite: true },
    "open another console: zoon console -s zk:1 --write --auth digest:user:password",
  ],
])("the advice for a login names only flags that the command has: %j", (options, advice) => {
  expect(describeLogin({ user: null, hosts: "zk:1", ...options } as SiteOptions)).toBe(advice);
});

test("of a transaction, the operation that failed is explained", async () => {
  const error = new MultiError(1, [0, ErrorCode.notEmpty], { op: "delete", path: "/app" });
  expect(await describeRefusalForPage(error, "log in", client)).toBe("Node not empty: /app");
});
