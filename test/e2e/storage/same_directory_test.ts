/** `dataDir` and `dataLogDir` as two names of one directory. */
import { expect, test } from "bun:test";
import { unshare } from "../../kit/processes/namespaces.ts";
import { startProcess } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { zoonBinary } from "../../kit/processes/zoon.ts";

const script = `
printf '%s\\n' "dataDir=$PWD/data" "dataLogDir=$PWD/log" clientPort=2181 > zoo.cfg
serve() { "$ZOON" server zoo.cfg > ready & until grep -qs ^ready ready; do kill -0 $!; sleep 0.05; done; }
stop() { kill $!; wait $!; rm ready; }
serve; "$ZOON" shell -s 127.0.0.1 create /a saved; stop
serve; "$ZOON" backup save zoo.cfg backup; "$ZOON" shell -s 127.0.0.1 set /a later; stop
"$ZOON" doctor zoo.cfg | grep -c 'does not start' || true
"$ZOON" purge log data
"$ZOON" backup restore --move-old backup zoo.cfg
serve; "$ZOON" shell -s 127.0.0.1 get /a; stop`;

test.skipIf(process.platform !== "linux").each([
  ["one volume that is mounted twice", "mkdir data log; mount --bind data log"],
  ["a link to a directory that the server creates", "ln -s data log"],
])("%s survives restarts, doctor, purge and a restore", async (_name, prepare) => {
  const { out } = await startProcess(
    [...unshare("--mount", "--net"), "sh", "-ec", `ip link set lo up; ${prepare}; ${script}`],
    { cwd: makeTempDir(), env: { ZOON: zoonBinary }, ownGroup: true, mustSucceed: true },
  ).ended;
  expect(out).toContain("\n0\n");
  expect(out).toEndWith("\nsaved\n");
});
