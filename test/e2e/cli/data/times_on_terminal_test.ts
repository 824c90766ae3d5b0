import { expect, test } from "bun:test";
import { TerminalRun } from "../../../kit/processes/terminal.ts";
import { zoonBinary } from "../../../kit/processes/zoon.ts";
import { writeDataDir } from "../../../kit/storage/data_dir.ts";

test.each([
  [["purge", "--older-than", "10/02/2025"], /can mean 2025-02-10T.* 2025-10-02T/, 2],
  [["at", "2025-02-10", "get", "/n1", "--data-dir"], /is read as 2025-02-10T00:00:00.000\+01:00/, 0],
])("on a terminal, %j prints %p", async (words, line, code) => {
  const run = new TerminalRun([zoonBinary, ...words, writeDataDir(1, 0x10)], {
    columns: 200,
    env: { TZ: "Europe/Berlin" },
  });
  await run.line(line);
  expect(await run.ended).toEqual({ code });
  await run.end();
});
