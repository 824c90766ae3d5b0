/** The console's page and its files, ready to be sent. */
import { gzipSync } from "node:zlib";
import { bundlePage } from "./bundle_page.ts" with { type: "macro" };

/** Headers of every response. `default-src 'self'` also forbids scripts and styles inside the page. */
export const safeHeaders: Readonly<Record<string, string>> = {
  "content-security-policy":
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; object-src 'none'",
  "x-content-type-options": "nosniff",
  "x-frame-options": "DENY",
  "referrer-policy": "no-referrer",
  "cross-origin-resource-policy": "same-origin",
  "cross-origin-opener-policy": "same-origin",
  "cache-control": "no-store",
};

const icon =
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="4" ` +
  `fill="#176b52"/><path d="M4.5 4.5h7l-7 7h7" fill="none" stroke="#fff" stroke-width="2" ` +
  `stroke-linecap="round" stroke-linejoin="round"/></svg>`;

interface PageFile {
  readonly type: string;
  readonly plain: Uint8Array<ArrayBuffer>;
  readonly gzip: Uint8Array<ArrayBuffer>;
}

export class PageFiles {
  readonly #files: ReadonlyMap<string, PageFile>;

  /** @param token The token to embed in the page. The page sends it back with each POST. */
  constructor(token: string) {
    const { script, style } = bundlePage();
    this.#files = new Map([
      ["/", buildPageFile("text/html; charset=utf-8", renderHtml(token))],
      ["/console.js", buildPageFile("text/javascript; charset=utf-8", script)],
      ["/console.css", buildPageFile("text/css; charset=utf-8", style)],
      ["/icon.svg", buildPageFile("image/svg+xml", icon)],
    ]);
  }

  /** @returns A response with the file at `path`; null if there is no such file. */
  answer(path: string, acceptsGzip: boolean): Response | null {
    const file = this.#files.get(path);
    if (file === undefined) return null;
    const headers = { ...safeHeaders, "content-type": file.type };
    return acceptsGzip
      ? new Response(file.gzip, { headers: { ...headers, "content-encoding": "gzip" } })
      : new Response(file.plain, { headers });
  }
}

function buildPageFile(type: string, text: string): PageFile {
  const plain = new TextEncoder().encode(text);
  return { type, plain, gzip: new Uint8Array(gzipSync(plain, { level: 9 })) };
}

/**
 * The top bar is part of the HTML, so that it shows before the script runs.
 * @param token Base64url, so it needs no escapes.
 */
function renderHtml(token: string): string {
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta name="zoon-token" content="${token}">
<title>Zoon console</title>
<link rel="icon" href="/icon.svg">
<link rel="stylesheet" href="/console.css">
<script type="module" src="/console.js"></script>
<body><header><span class="brand"><img src="/icon.svg" alt=""> Zoon</span><nav></nav></header>
<noscript>The console needs JavaScript.</noscript></body>
</html>
`;
}
