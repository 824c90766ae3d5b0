/** Commands without a terminal, as under cron or at the end of a pipe. */
import { testRows } from "../flag_rows.ts";
import { useShellFixture } from "../shell_harness.ts";

const fixture = useShellFixture();

const writeJob = `echo 'echo "$0 got $1"; exit 7' >job; chmod +x job`;
const zkCli = "zoon shell --as-zkcli";
/** Lines 1 to 17 have 1 MB each. */
const longScript =
  `{ echo ls /zookeeper; for n in $(seq 17); do printf 'ls /zookeeper/quota%1000000s\\n' ''; done; ` +
  "echo redo 17; echo redo 0; }";
const dropped = "Line 0 is no longer in the history, which keeps the newest 16 MB…";

testRows(() => ({ ZOON_SERVER: fixture.server.address }), [
  [`${writeJob}; zoon lock -q /l -- ./job 'a  $b'`, 7, "./job got a  $b"],
  [`${writeJob}; mkdir bin; mv job bin; PATH=$PWD/bin:$PATH zoon lock -q /l -- job a`, 7, "…/bin/job got a"],
  [
    `printf 'create /a\\ncreate /b\\n' | zoon shell; ${zkCli} rmr /a /b; zoon shell ls /b; zoon shell ls /a`,
    1,
    "… | [] | Node does not exist: /a…",
  ],
  [`zoon shell create /c; ${zkCli} rmr /c ""; zoon shell ls /c`, 1, "… | Node does not exist: /c…"],
  [`${longScript} | zoon shell`, 2, `… | [] | ${dropped} | Stopped at line 20: redo 0`],
  [`${longScript} | ${zkCli}`, 1, `… | [] | ${dropped}`],
  [`${longScript} | zoon shell -f -`, 0, "… | [] | [config, quota]"],
]);
