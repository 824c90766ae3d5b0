/** Machines on one private network, each with all ports to itself. They share the files. Linux only. */
import { writeFileSync } from "node:fs";
import { makeTempPath } from "./temporary.ts";
import { enterNamespace, unshare } from "./namespaces.ts";
import { runProcess, runProcessSync, startProcess } from "./process.ts";

/** True if this user may make such machines. */
export const canMakeMachines: boolean =
  ["unshare", "nsenter", "ip"].every((name) => Bun.which(name) !== null) &&
  runProcessSync([...unshare("--net", "--mount"), "ip", "link", "add", "lan", "type", "bridge"]).code === 0;

/** @returns For each host name, the words that start a command on that machine. */
export async function makeMachines(hosts: readonly string[]): Promise<string[][]> {
  const addressOf = (at: number) => `10.0.0.${at + 1}`;
  const hostsFile = makeTempPath();
  writeFileSync(
    hostsFile,
    `127.0.0.1 localhost\n${hosts.map((host, at) => `${addressOf(at)} ${host}\n`).join("")}`,
  );
  const hub = await holdNamespaces(unshare("--net"), "ip link add lan up type bridge");
  return await Promise.all(hosts.map(async (_, at) => {
    const pid = await holdNamespaces(
      [...enterNamespace(hub, "--net"), "unshare", "--net", "--mount"],
      `mount --bind '${hostsFile}' /etc/hosts && ip link set lo up`,
    );
    const machine = [...enterNamespace(pid, "--net"), "--mount"];
    for (
      const [place, words] of [
        [
          enterNamespace(hub, "--net"),
          `link add port${at} up master lan type veth peer name eth0 netns ${pid}`,
        ],
        [machine, `address add ${addressOf(at)}/24 dev eth0`],
        [machine, "link set eth0 up"],
      ] as const
    ) await runProcess([...place, "ip", ...words.split(" ")], { mustSucceed: true });
    return machine;
  }));
}

/** @returns A process that has run the script in new namespaces, and keeps them until the clean-up. */
async function holdNamespaces(command: readonly string[], script: string): Promise<number> {
  const holder = startProcess([...command, "sh", "-c", `${script} && echo made && exec sleep infinity`]);
  await holder.printed("made");
  return holder.pid;
}
