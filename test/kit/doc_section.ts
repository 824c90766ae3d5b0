/** Puts a table that a script has made into a page of the docs. */

const open = (name: string) => `<!-- ${name} -->`;
const close = (name: string) => `<!-- end of ${name} -->`;

/**
 * Replaces the text between the two markers of a section.
 *
 * @throws {Error} The document does not have both.
 */
export function withSection(document: string, name: string, text: string): string {
  const from = document.indexOf(open(name));
  const to = document.indexOf(close(name), from);
  if (from === -1 || to === -1) throw new Error(`There is no ${open(name)} with an end behind it`);
  return `${document.slice(0, from + open(name).length)}\n\n${text.trim()}\n\n${document.slice(to)}`;
}
