/** `cp` asks for the kinds of many znodes at once, and one by one if the server refuses that. */
import { expect, test } from "bun:test";
import { kindOf } from "../../../../cli/lib/subtrees/znode_kind.ts";
import { connect } from "../../../../mod.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { runShell, withoutReport } from "../../shell_harness.ts";

test.each(["0", "1"])(
  "cp keeps containers and TTLs below a chroot, with multiRead.maxOps=%s",
  async (max) => {
    const server = await startServer({ cfg: { extendedTypesEnabled: "true", "multiRead.maxOps": max } });
    try {
      await using zk = await connect(server.address);
      const kinds = Array.from(
        { length: 100 },
        (_, at) => ([{ ttlMs: 60_000 + at }, "container", "persistent"] as const)[at % 3],
      );
      await zk.create("/app/from", null, { parents: true });
      await Promise.all(
        kinds.map((kind, at) =>
          zk.create(`/app/from/${at}`, "x", typeof kind === "string" ? { mode: kind } : kind)
        ),
      );
      expect(withoutReport(await runShell(["-s", `${server.address}/app`, "cp", "/from", "/to"]))).toEqual({
        code: 0,
        out: "",
        err: "",
      });
      expect(
        await Promise.all(kinds.map((_, at) => kindOf(zk, `/app/to/${at}`))),
      ).toEqual(kinds);
    } finally {
      await server.stop();
    }
  },
);
