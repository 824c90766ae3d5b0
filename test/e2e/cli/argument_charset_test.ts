/** Arguments that are not UTF-8, as a terminal in GBK sends them. */
import { expect, test } from "bun:test";
import { runProcess } from "../../kit/process.ts";
import { startServer } from "../../kit/server.ts";
import { zoonBinary } from "../../kit/zoon.ts";

test("an argument that is not UTF-8 gets one warning, except from hidden commands and zkCli.sh", async () => {
  await using server = await startServer({ cfg: null });
  // Only a shell can pass such bytes.
  const run = (words: string) =>
    runProcess(["sh", "-c", `gbk=$(printf 'secret\\326\\320\\316\\304'); exec "$0" ${words}`, zoonBinary], {
      env: { ZOON_SERVER: server.address },
      mustSucceed: true,
    });
  for (const words of ['shell create /a "$gbk"', 'lock /l -- true "$gbk" "$gbk"']) {
    const { err } = await run(words);
    expect(err.match(/an argument contains U\+FFFD, so it was probably not UTF-8/g)).toHaveLength(1);
    expect(err).not.toContain("secret");
  }
  for (const words of ["shell set /a 中文", '--as-script zkCli.sh set /a "$gbk"', 'complete "$gbk"']) {
    expect((await run(words)).err).not.toContain("U+FFFD");
  }
});
