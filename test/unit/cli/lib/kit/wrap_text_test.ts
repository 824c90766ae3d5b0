import { expect, test } from "bun:test";
import { fitText, wrapCode } from "../../../../../cli/lib/kit/text/wrap_text.ts";

const help = `Usage: zoon lock

  --timeout <time>  how long to wait

The lock is released when the
command ends.

Examples:
  $ zoon lock /locks/report -- make-report`;

test("help fits a narrow terminal, and its commands still work", () => {
  expect(fitText(help, 100)).toBe(help);
  expect(fitText(help, 24)).toBe(`Usage: zoon lock

  --timeout <time>
    how long to wait

The lock is released
when the command ends.

Examples:
  $ zoon lock \\
      /locks/report -- \\
      make-report`);
});

test("a long line of code is not broken in quotes or after a flag, and its comment moves up", () => {
  expect(wrapCode(`zoon lock --data "a # b c" --timeout 10s /a   # waits for ten seconds`, 22, "sh")).toEqual(
    [
      "# waits for ten",
      "# seconds",
      "zoon lock \\",
      `    --data "a # b c" \\`,
      "    --timeout 10s /a",
    ],
  );
  expect(wrapCode(`  return await zk.set("/a", "b, c"); // once`, 24, "ts")).toEqual([
    "  // once",
    `  return await zk.set("/a",`,
    `      "b, c");`,
  ]);
  expect(wrapCode("key=a b c d e", 8, "properties")).toEqual(["key=a b c d e"]);
});
