/** The flags and the output that all `npm run bench:` commands have. */
import { Command } from "@commander-js/extra-typings";
import { readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { binary } from "../packaging/executable/build.ts";
import { bin, root } from "../packaging/repository.ts";
import { runProcess } from "../test/kit/processes/process.ts";
import { withSection } from "../test/kit/doc_section.ts";
import { readmeFile, readmeWithHeadline } from "./headline.ts";
import { Rig, type RigOptions } from "./rig.ts";

/** What a command found. */
export interface BenchReport {
  /**
   * Markdown for each page of docs/ that has a section for it. "PAGE#PART" is for a section of that part
   * alone. The page "" is only printed.
   */
  readonly pages: Readonly<Record<string, string>>;
  /** Everything, for `--json`. */
  readonly figures: unknown;
}

/**
 * @param name Of its npm script, and of its sections in the docs.
 * @param parts What `--only` may name.
 * @param ownParts The parts whose tables say how they were measured, so that `--write` can update them alone.
 */
export function benchCommand(
  name: string,
  about: string,
  parts: readonly string[] = [],
  ownParts: readonly string[] = [],
) {
  const command = new Command(name).usage("[-- options]").description(about)
    .option("--quick", "short measurements and fewer of them")
    .option("--binary <file>", "Zoon's executable, which is not built again", binary)
    .option("--dir <dir>", "parent of the data directories; it should be on a real disk", tmpdir())
    .option("--json", "print one JSON object; progress goes to stderr")
    .option("--write", "also update the tables of this command in docs/ and README.md, if it has any");
  if (parts.length === 0) return command;
  const withWrite = ownParts.length === 0 ? "not with --write" : `with --write only ${ownParts.join(", ")}`;
  command.option("--only <parts>", `some of ${parts.join(", ")}; ${withWrite}`, (text) => {
    const named = text.split(",");
    const allowed = process.argv.includes("--write") ? ownParts : parts;
    if (named.every((part) => allowed.includes(part))) return named;
    return command.help({ error: true });
  });
  return command;
}

/** Measures, prints the report and ends the process. */
export async function runBench(
  name: string,
  options: RigOptions & { readonly write?: true },
  measure: (rig: Rig) => Promise<BenchReport>,
): Promise<never> {
  try {
    const { pages, figures } = await measure(new Rig(options));
    console.log(
      options.json
        ? JSON.stringify({ event: name, figures }, null, 2)
        : `\n${Object.values(pages).join("\n\n")}`,
    );
    for (const [key, text] of Object.entries(pages).filter(([key]) => options.write && key !== "")) {
      const [page, ...part] = key.split("#");
      const file = join(root, "docs", page);
      writeFileSync(file, withSection(readFileSync(file, "utf8"), [name, ...part].join(" "), text));
      await runProcess([bin("deno"), "fmt", "--quiet", file], { cwd: root, output: "inherit" });
      if (page === "performance.md") writeFileSync(readmeFile, readmeWithHeadline());
    }
    process.exit(0);
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exit(1);
  }
}
