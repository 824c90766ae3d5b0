/** How commands read standard input, and input that has no end. */
import { describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcess } from "../../kit/processes/process.ts";
import { zoonBinary } from "../../kit/processes/zoon.ts";
import { useShellFixture } from "../shell_harness.ts";

const fixture = useShellFixture();

/** Runs a line of sh, in which `zoon` talks to the test's server. */
const sh = (line: string) =>
  runProcess(["sh", "-c", `zoon() { "$ZOON" "$@"; }; ${line}`], {
    cwd: fixture.directory,
    env: { ZOON: zoonBinary, ZOON_SERVER: fixture.server.address, ZOON_HISTORY: "" },
  });
const save = (name: string, content: string | Uint8Array) =>
  writeFileSync(join(fixture.directory, name), content);

describe("a regular file as standard input", () => {
  test.each(["shell", "shell -k", "shell --strict", "shell -f -", "shell -f /dev/stdin", "shell --as-zkcli"])(
    "is read by zoon %s from the descriptor's offset, which moves",
    async (command) => {
      await fixture.zk.create("/jobs", "kept").catch(() => {});
      save("steps", "deleteall /jobs\nget /jobs\n");
      const { out } = await sh(`{ read -r skipped; zoon ${command}; echo rest:; cat; } < steps`);
      expect(out).toContain("kept\n");
      expect(out).toEndWith("rest:\n");
    },
  );

  test.each(["-", "/dev/stdin"])("is read by set -f %s from the descriptor's offset", async (name) => {
    save("data", "header\nbody");
    expect(
      await sh(`{ read -r skipped; zoon shell set -p /body -f ${name}; } < data >&2; zoon shell get /body`),
    )
      .toMatchObject({ code: 0, out: "body\n" });
  });
});

test("a named pipe is read to its end, also if its writer is late", async () => {
  const line =
    "mkfifo late; (sleep 0.2; echo a; sleep 0.1; printf b) > late & zoon shell create /late -f late";
  expect((await sh(line)).code).toBe(0);
  expect(Buffer.from((await fixture.zk.getData("/late")).data!).toString()).toBe("a\nb");
});

test.each([
  ["yes | zoon shell set /a -f -", "256 MiB"],
  ["zoon shell create /a -f /dev/zero", "256 MiB"],
  ["yes | zoon shell -f -", "256 MiB"],
  ["yes | tr -d '\\n' | zoon shell", "256 MiB"],
  ["zoon shell -f /dev/zero", "256 MiB"],
  ["zoon shell import /a /dev/zero", "1024 MiB"],
  ["zoon server /dev/zero", "256 MiB"],
  [
    "zoon server --set secureClientPort=0 --set ssl.clientAuth=none --set ssl.keyStore.location=/dev/zero",
    "256 MiB",
  ],
  ["zoon shell --ca /dev/zero ls /", "256 MiB"],
  ["zoon shell --auth-file /dev/zero ls /", "256 MiB"],
  ["zoon bench compare /dev/zero /dev/zero", "256 MiB"],
])("%s is refused, and the limit is named", async (line, limit) => {
  const { code, err } = await sh(line);
  expect(err).toContain(`the limit of ${limit}`);
  expect(code).not.toBe(0);
});

test("a password file that is not UTF-8 is refused, and a zoo.cfg in ISO 8859-1 is read", async () => {
  save("login", Buffer.from("digest:zoë:secret", "latin1"));
  expect(await sh("zoon shell --auth-file login ls /")).toMatchObject({
    code: 2,
    err: expect.stringContaining("not valid UTF-8"),
  });
  save("zoo.cfg", Buffer.from("# zoë\ndataDir=data\ntickTime=soon\n", "latin1"));
  expect((await sh("zoon server zoo.cfg")).err).toContain("zoo.cfg:3");
});
