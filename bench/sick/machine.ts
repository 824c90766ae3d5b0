/** Makes a real server sick: strace slows its disk, and nftables block its ports. */
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, readlinkSync } from "node:fs";
import { textOf } from "../../cli/kit/process/port_owner.ts";
import { until } from "../../test/wire/until.ts";
import { startChild } from "../rig.ts";

/** Names the network namespace in which the benchmark was started. */
const outerVariable = "ZOON_BENCH_OUTER_NETWORK";

const namespace = () => readlinkSync("/proc/self/ns/net");
const isInOwnNetwork = () => (process.env[outerVariable] ?? namespace()) !== namespace();

/** Continues this program in a new network namespace, so that its firewall rules touch nothing else. */
export function enterOwnNetwork(): void {
  const missing = ["unshare", "ip", "nft", "strace"].filter((tool) => Bun.which(tool) === null);
  if (missing.length > 0) {
    console.error(
      `Not in the PATH: ${missing.join(", ")}. This needs Linux with iproute2, nftables and strace.`,
    );
    process.exit(1);
  }
  if (isInOwnNetwork()) return void execFileSync("ip", ["link", "set", "lo", "up"]);
  const env = { ...process.env, [outerVariable]: namespace() };
  const { status } = spawnSync("unshare", ["--map-root-user", "--net", ...process.argv], {
    stdio: "inherit",
    env,
  });
  process.exit(status ?? 1);
}

/** Drops packets until it is disposed. @param matches In the words of nftables, such as `tcp dport 2888`. */
export function dropPackets(...matches: string[]): Disposable {
  if (!isInOwnNetwork()) {
    throw new Error("Firewall rules are set only in the benchmark's own network namespace");
  }
  const rules = matches.map((match) => `${match} drop;`).join(" ");
  execFileSync("nft", [`table inet sick { chain input { type filter hook input priority 0; ${rules} }; }`]);
  return { [Symbol.dispose]: () => void execFileSync("nft", ["delete table inet sick"]) };
}

/** Makes each fsync of a process take longer, until the result is disposed. */
export async function delayFsyncs(pid: number, delayMs: number): Promise<Disposable> {
  const calls = "fsync,fdatasync";
  const flags = `-fqq -o /dev/null -p ${pid} -e trace=${calls} -e inject=${calls}:delay_enter=${delayMs}ms`;
  const strace = startChild(["strace", ...flags.split(" ")]).process;
  const isFree = (thread: string) => /^TracerPid:\s+0$/m.test(textOf(`/proc/${pid}/task/${thread}/status`));
  await until(
    "strace to attach",
    () => readdirSync(`/proc/${pid}/task`).some(isFree) ? undefined : true,
    10_000,
  );
  return { [Symbol.dispose]: () => strace.kill("SIGKILL") };
}
