/** What the commands for old data make of a mistyped zxid, and say about a time. */
import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeDisk } from "../../../../src/io/disk/node_disk.ts";
import { logFile, writeSnapshotNow } from "../../../kit/storage/log_files.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { TerminalRun } from "../../../kit/processes/terminal.ts";
import { makeTree } from "../../../kit/storage/txns.ts";
import { zoonBinary } from "../../../kit/processes/zoon.ts";
import { testRows } from "../../flag_rows.ts";

/** @returns A data directory with `snapshot.0`, and a log of 15 txns from each zxid on. */
function writeData(...firstZxids: number[]): string {
  const dataDir = makeTempDir();
  const directory = join(dataDir, "version-2");
  mkdirSync(directory);
  writeSnapshotNow({
    disk: nodeDisk,
    directory,
    tree: makeTree(),
    compression: "none",
    packer: null,
    withLastZxid: true,
  });
  for (const first of firstZxids) {
    writeFileSync(
      join(directory, `log.${first.toString(16)}`),
      logFile(Array.from({ length: 15 }, (_, at) => first + at)),
    );
  }
  return dataDir;
}

const env = { MEMBER: writeData(0x100000001, 0x300000001), ALONE: writeData(1, 0x10), TZ: "Europe/Berlin" };
const save = "zoon backup save $MEMBER file --at";

testRows(() => env, [
  [
    `${save} 100000006 || { ls -A; exit 1; }`,
    1,
    "zoon: … no txn of its epoch 0. … Did you mean 0x100000006?",
  ],
  [`${save} 0x10000006`, 1, "… Did you mean 0x100000006?"],
  [`${save} 0x1000000006`, 1, "… Did you mean 0x100000006?"],
  [`${save} 0x6`, 1, "… Did you mean 0x300000006?"],
  [`${save} 1700000000`, 1, "… for that Unix time, write 2023-11-14T23:13:20.000+01:00"],
  [`${save} 1700000000123`, 1, "… for that Unix time, write 2023-11-14T23:13:20.123+01:00"],
  [`${save} 20251201`, 1, "… for that date, write 2025-12-01"],
  [`${save} 0x200000001`, 1, "… no txn of its epoch 2. …"],
  [
    `${save} 0x100000099`,
    0,
    "zoon: warning: there is no txn 0x100000099, so … after 0x10000000f, … | Saved …",
  ],
  [`${save} 0`, 0, "Saved … at zxid 0x0 …"],
  [`${save} 0x300000000`, 0, "Saved … at zxid 0x10000000f …"],
  [`${save} 10000000a`, 0, "Saved … at zxid 0x10000000a …"],
  [`${save} NOW`, 0, "Saved … at zxid 0x30000000f …"],
  [
    "zoon at 10 get /n1 --data-dir $ALONE",
    0,
    "zoon: warning: 10 is read as a decimal … log.10, write 0x10 | ddddd",
  ],
  ["zoon at 10.02.2025 get /n1 --data-dir $ALONE", 0, 'zoon: "10.02.2025" is read as 2025-02-10T… | ddddd'],
  ["zoon at 2025-02-10 08:00 get /n1 --data-dir $ALONE", 0, "ddddd"],
  ["zoon at yesterday 14:00 get /n1 --data-dir $ALONE", 0, "ddddd"],
  [
    "zoon backup save $ALONE file --at 10.02.2025",
    0,
    'zoon: "10.02.2025" is read as 2025-02-10T00:00:00.000+01:00 | Saved …',
  ],
  [
    "zoon purge $ALONE --older-than 10/02/2025",
    0,
    "zoon: warning: … is read as 2025-02-10T… can also mean 2025-10-02T…",
  ],
  ["zoon purge $ALONE --older-than 7d", 0, ""],
  ["zoon purge $ALONE --older-than 2025-02-10T08:00:00+01:00", 0, ""],
  ["zoon purge $ALONE --older-than 1M15d", 2, "zoon: … write 1min15d or 1mo15d"],
]);

test.each([
  [["purge", "--older-than", "10/02/2025"], /can mean 2025-02-10T.* 2025-10-02T/, 2],
  [["at", "2025-02-10", "get", "/n1", "--data-dir"], /is read as 2025-02-10T00:00:00.000\+01:00/, 0],
])("on a terminal, %j prints %p", async (words, line, code) => {
  const run = new TerminalRun([zoonBinary, ...words, env.ALONE], { columns: 200, env });
  await run.line(line);
  expect(await run.ended).toEqual({ code });
  await run.end();
});
