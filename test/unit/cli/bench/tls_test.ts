/** What the reports say about TLS. */
import { expect, spyOn, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import * as clientTls from "../../../../cli/lib/connect/client_tls.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { runInVirtualTime, runModelled, serverA, serverB } from "./_modelled_run.ts";

async function run(words: string, tls: boolean): Promise<string> {
  using _tls = spyOn(clientTls, "getClientTls").mockReturnValue(tls ? {} : undefined);
  return (await runModelled(`${words} -s ${serverA} --duration 1s`)).out;
}

/** @param tls Undefined for the file of a release that did not save it. */
async function saveRun(tls: boolean | undefined): Promise<string> {
  const report = JSON.parse(await run("--mix get --json", tls === true));
  if (tls === undefined) delete report.clusters[0].tls;
  // Rates that vary this much allow no verdict.
  report.results[0].ratesPerSecond = [500, 4000, 600, 3000, 2000];
  const file = makeTempPath();
  writeFileSync(file, JSON.stringify(report));
  return file;
}

test.each(["--mix get", "--keys 10,20", `--against ${serverB} --rounds 3`, "check --load s"])(
  "each form of the report of %s says if it used TLS",
  async (words) => {
    for (const tls of [true, false]) {
      const page = makeTempPath();
      const texts = [await run(`${words} --html ${page}`, tls), readFileSync(page, "utf8")];
      if (!words.startsWith("check")) {
        texts.push(await run(`${words} --markdown`, tls));
        const [titles, row] = (await run(`${words} --csv`, tls)).split("\n");
        expect([titles.endsWith(",tls"), row.endsWith(",true")]).toEqual([tls, tls]);
      }
      for (const text of texts) expect(text.includes(" over TLS")).toBe(tls);
      expect(JSON.parse(await run(`${words} --json`, tls)).clusters[0].tls).toBe(tls);
    }
  },
);

test.each([
  [false, true, "A (no TLS)", "B (TLS)", false],
  [undefined, true, "A (TLS not recorded)", "B (TLS)", false],
  [undefined, false, "A (/", "B (/", true],
  [true, true, "A (/", "B (/", true],
])("compare names runs with TLS %p and %p", async (a, b, nameA, nameB, advisesAgainst) => {
  const { out } = await runInVirtualTime(
    `compare ${await saveRun(a)} ${await saveRun(b)} --fail-if-slower 10%`,
  );
  const text = out.replaceAll("\n", " ");
  for (const part of [nameA, nameB, "Measure both with a longer --duration"]) expect(text).toContain(part);
  expect(text.includes("--against")).toBe(advisesAgainst);
});
