/**
 * Builds the page from web/. This is a macro: the bundler runs it and puts its result into the executable.
 * When zoon runs from source, it runs when the console starts.
 */
import { join } from "node:path";

/** The page's script and style sheet, minified. */
export interface PageBundle {
  readonly script: string;
  readonly style: string;
}

/** @throws {Error} If bundling fails. The error contains the bundler's messages. */
export function bundlePage(): PageBundle {
  return { script: bundle("main.tsx"), style: bundle("style.css") };
}

function bundle(name: string): string {
  // Bundle in a separate process: a macro cannot call the bundler, which is waiting for the macro.
  const { success, stdout, stderr } = Bun.spawnSync([
    process.execPath,
    ...["build", "--minify", "--target=browser", "--define", 'process.env.NODE_ENV="production"'],
    join(import.meta.dir, "web", name),
  ]);
  if (!success) throw new Error(`the console's page cannot be built:\n${stderr.toString()}`);
  return stdout.toString();
}
