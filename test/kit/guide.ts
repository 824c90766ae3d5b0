/** Lets a test follow the guide's own commands. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../packaging/repository.ts";

/** @returns The `sh` block of a page of the guide that contains this text. @throws Unless there is one. */
export function readShellBlock(page: string, text: string): string {
  const blocks = readFileSync(join(root, "docs/guide", page), "utf8").matchAll(/^( *)```sh\n(.*?)^\1```/gms)
    .map(([, , block]) => block).filter((block) => block.includes(text)).toArray();
  if (blocks.length !== 1) throw new Error(`${page} has ${blocks.length} blocks with ${text}`);
  return blocks[0];
}
