/** A part of a PEM file, between `-----BEGIN label-----` and `-----END label-----`. */
export interface PemBlock {
  /** The block's type, such as `CERTIFICATE` or `PRIVATE KEY`. */
  readonly label: string;
  readonly text: string;
  /** The decoded content. Header lines, which old encrypted keys have, are left out. */
  readonly der: Uint8Array;
}

/**
 * The body may not have five hyphens in a row. So each search for an END line stops at the next BEGIN line,
 * and a file with many of these and no END is read only once.
 */
const block = /-----BEGIN ([A-Z0-9 ]+)-----([^-]*(?:-{1,4}[^-]+)*)-----END \1-----/g;

/** The header lines of a key that is encrypted in OpenSSL's old format. */
const headerLine = /(?:Proc-Type|DEK-Info):\s*[\w,-]+/g;

/**
 * Finds the blocks of a PEM text, in their order, and ignores what is around them. A text that has been in an
 * environment variable, in JSON or in YAML may be indented, or have blanks or a written `\n` for its line
 * ends. OpenSSL refuses those, so each block is written again.
 */
export function parsePemBlocks(file: string): PemBlock[] {
  return Array.from(file.replace(/\\+[rn]/g, "\n").matchAll(block), ([, label, body]) => {
    const der = decodePemBody(body.replace(headerLine, "").replace(/^\s*[A-Za-z-]+:.*$/gm, ""));
    return { label, text: toPem(label, der, body.match(headerLine) ?? []), der };
  });
}

/** @returns The DER bytes encoded as a PEM block. */
export function toPem(label: string, der: Uint8Array, headers: readonly string[] = []): string {
  const lines = der.toBase64().match(/.{1,64}/g) ?? [];
  const head = headers.length === 0 ? [] : [...headers, ""];
  return [`-----BEGIN ${label}-----`, ...head, ...lines, `-----END ${label}-----`, ""].join("\n");
}

/** @returns A PEM text reduced to its blocks, in the form that OpenSSL accepts. */
export function tidyPem(file: string): string {
  return parsePemBlocks(file).map(({ text }) => text).join("");
}

/** @returns The bytes of a block's body; an empty array if it is not base64. */
export function decodePemBody(text: string): Uint8Array {
  try {
    // Text that was copied from a web page can have blanks that are not ASCII.
    return Uint8Array.fromBase64(text.replace(/\s+/g, ""));
  } catch {
    return new Uint8Array();
  }
}
