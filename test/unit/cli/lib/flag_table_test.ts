/** The flags that `cli/lib/` reads for several commands, or for `zoon server`. */
import { expect, test } from "bun:test";
import { resolve } from "node:path";
import { setTlsVariables, tlsVariables } from "../../../../cli/lib/connect/tls_flags.ts";
import { readWorkers } from "../../../../cli/lib/server_start/workers.ts";
import { restorePath } from "../../../../cli/lib/subtrees/plans/restore_path.ts";
import { readOldTree } from "../../../../cli/lib/subtrees/plans/restore_subtree.ts";
import type { ServerConfig } from "../../../../src/config/server_config.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { load } from "../../../kit/config/load_config.ts";
import { collectPrinted } from "../../../kit/printed.ts";
import { MemoryServer } from "../memory_server.ts";
import type { PlanFlags } from "../../../../cli/lib/subtrees/plans/plan_flags.ts";

test.each(Object.entries(tlsVariables))("the flag %s reaches the client in %s", (flag, variable) => {
  setTlsVariables({ [flag]: flag === "tls" || "file" });
  expect(process.env[variable]).toBe(flag === "tls" ? "true" : resolve("file"));
});

const flags = { workers: "2", logLevel: "debug", logFormat: "json" } as const;
const { config } = load({ cfg: "dataDir=/d\nclientPort=2181" });

test("the workers log as --log-level and --log-format say", () => {
  expect(readWorkers(flags, config, "linux")).toMatchObject({ logLevel: "debug", logFormat: "json" });
});

test.each<[string, object, string]>([
  ["needs Linux", {}, "darwin"],
  ["cannot be combined with localSessionsEnabled", { ensemble: { localSessions: true } }, "linux"],
  ["needs a fixed secureClientPort", { tls: { port: { port: 0 } } }, "linux"],
  ["needs a client port", { client: undefined }, "linux"],
])("--workers 2 %s", (problem, changes, platform) => {
  expect(() => readWorkers(flags, { ...config, ...changes } as ServerConfig, platform))
    .toThrow(`--workers 2 ${problem}`);
});

test("a restore with --plan that stops says that the plan's id is now out of date", async () => {
  const [backup, server] = [new MemoryServer(), new MemoryServer()];
  await (await backup.connect()).create("/a", "one");
  const client = await server.connect({
    onRequest: (opCode) => opCode === OpCode.multi ? "lose reply" : "pass",
  });
  using printed = collectPrinted();
  const restore = (flags: PlanFlags) =>
    restorePath(
      client,
      readOldTree(backup.tree),
      { servers: "zk1:2181", path: "/a", to: undefined },
      { existing: "keep" },
      flags,
    );
  await restore({ dryRun: true, json: true });
  await expectFailure(
    restore({ plan: JSON.parse(printed.out).plan }),
    "--plan needs the id of a new --dry-run",
  );
});
