/** Zoon serves every client of a crowd that does nothing wrong. The long form shows that Apache does, too. */
import { join } from "node:path";
import { expect, test } from "bun:test";
import { startProcess } from "../kit/processes/process.ts";
import { crowds } from "./crowds/crowds.ts";
import { slowCrowds } from "./crowds/slow_crowds.ts";
import { isLong } from "./long.ts";
import { flavors, target } from "./target.ts";

const main = join(import.meta.dir, "crowds", "main.ts");

for (const flavor of new Set([target, ...isLong ? flavors.slice(-1) : []])) {
  for (const [name, { about, isForZoonOnly }] of Object.entries(crowds)) {
    if ((isForZoonOnly && flavor !== "zoon") || (name in slowCrowds && !isLong)) continue;
    test(`${flavor}: ${about}`, async () => {
      const { out, err } = await startProcess([process.execPath, main, flavor, name], { ownGroup: true })
        .ended;
      expect(out, err).toBe(`${about}: served\n`);
    });
  }
}
