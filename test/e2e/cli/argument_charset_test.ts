/** Arguments that are not UTF-8, as a terminal in GBK sends them. */
import { describe, expect, test } from "bun:test";
import { runProcess } from "../../kit/processes/process.ts";
import { zoonBinary } from "../../kit/processes/zoon.ts";
import { useShellFixture } from "../shell_harness.ts";

const fixture = useShellFixture();

// Only a shell can pass such bytes.
const run = (words: string, env = {}) =>
  runProcess([
    "sh",
    "-c",
    `export gbk="$(printf 'secret\\326\\320\\316\\304')"; exec "$0" ${words}`,
    zoonBinary,
  ], {
    env: { ZOON_SERVER: fixture.server.address, ...env },
    input: "create /a $gbk",
  });

describe.skipIf(process.platform !== "linux")("where the system shows the bytes", () => {
  test.each(['shell create /a "$gbk"', 'lock /a -- true \ufffd "$gbk"', "shell --var gbk"])(
    "zoon %s is refused",
    async (words) => {
      const { code, err } = await run(words);
      expect([code, await fixture.zk.exists("/a")]).toEqual([2, null]);
      expect(err).toMatch(/^zoon: .* is not UTF-8, so nothing was done/);
      expect(err).not.toContain("secret");
    },
  );

  test("a U+FFFD that was typed is stored without a warning", async () => {
    expect(await run("shell set -p /typed a\ufffd")).toEqual({ code: 0, out: "", err: "" });
    expect((await fixture.zk.getData("/typed")).text).toBe("a\ufffd");
  });
});

test("after npx, which has replaced the bytes already, an argument gets a warning", async () => {
  const { code, err } = await run("shell set -p /npx a\ufffd", { ZOON_CALLED_AS: "npx zoon" });
  expect([code, err]).toEqual([0, expect.stringContaining("an argument contains U+FFFD")]);
});

test.each(["shell set -p /b 中文", '--as-script zkCli.sh create /c "$gbk"', 'complete "$gbk"'])(
  "zoon %s runs without a word on UTF-8",
  async (words) => {
    expect(await run(words)).toMatchObject({ code: 0, err: expect.not.stringContaining("UTF-8") });
  },
);
