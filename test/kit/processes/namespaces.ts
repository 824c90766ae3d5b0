/** Commands that run another command in namespaces of its own. Linux only. */

/** Root needs no user namespace. In one it could not read a clone in another user's home, as under sudo. */
const isRoot = process.getuid?.() === 0;

/** @returns The words that start a command in new namespaces, such as `--net`. */
export function unshare(...namespaces: string[]): string[] {
  return ["unshare", ...isRoot ? [] : ["--map-root-user"], ...namespaces];
}

/** @returns The words that start a command in a namespace that {@link unshare} has made for a process. */
export function enterNamespace(pid: number, namespace: "--net" | "--mount"): string[] {
  return ["nsenter", `--target=${pid}`, namespace, ...isRoot ? [] : ["--user", "--preserve-credentials"]];
}
