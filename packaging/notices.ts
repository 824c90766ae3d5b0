/** The notices of everything in the executable that others made. Each file of a release has them. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import manifest from "../package.json";
import { root } from "./repository.ts";
import { bundledPackages, type Part, partOf, runtimeParts } from "./parts_list.ts";

export const noticesName = "NOTICES.txt";

/** Debian and Ubuntu, on which releases are made, have this file. */
const lgplFile = "/usr/share/common-licenses/LGPL-2.1";

let known: Promise<string> | undefined;

export function noticesText(): Promise<string> {
  return known ??= bundledPackages().then((folders) => {
    const lgpl = existsSync(lgplFile)
      ? readFileSync(lgplFile, "utf8")
      : "https://www.gnu.org/licenses/lgpl-2.1.txt";
    return [
      `Zoon ${manifest.version} is under the Apache License 2.0. Its executable also contains the work of others.\n`,
      bunSection(),
      ...runtimeParts.map(librarySection),
      section("Modules for browsers that Bun's bundler contains", runtimeLicense("polyfills")),
      ...folders.map(packageSection),
      section("GNU Lesser General Public License, version 2.1", lgpl),
    ].join("\n");
  });
}

function bunSection(): string {
  const bun = partOf("node_modules/bun", "platform");
  return section(
    titleOf(bun),
    `The executable is the runtime Bun with Zoon's code appended. The libraries that Bun contains follow this section.
Bun's own list of them is at https://github.com/oven-sh/bun/blob/bun-v${bun.version}/LICENSE.md

JavaScriptCore and TinyCC are under the GNU Lesser General Public License, which is at the end of this file. You may
run Zoon with changed versions of them. Build Bun with your versions, as Bun's list describes. Then, in Zoon's
sources, "bun cli/main.ts" runs Zoon, and "bun packaging/executable/build.ts" makes an executable with that Bun.

${mitNotice(bun)}`,
  );
}

/** Licences that need no notice of their own, and what is said instead. */
const sharedLicenses: Readonly<Record<string, string>> = {
  "Apache-2.0": "The text of this licence is in Zoon's file LICENSE.",
  "LGPL-2.1-or-later": "The text of this licence is at the end of this file.",
  "MPL-2.0": "The text of this licence is at https://mozilla.org/MPL/2.0/, and with the sources.",
  "CC0-1.0": "It is in the public domain.",
  blessing: "It is in the public domain.",
};

/** @throws If the library needs a notice and runtime_licenses/ has none. */
function librarySection(part: Part): string {
  const notice = sharedLicenses[part.licenses[0].expression] ?? runtimeLicense(part.name);
  return section(titleOf(part), `Source: ${part.externalReferences![0].url}\n\n${notice}`);
}

function runtimeLicense(name: string): string {
  return readFileSync(join(import.meta.dir, "runtime_licenses", `${name}.txt`), "utf8");
}

/** For a package that names its licence, but has no file with it. @throws If that is not MIT. */
function mitNotice({ name, licenses: [{ expression }] }: Part): string {
  if (expression !== "MIT") {
    throw new Error(`${name} is under ${expression}, and has no file with that licence`);
  }
  return `Copyright (c) the authors of ${name}\n\n${runtimeLicense("MIT")}`;
}

function packageSection(folder: string): string {
  const names = readdirSync(join(root, folder)).filter((name) =>
    /^(?:licen[cs]e|copying|(?:copyright)?notice)/i.test(name)
  );
  const texts = names.map((name) => readFileSync(join(root, folder, name), "utf8").trim());
  const part = partOf(folder, "library");
  return section(titleOf(part), texts.join("\n\n") || mitNotice(part));
}

function titleOf({ name, version, licenses: [{ expression }] }: Part): string {
  return `${[name, version ?? []].flat().join(" ")} (${expression})`;
}

function section(title: string, text: string): string {
  return `${"=".repeat(80)}\n${title}\n\n${text.trimEnd()}\n`;
}

if (import.meta.main) await Bun.write(Bun.stdout, await noticesText());
