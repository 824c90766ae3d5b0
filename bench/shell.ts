/** Times `zoon shell` and Apache's shell as a script calls them, on the same server. */
import { connect } from "../mod.ts";
import { ensureApache } from "../test/interop/apache_install.ts";
import { runProcess } from "../test/kit/processes/process.ts";
import { alternate } from "./load.ts";
import type { Row } from "./ratio_table.ts";
import type { Rig } from "./rig.ts";
import { apacheVersion, startServer } from "./servers.ts";

const path = "/shell";
const value = "x".repeat(100);
const sets = 1000;

/** @throws {Error} If a shell fails, or has not done its work. */
export async function shellRows(rig: Rig): Promise<Row[]> {
  rig.say("shells");
  await using server = await startServer(rig, "zoon", { flags: [] });
  await using client = await connect(server.address);
  await client.create(path, value);
  const { classpath } = ensureApache(apacheVersion);
  const shells = [
    [rig.binary, "shell", "-s", server.address],
    // zkCli.sh starts this class with this heap. The script itself does not come with the jars.
    ["java", "-Xmx256m", "-cp", classpath, "org.apache.zookeeper.ZooKeeperMain", "-server", server.address],
  ];

  const timeGet = async (shell: string[]) => {
    const { ms, out } = await timeProcess([...shell, "get", path]);
    if (!out.includes(value)) throw new Error(`${shell[0]} did not print the data of ${path}: ${out}`);
    return ms;
  };
  const timeSets = async (shell: string[]) => {
    const before = await client.exists(path);
    const { ms } = await timeProcess(shell, `set ${path} ${value}\n`.repeat(sets) + "quit\n");
    const done = (await client.exists(path))!.version - before!.version;
    if (done !== sets) throw new Error(`${shell[0]} made ${done} of ${sets} sets`);
    return ms;
  };
  const measures = { "shell: one get, ms": timeGet, "shell: a piped script of 1,000 sets, ms": timeSets };
  const rows: Row[] = [];
  for (const [measure, time] of Object.entries(measures)) {
    // Warms up the server and the page cache.
    await alternate(shells, 1, time);
    rows.push({ measure, values: await alternate(shells, rig.quick ? 2 : 5, time) });
  }
  return rows;
}

async function timeProcess(command: readonly string[], input?: string) {
  const beganMs = performance.now();
  const { out } = await runProcess(command, { input, mustSucceed: true });
  return { ms: performance.now() - beganMs, out };
}
