import { beforeAll, describe, expect, test } from "bun:test";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { runShell, useShellFixture } from "../../shell_harness.ts";

const fixture = useShellFixture();

const run = (script: string) => runShell(["-s", fixture.server.address], { input: script });

describe("a lost reply", () => {
  /**
   * Runs a script through a proxy, which cuts the connection in place of the first reply after a request with
   * `/cut`.
   */
  async function runCut(script: string, ...flags: string[]) {
    let state = "waiting" as "waiting" | "armed" | "done";
    using proxy = await startProxy(fixture.server.address, (cut) => ({
      onRequest(frame) {
        if (state === "waiting" && frame.includes("/cut") && frame.readInt32BE(8) !== OpCode.getACL) {
          state = "armed";
        }
      },
      onReply() {
        if (state !== "armed") return;
        state = "done";
        cut();
      },
    }));
    const result = await runShell(["-s", proxy.address, ...flags], { input: script });
    expect(state).toBe("done");
    return result;
  }

  // Of the requests of cp, only the write has the data.
  beforeAll(() => run("set -p /cut/a 1\ncreate /source /cut"));

  test.each([
    "begin\ncreate /cut/t\ncommit",
    "set /cut x",
    "create --if-missing /cut/c",
    "delete --if-exists /cut/d",
    "setAcl /cut world:anyone:cdrwa",
    "cp /source /copy",
  ])("to %j ends with 3", async (script) => {
    const { code, out, err } = await runCut(script, "--json");
    expect([code, JSON.parse(out.trimEnd().split("\n").at(-1)!).error.mayHaveHappened]).toEqual([3, true]);
    expect(err).toContain("may or may not have been applied");
  });

  test.each([
    "get /cut/a",
    "ls /cut",
    "ls -R /cut",
    "expect /cut/a 1",
    "check /cut",
    "export /cut/a",
    "du /cut",
  ])(
    "to %j is asked for again",
    async (script) => {
      const { code, out } = await runCut(script);
      expect([code, out]).toEqual([0, (await run(script)).out]);
    },
  );
});
