/** The flags of the commands that read or write a server's files. */
import { beforeAll, describe } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startScript, testRows } from "../../flag_rows.ts";
import { useShellFixture } from "../../shell_harness.ts";

const fixture = useShellFixture();
const { directory: kept } = fixture;
let variables: Record<string, string>;

/** `first` is a backup with /a, /a/b and a secret in /p. In `second`, /a/b is deleted and /c is new. */
beforeAll(async () => {
  const { address, dataDir } = fixture.server;
  variables = { ZOON_SERVER: address, DATA: dataDir, KEPT: kept, BOB: "--auth digest:bob:x" };
  const { code, out } = await startScript(
    `printf 'create /a one\\ncreate /a/b bee\\ncreate /p old auth::cdrwa\\n' | zoon shell $BOB
    zoon backup save $DATA $KEPT/first
    printf 'set /a two\\ndelete /a/b\\ncreate -p /c/d 0123456789\\nset /p new\\n' | zoon shell $BOB
    zoon backup save $DATA $KEPT/second`,
    variables,
  ).ended;
  if (code !== 0) throw new Error(out);
  const log = readFileSync(join(dataDir, "version-2/log.1")).subarray(0, 4096);
  log[log.indexOf("bee")] ^= 1;
  writeFileSync(join(kept, "log.1"), log);
});

/** A zxid between the first three creates and the later changes. */
const first = "0x5";

describe("looking back", () => {
  testRows(() => variables, [
    ["zoon history /a --data-dir $DATA --below --json", 0, '…"kind":"delete","path":"/a/b"}'],
    ["zoon history /a --data-dir $DATA --since now", 1, "zoon: … since …"],
    [`zoon at --data-dir $DATA ${first} get /a/b`, 0, "bee"],
    [
      `zoon diff --data-dir $DATA ${first} $KEPT/second /a`,
      1,
      "changed  /a  one -> two | deleted  /a/b  bee",
    ],
    ["zoon diff --json $KEPT/first $KEPT/second /a/b", 1, '{"change":"deleted","path":"/a/b",…}'],
    ["zoon diff --show-data $BOB $KEPT/first $ZOON_SERVER /p", 1, "changed  /p  old -> new"],
    [
      "zoon undelete /a/b --data-dir $DATA --dry-run",
      0,
      "/a/b was deleted at … | 1 to create; nothing was written",
    ],
    [
      "zoon undelete /a/b --data-dir $DATA --to /u$$ --json; zoon shell get /u$$",
      0,
      '{"action":"create","path":"/u…"} | bee',
    ],
    [`zoon undelete /a --data-dir $DATA --to /v$$ --at ${first}; zoon shell get /v$$`, 0, "… | one"],
    [`zoon undelete /c --data-dir $DATA --at ${first}`, 1, `zoon: /c did not exist at ${first}`],
    ["zoon undelete /a/b --data-dir $DATA --plan 0123456789ab", 1, "…0123456789ab…"],
  ]);
});

describe("restore", () => {
  const restore = "zoon restore $KEPT/first";
  testRows(() => variables, [
    [`${restore} --path /a --to /r$$; zoon shell get /r$$/b`, 0, "created  /r… | 2 created | bee"],
    [`${restore} --path /a --to /c --dry-run --delete`, 0, "…to delete  /c/d  0123456789…"],
    [
      `${restore} --path /a --dry-run --missing`,
      0,
      "Dry run on … | 1 to keep, 1 to create; nothing was written",
    ],
    [
      `${restore} --path /a --to /c --dry-run --delete --json`,
      0,
      '…{"action":"delete","path":"/c/d","plan":"…',
    ],
    [`${restore} --path /p $BOB --dry-run --show-data`, 0, "…-new | +old…"],
    [
      `for n in "" /m /z /b; do zoon shell create /o$$$n; done > out; zoon backup save $DATA b > out; ` +
      "zoon restore b --path /o$$ --to /copy --dry-run",
      0,
      "…/copy/m | to create  /copy/z | to create  /copy/b | …",
    ],
    [`${restore} --path /a --plan 0123456789ab`, 1, "…0123456789ab…"],
  ]);
});

