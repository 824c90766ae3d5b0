/** What people read when a server refuses, and what scripts read with `--json`. */
import { describe, expect, test } from "bun:test";
import {
  BadArgumentsError,
  BadVersionError,
  ErrorCode,
  MultiError,
  NoAuthError,
  NoNodeError,
  QuotaExceededError,
  SystemError,
  UnimplementedError,
  type ZkError,
  type ZooKeeper,
} from "../../../../../mod.ts";
import { CliError } from "../../../../../cli/lib/kit/errors.ts";
import { explainRefusal } from "../../../../../cli/lib/connect/explain_refusal.ts";
import { isReservedPath } from "../../../../../cli/lib/kit/reserved_paths.ts";
import { FakeTree, fakeZooKeeper } from "../../shell/fake_zookeeper.ts";

async function explained(error: ZkError, client: ZooKeeper | null = null): Promise<CliError> {
  const result = await explainRefusal(error, client);
  if (!(result instanceof CliError)) throw new Error(`not explained: ${result}`);
  return result;
}

const tree = () => new FakeTree().add("/a", "/zookeeper", "/zookeeper/quota", "/zookeeper/quota/a");

describe("explainRefusal()", () => {
  test("names the missing parent, and keeps code, path and Apache's sentence for --json", async () => {
    const error = await explained(
      new NoNodeError(ErrorCode.noNode, { op: "create", path: "/no/such/x" }),
      fakeZooKeeper(tree()),
    );
    expect(error.message).toBe(
      "Cannot create /no/such/x: its parent /no/such does not exist; first run: create -p /no/such",
    );
    expect(error).toMatchObject({
      code: "NONODE",
      path: "/no/such/x",
      sentence: "Node does not exist: /no/such/x",
    });
  });

  test("names the chroot that is missing", async () => {
    const client = { chroot: "/app", exists: () => Promise.resolve(null) } as unknown as ZooKeeper;
    const missing = new NoNodeError(ErrorCode.noNode, { op: "getChildren", path: "/" });
    expect((await explained(missing, client)).message).toContain("The chroot /app of the connection string");
  });

  test("tells the version that the znode has now", async () => {
    const stale = (op: string) => new BadVersionError(ErrorCode.badVersion, { op, path: "/a" });
    expect((await explained(stale("setData"), fakeZooKeeper(tree()))).message).toStartWith(
      "/a is at version 0, not at the one given",
    );
    expect((await explained(stale("setAcl"), fakeZooKeeper(tree()))).message).toStartWith(
      "The ACL of /a is at version 0",
    );
  });

  test("says that a standalone server cannot be reconfigured", async () => {
    const refused = new UnimplementedError(ErrorCode.unimplemented, { op: "reconfig", path: null });
    expect((await explained(refused)).message).toContain("only an ensemble can be reconfigured");
  });

  test("names the znode whose quota is full", async () => {
    const full = new QuotaExceededError(ErrorCode.quotaExceeded, { op: "create", path: "/a/b/c" });
    const client = fakeZooKeeper(tree().add("/zookeeper/quota/a/zookeeper_limits"));
    expect((await explained(full, client)).message).toStartWith("/a/b/c would exceed the quota of /a;");
  });

  test("says why the server refuses a quota's znode", async () => {
    const refused = async (path: string) =>
      (await explained(new BadArgumentsError(ErrorCode.badArguments, { op: "create", path }))).message;
    expect(await refused("/zookeeper/quota/a/zookeeper_stats")).toContain("accepts only text such as");
    expect(await refused("/zookeeper/quota/zookeeper_limits")).toStartWith("/ cannot have a quota");
  });

  test("says what is not permitted, and where", async () => {
    const refused = async (op: string) =>
      (await explained(new NoAuthError(ErrorCode.noAuth, { op, path: "/a/b" }))).message.split(";")[0];
    expect(await refused("getData")).toBe("No permission to read /a/b");
    expect(await refused("create")).toBe("No permission to create znodes below /a");
    expect(await refused("setAcl")).toBe("No permission to change the ACL of /a/b");
  });

  test("says that the disk is full, and that a znode belongs to the server", async () => {
    const full = new SystemError(ErrorCode.systemError, { op: "create", path: "/f" });
    expect((await explained(full)).message).toStartWith("The server could not write /f: its disk is full");
    const own = new BadArgumentsError(ErrorCode.badArguments, { op: "delete", path: "/zookeeper" });
    expect((await explained(own)).message).toBe("/zookeeper belongs to the server and cannot be deleted");
  });

  test("leaves an error alone that needs no more words, or when the server cannot be asked", async () => {
    const missing = new NoNodeError(ErrorCode.noNode, { op: "getData", path: "/x" });
    expect(await explainRefusal(missing, fakeZooKeeper(tree()))).toBe(missing);
    const stale = new BadVersionError(ErrorCode.badVersion, { op: "setData", path: "/a" });
    expect(await explainRefusal(stale, null)).toBe(stale);
    const multi = new MultiError(0, [ErrorCode.noAuth], { op: "delete", path: "/a" });
    expect(await explainRefusal(multi, null)).toBe(multi);
  });
});

test("znodes that the server makes up for itself or for ClickHouse are its own: copies of a tree leave them out", () => {
  expect(["/zookeeper/config", "/keeper/feature_flags"].map(isReservedPath)).toEqual([true, true]);
  expect(["/", "/zookeepers", "/keeper", "/keeper/config"].map(isReservedPath)).toEqual([
    false,
    false,
    false,
    false,
  ]);
});
