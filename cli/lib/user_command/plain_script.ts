/**
 * The kernel refuses a script without a `#!` line, with ENOEXEC. The execvp(3) of glibc then hands the script
 * to `sh`. The runtime and musl do not.
 *
 * @returns A command in which `sh` runs that script, with the same process id.
 */
export function wrapInShell(words: readonly string[]): string[] {
  return ["/bin/sh", "-c", 'exec "$@"', "sh", ...words];
}
