import { expect } from "bun:test";
import { join } from "node:path";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { startProcess } from "../../kit/processes/process.ts";

async function ports(count: number): Promise<number[]> {
  const found: number[] = [];
  while (found.length < count) found.push(await freePort());
  return found;
}

slowTest("processes that run at the same time get different ports", async () => {
  const module = JSON.stringify(join(import.meta.dir, "../../../src/local_ensemble/free_port.ts"));
  const program = `import { freePort } from ${module};
    const ports = [];
    while (ports.length < 150) ports.push(await freePort());
    console.log(JSON.stringify(ports));
    process.stdin.resume();`;
  const other = startProcess([process.execPath, "-e", program], { keepsInputOpen: true });
  const theirs = JSON.parse((await other.line(/.+/))[0]) as number[];
  const ours = await ports(900);
  await other.kill();
  expect(new Set([...theirs, ...ours]).size).toBe(theirs.length + ours.length);
});
