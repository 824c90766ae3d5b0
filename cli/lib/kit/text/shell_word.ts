/** Quotes a word for this system's shell, if it needs quotes. */
export function quoteForShell(text: string): string {
  if (process.platform === "win32") {
    return /^[\w./\\@+=:-]+$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`;
  }
  return /^[\w./@%+=:,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
