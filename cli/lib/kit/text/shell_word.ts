/** @returns A word as one types it in this system's shell: in quotes if it needs them. */
export function quoteForShell(text: string): string {
  if (process.platform === "win32") {
    return /^[\w./\\@+=:-]+$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`;
  }
  return /^[\w./@%+=:,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
