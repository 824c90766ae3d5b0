/**
 * Replaces this process by another program, which gets this process's environment.
 *
 * @param words The program's name, and its arguments.
 */
export function replaceProcess(path: string, words: readonly string[]): void {
  // The runtime ignores these signals, and the program would inherit that: a pipeline into `head` would never
  // end. A signal that has a handler gets its default action back instead.
  for (const signal of ["SIGPIPE", "SIGXFSZ"]) process.on(signal, () => {});
  process.execve?.(path, [...words], process.env as Record<string, string>);
}
