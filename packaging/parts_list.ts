/** The list of everything in the executable that others made, in the format CycloneDX 1.6. */
import { join } from "node:path";
import lock from "../package-lock.json";
import manifest from "../package.json";
import { mainFile } from "./executable/build.ts";
import { root } from "./repository.ts";

export interface Part {
  readonly type: "library" | "platform";
  readonly name: string;
  readonly version?: string;
  readonly purl?: string;
  /** An expression of SPDX. */
  readonly licenses: readonly [{ readonly expression: string }];
  readonly externalReferences?: readonly [{ readonly type: "vcs"; readonly url: string }];
}

/**
 * The works in Bun: name, licence, source, and the key of its version in `process.versions`. Many are not
 * linked: Bun has code that is derived from them, which needs their notice, but has no version. The notices
 * are in runtime_licenses/. At an upgrade of Bun, compare both with
 * node_modules/bun-types/docs/project/license.mdx.
 */
const partsOfBun = [
  ["JavaScriptCore", "LGPL-2.0-or-later AND BSD-2-Clause", "oven-sh/WebKit", "webkit"],
  ["TinyCC", "LGPL-2.1-or-later", "oven-sh/tinycc", "tinycc"],
  ["BoringSSL", "Apache-2.0 AND OpenSSL AND ISC", "oven-sh/boringssl", "boringssl"],
  ["Brotli", "MIT", "google/brotli"],
  ["c-ares", "MIT", "c-ares/c-ares"],
  ["esbuild", "MIT", "evanw/esbuild"],
  ["HdrHistogram_c", "CC0-1.0", "HdrHistogram/HdrHistogram_c"],
  ["Highway", "Apache-2.0", "google/highway"],
  ["ICU", "Unicode-3.0", "unicode-org/icu", "icu"],
  ["libarchive", "BSD-2-Clause", "libarchive/libarchive"],
  ["libbase64", "BSD-2-Clause", "aklomp/base64"],
  ["libdeflate", "MIT", "ebiggers/libdeflate"],
  ["libjpeg-turbo", "IJG AND BSD-3-Clause AND Zlib", "libjpeg-turbo/libjpeg-turbo"],
  ["libspng", "BSD-2-Clause AND libpng-2.0", "randy408/libspng"],
  ["libuv", "MIT", "libuv/libuv"],
  ["libwebp", "BSD-3-Clause", "webmproject/libwebp"],
  ["Lightning CSS", "MPL-2.0", "parcel-bundler/lightningcss"],
  ["llhttp", "MIT", "nodejs/llhttp"],
  ["lol-html", "BSD-3-Clause", "cloudflare/lol-html", "lolhtml"],
  ["ls-hpack", "MIT", "litespeedtech/ls-hpack"],
  ["ls-qpack", "MIT", "litespeedtech/ls-qpack"],
  ["lsquic", "MIT AND BSD-3-Clause", "litespeedtech/lsquic"],
  ["mimalloc", "MIT", "microsoft/mimalloc"],
  ["Node.js", "MIT", "nodejs/node"],
  ["picohttpparser", "MIT", "h2o/picohttpparser"],
  ["rcedit", "MIT", "electron/rcedit"],
  ["Servo", "MPL-2.0", "servo/servo"],
  ["simdutf", "Apache-2.0", "simdutf/simdutf"],
  ["SQLite", "blessing", "sqlite/sqlite", "sqlite"],
  ["stb_image", "MIT", "nothings/stb"],
  ["TigerBeetle", "Apache-2.0", "tigerbeetle/tigerbeetle"],
  ["uSockets", "Apache-2.0", "uNetworking/uSockets", "usockets"],
  ["uWebSockets", "Apache-2.0", "uNetworking/uWebSockets"],
  ["xxHash", "BSD-2-Clause", "Cyan4973/xxHash"],
  ["zlib-ng", "Zlib", "zlib-ng/zlib-ng"],
  ["Zstandard", "BSD-3-Clause", "facebook/zstd"],
  // Type declarations, for Bun's own type checker. `--trim` leaves them in the executables for Windows.
  ["TypeScript", "Apache-2.0", "microsoft/TypeScript", "typescript"],
  ["types-node", "MIT", "DefinitelyTyped/DefinitelyTyped"],
  ["undici-types", "MIT", "nodejs/undici"],
  ["expect-type", "Apache-2.0", "mmkal/expect-type"],
  ["jest-mock", "MIT", "jestjs/jest"],
  ["vitest-spy", "MIT", "vitest-dev/vitest"],
] as const;

/** What the runtime contains. The pinned Bun runs this, so its versions are those of the executable. */
export const runtimeParts: readonly Part[] = partsOfBun.map(([name, expression, source, key = ""]) => ({
  type: "library",
  name,
  version: process.versions[key],
  licenses: [{ expression }],
  externalReferences: [{ type: "vcs", url: `https://github.com/${source}` }],
}));

const locked: Readonly<Record<string, { version?: string; license?: string }>> = lock.packages;

/** @param folder Where npm installs the package, such as `node_modules/zod`. */
export function partOf(folder: string, type: Part["type"]): Part {
  const { version, license } = locked[folder] ?? {};
  if (version === undefined || license === undefined) {
    throw new Error(`package-lock.json has no version or licence of ${folder}`);
  }
  const name = folder.slice(folder.lastIndexOf("node_modules/") + "node_modules/".length);
  const purl = `pkg:npm/${name.replace("@", "%40")}@${version}`;
  return { type, name, version, purl, licenses: [{ expression: license }] };
}

/** @returns Paths of all files that are bundled with `entry`. */
async function sourcesOf(entry: string): Promise<readonly string[]> {
  const { outputs } = await Bun.build({ entrypoints: [entry], target: "bun", sourcemap: "external" });
  const map = outputs.find(({ kind }) => kind === "sourcemap");
  if (map === undefined) throw new Error(`the bundle of ${entry} has no source map`);
  return JSON.parse(await map.text()).sources;
}

/** @returns The folders of the packages whose files are in the bundle, by the paths of its source map. */
export async function bundledPackages(): Promise<string[]> {
  const folders = new Set<string>();
  for (const entry of [mainFile, join(root, "cli", "console", "web", "main.tsx")]) {
    for (const source of await sourcesOf(entry)) {
      const folder = /node_modules\/(?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/]+/.exec(source);
      if (folder !== null) folders.add(folder[0]);
    }
  }
  return [...folders].sort();
}

/** @returns The runtime with what it contains, and the bundled packages. */
export async function partsList(): Promise<object> {
  const libraries = (await bundledPackages()).map((folder) => partOf(folder, "library"));
  return {
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    version: 1,
    metadata: {
      component: {
        type: "application",
        name: manifest.name,
        version: manifest.version,
        licenses: [{ license: { id: manifest.license } }],
      },
    },
    components: [partOf("node_modules/bun", "platform"), ...runtimeParts, ...libraries],
  };
}
