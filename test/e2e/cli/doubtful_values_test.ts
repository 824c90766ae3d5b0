/** A doubtful value keeps its meaning, and gets a warning on stderr. */
import { expect, test } from "bun:test";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { runZoon, zoonBinary } from "../../kit/processes/zoon.ts";

test("an address that is none is still published", async () => {
  const discover = [zoonBinary, "discover", "/s", "api"];
  expect(
    await runZoon(["ensemble", "1", "--", ...discover, "--register", "127.0.0.1 :80", "--", ...discover]),
  )
    .toMatchObject({
      code: 0,
      out: "127.0.0.1 :80\n",
      err: expect.stringContaining("clients cannot connect"),
    });
});

test.each([["a，b，c", true], ["a,,c", true], ["a, ::1,[::2]:1:2,d:1:2", false]])(
  "--members %s gets a warning: %p",
  async (members, isDoubtful) => {
    const { err } = await runZoon(["mirror", "--promote", makeTempPath(), "--members", members]);
    expect(err.includes("warning: --members")).toBe(isDoubtful);
  },
);

test("a time without a unit does not fail --strict", async () => {
  expect(
    await runZoon(["ensemble", "1", "--", zoonBinary, ..."shell --strict wait / --timeout 5000".split(" ")]),
  )
    .toMatchObject({ code: 0, err: "--timeout 5000 is read as 5000 s; write 5000s or 5000ms\n" });
});
