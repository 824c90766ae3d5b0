/**
 * Stock clients on a Zoon server that has lost its quorum. Apache's shell with -r and kazoo with read_only
 * can read, cannot write, and can write once there is a quorum again.
 */
import { afterAll, beforeAll, test } from "bun:test";
import { LoneSurvivor } from "../kit/processes/lone_survivor.ts";
import { startProcess } from "../kit/processes/process.ts";
import { WireSession } from "../wire/session.ts";
import { apacheProgram, ensureKazoo } from "./client_programs.ts";

let survivor: LoneSurvivor;

beforeAll(async () => {
  survivor = await LoneSurvivor.start();
  const session = await WireSession.open(survivor.member);
  await session.create("/ro", { data: "first" });
  await session.close();
});

afterAll(async () => {
  await survivor?.ensemble.destroy();
});

/** Runs a client that is told what to do line by line, and is waited for by what it prints. */
function converse(command: readonly string[]) {
  const client = startProcess(command, { keepsInputOpen: true });
  const heardUpTo = { out: 0, err: 0 };
  return {
    say: (...lines: string[]) => client.child.stdin!.write(lines.map((line) => `${line}\n`).join("")),
    async heard(pattern: RegExp, stream: "out" | "err" = "out") {
      const look = () => pattern.exec(client[stream].slice(heardUpTo[stream])) ?? undefined;
      const match = await client.until(`${pattern}`, look);
      heardUpTo[stream] += match.index + match[0].length;
    },
    [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
  };
}

test("Apache's shell with -r", async () => {
  await survivor.partition();
  const shell = apacheProgram("3.10", "org.apache.zookeeper.ZooKeeperMain");
  await using zkCli = converse([...shell, "-r", "-server", survivor.ensemble.connectString]);
  await zkCli.heard(/state:ConnectedReadOnly/);
  zkCli.say("get /ro", "set /ro second", "get -w /ro");
  await zkCli.heard(/\bfirst$/m);
  await zkCli.heard(/Not a read-only call: \/ro/, "err");
  await zkCli.heard(/\bfirst$/m);
  await survivor.heal();
  await zkCli.heard(/state:SyncConnected/);
  zkCli.say("set /ro second");
  // Another thread prints the event, so an answer could come before it.
  await zkCli.heard(/type:NodeDataChanged path:\/ro/);
  zkCli.say("get /ro");
  await zkCli.heard(/\bsecond$/m);
});

const kazooProgram = `
import sys
from kazoo.client import KazooClient
from kazoo.exceptions import NotReadOnlyCallError
client = KazooClient(hosts=sys.argv[1], read_only=True, timeout=20, randomize_hosts=False)
client.start(timeout=60)
print("state", client.client_state, flush=True)
print("data", client.get("/ro")[0].decode(), flush=True)
try:
    client.set("/ro", b"third")
except NotReadOnlyCallError:
    print("refused", flush=True)
sys.stdin.readline()
client.retry.max_tries = -1
def write():
    client.set("/ro", b"third")
client.retry(write)
print("state", client.client_state, client.get("/ro")[0].decode(), flush=True)
client.stop()
`;

test("kazoo with read_only", async () => {
  await survivor.partition();
  await using kazoo = converse([ensureKazoo(), "-c", kazooProgram, survivor.member.address]);
  await kazoo.heard(/state CONNECTED_RO/);
  await kazoo.heard(/data second/);
  await kazoo.heard(/refused/);
  await survivor.heal();
  kazoo.say("go on");
  await kazoo.heard(/state CONNECTED third/);
});
