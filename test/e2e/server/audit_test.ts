/** The audit log of the executable. The expected fields are what Apache 3.9.5 wrote for the same commands. */
import { expect, test } from "bun:test";
import { connect } from "../../../mod.ts";
import { runProcessSync } from "../../kit/processes/process.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { startZoon, zoonBinary } from "../../kit/processes/zoon.ts";

const script = `addauth digest bob:secret
create /a x
create /a y
create -e /a/e z
create -s /a/s z auth::cdrwa
set /a q
set -v 9 /a q
setAcl /a world:anyone:cdrwa
delete /nope
create -c /c
`;

test("each change is logged with who asked for it, from where, and whether it was done", async () => {
  const server = startZoon([
    ...["server", "--client-port", "0", "--data-dir", makeTempPath(), "--log-level", "error"],
    ...["--set", "audit.enable=true"],
  ]);
  const [, address] = await server.line(/^ready standalone (\S+)/m);
  runProcessSync([zoonBinary, "shell", "--keep-going", "-s", address], { input: script });
  const zk = await connect(address);
  await zk.multi().create("/m1", "a").setData("/a", "b").commit();
  await zk.multi().create("/m2", "a").delete("/nope").commit().catch(() => {});
  await zk.close();

  const lines = () => server.err.split("\n").filter((line) => line.includes(" audit: "));
  await until("the last line", () => lines().find((line) => line.includes("multiOperation")));
  expect(lines().map((line) => line.slice(line.indexOf("operation=")))).toEqual([
    "operation=create\tznode=/a\tznode_type=persistent\tresult=success",
    "operation=create\tznode=/a\tznode_type=persistent\tresult=failure",
    "operation=create\tznode=/a/e\tznode_type=ephemeral\tresult=success",
    "operation=create\tznode=/a/s0000000001\tznode_type=persistent_sequential\tresult=success",
    "operation=setData\tznode=/a\tresult=success",
    "operation=setData\tznode=/a\tresult=failure",
    "operation=setAcl\tznode=/a\tacl=world:anyone:cdrwa\tresult=success",
    "operation=delete\tznode=/nope\tresult=failure",
    "operation=create\tznode=/c\tznode_type=container\tresult=success",
    "operation=create\tznode=/m1\tznode_type=persistent\tresult=success",
    "operation=setData\tznode=/a\tresult=success",
    "operation=multiOperation\tresult=failure",
  ]);
  expect(lines()[0]).toMatch(/ audit: session=0x[0-9a-f]+\tuser=127\.0\.0\.1,bob\tip=127\.0\.0\.1\t/);
  expect(server.err).not.toContain("secret");
  await server.stop();
});
