/**
 * Finds the control group of this process for one resource.
 *
 * @param read Returns the text of a file; "" if it is missing.
 * @returns The directories of the group and of those above it, whose limits also apply. Some may not exist.
 */
export function findCgroup(
  controller: "cpu" | "memory",
  read: (path: string) => string,
): { readonly version: 1 | 2; readonly directories: readonly string[] } {
  const groups = read("/proc/self/cgroup");
  const version1 = new RegExp(`^\\d+:(?:[^:]*,)?${controller}(?:,[^:]*)?:(.*)$`, "m").exec(groups)?.[1];
  // In a container the group's own directory is often mounted as the root.
  const directories = [version1 === undefined ? "/sys/fs/cgroup" : `/sys/fs/cgroup/${controller}`];
  for (const name of (version1 ?? /^0::(.*)$/m.exec(groups)?.[1] ?? "").split("/")) {
    if (name !== "") directories.push(`${directories.at(-1)}/${name}`);
  }
  return { version: version1 === undefined ? 2 : 1, directories };
}
