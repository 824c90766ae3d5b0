import { expect, test } from "bun:test";
import { fitText } from "../../../../../cli/lib/kit/text/wrap_text.ts";

const help = `Usage: zoon lock

  --timeout <time>  how long to wait

The lock is released when the
command ends.

Examples:
  $ zoon lock /locks/report -- make-report`;

test("help fits a narrow terminal, and commands stay whole", () => {
  expect(fitText(help, 100)).toBe(help);
  expect(fitText(help, 24)).toBe(`Usage: zoon lock

  --timeout <time>
    how long to wait

The lock is released
when the command ends.

Examples:
  $ zoon lock /locks/report -- make-report`);
});
