/** `test/e2e/cli/bench/bench_secrets_test.ts` tries each format of a report. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { readQuestion } from "../../../../cli/bench/question.ts";
import { buildParameters } from "../../../../cli/bench/result.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { runInVirtualTime, runModelled, serverA } from "./_modelled_run.ts";

test("the servers get a secret of --set or --vary, and the parameters and labels do not", () => {
  const set = ["ssl.keyStore.password=a=b", "ssl.keyStore.passwordPath=/p", "snapCount=7"];
  const vary = { key: "ssl.trustStore.password", values: ["1", "234"] };
  const { variants, remarks } = readQuestion({ servers: [1], set, vary });
  expect(variants[1].load.ensemble!.set).toEqual([...set, "ssl.trustStore.password=234"]);
  expect(buildParameters(variants[1].load).ensemble!.set)
    .toEqual(["ssl.keyStore.password=***", set[1], set[2], "ssl.trustStore.password=***"]);
  expect([variants.map(({ label }) => label), remarks]).toEqual([["***", "***"], []]);
});

test("compare masks a secret that an earlier release has saved", async () => {
  const report = JSON.parse((await runModelled(`-s ${serverA} --duration 1s --json`)).out);
  const files = [["ssl.keyStore.password=hunter2"], []].map((set) => {
    const file = makeTempPath();
    const parameters = { ...report.parameters, ensemble: { servers: 1, fsyncDelayMs: 0, set } };
    writeFileSync(file, JSON.stringify({ ...report, parameters }));
    return file;
  });
  const { out } = await runInVirtualTime(`compare ${files.join(" ")}`);
  expect(out).toContain("ssl.keyStore.password=***");
  expect(out).not.toContain("hunter2");
});