describe("backup", () => {
  testRows(() => variables, [
    [`zoon backup save --json --at ${first} $DATA b`, 0, `{"file":"b","zxid":"${first}",…}`],
    [
      "zoon backup restore $KEPT/first d > out; zoon backup save --require-serving d b",
      2,
      "zoon: --require-serving contacts the server…",
    ],
    ["zoon backup save -s 127.0.0.1:1 $DATA b", 2, "zoon: with -s, name only the file to write"],
    ["zoon backup save -s 127.0.0.1:1 --auth digest:bob:x b", 1, "zoon: …127.0.0.1:1…"],
    ["zoon backup status --json $KEPT/first", 0, '{"file":…"znodes":7,…}'],
    [
      "zoon backup restore $KEPT/first d > out; zoon backup restore --move-old --json $KEPT/second d; zoon backup repair --json d",
      0,
      '{"file":…"oldData":["…"]} | {"directory":…"damages":[]…}',
    ],
    [
      "mkdir d; cp -r $DATA/version-2 d; cp $KEPT/log.1 d/version-2; zoon backup repair --json d",
      0,
      'zoon: warning: …differs from the digest… | {"directory":…"damages":["…',
    ],
  ]);
});

describe("snapshot", () => {
  const compare = "zoon snapshot compare -l $KEPT/first -r $KEPT/second";
  const [onlyRight, both] = ["Node /c found only in right tree…", "Node  found in both trees…"];
  testRows(() => variables, [
    ["zoon snapshot --data $KEPT/first", 0, "…data = YmVl…"],
    ["zoon snapshot --json $KEPT/first", 0, "[1,0,{…"],
    ["zoon snapshot --sizes $KEPT/first /a", 0, " /a |    children: 1 |    data: 6"],
    [`${compare} -b 1 -n 99`, 0, `…larger than 1 bytes … larger than 99. | …${both}${onlyRight}`],
    [`${compare} -b 99 -n 0`, 0, `…${both}${onlyRight}`],
    [`${compare} -b 99 -n 99 -d`, 0, "…Comparing /a to /a | same | Filtered node /a …"],
    [`echo / | ${compare} -b 99 -n 99 -i`, 0, "…Current depth is 0…Filtered node /a …"],
  ]);
});

describe("txn-log", () => {
  const copy = "cp $KEPT/log.1 .;";
  testRows(() => variables, [
    [`${copy} zoon txn-log -r -y -v log.1`, 0, "…createSession…CRC FIXED - …with 1 fixed CRC error(s)"],
    [
      `${copy} zoon txn-log --chop --zxid 0x2 log.1; zoon txn-log log.1.chopped*`,
      0,
      "…EOF reached after 2 txns.",
    ],
    [
      `${copy} printf xxxx | dd of=log.1 bs=1 seek=24 conv=notrunc 2> out; zoon txn-log -r -y log.1`,
      0,
      "…Left out: …",
    ],
  ]);
});

describe("purge", () => {
  const five = "mkdir version-2; for n in 1 2 3 4 5; do cp $KEPT/first version-2/snapshot.$n; done;";
  const list = "echo version-2/*";
  testRows(() => variables, [
    [`${five} zoon purge . --keep 4; ${list}`, 0, "Removing file: …snapshot.1 | version-2/snapshot.2 …"],
    [`${five} zoon purge . --dry-run; ${list}`, 0, "Would remove file: … | version-2/snapshot.1 …"],
    [`${five} zoon purge . --older-than 1h; ${list}`, 0, "version-2/snapshot.1 …"],
  ]);
});

describe("recover-quorum", () => {
  const members = "for n in 1 2 3; do echo server.$n=127.0.0.1:$n:1$n; done > zoo.cfg";
  const survivor =
    `${members}; printf '%s\\n' dataDir=$PWD/d clientPort=4 initLimit=5 syncLimit=5 >> zoo.cfg; ` +
    "zoon backup restore $KEPT/first d > out; echo 1 > d/myid;";
  testRows(() => variables, [
    [`${survivor} zoon recover-quorum zoo.cfg --yes; grep -c ^server zoo.cfg`, 0, "… | 1"],
    ["zoon recover-quorum zoo.cfg --lost x", 2, "zoon: --lost…"],
  ]);
});
