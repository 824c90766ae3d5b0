/**
 * One attribute, such as `CN=ada`. Escaped characters must be replaced before, so a character that needs a
 * backslash is wrong.
 */
const attribute =
  /^(?:(?:CN|C|L|ST|STREET|O|OU|UID|DC)=(?! )[^,=+<>#;"\\]*|[0-9.]*[0-9]\.[0-9]+=#[0-9a-f]+)$/;

/**
 * @returns True if a text has the form of a certificate's subject as Java writes it: see
 *   `tls/certificate.ts`.
 */
export function isCertificateSubject(text: string): boolean {
  // Clients can send subjects of up to a megabyte. A single regex over the whole text could take seconds.
  return text.replace(/\\./g, "_").split(/[,+]/).every((part) => attribute.test(part));
}
